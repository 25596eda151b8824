# Kubernetes drops a deleted pod's entry in the PDB. With afterReplacement the new pod gets one too, whether a rollout recreated
# it or all pods were lost at once. No pod waits for another one's hook.
needs behaviours

Given pods that are recreated for an update
neoset db type=Recreate podDisruptionBudget=db "$(hook afterUpdate hang)" hooks.afterUpdate.afterReplacement=true
pdb db 2 db
wait_until settled db
wait_until allows db 1
When the image changes
from_now
set_image db app:v2
wait_until message_says db 'afterUpdate hook for db-2 is running'
Then evictions wait for the updated pod
assert hook_variables_were NEOSET_CAUSE update
stays 5 eviction_is_refused db-0
When all pods are lost
for pod in db-0 db-1 db-2; do delete pod "$pod"; done
Then all serve again, and each is held
wait_until 120 hooks_are db afterUpdate:0:Running afterUpdate:1:Running afterUpdate:2:Running
assert ready_are db 3
wait_until reserved_are db db-0 db-1 db-2
When the hooks succeed
wait_until hook_pods_are 3
running=$(hook_pods)
edit db 'hooks.afterUpdate.template.spec.containers.0.image=hook:done'
for pod in $running; do delete pod "$pod"; done
Then the rollout completes, and no entry is left
wait_until 180 completed db
wait_until reserved_are db
