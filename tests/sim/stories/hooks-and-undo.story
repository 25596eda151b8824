# A failing afterUpdate holds the rollout at its canary, and undo still works. No hook and no PDB keeps a fix from a failing pod.
needs behaviours

Given three pods whose afterUpdate fails
pdb db 2 db
neoset db "$(hook beforeUpdate done)" "$(hook afterUpdate crash)" podDisruptionBudget=db
wait_until settled db
When the image changes
from_now
set_image db app:v2
Then only the canary is updated
wait_until steps_were db beforeUpdate:2 update:2 afterUpdate:2 afterUpdate:2
assert status_is db availableReplicas 2
When the change is undone, and the hook passes on the old image
edit db image=app:v1 "$(hook afterUpdate done)"
Then the canary goes back
wait_until 120 completed db
assert images_are db app:v1 app:v1 app:v1
assert always_ready db 2

When the next canary never gets ready
set_image db app:none
wait_until pod_waits_with db-2 'ErrImagePull|ImagePullBackOff'
And beforeUpdate would fail, and the PDB allows nothing
wait_until allows db 0
from_now
edit db image=app:v1 "$(hook beforeUpdate crash)"
Then undo reaches the canary all the same
wait_until completed db
assert steps_were db update:2 afterUpdate:2
wait_until allows db 1
