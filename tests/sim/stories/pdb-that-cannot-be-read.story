# Faults: 500,verb=get,resource=poddisruptionbudgets,times=0
# While the PDB cannot be read, no pod goes down, and the status names the pod that waits: also after a change of roles.
needs behaviours faults

Given three pods with a PDB
pdb quorum 2 db
neoset db replicas=3 podManagementPolicy=Parallel podDisruptionBudget=quorum "$(primary)"
wait_until settled db
promote db-0
When the image changes
from_now
set_image db app:v2
Then the first replica waits
wait_until 90 message_says db 'db-2 is not updated.*quorum'
When it is promoted
promote db-2
Then the next replica waits
wait_until 90 message_says db 'db-1 is not updated.*quorum'
assert steps_were db
assert always_ready db 3
