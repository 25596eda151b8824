# The primary is never the canary. It is updated last and alone.
needs behaviours

Given four pods, of which the highest is the primary
neoset db replicas=4 maxUnavailable=2 podManagementPolicy=Parallel "$(primary)"
wait_until settled db
promote db-3
When the image changes
from_now
set_image db app:v2
wait_until completed db
Then the replicas go first
assert steps_match db '^update:2 update:[01] update:[01] update:3$'
