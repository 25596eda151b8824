# The prefetch pod is admitted under a full compute quota and under a LimitRange, so a wrong tag stops no pod.
needs compute-quotas

Given a pod that uses the whole quota
create quota '{"metadata":{"name":"q"},"spec":{"hard":{"requests.cpu":"1","limits.memory":"1Gi"}}}'
wait_until object_is quota q '.status.used["requests.cpu"]' 0
neoset db replicas=1 prefetch=IfPossible 'template.spec.containers.0.resources.limits={"cpu":"1","memory":"1Gi"}'
wait_until status_is db currentRevisionProven true
Then a missing image is found out by the prefetch
set_image db app:none1
wait_until message_says db "once app:none1 is on node.*last error"

When a LimitRange demands large containers
delete quota q
create limit-range '{"metadata":{"name":"l"},"spec":{"limits":[{"type":"Container","min":{"memory":"512Mi"}}]}}'
Then the same holds, also for a recreation
edit db image=app:none2 type=Recreate
wait_until message_says db "once app:none2 is on node.*last error"
assert images_were db-0 app:v1
set_image db app:v2
wait_until completed db
