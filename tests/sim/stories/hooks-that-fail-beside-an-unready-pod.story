# A quorum check that fails because another member is down is not retried meanwhile. The status names that member, and not the hook.
needs behaviours

Given a beforeUpdate that has failed once
neoset db "$(hook beforeUpdate crash)"
wait_until settled db
set_image db app:v2
wait_until message_says db 'for db-2 failed \(attempt 1\).*fix the cause'
When another pod turns unready
behave db-0 never-ready
Then the status names that pod, and when it is updated first
wait_until message_says db 'waiting for db-0 to be available.*If db-0 is still not Ready at'
assert not message_says db 'remove spec.hooks'

When it recovers, the hook keeps failing, and the pod turns unready again
behave db-0 ''
wait_until 180 reports db Stalled HookFailed
behave db-0 never-ready
Then the failure says what its retry waits for
wait_until 120 message_says db 'for db-2 failed.*It is retried once db-0 is available'
