# If nobody repeats the eviction, afterUpdate undoes what beforeUpdate did. A client that repeats it rarely still gets it.
needs behaviours webhook

journal_says() { matches "$1" "$("$build/neoset-audit" export entries --journal "$journal")"; }
Given a database whose hook takes 10 s
switching_database db "$(short_hook beforeUpdate hang 10)"
When a client asks once, and gives up after the 429
from_now
drain db-1 2 0
wait_until hooks_are db beforeUpdate:1:Failed
Then afterUpdate runs for the pod, which stays
pause_for 25
wait_until 20 steps_were db beforeUpdate:1 afterUpdate:1
wait_until is_at_rest db
assert lived db-1 '^[01]$'
Then the end of the repair claims no lost pod
wait_until journal_says 'no pod is lost'

When the hook is removed while it runs
from_now
drain db-2 2 0
wait_until steps_were db beforeUpdate:2
pause_for 8
edit db -hooks.beforeUpdate
Then afterUpdate runs as well
wait_until steps_were db beforeUpdate:2 afterUpdate:2
wait_until is_at_rest db
