# A quota that rejects a resize costs no pod.
needs compute-quotas

Given three pods of 64Mi under a quota of 256Mi
create quota '{"metadata":{"name":"q"},"spec":{"hard":{"limits.memory":"256Mi"}}}'
wait_until object_is quota q '.status.used["limits.memory"]' 0
neoset db 'resize=["cpu","memory"]' 'resources={"requests":{"cpu":"10m"},"limits":{"cpu":"200m","memory":"64Mi"}}'
wait_until settled db 3
uids=$(uids db)
When each is to get 128Mi
edit db resources.limits.memory=128Mi
Then one is resized, and the others keep running
wait_until message_says db "db-1 is not resized.*exceeded quota"
stays 5 phase_is db Failed
When the quota is raised just enough
patch quota q '{"spec":{"hard":{"limits.memory":"384Mi"}}}'
Then the same pods are resized
wait_until completed db
assert uids_are db "$uids"
