# A PDB that is missing, selects other pods or allows nothing takes no pod down, and the status says which it is.
needs behaviours

Given three pods that name a missing PDB
neoset db timeout=5 podDisruptionBudget=quorum
wait_until settled db
When the image changes
from_now
set_image db app:v2
Then the rollout stalls
wait_until 90 reports db Stalled DisruptionBudget
assert message_says db 'quorum.*(not exist|not found|missing)'
assert why_says db quorum
When the PDB selects other pods
pdb quorum 3 other
wait_until message_says db 'db-2.*quorum does not select'
When it selects these, and needs all three
patch pdb quorum '{"spec":{"selector":{"matchExpressions":null,"matchLabels":{"app":"db"}}}}'
wait_until message_says db 'quorum.*allows no'
assert reports db Stalled DisruptionBudget
Then no pod was taken down
assert always_ready db 3
When it needs two
patch pdb quorum '{"spec":{"minAvailable":2}}'
Then the rollout completes, and leaves no reservation
wait_until completed db
assert always_ready db 2
assert reserved_are quorum
When the NeoSet is scaled below what the PDB needs
scale db 1
Then the PDB does not hold that back
wait_until pods_are db 0
