# All pods are well, and still something that was asked for does not come: whoever asks why is told.
needs claims storage-by-hand clock

Given a pod with a volume of no class
neoset db replicas=1 claim=data
wait_until settled db 1
patch claim data-db-0 '{"status":{"phase":"Bound","capacity":{"storage":"1Gi"}}}' status
When its template asks for 2Gi
edit db volumeClaimTemplates.0.spec.resources.requests.storage=2Gi
Then that is why it stands still
wait_until condition_is db Stalled True
assert matches "is waiting: .*data-db-0.*Next: kubectl describe neo/db" "$(neosetctl why db)"
