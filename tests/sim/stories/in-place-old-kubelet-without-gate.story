# Under readinessGate: Never, an old kubelet cannot confirm a new tag of the same digest.
needs behaviours

Given a pod without the gate on an old kubelet, with one digest for all tags
neoset db replicas=1 behaviour=old,same-digest updateStrategy.inPlaceUpdateStrategy.readinessGate=Never
wait_until settled db 1
assert pod_is db-0 .spec.readinessGates null

When the tag changes while a quota admits no pod
uids=$(uids db)
create quota '{"metadata":{"name":"q"},"spec":{"hard":{"pods":"0"}}}'
wait_until object_is quota q .status.used.pods 1
set_image db app:v2

Then the pod is patched, but not deleted
wait_until message_says db "db-0 is not recreated.*exceeded quota"
assert images_are db app:v2
assert uids_are db "$uids"

When the NeoSet asks for the gate, and the quota is removed
edit db updateStrategy.inPlaceUpdateStrategy.readinessGate=Always
delete quota q

Then the pod is recreated with the gate, and the rollout does not fail
wait_until completed db
assert pod_is db-0 '.spec.readinessGates | length' 1
assert event_says '(Recreating:|recreate it) .*cannot be verified'
assert not event_says RolloutFailed
