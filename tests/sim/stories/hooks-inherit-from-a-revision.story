# beforeUpdate has the image that its pod is going to, and the other hooks the one that it has. An unknown container holds healthy pods.
needs behaviours

Given a canary
neoset db partition=2 "$(short_hook beforeUpdate done)" "$(short_hook afterUpdate done)" "$(short_hook beforeScaleDown done)"
wait_until settled db
set_image db app:v2
wait_until 120 reports db Ready PartitionReached
When it is rolled back
from_now
set_image db app:v1
wait_until 120 completed db
Then no hook runs the abandoned image
assert hook_images_were app:v1 app:v1
When a pod that a partition holds back is scaled away
from_now
edit db image=app:v3 partition=3
wait_until reports db Ready PartitionReached
scale db 2
wait_until pods_are db '0 1'
Then its hook has its own image
assert hook_images_were app:v1
When a hook names no container, and a pod is lost
edit db partition=0 hooks.afterUpdate.fromContainer=typo
wait_until reports db Stalled InvalidSpec
from_now
delete pod db-0
Then that pod returns, and no other is updated
wait_until lived db-0 2
wait_until pod_ready db-0
assert message_says db 'afterUpdate.fromContainer is "typo"'
assert images_are db app:v1 app:v1
