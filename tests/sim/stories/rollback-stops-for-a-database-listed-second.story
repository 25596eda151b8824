# A dependency is down, and a rollback is tried in vain. It must stop at its first pod, so that a majority keeps its data in memory.
# A proxy is listed first, and the earlier database cannot read the upgraded data.
needs behaviours

Given a NeoSet with two containers that has completed a release
# Each new pod waits until it is given its behaviour.
neoset db timeout=300 podManagementPolicy=Parallel 'template.metadata.annotations={"kubesim.neo.io/behaviour":"pending"}' \
    'template.spec.containers.1={"name":"database","image":"database:v1"}'
wait_until status_is db replicas 3
for pod in db-{0,1,2}; do behave "$pod" ok; done
wait_until settled db
edit db template.spec.containers.1.image=database:v2
wait_until 120 completed db
pause_for 8
When no pod is Ready, and a rollback makes the database exit
for pod in db-{0,1,2}; do behave "$pod" never-ready,crash-last; done
pause_for 10
assert neosetctl undo db
And it does so in a new pod too
wait_until 120 pod_is db-2 .status.phase Pending
behave db-2 never-ready,crash-last
Then the status names that container, and the next pod keeps running
wait_until 120 message_says db 'the rollback has failed.*container database of db-2 exited'
stays 90 pod_is db-1 '.spec.containers[1].image' database:v2
When the dependency is back
for pod in db-{0,1}; do behave "$pod" ok; done
Then a majority serves
wait_until status_is db readyReplicas 2
