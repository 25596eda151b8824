# A selector that matches no pod, or every pod, takes no healthy pod down. A fix still reaches a failing pod.
needs behaviours

Given three pods without a role, of which one has a bad image
neoset db
wait_until settled db
set_image db app:none
wait_until pod_waits_with db-2 'ErrImagePull|ImagePullBackOff'
When the fix comes with a selector for the primary
from_now
edit db image=app:v2 "$(primary)"
Then only the failing pod gets it, and the status names the selector
wait_until 90 reports db Stalled NoPrimary
assert message_says db 'role=primary.*optional'
assert why_says db 'role=primary'
assert steps_were db update:2

When the selector is empty, or matches the template
for selector in '{}' '{"matchLabels":{"app":"db"}}'; do
    edit db "updateStrategy.primary.selector=$selector"
    Then the spec is invalid
    wait_until ready_are db 3
    wait_until reports db Stalled InvalidSpec
    assert message_says db 'primary.selector'
done

When every pod claims to be the primary
for pod in db-0 db-1 db-2; do set_role "$pod" primary; done
edit db "$(primary AfterSwitchover)"
Then none is taken down
wait_until 90 reports db Stalled NoReplica
assert message_says db 'every pod matches.*primary.selector'
assert steps_were db update:2

When no pod has the role, and the primary is optional
edit db pause=true
for pod in db-0 db-1 db-2; do set_role "$pod" replica; done
edit db pause=false updateStrategy.primary.optional=true
Then the rollout completes
wait_until completed db
assert always_ready db 2
