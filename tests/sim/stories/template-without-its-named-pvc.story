# The template names a PVC, as with a chart's existingClaim. An overlay replaces the list of containers, and leaves the rest.
needs claims

mounts=template.spec.containers.0.volumeMounts
data='[{"name":"data","mountPath":"/data"}]'

Given a pod that mounts the PVC orders, as its init container does
create claim '{"metadata":{"name":"orders"},"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}'
neoset db replicas=1 "$mounts=$data" 'template.spec.volumes=[{"name":"data","persistentVolumeClaim":{"claimName":"orders"}}]' \
    'template.spec.initContainers=[{"name":"chown","image":"init:v1","volumeMounts":'"$data}]"
wait_until settled db 1
uids=$(uids db)

When the database loses its mount
edit db "-$mounts" image=app:v2
Then the template is refused
wait_until phase_is db Failed
assert message_says db 'no container of the new template mounts the PVC orders'
stays 10 uids_are db "$uids"

When the pod is lost
delete pod db-0 now
Then it returns with its data
wait_until pod_is db-0 '.spec.containers[0] | "\(.image) \(.volumeMounts[0].name)"' 'app:v1 data'
wait_until ready_are db 1

When the volume becomes an emptyDir
edit db 'template.spec.volumes=[{"name":"data","emptyDir":{}}]'
Then that is rolled out
wait_until completed db
assert images_are db app:v2
