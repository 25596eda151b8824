# The canary's afterUpdate starts after its whole wait. Its success counts even if it leaves the pod unready for a while.
needs behaviours

# Seconds from when db-2 became Ready until the first hook pod was created, and until db-1 left service.
seconds_until() {
    pod_events | gojq -s --arg what "$1" 'map(.object) |
        def times($pod; $type; $status): map(select(.metadata.name == $pod).status.conditions[]? |
            select(.type == $type and .status == $status).lastTransitionTime | fromdate);
        if $what == "hook" then map(select(.metadata.name | contains("-hook-")).metadata.creationTimestamp | fromdate)[0]
        else times("db-1"; "Ready"; "False")[0] end - times("db-2"; "Ready"; "True")[-1]'
}
is_at_least() { seen=$(seconds_until "$2") && [ "$seen" -ge "$1" ]; }

Given three pods with afterUpdate
neoset db "$(hook afterUpdate done)"
wait_until settled db
When the image changes
from_now
set_image db app:v2
wait_until 120 completed db
Then the hook and the next pod wait for the whole 10 s
assert is_at_least 10 hook
assert is_at_least 10 next-pod
assert steps_were db update:2 afterUpdate:2 update:1 afterUpdate:1 update:0 afterUpdate:0

When the hook succeeds while the canary is not Ready
from_now
edit db image=app:v3 'hooks.afterUpdate.template.metadata={"annotations":{"kubesim.neo.io/behaviour":"pending"}}'
wait_until 120 steps_match db afterUpdate:2
behave db-2 never-ready
wait_until pod_ready db-2 False
behave "$(status db 'hooks[0].pod')" ok
wait_until not hooks_are db afterUpdate:2:Running
edit db "$(hook afterUpdate done)"
behave db-2 ''
Then it does not run again
wait_until 300 completed db
assert steps_were db update:2 afterUpdate:2 update:1 afterUpdate:1 update:0 afterUpdate:0

When the next release comes with a longer minReadySeconds
edit db minReadySeconds=11
wait_until settled db
from_now
set_image db app:v1
wait_until 180 completed db
Then the hook waits for all of it
assert is_at_least 11 hook
