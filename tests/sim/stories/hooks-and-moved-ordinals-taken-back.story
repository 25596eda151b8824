# After a move of ordinals.start is taken back, the retry of beforeScaleDown neither hangs nor removes the last member that works.
needs behaviours

Given a member whose hook has failed, and that is wanted again but no longer Ready
neoset db "$(hook beforeScaleDown crash)"
wait_until settled db
edit db 'ordinals={"start":1}' replicas=2
wait_until message_says db 'for db-0 failed \(attempt 1\)'
edit db 'ordinals={"start":0}' replicas=3
wait_until message_says db 'db-0 is a desired replica again'
behave db-0 never-ready
wait_until pod_ready db-0 False
When a member above it is lost
lost=$(get pod db-2 .metadata.uid)
delete pod db-2
Then that member comes back, and a corrected hook replaces the first
wait_until not pod_is db-2 .metadata.uid "$lost"
wait_until pod_ready db-2
# The next attempt is now furthest away, so none begins before the edit.
wait_until 120 message_says db 'for db-0 failed \(attempt 2\)'
from_now
edit db "$(hook beforeScaleDown "done")"
wait_until 120 steps_were db beforeScaleDown:0 delete:0
wait_until 120 settled db

Given a single member whose hook has failed, and whose successor is down
neoset one replicas=1 "$(hook beforeScaleDown crash)"
wait_until settled one
edit one 'ordinals={"start":1}'
wait_until 100 message_says one 'for one-0 failed \(attempt 1\)'
behave one-1 never-ready
wait_until pod_ready one-1 False
When the move is taken back, and the hook is corrected
from_now
edit one 'ordinals={"start":0}' "$(hook beforeScaleDown "done")"
Then the only member that works stays
wait_until message_says one 'one-0 will be deleted once another pod is Ready'
stays 5 steps_were one
When the successor recovers
behave one-1 ''
Then both hooks run
wait_until 180 settled one
wait_until 120 pods_are one 0
assert steps_match one '^beforeScaleDown:0 delete:0 .*beforeScaleDown:1 delete:1$'
