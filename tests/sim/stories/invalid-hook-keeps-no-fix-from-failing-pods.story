# A pod that has got its fix owes afterUpdate. If that hook is invalid, the fix still reaches the other failing pods.
needs behaviours

Given three pods that cannot pull their image, and an invalid afterUpdate hook
neoset db image=app:none podManagementPolicy=Parallel "$(hook afterUpdate "done")" 'hooks.afterUpdate.template.metadata={"labels":{"app":"db"}}'
wait_until pod_waits_with db-0 'ErrImagePull|ImagePullBackOff'
wait_until pods_are db "0 1 2"
from_now
When the image is corrected
set_image db app:v2
Then all of them serve, without a hook
wait_until 300 ready_are db 3
assert steps_match db '^((update|delete):. ?){3}$'
assert status_is db availableReplicas 0
When the hook is corrected
edit db "$(hook afterUpdate "done")"
Then it runs for each
wait_until 120 completed db
assert steps_match db '( afterUpdate:.){3}$'
