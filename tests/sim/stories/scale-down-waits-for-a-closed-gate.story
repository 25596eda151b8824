# A pod that another controller's readiness gate keeps from being Ready is no reason to stop another one.
needs behaviours claims

Given two members, of which only db-1 is in sync
neoset db replicas=2 claim=data "$(other_gate)" persistentVolumeClaimRetentionPolicy.whenScaled=Delete
wait_until status_is db currentRevisionProven true
set_gate db-1 True
wait_until status_is db readyReplicas 1
When the NeoSet is scaled down
scale db 1
Then the only Ready member and its PVC stay
wait_until message_says db 'db-0.*readiness to Containers'
stays 5 claims_are data-db-0 data-db-1
assert not terminating pod db-1
When db-0 is in sync
as_planned set_gate db-0 True
Then db-1 goes
wait_until pods_are db 0
