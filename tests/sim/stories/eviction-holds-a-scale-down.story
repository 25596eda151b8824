# The hook of an eviction may be moving the primary to the pod that a scale-down removes.
needs behaviours webhook

Given an eviction of the primary whose hook runs
switching_database db "$(short_hook beforeUpdate hang 20)"
from_now
drain db-0
wait_until hooks_are db beforeUpdate:0:Running
When the NeoSet is scaled down
edit db replicas=2
end_plan # the drain repeats its request, which is the next write
Then no pod is removed while the hook runs
pause_for 10
assert steps_were db beforeUpdate:0
wait_until 120 steps_match db 'delete:2'
assert steps_match db '^beforeUpdate:0 delete:0 '
