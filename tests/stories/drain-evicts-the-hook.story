# A node upgrade evicts the pod of a long catch-up again and again. That says nothing about the member, so drains keep waiting.
# A controller that is down while a hook pod is evicted sees no failure, and repeats the same attempt.
needs behaviours one-life

attempt_runs() { status_is db 'hooks[0].attempt' "$1" && pod_is "$(status db 'hooks[0].pod')" .status.phase Running; }
Given an evicted member that has yet to catch up
neoset db podDisruptionBudget=db "$(hook afterUpdate hang)" hooks.afterUpdate.afterReplacement=true
pdb db 2 db
wait_until settled db
wait_until evict db-1
When three attempts are evicted
for attempt in 1 2 3; do
    wait_until 120 attempt_runs "$attempt"
    check evict "$(status db 'hooks[0].pod')"
done
wait_until reports db Stalled HookFailed
Then the next member cannot be evicted
stays 10 eviction_is_refused db-0
When the hook passes
edit db hooks.afterUpdate.template.spec.containers.0.image=hook:done
Then it can
wait_until allows db 1
