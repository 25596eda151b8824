# Faults: 429,verb=patch,resource=pods/resize,times=4
# A throttled resize is tried again. It is no reason to recreate the pod.
needs faults

Given three pods whose CPU may be resized
neoset db 'resize=["cpu"]' 'resources={"requests":{"cpu":"10m"},"limits":{"cpu":"200m"}}' podManagementPolicy=Parallel
wait_until settled db 3
from_now
When the limit rises, and the canary changes while its resize is throttled
edit db resources.limits.cpu=400m
for i in 1 2 3 4 5 6 7 8; do
    pause_for 0.7
    set_role db-2 "r$i"
done
Then no pod is deleted
wait_until 120 completed db
assert steps_were db
assert pod_is db-2 '.spec.containers[0].resources.limits.cpu' 400m
