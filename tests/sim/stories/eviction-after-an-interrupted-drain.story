# The afterUpdate of an eviction that was called off holds the other pods, but not a second drain of the same pod.
# Only the controller's process knows a waiting eviction. One that dies at each write would restore the hold after each release.
needs behaviours webhook one-life

interrupt_drain() { # POD
    drain "$1" 2 0
    wait_until hooks_are db "beforeUpdate:${1#db-}:Failed"
    pause_for 25
    wait_until reserved_are db "$1"
    wait_until allows db 0
}
Given a database whose hooks both fail, and an interrupted drain of the primary
switching_database db "$(short_hook beforeUpdate hang 15)" "$(short_hook afterUpdate crash)" hooks.afterUpdate.afterReplacement=true \
    hooks.beforeUpdate.primaryOnly=true
interrupt_drain db-0
Then the other pods are refused
assert eviction_is_refused db-1

When a second drain of that pod is interrupted too
from_now
drain db-0 2 0
wait_until reserved_are db
Then the hold returns
wait_until 20 reserved_are db db-0
pause_for 60

When a third drain waits, and so does one of a replica, which needs no hook
from_now
drain db-0
drain db-1 1 100
Then the hook runs again, and only that pod is evicted
wait_until 90 steps_match db 'beforeUpdate:0 delete:0'
wait_until lived db-0 2
wait_until reserved_are db db-0
pause_for 100
assert not steps_match db 'delete:1'

When the replacement is drained before it has caught up
from_now
drain db-0 2 60
Then it keeps its hold
stays 70 reserved_are db db-0
assert not steps_match db 'beforeUpdate|delete'

When the eviction of another primary is called off, and that pod has become a replica
edit db "$(short_hook afterUpdate 'done')" hooks.afterUpdate.afterReplacement=true
wait_until is_at_rest db
edit db "$(short_hook afterUpdate crash)" hooks.afterUpdate.afterReplacement=true
promote db-2
wait_until status_is db 'primaryPods[0]' db-2
interrupt_drain db-2
promote db-0
wait_until status_is db 'primaryPods[0]' db-0
Then one more drain evicts it without a hook
from_now
drain db-2 2 20
wait_until 30 steps_match db 'delete:2'
assert not steps_match db beforeUpdate
edit db "$(short_hook afterUpdate 'done')" hooks.afterUpdate.afterReplacement=true
wait_until 120 is_at_rest db
