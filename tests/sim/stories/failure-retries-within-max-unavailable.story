# Two updated pods miss their deadline, and maxUnavailable is 1 by then. Only one of them is recreated.
needs behaviours

Given three pods, of which two at a time are updated, and a canary that works
neoset db timeout=20 maxUnavailable=2 partition=2
wait_until settled db
set_image db app:v2
wait_until 120 status_is db 'doneOrdinals | join(" ")' 2
When the two others are patched, and do not become ready
behave db-0 crash,never-ready
behave db-1 crash,never-ready
wait_until status_is db readyReplicas 1
edit db partition=0
wait_until 120 images_are db app:v2 app:v2 app:v2
from_now
edit db maxUnavailable=1
Then one is recreated, and the other only once the first is available
wait_until 300 completed db
assert steps_match db '^delete:. delete:.$'
assert is 1 "$(pod_events | gojq -n '[foreach (inputs.object | select(.metadata.name != "db-2")) as $pod ({};
    if $pod.metadata.deletionTimestamp then .[$pod.metadata.name] = true
    elif any($pod.status.conditions[]?; .type == "Ready" and .status == "True") then del(.[$pod.metadata.name]) else . end; length)] | max')"
