# A resizePolicy of RestartContainer: the pod leaves service first, and its memory limit may fall.

Given three pods that restart for memory
neoset db 'resize=["cpu","memory"]' 'resources={"requests":{"cpu":"10m"},"limits":{"cpu":"200m","memory":"64Mi"}}' \
    'resizePolicy=[{"resourceName":"memory","restartPolicy":"RestartContainer"}]'
wait_until settled db 3
uids=$(uids db)
from_now
When they get less
edit db resources.limits.memory=32Mi
wait_until 120 completed db
Then each restarted once, one at a time
assert resources_are db limits.memory 32Mi 32Mi 32Mi
assert restarts_are db 1 1 1
assert uids_are db "$uids"
assert always_ready db 2
And each was out of service when its spec changed
assert is "False False False" "$(pod_events | gojq -sr 'map(.object | select(.spec.containers[0].resources.limits.memory == "32Mi"))
    | group_by(.metadata.name) | map(.[0].status.conditions[] | select(.type == "Ready") | .status) | join(" ")')"
