# A replica that is promoted before its patch returns to service, and is updated last.
needs behaviours

Given four pods that were updated in place before, of which the highest is the primary
neoset db replicas=4 podManagementPolicy=Parallel "$(primary)"
wait_until settled db
promote db-3
set_image db app:v2
wait_until completed db
When the canary is promoted while it is out of service
from_now
edit db image=app:v3 grace=6
wait_until pod_ready db-2 False
promote db-2
Then it returns to service without an update
wait_until pod_ready db-2
edit db grace=0
wait_until completed db
And it goes last
assert steps_were db update:3 update:1 update:0 update:2
assert always_ready db 3
