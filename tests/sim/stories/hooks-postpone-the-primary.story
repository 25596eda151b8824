# beforeUpdate sends a primary that the controller cannot see to the end of the order, so the role moves once from any position.
needs behaviours

Given a database whose hooks inherit from its container, and whose highest pod is the primary
neoset db podDisruptionBudget=db "$(short_hook beforeUpdate switchover)" hooks.beforeUpdate.postponeExitCode=75 "$(short_hook afterUpdate done)"
pdb db 2 db
wait_until settled db
promote db-2
When the image changes for one canary
from_now
edit db image=app:v2 partition=2
Then a replica is the canary, and the primary has neither a reservation nor an afterUpdate
wait_until 120 reports db Ready PartitionReached
assert images_are db app:v1 app:v2 app:v1
assert steps_were db beforeUpdate:2 beforeUpdate:1 update:1 afterUpdate:1
assert status_is db postponedOrdinals '[2]'
assert reserved_are db
assert event_says 'UpdatePostponed: .*db-2|hook for db-2 postponed its update'
And the replica has not waited for that reservation to age
[[ $SERVER_HAS = *clock* ]] || assert is true "$(pod_events | gojq -s 'map(select(.type == "ADDED").object.metadata |
    select(.name | contains("-hook-")).creationTimestamp | fromdate) | .[1] - .[0] < 5')"
When the partition is lifted
edit db partition=0
Then the hook is asked again, and the primary goes last
wait_until 120 completed db
assert steps_were db beforeUpdate:2 beforeUpdate:1 update:1 afterUpdate:1 beforeUpdate:2 \
    beforeUpdate:0 update:0 afterUpdate:0 beforeUpdate:2 update:2 afterUpdate:2
assert hook_variables_were NEOSET_MAY_POSTPONE true true false true false false false false
assert primary_is db-0
assert always_ready db 2
assert status_is db postponedOrdinals null
wait_until hook_pods_are 0

When a release fails behind a postponed primary, and is undone
promote db-2
set_image db app:unready
wait_until 120 images_are db app:v2 app:unready app:v2
set_image db app:v2
Then the new template clears the postponement, and the primary stays
wait_until 180 completed db
assert status_is db postponedOrdinals null
assert primary_is db-2
