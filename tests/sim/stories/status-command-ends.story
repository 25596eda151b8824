# Waiting for a rollout ends where there is nothing to wait for: a set at rest, a fence that is reached, a pause (kubernetes 72212,
# 68573; helm 8674).
needs clock

Given three pods at rest
neoset db
wait_until settled db 3
Then the status ends at once
assert status_ends db
When the fence holds two of them back
edit db partition=2
set_image db app:v2
wait_until status_is db doneOrdinals '[2]'
Then it ends
assert status_ends db
When the set is paused
edit db pause=true
wait_until phase_is db Paused
Then it ends too
assert status_ends db
And also where the set is named as kubectl names it
assert status_ends neo/db
When the pause alone holds pods back
edit db partition=0
Then it is waited for no longer than is asked
assert neosetctl_ends_with 1 status db -w --timeout 1s
assert grep -q "not done within --timeout" "$folder/status"
