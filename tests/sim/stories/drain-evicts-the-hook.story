# A node upgrade evicts the pod of a long catch-up again and again. That says nothing about the member, so drains keep waiting.
# A controller that is down or busy while a hook pod is evicted sees no failure, and repeats the same attempt.
needs behaviours one-life

evict_until_stalled() {
    local pod
    ! reports db Stalled HookFailed || return 0
    pod=$(status db 'hooks[0].pod')
    pod_is "$pod" .status.phase Running && evict "$pod"
    return 1
}
Given an evicted member that has yet to catch up
neoset db podDisruptionBudget=db "$(hook afterUpdate hang)" hooks.afterUpdate.afterReplacement=true
pdb db 2 db
wait_until settled db
wait_until evict db-1
When three attempts are evicted
wait_until 360 evict_until_stalled
assert status_is db 'hooks[0].attempt' 3
Then the next member cannot be evicted
stays 10 eviction_is_refused db-0
When the hook passes
edit db hooks.afterUpdate.template.spec.containers.0.image=hook:done
Then it can
wait_until allows db 1
