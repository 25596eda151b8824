# A pod on a lost node says nothing about a release: it is no canary, is not patched, and fails nothing. Its last status does not
# make it the primary. The status, an Event and `why` name the node.
needs behaviours

Given a primary whose node falls silent
neoset db timeout=10 "$(primary)"
wait_until settled db
pause_for 3 # a restarted controller cannot see that a pod was Ready for under a second
promote db-0
node=$(get pod db-0 .spec.nodeName)
behave db-0 node-lost
wait_until pod_ready db-0 False
Then the node is named at once, and the NeoSet is not Stalled yet
wait_until message_says db "db-0 is on node $node, .*powered off.*kubectl taint node $node node.kubernetes.io/out-of-service=nodeshutdown:NoExecute\$"
assert condition_is db Stalled False
pause_for 6 # until the notes are on disk
When a release arrives
from_now
set_image db app:v2
pause_for 90
Then no pod is touched, and nothing has failed
assert steps_were db
assert is True "$(pod_events | gojq -rn '[inputs.object.status.conditions[] | select(.type == "apps.neo.io/in-place-ready").status] + ["True"] | unique | join(" ")')"
assert not phase_is db Failed
assert condition_is db Stalled True
assert message_says db "on node $node"
assert event_says "NodeLost: db-0 is on node $node"
assert why_says db "db-0 is failing: node $node is not ready"
And the history has the time without a primary, and its cause
assert postmortem_says db "First:.. db-0: its node $node became NotReady"
assert postmortem_says db 'no primary for at least [0-9]'
When the node returns
behave db-0 ok
Then the rollout completes, with the primary last
wait_until 120 completed db
assert steps_were db update:2 update:1 update:0
