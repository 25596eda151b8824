# No pod is deleted for a replacement that does not fit the quota, even if earlier replacements did.
needs compute-quotas

Given three pods of 1Gi under a quota of 5Gi
create quota '{"metadata":{"name":"q"},"spec":{"hard":{"requests.memory":"5Gi","pods":"3"}}}'
wait_until object_is quota q .status.used.pods 0
neoset db maxUnavailable=2 podManagementPolicy=Parallel template.spec.containers.0.resources.requests.memory=1Gi
wait_until status_is db currentRevisionProven true
When each is to get 2Gi
edit db image=app:v2 template.spec.containers.0.resources.requests.memory=2Gi
Then two are recreated and the third keeps running
wait_until 120 message_says db "db-0 is not recreated.*exceeded quota"
wait_until ready_are db 3
stays 20 phase_is db Failed
assert images_are db app:v1 app:v2 app:v2
assert lived db-0 '^1$'
When the quota is raised just enough
patch quota q '{"spec":{"hard":{"requests.memory":"6Gi"}}}'
Then the rollout finishes
wait_until completed db
