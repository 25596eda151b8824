# A merge patch replaces the whole list of containers. Pods of that template would be Ready without their data.
needs claims

claims='volumeClaimTemplates=[
    {"metadata":{"name":"data"},"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}},
    {"metadata":{"name":"wal"},"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}]'
mounts=template.spec.containers.0.volumeMounts
data='{"name":"data","mountPath":"/data"}'

Given pods without a mount, which then get two
neoset db replicas=2 "$claims"
wait_until settled db 2
edit db "$mounts=[$data,"'{"name":"wal","mountPath":"/wal"}]'
wait_until completed db
uids=$(uids db)

When a template loses both mounts
edit db "-$mounts" image=app:v2
Then it is refused
wait_until phase_is db Failed
assert message_says db 'does not mount the claim template data in the container app'
stays 10 uids_are db "$uids"

When a pod is lost
delete pod db-1 now
Then it returns with its data
wait_until pod_is db-1 '.spec.containers[0] | "\(.image) \(.volumeMounts | length)"' 'app:v1 2'
wait_until ready_are db 2

When the NeoSet is scaled to 0 and back
scale db 0
wait_until pods_are db ''
scale db 2
Then the pods return with their data too
wait_until ready_are db 2
assert images_are db app:v1 app:v1

When only one volume is retired
edit db "$mounts=[$data]"
Then that is rolled out, with a warning
wait_until completed db
# An Event is lost if the controller dies just after the write that it reports.
if [ -z "${CRASH_AT:-}" ]; then assert event_says 'ClaimUnmounted: .*claim wal'; fi

When the NeoSet goes back to its first template
edit db "-$mounts" image=app:v1
Then that is rolled out too
wait_until completed db
