# With primaryOnly, the last pod can be promoted after it left service as a replica. It must not restart without beforeUpdate.
needs behaviours

Given two pods that were updated in place before
neoset db replicas=2 "$(primary)" "$(hook beforeUpdate done)" hooks.beforeUpdate.primaryOnly=true
wait_until settled db
promote db-0
set_image db app:v2
wait_until 120 completed db
When the role moves to the updated pod, and back while the last pod is out of service
from_now
edit db image=app:v3 partition=1
wait_until 120 object_is neoset db '.status.doneOrdinals | length' 1
promote db-1
edit db partition=0 grace=6
wait_until pod_ready db-0 False
promote db-0
Then that pod returns to service, and gets the hook
wait_until pod_ready db-0
wait_until 120 completed db
assert steps_were db update:1 beforeUpdate:0 update:0
