# A beforeScaleDown that keeps failing would remove a member that is wanted again, once it succeeds. The advice calls it off.
needs behaviours

Given a scale-down whose hook cannot start, and then fails
neoset db "$(hook beforeScaleDown "crash-slow-$namespace")"
wait_until settled db
before=$(uids db)
scale db 2
wait_until message_says db 'beforeScaleDown hook for db-2 has not started'
wait_until message_says db 'failed \(attempt 1\).*fix the cause'
When the scale-down is taken back
scale db 3
Then the advice is to remove the hook, and not to fix it
wait_until message_says db 'db-2 is a desired replica again.*remove spec.hooks.beforeScaleDown'
assert not message_says db 'fix the cause'
[[ $SERVER_HAS != *clock* ]] || assert why_says db 'kubectl patch neo/db .*"beforeScaleDown":null'
When that advice is followed, with a hook that works
patch neoset db '{"spec":{"hooks":{"beforeScaleDown":null}}}'
wait_until message_says db 'all 3 pods run'
from_now
edit db "$(hook beforeScaleDown "done")"
Then the pod stays
stays 5 steps_were db
assert uids_are db "$before"

When a scale-down by two is taken back after the hook has failed for the second pod
scale db 2
wait_until pods_are db '0 1'
edit db "$(hook beforeScaleDown crash)" replicas=1
wait_until message_says db 'for db-1 failed \(attempt 1\)'
scale db 3
wait_until message_says db 'db-1 is a desired replica again'
And the hook is corrected, together with a new image
from_now
edit db "$(hook beforeScaleDown "done")" image=app:v2
Then the retry waits neither for its own pod, nor for the missing one above it, nor for the canary
wait_until 180 completed db
assert steps_match db '^beforeScaleDown:1 delete:1 '
assert images_are db app:v2 app:v2 app:v2
