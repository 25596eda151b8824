# Under OrderedReady, a startup probe protects a recovery, whatever started it and however long it takes. A rollback waits for it only
# while another pod is Ready.
needs behaviours

Given a NeoSet with a startup probe that has completed a second release
neoset db replicas=2 timeout=5 'template.spec.containers.0.startupProbe={"tcpSocket":{"port":1},"periodSeconds":1}'
wait_until settled db
set_image db app:v2
wait_until 120 completed db
When a container restarts for a long recovery, and a deployment arrives
behave db-0 never-started
json_patch pod db-0 '[{"op":"replace","path":"/spec/containers/0/image","value":"app:v2same"}]'
wait_until pod_is db-0 '.status.containerStatuses[0] | .state.running != null and (.started | not)' true
set_image db app:v3
Then the recovery outlasts the deadline
wait_until message_says db 'db-0 will be updated once it has started.*kubectl delete pod db-0'
stays 10 images_are db app:v2same app:v2
And a rollback too, until no pod is Ready
set_image db app:v1
wait_until message_says db 'crash recovery.*To stop it now, run kubectl delete pod db-0'
stays 5 images_are db app:v2same app:v2
behave db-1 never-ready
wait_until 20 pod_is db-0 '.spec.containers[0].image' app:v1
wait_until pod_is db-0 '.spec.readinessGates[0].conditionType as $gate | .status.conditions[] | select(.type == $gate).status' True
