# The webhook fails open, wherever the controller dies. The hook's run then ends with its pod, and afterUpdate still follows.
needs behaviours webhook

Given a database
fail_open
switching_database db
When a pod is evicted, and the controller may die meanwhile
from_now
drain db-0
wait_until lived db-0 2
wait_until is_at_rest db
Then beforeUpdate ran at most once
assert steps_match db '^(beforeUpdate:0 delete:0|delete:0|delete:0 beforeUpdate:0) afterUpdate:0$'

When the controller is killed while the next hook hangs
edit db "$(short_hook beforeUpdate hang)"
from_now
drain db-1
wait_until steps_match db .
kill_controller
Then the pod is evicted at once
wait_until 2 steps_match db delete:1
And the run does not outlive it
start_controller
wait_until 45 is_at_rest db
assert steps_match db 'afterUpdate:1$'
