# A kubelet posts no status while it stops a container and pulls its image. That silence does not mean that its node is lost.
needs behaviours

Given a pod that takes its whole grace period to stop
neoset db replicas=1 behaviour=slow-stop timeout=300 template.spec.terminationGracePeriodSeconds=120
wait_until settled db
When its image changes
set_image db app:v2
Then the rollout completes, and no node is blamed
wait_until 240 completed db
assert not event_says NodeLost
