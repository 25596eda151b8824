# The image of a restartable init container: only that container restarts.
needs behaviours

Given three pods with a sidecar
neoset db 'template.spec.initContainers=[{"name":"side","image":"side:v1","restartPolicy":"Always"}]'
wait_until settled db 3
uids=$(uids db)
from_now
When its image changes
edit db template.spec.initContainers.0.image=side:v2
wait_until 120 completed db
Then the sidecars restarted, one at a time
assert uids_are db "$uids"
assert restarts_are db 0 0 0
assert always_ready db 2
assert pod_is db-0 '.status.initContainerStatuses[0].restartCount' 1
When the next one crashes, and that is undone
edit db template.spec.initContainers.0.image=side:crash
wait_until pod_is db-2 '.status.initContainerStatuses[0].state.waiting.reason' CrashLoopBackOff
assert neosetctl undo db
wait_until 120 completed db
Then only the canary was touched
assert always_ready db 2
assert lived db-1 '^1$'
assert pod_is db-2 '.spec.initContainers[0].image' side:v2
