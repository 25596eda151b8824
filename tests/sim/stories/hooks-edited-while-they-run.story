# An edit does not interrupt a hook that has started. The status says so, or the edit would seem to be ignored.
needs behaviours

Given a beforeUpdate that hangs
neoset db replicas=1 "$(hook beforeUpdate hang)"
wait_until settled db
set_image db app:v2
wait_until message_says db 'is running in pod'
assert not message_says db 'old hook'
When it is corrected
edit db "$(hook beforeUpdate done)"
Then why says that the old hook still runs
wait_until why_says db 'is running in pod .*still uses the old hook'
And the next attempt uses the new one
delete pod "$(hook_pods)" now
wait_until 120 completed db
