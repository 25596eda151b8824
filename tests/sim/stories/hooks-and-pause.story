# A pause lets a running hook finish, takes no pod down, and gives the reservation back. So does calling the update off,
# after which afterUpdate can revert what beforeUpdate did.
needs behaviours

Given three pods, and a beforeUpdate whose image takes some seconds to pull
pdb db 2 db
neoset db "$(hook beforeUpdate "done-slow-$namespace-1")" "$(hook afterUpdate done)" podDisruptionBudget=db
wait_until settled db
When the rollout is paused during the first hook
from_now
set_image db app:v2
wait_until hook_pods_are 1
assert eviction_is_refused db-0
edit db pause=true
Then the hook finishes, and the pod keeps serving
wait_until allows db 1
pause_for 10
assert steps_match db '^beforeUpdate:2( afterUpdate:2)?$'
assert is Succeeded "$(pod_events | gojq -rs 'map(.object | select(.spec.containers[0].image | contains("slow"))) | last.status.phase')"
assert always_ready db 3
When it is resumed
edit db pause=false
Then it completes
wait_until 120 completed db

When the next update is undone during its first hook
from_now
edit db image=app:v3 "$(hook beforeUpdate "done-slow-$namespace-2")"
wait_until steps_were db beforeUpdate:2
set_image db app:v2
Then afterUpdate runs, and no pod goes down
wait_until steps_were db beforeUpdate:2 afterUpdate:2
wait_until completed db
wait_until hook_pods_are 0
wait_until allows db 1
assert always_ready db 3
