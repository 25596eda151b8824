# With primaryOnly, replicas are updated without beforeUpdate, and the primary never is.
needs behaviours

before_update_failed() { is Failed "$(get neoset db '.status.hooks[]? | select(.hook == "beforeUpdate") | .state')"; }

Given three pods with hooks and a PDB, of which the highest is the primary
pdb db 2 db
neoset db "$(primary AfterSwitchover)" "$(hook beforeUpdate switchover)" hooks.beforeUpdate.primaryOnly=true \
    "$(hook afterUpdate done)" podDisruptionBudget=db
wait_until settled db
promote db-2
When the image changes
from_now
set_image db app:v2
wait_until 120 completed db
Then only the primary got beforeUpdate
assert steps_were db update:1 afterUpdate:1 update:0 afterUpdate:0 beforeUpdate:2 update:2 afterUpdate:2
assert primary_is db-0
assert always_ready db 2

When the hook of the primary fails, and a person moves the role
from_now
edit db "$(hook beforeUpdate crash)" hooks.beforeUpdate.primaryOnly=true
set_image db app:v3
wait_until 120 before_update_failed
promote db-1
pause_for 3
Then the hook that began must still succeed
assert is app:v2 "$(get pod db-0 '.spec.containers[0].image')"
edit db "$(hook beforeUpdate done)" hooks.beforeUpdate.primaryOnly=true
wait_until 120 completed db

When the NeoSet no longer says which pod is the primary
edit db -updateStrategy.primary
Then the setting is refused
wait_until reports db Stalled InvalidSpec
