# A promotion calls a pod's update off. Its afterUpdate ends before another pod is selected, so the partition holds.
needs behaviours

Given a canary whose beforeUpdate has failed
neoset db replicas=3 podManagementPolicy=Parallel "$(primary)" 'hooks={}'
wait_until settled db
promote db-0
edit db image=app:v2 partition=2 maxUnavailable=2 "$(hook beforeUpdate crash)" "$(hook afterUpdate hang)"
wait_until hooks_are db beforeUpdate:2:Failed
from_now
When it is promoted
set_role db-2 primary
set_role db-0 replica
Then it is the only selected pod while its afterUpdate runs
wait_until steps_match db 'afterUpdate:2'
stays 3 status_is db leftStableOrdinals '[2]'
When the hooks are removed
patch neoset db '{"spec":{"hooks":null}}'
Then one replica is updated in its place
wait_until images_are db app:v1 app:v2 app:v1
wait_until reports db Ready PartitionReached
