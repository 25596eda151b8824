# A template that loses its mounts is refused even if the NeoSet has never had a pod. Its PVCs may be older, as when it
# replaces a stopped StatefulSet, or comes from a backup.
needs claims

claims='volumeClaimTemplates=[{"metadata":{"name":"data"},"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}]'
mounts=template.spec.containers.0.volumeMounts

Given a NeoSet that is created without replicas
neoset db replicas=0 "$claims" "$mounts="'[{"name":"data","mountPath":"/data"}]'
wait_until phase_is db Idle

When its template loses the mount, and it is scaled up
edit db "-$mounts" image=app:v2
stays 5 pods_are db ''
scale db 2
Then the template is refused, and the pods start with their data
wait_until ready_are db 2
assert images_are db app:v1 app:v1
assert message_says db 'does not mount the claim template data in the container app'
