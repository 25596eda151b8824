# The pod of the canary's afterUpdate starts in the last 2 s of its 10 s. Neither that wait nor minReadySeconds gets shorter.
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
Then the hook starts 8 s after the canary was Ready, and the next pod waits for the whole 10 s
check is_at_least 8 hook
[[ $SERVER_HAS = *clock* ]] || check not is_at_least 10 hook
check is_at_least 10 next-pod
check steps_were db update:2 afterUpdate:2 update:1 afterUpdate:1 update:0 afterUpdate:0

When a canary crashes between its hook and the end of its 10 s, and recovers
from_now
set_image db app:v3
soon_seconds=0.05 poll_seconds=0.05 wait_until 120 steps_match db afterUpdate:2
soon_seconds=0.05 poll_seconds=0.05 wait_until not hooks_are db afterUpdate:2:Running
behave db-2 crash,never-ready
wait_until pod_ready db-2 False
behave db-2 ''
Then the hook runs again before the next pod goes down
wait_until 300 completed db
[[ $SERVER_HAS = *clock* ]] || check steps_were db update:2 afterUpdate:2 afterUpdate:2 update:1 afterUpdate:1 update:0 afterUpdate:0

When the next release comes with a longer minReadySeconds
edit db minReadySeconds=11
wait_until settled db
from_now
set_image db app:v1
wait_until 180 completed db
Then the hook waits for all of it
check is_at_least 11 hook
