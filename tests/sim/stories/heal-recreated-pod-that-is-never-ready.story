# Undo does not wait for the deadline of a recreated pod that runs but never becomes ready.
needs behaviours

Given a recreated canary whose probe fails
neoset db replicas=2 timeout=300
wait_until status_is db currentRevisionProven true
edit db image=app:unready 'template.spec.containers.0.readinessProbe={"tcpSocket":{"port":81}}'
wait_until pod_is db-1 '.spec.containers[0].image == "app:unready" and .status.phase == "Running"' true
When the change is undone
neosetctl undo db
Then the pod is replaced long before its deadline
wait_until completed db
assert images_are db app:v1 app:v1
assert lived db-0 '^1$'
