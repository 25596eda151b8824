# Each pod is reserved in the PDB and gets beforeUpdate and afterUpdate exactly once. The primary's hook moves its role.
needs behaviours

Given three pods with hooks and a PDB, of which the highest is the primary
pdb db 2 db
neoset db "$(primary AfterSwitchover)" "$(hook beforeUpdate switchover)" "$(hook afterUpdate done)" podDisruptionBudget=db
wait_until settled db
promote db-2
assert steps_were db
When the image changes
set_image db app:v2
wait_until 120 completed db
Then the hooks ran around each update
assert steps_were db beforeUpdate:1 update:1 afterUpdate:1 beforeUpdate:0 update:0 afterUpdate:0 beforeUpdate:2 update:2 afterUpdate:2
assert hook_variables_were NEOSET_ROLE replica replica replica replica primary replica
assert primary_is db-0
And nothing is left of them
wait_until hook_pods_are 0
assert hooks_are db
assert reserved_are db

When the pods must be recreated
from_now
edit db template.spec.terminationGracePeriodSeconds=2
wait_until 120 completed db
Then the same holds
assert steps_were db beforeUpdate:2 delete:2 afterUpdate:2 beforeUpdate:1 delete:1 afterUpdate:1 beforeUpdate:0 delete:0 afterUpdate:0
assert primary_is db-1
assert always_ready db 2

When only a label changes
from_now
edit db label.tier=gold
wait_until completed db
Then no hook runs
assert steps_were db
