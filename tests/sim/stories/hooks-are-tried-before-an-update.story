# A rollout cannot finish if admission rejects the pod of afterUpdate. A dry run finds that out before a pod is restarted.
needs behaviours

Given two pods that fill their quota
create quota '{"metadata":{"name":"q"},"spec":{"hard":{"pods":"2"}}}'
wait_until object_is quota q .status.used.pods 0
neoset db replicas=2 "$(hook afterUpdate done)"
wait_until settled db
When the image changes
from_now
set_image db app:v2
Then the status quotes the rejection, and no pod is touched
wait_until reports db Stalled Refused
assert message_says db 'would reject the pod of the afterUpdate hook: .*exceeded quota'
stays 20 steps_were db
When the quota is raised
patch quota q '{"spec":{"hard":{"pods":"4"}}}'
Then the rollout completes
wait_until 120 completed db
assert steps_were db update:1 afterUpdate:1 update:0 afterUpdate:0

When the quota is full again, and only the primary has a hook
promote db-0
patch quota q '{"spec":{"hard":{"pods":"2"}}}'
wait_until object_is quota q .status.used.pods 2
from_now
edit db -hooks.afterUpdate "$(primary)" "$(hook beforeUpdate done)" hooks.beforeUpdate.primaryOnly=true image=app:v3
Then not even the replica is touched
wait_until message_says db 'would reject the pod of the beforeUpdate hook: .*exceeded quota'
stays 5 steps_were db
