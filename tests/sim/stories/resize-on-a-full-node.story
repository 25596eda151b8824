# A resize that the kubelet defers or refuses: it is waited for, taken back, or replaced by a recreation.
needs behaviours
deferred() { pod_is "$1" '.status.conditions[] | select(.type == "PodResizePending") | .reason' Deferred; }

Given three pods, of which the second is on a full node
neoset db 'resize=["cpu","memory"]' 'resources={"requests":{"cpu":"10m"},"limits":{"cpu":"200m","memory":"64Mi"}}'
wait_until settled db 3
uids=$(uids db)
behave db-1 node-full
from_now
When they get more CPU
edit db resources.limits.cpu=400m
Then the rollout waits for that pod, which still counts as available
wait_until deferred db-1
wait_until message_says db 'db-1 is being resized.*Deferred'
stays 10 resources_are db limits.cpu 200m 200m 400m
assert status_is db availableReplicas 3
When that is undone
assert neosetctl undo db
wait_until completed db
Then the same pods have their old values, although the label of db-1 never changed
assert is "200m 200m 200m" "$(pods db 'map(.spec.containers[0].resources.limits.cpu) | join(" ")')"
assert uids_are db "$uids"
assert always_ready db 3
When they get more again, and the node of db-0 cannot resize at all
behave db-0 no-resize
edit db resources.limits.cpu=500m timeout=20
wait_until 240 completed db
Then those two are recreated, one at a time
assert resources_are db limits.cpu 500m 500m 500m
assert lived db-2 '^1$'
assert event_says 'db-1.*its resize failed.*Deferred'
assert event_says 'db-0.*its resize failed.*Infeasible'
assert always_ready db 2
