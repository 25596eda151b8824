# Whoever runs undo in an incident must learn at once that the rollback will not start.
needs behaviours

undo_says() { matches "$1" "$(neosetctl undo db --dry-run 2>&1)"; }

Given a canary that is Ready
neoset db partition=2
wait_until settled db
set_image db app:v2
wait_until reports db Ready PartitionReached
Then nothing holds its rollback
assert not undo_says Warning

When the NeoSet is paused
edit db pause=true
Then undo says so
assert undo_says 'will wait: db-2: paused'

When its PodDisruptionBudget allows no disruption
pdb all 3 db
edit db pause=false updateStrategy.podDisruptionBudget=all
Then undo names it
wait_until undo_says 'will wait: db-2: .*PodDisruptionBudget all allows no disruption'

When a pod that was not updated is down
edit db updateStrategy.podDisruptionBudget=null
behave db-0 node-lost
wait_until 120 status_is db readyReplicas 2
Then undo names that pod
assert undo_says 'will wait: .*db-0 is '

When the readiness gate of a load balancer keeps such a pod unready
balancer() {
    must "the gate of $1" PATCH "$(path_of pod "$1" status)" \
        "{\"status\":{\"conditions\":[{\"type\":\"lb.example/healthy\",\"status\":\"$2\"}]}}" application/strategic-merge-patch+json
}
neoset web replicas=2 partition=1 'template.spec.readinessGates=[{"conditionType":"lb.example/healthy"}]'
wait_until status_is web currentRevisionProven true
balancer web-0 True
balancer web-1 True
set_image web app:v2
wait_until images_are web app:v1 app:v2
balancer web-1 True
wait_until reports web Ready PartitionReached
balancer web-0 False
wait_until status_is web readyReplicas 1
Then undo names it too
assert matches 'will wait: web-1: .*once web-0 is Ready' "$(neosetctl undo web --dry-run 2>&1)"
