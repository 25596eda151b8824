# With a primary, a partition counts pods: 3 of 4 is one canary wherever the primary is, and undo reaches that canary.
needs behaviours

Given four pods, of which the highest is the primary
neoset db replicas=4 partition=3 podManagementPolicy=Parallel "$(primary)"
wait_until settled db
promote db-3
When the image changes
set_image db app:v2
Then one replica is updated
wait_until images_are db app:v1 app:v1 app:v2 app:v1
wait_until reports db Ready PartitionReached
When another pod is promoted, and the canary and a replica are lost
promote db-0
from_now
delete pod db-2
delete pod db-3
wait_until lived db-2 2
wait_until lived db-3 2
wait_until reports db Ready PartitionReached
Then each comes back on the revision that it had
stays 2 images_are db app:v1 app:v1 app:v2 app:v1
When the change is undone
neosetctl undo db
Then the canary goes back
wait_until completed db
assert images_are db app:v1 app:v1 app:v1 app:v1
When the next image has partition 1
edit db image=app:v3 partition=1
Then all pods but the primary get it
wait_until images_are db app:v1 app:v3 app:v3 app:v3
wait_until reports db Ready PartitionReached
assert never_ran db-0 app:v3
When a selected canary waits for a PDB, and the old primary moves ahead of it
edit db partition=0
wait_until completed db
promote db-3
edit db image=app:v4 partition=3 podDisruptionBudget=missing
wait_until status_is db leftStableOrdinals '[2]'
promote db-0
Then it gives up its place
wait_until status_is db leftStableOrdinals '[3]'
