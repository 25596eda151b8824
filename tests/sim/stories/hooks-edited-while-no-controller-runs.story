# A hook is edited and its pod removed while no controller runs. The edited hook runs once, before the update.
needs behaviours

Given a beforeUpdate that hangs
neoset db replicas=2 partition=1 "$(hook beforeUpdate hang)"
wait_until settled db
set_image db app:v2
wait_until hooks_are db beforeUpdate:1:Running
wait_until hook_pods_are 1
When it is corrected, and its pod is deleted
kill_controller
edit db "$(hook beforeUpdate done)"
delete pod "$(hook_pods)" now
wait_until hook_pods_are 0
from_now
start_controller
Then one hook pod runs, and the pod is updated
wait_until images_are db app:v1 app:v2
wait_until reports db Ready PartitionReached
assert steps_were db beforeUpdate:1 update:1
