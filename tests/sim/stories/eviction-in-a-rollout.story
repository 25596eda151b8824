# A drain in the middle of a rollout takes no second pod down, and causes no second switchover.
needs behaviours webhook

Given a rollout whose hook runs for the primary
switching_database db "$(hook beforeUpdate hang)" hooks.beforeUpdate.primaryOnly=true
from_now
set_image db app:v2
wait_until 120 hooks_are db beforeUpdate:0:Running
When the primary and a replica are evicted
drain db-0
drain db-2
pause_for 10
assert not steps_match db delete
json_patch pod "$(status db 'hooks[0].pod')" '[{"op": "replace", "path": "/spec/containers/0/image", "value": "hook:switchover"}]'
edit db "$(hook beforeUpdate switchover)" hooks.beforeUpdate.primaryOnly=true
end_plan # the drain repeats its request, which is the next write
wait_until 180 completed db
for pod in db-0 db-2; do wait_until 120 lived "$pod" 2; done
wait_until is_at_rest db
Then the eviction of db-0 ran no hook beside that of its update
assert is 1 "$(steps_of db | grep -o beforeUpdate:0 | wc -l)"
assert always_ready db 2

When a rollout begins while the hook of an eviction runs
edit db "$(short_hook beforeUpdate hang 20)" hooks.beforeUpdate.primaryOnly=true
promote db-0
wait_until status_is db 'primaryPods[0]' db-0
from_now
drain db-0
wait_until hooks_are db beforeUpdate:0:Running
set_image db app:v3
promote db-1
Then it waits until that pod is back
wait_until 120 steps_match db 'update:'
assert steps_match db '^beforeUpdate:0 delete:0 afterUpdate:0 update:'
edit db "$(short_hook beforeUpdate switchover 20)" hooks.beforeUpdate.primaryOnly=true
wait_until 180 completed db
assert always_ready db 2
