# A hook cannot veto an eviction, which goes on after 90 s at most. The pod of the failed hook stays for its log.
needs behaviours webhook

failed_pod_stays() { hook_pods_are 1 && pod_is "$(hook_pods)" '.metadata.labels["apps.neo.io/eviction"] + .status.phase' trueFailed; }

Given a database whose hook fails
switching_database db "$(short_hook beforeUpdate crash)"
When a pod is evicted
from_now
drain db-1
Then it goes after one attempt
wait_until 30 lived db-1 2
wait_until is_at_rest db
assert steps_were db beforeUpdate:1 delete:1 afterUpdate:1
assert event_says 'beforeUpdate hook for (the eviction of )?db-1 failed'
wait_until failed_pod_stays
stays 10 failed_pod_stays
first=$(hook_pods)

When the hook hangs
edit db "$(short_hook beforeUpdate hang)"
from_now
drain db-2
pause_for 80
Then the eviction waits, and so does that of the hook, but only for 90 s
assert steps_were db beforeUpdate:2
drain "$(status db 'hooks[0].pod')" 2 1
pause_for 3
assert hooks_are db beforeUpdate:2:Running
wait_until 12 steps_match db '^beforeUpdate:2 delete:2'
wait_until is_at_rest db
And only the last failure is kept
wait_until gone pod "$first"
wait_until failed_pod_stays

When no node takes the pod of the hook
edit db "$(hook beforeUpdate 'done')" 'hooks.beforeUpdate.template.metadata={"annotations":{"kubesim.neo.io/behaviour":"pending"}}'
from_now
drain db-1
Then the eviction goes on too
pause_for 88
wait_until 7 steps_match db '^beforeUpdate:1 delete:1'
wait_until is_at_rest db
And the last failure is gone after an hour
pause_for 3600
assert hook_pods_are 0
