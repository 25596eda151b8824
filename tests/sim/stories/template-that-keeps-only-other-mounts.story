# An overlay replaces whole lists. A PVC for backups, or the mount of a sidecar, does not make up for the data that the database loses.
needs claims

claim='"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}'
mounts=template.spec.containers.0.volumeMounts
backups='{"name":"backups","mountPath":"/backups"}'

Given a database with a claim template, and a PVC for backups
create claim '{"metadata":{"name":"backups"},'"$claim}"
neoset db replicas=1 'volumeClaimTemplates=[{"metadata":{"name":"data"},'"$claim}]" \
    'template.spec.volumes=[{"name":"backups","persistentVolumeClaim":{"claimName":"backups"}}]' \
    "$mounts=[$backups,"'{"name":"data","mountPath":"/data"}]'
wait_until settled db 1
uids=$(uids db)

When a template mounts only the backups
edit db "$mounts=[$backups]"
Then it is refused
wait_until phase_is db Failed
assert message_says db 'does not mount the claim template data in the container app'
stays 10 uids_are db "$uids"

Given a database that is listed after a sidecar which only reads its data
reader='{"name":"backup","image":"app:v1","volumeMounts":[{"name":"data","mountPath":"/data","readOnly":true}]}'
neoset read replicas=1 'volumeClaimTemplates=[{"metadata":{"name":"data"},'"$claim}]" \
    "template.spec.containers=[$reader,"'{"name":"app","image":"app:v1","volumeMounts":[{"name":"data","mountPath":"/data"}]}]'
wait_until settled read 1
When only the sidecar keeps its mount
edit read -template.spec.containers.1.volumeMounts
Then that is refused too
wait_until phase_is read Failed
assert message_says read 'does not mount the claim template data in the container app'
