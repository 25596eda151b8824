# A hook that hangs is stopped, and its pod stays for kubectl logs. The next attempt does not run beside it.
needs behaviours

Given a beforeUpdate that hangs
neoset db replicas=1 "$(hook beforeUpdate hang 10)"
wait_until settled db
set_image db app:v2
wait_until hook_pods_are 1
first=$(hook_pods)
When it times out
wait_until message_says db 'did not finish within 10 s'
Then its pod is stopped and kept, also during the next attempt
wait_until pod_is "$first" .status.reason DeadlineExceeded
wait_until message_says db "kubectl logs $first"
wait_until hook_pods_are 2
assert pod_is "$first" .metadata.deletionTimestamp null
When the hook is corrected
edit db "$(hook beforeUpdate done 10)"
Then no hook pod remains
wait_until 120 completed db
wait_until hook_pods_are 0
