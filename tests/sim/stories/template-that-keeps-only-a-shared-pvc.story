# An overlay that adds a mount replaces the whole list. The PVC for backups that remains does not have the pod's data.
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
