# A new set whose first pod never gets ready is Failed after its deadline, and says why: who waits for it in a pipeline hears it.
# Nothing is deleted for that, and a good template heals it.

Given a new set whose image never becomes ready
neoset db image=app:unready podManagementPolicy=OrderedReady timeout=2
wait_until exists pod db-0
first=$(uids db)
# No deadline is held to be over within a minute of the first sight of a pod.
Then it is Failed, and says which pod and why
wait_until 120 phase_is db Failed
assert message_says db 'db-0 did not become ready'
assert condition_is db Stalled True
assert neosetctl_ends_with 3 status db -w
And its pod is left alone
stays 30 phase_is db Failed
assert uids_are db "$first"
When the image becomes a good one
set_image db app:v2
Then the set comes up
wait_until 120 settled db 3
assert condition_is db Stalled False
