# Each request of this client comes after the last one was called off. They add up to one delay, or the drain would never end.
# Only the leader's memory adds them up.
needs behaviours webhook one-life

Given a database whose hook takes 10 s
switching_database db "$(short_hook beforeUpdate hang 10)"
When a client repeats its request every minute
from_now
drain db-1 60
Then the first request after 90 s passes
pause_for 125
wait_until 15 steps_match db '^beforeUpdate:1 afterUpdate:1 beforeUpdate:1 afterUpdate:1 delete:1'
wait_until is_at_rest db

When the second request leaves a hook only a few seconds
from_now
drain db-2 75
Then it passes without one
pause_for 80
wait_until 15 steps_match db '^beforeUpdate:2 afterUpdate:2 delete:2'
wait_until is_at_rest db
