# A hook that fails, hangs, cannot be pulled or does not move the role takes no pod down, and the status says why.
# Its output reaches neither the status, nor an Event, nor the journal.
needs behaviours

Given four NeoSets whose beforeUpdate fails in different ways
neoset exits replicas=2 "$(hook beforeUpdate crash)"
neoset hangs replicas=1 "$(hook beforeUpdate hang 5)"
neoset unpullable replicas=1 "$(hook beforeUpdate none 5)"
neoset idle replicas=2 "$(hook beforeUpdate done)" "$(primary AfterSwitchover)"
for set in exits hangs unpullable idle; do wait_until settled "$set"; done
promote idle-0
When their images change
from_now
for set in exits hangs unpullable idle; do set_image "$set" app:v2; done
pause_for 28
Then the third failure is reported, with its cause
wait_until reports exits Stalled HookFailed
assert phase_is exits Failed
assert message_says exits 'beforeUpdate.*exit.* 3'
assert steps_were exits beforeUpdate:1 beforeUpdate:1 beforeUpdate:1
And why names the pod that has the logs
has_one_hook_pod() {
    failed_pod=$(list pod 'map(.metadata.name | select(startswith("exits-hook-"))) | join(" ")')
    matches '^[^ ]+$' "$failed_pod"
}
wait_until has_one_hook_pod
assert pod_is "$failed_pod" '.status.containerStatuses[0].state.terminated.message' 'simulated log output'
assert why_says exits "kubectl .*logs .*$failed_pod"
wait_until reports hangs Stalled HookFailed
assert message_says hangs 'within 5 s.*spec.hooks.beforeUpdate'
wait_until reports unpullable Stalled HookFailed
assert message_says unpullable 'hook:none|ErrImagePull|ImagePullBackOff'
And a hook that leaves the role where it is runs again
wait_until steps_were idle beforeUpdate:1 update:1 beforeUpdate:0 beforeUpdate:0
assert pod_ready idle-0
assert always_ready exits 2
assert always_ready hangs 1
assert always_ready unpullable 1
And the output is nowhere
assert not matches 'simulated log output' "$(set_events exits; list event; "$build/neoset-audit" export -o jsonl --journal "$journal")"

When the hooks are fixed or removed
edit exits "$(hook beforeUpdate done)"
edit hangs -hooks
edit unpullable -hooks.beforeUpdate
edit idle "$(hook beforeUpdate switchover)"
Then the rollouts complete
for set in exits hangs unpullable idle; do wait_until 180 completed "$set"; done
wait_until hook_pods_are 0
