# A version that cannot start: after its deadline the set is Failed and says why; the pod is made anew three times, then it
# stands still and says what unblocks it. The others keep serving. A tool exists only to explain that state (kubectl-status 169).
# A corrected template ends it.

Given three pods, which have two seconds to become ready
neoset db timeout=2
wait_until settled db 3
others=$(uids db | cut -d ' ' -f 1,2)
from_now
When the image is one that cannot be pulled
set_image db app:none
wait_until 120 phase_is db Failed
Then the message names the pod
assert message_says db db-2
assert condition_is db Stalled True
And the pod is made anew three times, no more
wait_until 600 message_says db 'after 3 recreations'
stays 5 phase_is db Failed
assert lived db-2 "^4$"
assert is "$others" "$(uids db | cut -d ' ' -f 1,2)"
assert always_ready db 2
When the image becomes a good one
set_image db app:v2
Then it completes, and is not called stalled any more
wait_until 120 completed db
assert condition_is db Stalled False
