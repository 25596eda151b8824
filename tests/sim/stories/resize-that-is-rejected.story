# Faults: 403,verb=patch,resource=pods/resize,times=0
# The API server rejects the resize, although its dry run passed: the pods are recreated.
needs faults

Given three pods that may be resized
neoset db 'resize=["cpu","memory"]' 'resources={"requests":{"cpu":"10m"},"limits":{"cpu":"200m","memory":"64Mi"}}'
wait_until settled db 3
from_now
When they get more CPU
edit db resources.limits.cpu=400m
wait_until 120 completed db
Then they are recreated, one at a time
assert lived db-0 '^2$'
assert always_ready db 2
assert event_says 'the API server rejected the resize'
