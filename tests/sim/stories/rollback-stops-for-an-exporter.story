# A dependency is down, and a rollback is tried in vain. It must stop at its first pod, so that a majority keeps its data in memory.
# The earlier database fails under a supervisor that keeps running, and only its exporter exits.
needs behaviours

Given a NeoSet with two containers that has completed a release
neoset db timeout=300 'template.spec.containers.1={"name":"exporter","image":"exporter:v1"}'
wait_until settled db
edit db template.spec.containers.0.image=app:v2
wait_until 120 completed db
pause_for 8
When no pod is Ready, and a rollback makes the exporter exit
for pod in db-{0,1,2}; do behave "$pod" never-ready,crash-last; done
pause_for 10
assert neosetctl undo db
Then the status names that container, and the next pod keeps running
wait_until 120 message_says db 'the rollback has failed.*container exporter of db-2 exited'
stays 90 pod_is db-1 '.spec.containers[0].image' app:v2
When the dependency is back
for pod in db-{0,1}; do behave "$pod" ok; done
Then a majority serves
wait_until status_is db readyReplicas 2
When the exporter has recovered too
behave db-2 ok
Then the rollback completes
wait_until 400 completed db
