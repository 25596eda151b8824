# A pod that beforeUpdate has drained counts against maxUnavailable, and its hook outlives a restart of the controller.
needs behaviours

Given a replica on an earlier update revision, which its hook has drained
neoset db replicas=3 podManagementPolicy=Parallel partition=2 "$(primary)" 'hooks={}'
wait_until settled db
promote db-2
set_image db app:v2
wait_until images_are db app:v1 app:v2 app:v1
wait_until 90 reports db Ready PartitionReached
from_now
edit db image=app:v3 partition=0 "$(hook beforeUpdate hang)"
wait_until hooks_are db beforeUpdate:1:Running
wait_until hook_pods_are 1
behave db-1 never-ready
wait_until pod_ready db-1 False
When the controller restarts
kill_controller
start_controller
Then the hook goes on
stays 5 steps_were db beforeUpdate:1
When the NeoSet is scaled down
scale db 2
Then no Ready pod is deleted
wait_until status_is db observedGeneration "$(get neoset db .metadata.generation)"
stays 5 steps_were db beforeUpdate:1
