# On a busy machine the runner's own watches lag. A check still sees every state after from_now, and none from before.
needs faults

Given watches that deliver nothing while a pod is updated twice
neoset db replicas=1
wait_until settled db 1
kill -STOP "${watchers[@]}"
set_image db app:v2
wait_until completed db
set_image db app:v3
wait_until completed db
When the mark is set, and they catch up only during the check
from_now
set_image db app:v4
wait_until completed db
(sleep 0.3 && kill -CONT "${watchers[@]}") &
Then the check sees the last update only
assert images_were db-0 app:v3 app:v4
