# Faults: 500,verb=create,name=db-try,times=0
# The server fails at the dry run of a new template. Every pod is as the partition wants it, on the target before: a script that
# waits for the canary must not take that for its success.
needs faults clock

Given three pods
neoset db
wait_until settled db 3
When a canary is asked for
edit db image=app:v2 updateStrategy.partition=2
wait_until message_says db 'dry run of the new template did not complete'
Then status -w waits until its time is over, and shows no way back
assert neosetctl_ends_with 1 status db -w --timeout 2s
assert is 0 "$(neosetctl status db | grep -c 'back to')"
wait_until 90 condition_is db Stalled True
assert is 1 "$(neosetctl status db | grep -c 'Next: kubectl edit')"
