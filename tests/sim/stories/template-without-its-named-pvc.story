# The template names a PVC, as with a chart's existingClaim. An overlay replaces each list that it names.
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
assert message_says db 'does not mount the PVC orders in the container app'
stays 10 uids_are db "$uids"

When the pod is lost
delete pod db-0 now
Then it returns with its data
wait_until pod_is db-0 '.spec.containers[0] | "\(.image) \(.volumeMounts[0].name)"' 'app:v1 data'
wait_until ready_are db 1

When an overlay replaces both the volumes and the mounts
uids=$(uids db)
edit db -template.spec.initContainers 'template.spec.volumes=[{"name":"tls","emptyDir":{}}]' "$mounts="'[{"name":"tls","mountPath":"/tls"}]'
Then that is refused too
stays 10 uids_are db "$uids"
assert message_says db 'does not mount the PVC orders in the container app'

When only a sidecar mounts the data
edit db "-$mounts" 'template.spec.volumes=[{"name":"data","persistentVolumeClaim":{"claimName":"orders"}}]' \
    'template.spec.containers.1={"name":"backup","image":"backup:v1","volumeMounts":'"$data}"
Then that is refused too
stays 10 uids_are db "$uids"
assert message_says db 'does not mount the PVC orders in the container app'

When the database mounts it again, at another path
edit db "$mounts="'[{"name":"data","mountPath":"/var/data"}]'
Then that is rolled out
wait_until completed db
And so is a new name for its container, without the sidecar
edit db -template.spec.containers.1 template.spec.containers.0.name=server
wait_until completed db

When an emptyDir takes the place of the PVC
edit db 'template.spec.volumes=[{"name":"scratch","emptyDir":{}}]' "$mounts="'[{"name":"scratch","mountPath":"/var/data"}]'
Then that is rolled out, and so is its removal
wait_until completed db
edit db -template.spec.volumes "-$mounts"
wait_until completed db
assert images_are db app:v2
