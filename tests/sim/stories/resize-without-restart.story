# More CPU and memory for running containers, alone and together with an image.

Given three pods that may be resized
neoset db 'resize=["cpu","memory"]' 'resources={"requests":{"cpu":"10m"},"limits":{"cpu":"200m","memory":"64Mi"}}'
wait_until settled db 3
uids=$(uids db)
from_now
When they get more, with a partition
edit db partition=2 resources.limits.cpu=400m resources.limits.memory=128Mi
Then only the canary is resized
wait_until status_is db updatedAvailableReplicas 1
stays 3 resources_are db limits.memory 64Mi 64Mi 128Mi
When the partition is lowered
edit db partition=0
wait_until completed db
Then all have the new values, and none restarted or left service
assert resources_are db limits.memory 128Mi 128Mi 128Mi
assert resources_are db limits.cpu 400m 400m 400m
assert restarts_are db 0 0 0
assert always_ready db 3
When the CPU and the image change together
edit db image=app:v2 resources.limits.cpu=300m
wait_until 120 completed db
Then no pod got the image before its kubelet had reported the resize
assert is "" "$(pod_events | gojq -r '.object | select(.spec.containers[0].image == "app:v2" and
    .status.containerStatuses[0].resources.limits.cpu != "300m") | .metadata.name')"
assert restarts_are db 1 1 1
When that is undone
assert neosetctl undo db
wait_until 120 completed db
Then the same pods have the earlier values
assert resources_are db limits.cpu 400m 400m 400m
assert uids_are db "$uids"
assert always_ready db 2
When the memory limit falls
edit db resources.limits.memory=64Mi
wait_until 120 completed db
Then the pods are recreated
assert lived db-0 '^2$'
assert event_says 'the memory limit of container app falls'
