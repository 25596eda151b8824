# The Events of a pod whose ConfigMap was pruned are read at once, however many other pods' Events the history awaits.
# A restart of the controller for each of 250 pods would outlast the time limits.
needs behaviours one-life

Given a release that renames a ConfigMap, and whose canary waits for the primary
neoset db replicas=2 timeout=900 'template.spec.volumes=[{"name":"conf","configMap":{"name":"conf-1"}}]'
wait_until settled db
edit db template.spec.volumes.0.configMap.name=conf-2 image=app:unready
wait_until 120 images_are db app:v1 app:unready
And many other pods that are down
neoset shard replicas=250 timeout=900 podManagementPolicy=Parallel image=app:unready
wait_until 120 status_is shard replicas 250
When the primary gets no sandbox
cannot_start '{"reason":"ContainerCreating"}' db-0
failed_mount db-0 configmap conf-1
Then it is recreated
wait_until 45 terminating pod db-0
