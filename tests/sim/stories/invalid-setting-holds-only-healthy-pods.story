# An invalid hook or primary selector holds updates of healthy pods and scale-downs. It stops no repair.
needs behaviours claims

Given three pods whose PVCs go with them, one of which is out of service for its update
neoset db claim=data grace=600 timeout=20 podManagementPolicy=Parallel 'persistentVolumeClaimRetentionPolicy={"whenScaled":"Delete"}'
wait_until settled db
set_image db app:v2
wait_until pod_ready db-2 False
When a hook gets the pods\' own label
from_now
edit db hooks={} "$(hook beforeUpdate "done")" 'hooks.beforeUpdate.template.metadata={"labels":{"app":"db"}}' grace=0 replicas=2
Then status names it, and the pod returns to service
wait_until reports db Stalled InvalidSpec
assert message_says db 'spec.hooks.beforeUpdate match spec.selector'
[[ $SERVER_HAS != *clock* ]] || assert why_says db 'kubectl edit neo/db'
wait_until pod_ready db-2
And nothing is updated or scaled away
stays 5 steps_were db
assert object_is claim data-db-2 .metadata.ownerReferences null
When a pod is lost
delete pod db-0
Then it comes back as it was
wait_until lived db-0 2
wait_until pod_ready db-0
assert images_are db app:v1 app:v1 app:v1

When the selector of the primary is the mistake instead, and a pod fails
edit db -hooks 'updateStrategy.primary={"selector":{"matchLabels":{"app":"db"}}}'
wait_until message_says db 'every pod would be a primary'
stop_controller
behave db-0 never-ready
Then the plan names that pod alone
wait_until 120 plan_says db 'db-0","restart'
assert not plan_says db 'db-[12]","restart'
And the new template reaches that pod alone
start_controller
wait_until 120 images_are db app:v2 app:v1 app:v1
behave db-0 ok
wait_until pod_ready db-0
stays 15 images_are db app:v2 app:v1 app:v1
When the mistake is corrected
edit db -updateStrategy.primary
Then the rollout and the scale-down finish
wait_until 120 images_are db app:v2 app:v2
wait_until 120 completed db
