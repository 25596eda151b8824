# A container that a resize has restarted may recover for longer than the deadline. The rollout fails, but the pod stays.
needs behaviours

Given a pod that restarts for memory, and has two seconds to become ready
neoset db replicas=1 timeout=2 'resize=["memory"]' 'resources={"requests":{"memory":"16Mi"},"limits":{"memory":"64Mi"}}' \
    'resizePolicy=[{"resourceName":"memory","restartPolicy":"RestartContainer"}]' 'template.spec.containers.0.readinessProbe={"tcpSocket":{"port":8080}}'
wait_until settled db 1
uid=$(uids db)
When its new container runs, and is not ready by then
behave db-0 never-ready
edit db resources.limits.memory=128Mi
Then the rollout fails, and the pod stays
wait_until 120 message_says db 'not recreated while it is starting'
stays 5 phase_is db Failed
assert uids_are db "$uid"
