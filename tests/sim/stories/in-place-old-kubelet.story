# A kubelet without observedGeneration reports nothing that tells a new tag of the same digest from a crash of the old
# container. It confirms the update through the readiness gate.
needs behaviours

Given three pods on old kubelets, with one digest for all tags
neoset db behaviour=old,same-digest
wait_until settled db 3
uids=$(uids db)
from_now

When the tag changes
set_image db app:v2

Then each container restarts once, and no pod is deleted
wait_until completed db
assert uids_are db "$uids"
assert restarts_are db 1 1 1
assert always_ready db 2
assert not event_says RolloutFailed

When the tag changes back
set_image db app:v1

Then that is done in place too
wait_until completed db
assert uids_are db "$uids"
assert restarts_are db 2 2 2

When the controller restarts between setting a gate False and patching the pod
patch neoset db '{"spec":{"updateStrategy":{"inPlaceUpdateStrategy":{"gracePeriodSeconds":5}}}}'
set_image db app:v2
wait_until not pod_ready db-2
kill_controller
start_controller

Then the previous update still counts as verified, and no pod is deleted
wait_until 120 completed db
assert uids_are db "$uids"
assert restarts_are db 3 3 3
