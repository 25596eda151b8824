# In place, the kubelet counts the failed liveness probes of a stopping container against the new one, and may kill that while it starts.
needs behaviours

probes=('template.spec.containers.0.readinessProbe={"tcpSocket":{"port":1},"initialDelaySeconds":4,"periodSeconds":1}'
    'template.spec.containers.0.livenessProbe={"tcpSocket":{"port":1}}')
# The patched container exits once, before its readiness probe first runs.
exits_once() { # NAME
    behave "$1-2" crash
    set_image "$1" app:v2
    wait_until pod_is "$1-2" '.status.containerStatuses[0].restartCount >= 2' true
    behave "$1-2" ok
}

Given pods with a liveness probe and no startup probe
neoset db "${probes[@]}" template.spec.terminationGracePeriodSeconds=10
wait_until settled db
from_now
When the canary restarts again before it is ready
exits_once db
Then the other pods wait for it
wait_until condition_is db InPlaceSuspended True
assert images_are db app:v1 app:v1 app:v2
assert why_says db 'InPlaceSuspended is True.*a startupProbe would prevent that'
And they are recreated, each in its turn
behave db-1 slow-stop
wait_until 240 message_says db 'will be recreated, because container app of db-2 restarted again'
wait_until 240 completed db
assert lived db-2 '^1$'
assert lived db-1 '^2$'
assert lived db-0 '^2$'
assert always_ready db 2
assert event_says 'container app of db-2 restarted again before it was ready'
assert condition_is db InPlaceSuspended ''

When the next rollout comes
uids=$(uids db)
set_image db app:v3
Then it is in place again
wait_until 240 completed db
assert uids_are db "$uids"

Given pods without a liveness probe
neoset web "${probes[0]}"
wait_until settled web
uids=$(uids web)
When their canary restarts again
exits_once web
Then the pods stay
wait_until 240 completed web
assert uids_are web "$uids"
