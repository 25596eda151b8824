# A pod's own revision may lack what its hook needs, so a hook that keeps failing also tries the update revision.
needs behaviours

Given a rollout that has not reached a pod
neoset db replicas=2 podDisruptionBudget=db partition=2 "$(short_hook afterUpdate crash)" hooks.afterUpdate.afterReplacement=true
pdb db 1 db
wait_until settled db
set_image db app:v2
wait_until reports db Ready PartitionReached
When that pod is replaced, and its hook fails three times
from_now
delete pod db-0
Then the fourth attempt has the new image
wait_until 180 hook_images_were app:v1 app:v1 app:v1 app:v2
