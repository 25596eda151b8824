# Under AfterSwitchover without a hook, the primary is neither updated nor scaled away until a person has moved its role.
needs behaviours

Given three pods, of which the highest is the primary
neoset db timeout=10 "$(primary AfterSwitchover)"
wait_until settled db
promote db-2
When the image changes
set_image db app:v2
Then the rollout waits before the primary, with no deadline
wait_until reports db Reconciling AwaitingSwitchover
assert message_says db db-2
pause_for 75
assert reports db Reconciling AwaitingSwitchover
assert images_are db app:v2 app:v2 app:v1
assert pod_ready db-2
When a person switches over
promote db-1
Then it completes
wait_until completed db

When the NeoSet is scaled to one pod
from_now
scale db 1
Then the primary stays until its role has moved
wait_until pods_are db "0 1"
pause_for 5
assert steps_were db delete:2
assert message_says db db-1
promote db-0
wait_until pods_are db 0
And the only pod is updated without a switchover
set_image db app:v3
wait_until completed db
