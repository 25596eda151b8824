# afterReplacement must not keep a pod from serving, nor block drains for ever.
needs behaviours

Given a hook that fails, and another NeoSet whose PDB does not exist
neoset db podDisruptionBudget=db "$(hook afterUpdate crash 20)" hooks.afterUpdate.afterReplacement=true
neoset alone replicas=1 podDisruptionBudget=alone "$(hook afterUpdate done)" hooks.afterUpdate.afterReplacement=true
neoset invalid replicas=1 "$(hook afterUpdate done)" hooks.afterUpdate.afterReplacement=true
pdb db 2 db
for set in db alone; do wait_until settled "$set"; done
When a pod of each is deleted
from_now
delete pod db-0
delete pod alone-0
Then the pod without a PDB serves and runs its hook, with a warning
wait_until steps_were alone delete:0 afterUpdate:0
wait_until settled alone
assert event_says 'EvictionsNotHeld: .*alone-0.*does not exist'
And the failing hook releases the PDB after three times its timeout, with a warning
wait_until 120 reports db Stalled HookFailed
wait_until 120 allows db 1
wait_until event_says 'EvictionsNotHeld: Drains no longer wait for db-0|db-0: release its .*, although its afterUpdate'
assert pod_ready db-0
And the field is invalid without a PDB
assert reports invalid Stalled InvalidSpec
assert message_says invalid 'afterReplacement needs a PodDisruptionBudget'
When a new template arrives, and then a hook that passes
from_now
set_image db app:v2
wait_until images_are db app:v2 app:v1 app:v1
edit db 'hooks.afterUpdate.template.spec.containers.0.image=hook:done'
Then the member that had not caught up was updated first, and the rollout completes
wait_until 180 completed db
assert first_with_is app:v2 db-0
