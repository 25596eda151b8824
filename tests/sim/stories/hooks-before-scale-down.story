# Pods leave one at a time, each after its beforeScaleDown. Until then a pod is repaired if it is lost, and keeps its PVC.
needs behaviours claims

Given four pods whose PVCs go with them, and a hook that hangs
neoset db replicas=4 claim=data podManagementPolicy=Parallel "$(primary AfterSwitchover)" "$(hook beforeScaleDown hang 15)" \
    'persistentVolumeClaimRetentionPolicy={"whenScaled":"Delete"}'
wait_until settled db
promote db-2
claims=$(list claim 'map(.metadata.uid)')
When the NeoSet is scaled to two, and both departing pods are evicted
from_now
scale db 2
wait_until hooks_are db beforeScaleDown:3:Running
evict db-3
evict db-2
Then they come back on their PVCs
wait_until lived db-3 2
wait_until lived db-2 2
wait_until pod_ready db-3
wait_until pod_ready db-2
assert list_is claim 'map(select(.metadata.deletionTimestamp == null).metadata.uid)' "$claims"
When the hook is fixed
promote db-2
edit db "$(hook beforeScaleDown switchover 15)"
Then the pods leave in turn, and the role moves
wait_until 120 pods_are db "0 1"
assert steps_match db ' beforeScaleDown:3 delete:3 beforeScaleDown:2 delete:2$'
assert primary_is db-0
wait_until claims_are data-db-0 data-db-1

When a scale-down is called off during its hook
edit db replicas=4 "$(hook beforeScaleDown "done-slow-$namespace")"
wait_until settled db
from_now
scale db 2
wait_until steps_were db beforeScaleDown:3
scale db 4
Then that removal finishes, the pod is created again, and the other pod stays
wait_until lived db-3 2
wait_until settled db
assert steps_were db beforeScaleDown:3 delete:3

When the NeoSet is scaled to zero
from_now
scale db 0
Then no hook runs
wait_until pods_are db ""
assert steps_match db '^(delete:. ?){4}$'
