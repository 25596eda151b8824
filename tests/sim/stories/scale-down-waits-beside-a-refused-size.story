# A volume size that cannot be granted sets Stalled. A scale-down still waits for the pod that is down for its update.
needs behaviours claims storage-by-hand

Given three pods, and a size that their PVCs cannot get
neoset db claim=data podManagementPolicy=Parallel
wait_until settled db
patch claim data-db-0 '{"status":{"phase":"Bound","capacity":{"storage":"1Gi"}}}' status
edit db volumeClaimTemplates.0.spec.resources.requests.storage=2Gi partition=2 image=app:v2
wait_until condition_is db Stalled True
wait_until 120 status_is db 'doneOrdinals | join(" ")' 2
When the NeoSet is scaled down while db-1 is out of service
from_now
edit db grace=8 partition=0
wait_until pod_ready db-1 False
scale db 2
Then db-2 serves until db-1 is back
wait_until 120 pods_are db "0 1"
assert steps_match db '^update:1 delete:2'
