# A pod that was Ready before its update is unavailable until it is Ready again, also under readiness: Probe.
needs behaviours

balancer() {
    must "the gate of $1" PATCH "$(path_of pod "$1" status)" \
        "{\"status\":{\"conditions\":[{\"type\":\"lb.example/healthy\",\"status\":\"$2\"}]}}" application/strategic-merge-patch+json
}

Given two pods that a load balancer has never accepted
neoset db replicas=2 'template.spec.readinessGates=[{"conditionType":"lb.example/healthy"}]'
wait_until status_is db currentRevisionProven true
Then a rollout does not wait for the gate
edit db image=app:v2 type=Recreate
wait_until completed db

When the load balancer accepts both, but not the next canary
balancer db-0 True
balancer db-1 True
wait_until ready_are db 2
from_now
set_image db app:v3
Then the other pod keeps serving
wait_until message_says db "another controller's readiness gate"
assert images_are db app:v2 app:v3
When the change is undone
set_image db app:v2
Then the canary goes back at once, and the rollout ends when it is Ready
wait_until 20 images_are db app:v2 app:v2
stays 5 not completed db
balancer db-1 True
wait_until completed db
assert always_ready db 1
