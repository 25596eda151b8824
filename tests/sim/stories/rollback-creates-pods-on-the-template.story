# In a rollback, a lost pod returns on the template, also before its NeoSet's turn. It does not under pause or partition, or once the
# rollback has failed. An added ordinal starts on the current revision, and may finish that start.
needs behaviours claims

sets='db-a db-b grown failed paused held'
Given completed releases
for set in db-a db-b; do neoset "$set" replicas=2 "$(order a b)"; done
for set in failed paused held; do neoset "$set" replicas=2; done
neoset grown replicas=2 podManagementPolicy=Parallel timeout=300 \
    'template.spec.containers.0.readinessProbe={"tcpSocket":{"port":1},"initialDelaySeconds":20}' \
    'volumeClaimTemplates=[{"metadata":{"name":"data"},"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}]'
for set in $sets; do wait_until 120 settled "$set"; done
for set in $sets; do set_image "$set" app:v2; done
for set in $sets; do wait_until 120 completed "$set"; done
When one is rolled back and grows
edit grown image=app:v1 replicas=3
Then the new pod is updated only after its first start
wait_until exists pod grown-2
stays 15 pod_is grown-2 '.spec.containers[0].image' app:v2
# In the crash matrix, its writes could keep the controller dead for as long as a pod below terminates.
wait_until 240 completed grown
When others are rolled back, and lose pods while they wait
edit db-b image=app:v1 pause=true
set_image db-a app:v1
edit paused image=app:v1 pause=true
edit held image=app:v1 partition=2
wait_until waits_for db-a db-b Held
for pod in db-a-1 paused-0 held-0; do delete pod "$pod"; done
Then only pause and partition keep them from the template
wait_until images_are db-a app:v2 app:v1
pause_for 10
assert restarts_are db-a 1 0
for set in paused held; do wait_until restarts_are "$set" 0 1 && assert images_are "$set" app:v2 app:v2; done
When the older version hangs on the data, and another pod is lost
edit failed image=app:v1
wait_until images_are failed app:v2 app:v1
behave failed-1 never-ready
# In the crash matrix, the writes for another NeoSet kill the controller, which gives this deadline 60 s more.
wait_until 180 status_is failed coldStart Refused
delete pod failed-0
pause_for 20
Then that pod keeps its version
assert pod_is failed-0 '.spec.containers[0].image' app:v2
