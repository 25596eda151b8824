# The afterUpdate of a pod whose update was called off may pass only once the canary is rolled back.
needs behaviours

Given a canary that has passed, and a next pod whose beforeUpdate waits
neoset db partition=2 podDisruptionBudget=db "$(primary)" "$(hook beforeUpdate "done")" "$(hook afterUpdate "done")"
pdb db 2 db
wait_until settled db
promote db-0
set_image db app:v2
wait_until reports db Ready PartitionReached
edit db partition=0 "$(hook beforeUpdate hang)" "$(hook afterUpdate hang 15)"
wait_until hooks_are db beforeUpdate:1:Running
When the release is undone
from_now
edit db image=app:v1 "$(hook beforeUpdate "done")"
Then the rollback waits for one timeout of the hook of that pod, and says so
wait_until message_says db 'hook for db-1.*the rollback of db-2 waits'
wait_until images_are db app:v1 app:v1 app:v1
assert not phase_is db Failed
edit db "$(hook afterUpdate "done" 15)"
wait_until 120 completed db
assert always_ready db 2

When the next release is undone while the second pod has left service, but is not patched yet
edit db partition=2 image=app:v3
wait_until images_are db app:v1 app:v1 app:v3
wait_until reports db Ready PartitionReached
edit db partition=0 grace=60 "$(hook afterUpdate hang 15)"
wait_until pod_ready db-1 False
edit db image=app:v1 grace=0
Then that pod does not hold the rollback either
wait_until images_are db app:v1 app:v1 app:v1
edit db "$(hook afterUpdate "done" 15)"
wait_until 120 completed db
