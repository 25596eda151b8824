# A pod that is back in service after a resize with a restart is updated like any other.
needs behaviours

Given a canary that restarted for its memory during a pause
neoset db 'resize=["cpu","memory"]' 'resources={"requests":{"cpu":"10m"},"limits":{"cpu":"200m","memory":"64Mi"}}' \
    'resizePolicy=[{"resourceName":"memory","restartPolicy":"RestartContainer"}]' podManagementPolicy=Parallel \
    'template.spec.containers.0.readinessProbe={"tcpSocket":{"port":1},"initialDelaySeconds":4}'
wait_until settled db 3
edit db resources.limits.memory=128Mi
wait_until pod_is db-2 '.spec.containers[0].resources.limits.memory' 128Mi
edit db pause=true
wait_until pod_ready db-2
When the CPU changes too
edit db resources.limits.cpu=400m pause=false
Then every pod gets both
wait_until 120 completed db
assert pod_is db-0 '.spec.containers[0].resources.limits | "\(.cpu) \(.memory)"' '400m 128Mi'
