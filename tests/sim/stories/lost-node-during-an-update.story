# A node is lost while its pod is out of service for an update, so the node controller has no Ready condition to change. The
# kubelet's silence is the sign. The pod's deadline waits, and the pod is not deleted.
needs behaviours

Given a canary that has left service
neoset db timeout=120 grace=5
wait_until settled db
pause_for 3 # a restarted controller cannot see that a pod was Ready for under a second
uids=$(uids db)
node=$(get pod db-2 .spec.nodeName)
set_image db app:v2
wait_until pod_ready db-2 False
When its node falls silent before the patch
behave db-2 node-lost
Then the node is named
wait_until 120 message_says db "db-2 is on node $node"
And the deadline passes without a failure
pause_for 150
assert reports db Stalled NodeLost
assert not event_says RolloutFailed
assert images_are db app:v1 app:v1 app:v2
And the history has that stall, but does not state as a fact what Kubernetes never said
assert postmortem_says db "db-2 is on node $node"
assert not postmortem_says db "stopped responding|(became|was) NotReady"
When the node returns
behave db-2 ok
Then the rollout completes in place
wait_until 120 completed db
assert uids_are db "$uids"
