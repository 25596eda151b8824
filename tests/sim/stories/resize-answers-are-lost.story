# Faults: lost,verb=patch,resource=pods/resize,nth=2,times=1;late=3s,verb=patch,resource=pods/resize,nth=4,times=1
# pods/resize drops the step's key, so a resize without a response is resolved from the pod's values.
needs faults

Given three pods that may be resized
neoset db 'resize=["cpu","memory"]' 'resources={"requests":{"cpu":"10m"},"limits":{"cpu":"200m","memory":"64Mi"}}'
wait_until settled db 3
uids=$(uids db)
When they get more CPU, and responses are lost or late
edit db resources.limits.cpu=400m
wait_until 120 completed db
Then each pod was resized once
assert resources_are db limits.cpu 400m 400m 400m
assert uids_are db "$uids"
assert is "2 2 2" "$(pods db 'map(.metadata.generation) | join(" ")')"
