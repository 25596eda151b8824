# A hook pod that a quota rejects, or that would count as one of the NeoSet's pods, takes no pod down.
# A controller that dies at every attempt of a write never learns that it is refused: the attempt before may still land.
needs behaviours one-life

Given two pods that fill their quota
create quota '{"metadata":{"name":"q"},"spec":{"hard":{"pods":"2"}}}'
wait_until object_is quota q .status.used.pods 0
neoset db replicas=2 "$(hook beforeUpdate done)"
wait_until settled db
When the image changes
from_now
set_image db app:v2
pause_for 28
Then the status quotes the rejection
wait_until 300 reports db Stalled HookFailed
assert message_says db 'exceeded quota'
When the hook gets labels that match the selector
edit db 'hooks.beforeUpdate.template.metadata={"labels":{"app":"db"}}'
wait_until reports db Stalled InvalidSpec
patch quota q '{"spec":{"hard":{"pods":"4"}}}'
Then the spec is invalid
assert message_says db 'beforeUpdate.*selector'
assert steps_were db
assert always_ready db 2
When the labels are removed
edit db -hooks.beforeUpdate.template.metadata
Then the rollout completes
wait_until 120 completed db
assert steps_were db beforeUpdate:1 update:1 beforeUpdate:0 update:0
