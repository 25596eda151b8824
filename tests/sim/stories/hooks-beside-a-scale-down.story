# A scale-down meets a pod that is already terminating, and a hook that fails beside a rollout.
needs behaviours

Given three pods with a beforeScaleDown hook that fails, the last of which is terminating
neoset db podManagementPolicy=Parallel "$(hook beforeScaleDown crash)"
wait_until settled db
patch pod db-2 '{"metadata":{"finalizers":["example.com/hold"]}}'
delete pod db-2
wait_until ready_are_not db 3
When the NeoSet is scaled to two
from_now
scale db 2
wait_until object_is neoset db '.status.observedGeneration == .metadata.generation' true
patch pod db-2 '{"metadata":{"finalizers":null}}'
Then the pod comes back, and leaves only once its hook has succeeded
wait_until status_is db readyReplicas 3
edit db "$(hook beforeScaleDown "done")"
wait_until steps_match db 'beforeScaleDown:2 delete:2$'
wait_until pods_are db "0 1"

When the hook of the next scale-down fails, and the image changes
edit db replicas=1 "$(hook beforeScaleDown crash)"
wait_until hooks_are db beforeScaleDown:1:Failed
set_image db app:v2
Then the pod that stays is updated, and the other is kept
wait_until images_are db app:v2 app:v1
When the hook is fixed
edit db "$(hook beforeScaleDown "done")"
Then the scale-down ends
wait_until pods_are db 0
wait_until completed db
