# A pod cannot start if its init container crashes, or if it lacks a ConfigMap that the template no longer names. The template reaches
# it at once. But the second rule must not spread a release that has failed.
needs behaviours

Given a new NeoSet whose init container crashes
neoset init replicas=1 timeout=300 'template.spec.initContainers=[{"name":"prepare","image":"init:crash"}]'
wait_until message_says init 'container prepare keeps exiting \(exit code 3'
When the image is corrected
edit init template.spec.initContainers.0.image=init:v2
Then the pod gets it without waiting for its deadline
wait_until 45 settled init

Given three NeoSets whose release renames a ConfigMap, and whose canary starts slowly or crashes
for set in slow bad older; do
    neoset "$set" replicas=2 maxUnavailable=2 timeout=300 'template.spec.volumes=[{"name":"conf","configMap":{"name":"conf-1"}}]'
    wait_until settled "$set"
done
for set in slow older; do edit "$set" template.spec.volumes.0.configMap.name=conf-2 image=app:unready; done
edit bad template.spec.volumes.0.configMap.name=conf-2 image=app:crash
for set in slow older; do wait_until images_are "$set" app:v1 app:unready; done
wait_until status_is bad coldStart Refused
And one has a status without coldStart, as 0.6 wrote it, and a canary whose container has restarted
patch neoset older '{"status":{"coldStart":null}}' status
json_patch pod older-1 '[{"op":"replace","path":"/spec/containers/0/image","value":"app:unreadysame"}]'
wait_until pod_is older-1 '.status.containerStatuses[0] | .restartCount > 0 and .state.running != null' true
When the other pod of each gets no sandbox
cannot_start '{"reason":"ContainerCreating"}' {slow,bad,older}-0
for pod in {slow,bad,older}-0; do failed_mount "$pod" configmap conf-1; done
Then it is recreated on the release that has not failed
wait_until 70 terminating pod slow-0
stays 15 not terminating pod bad-0
assert not terminating pod older-0
