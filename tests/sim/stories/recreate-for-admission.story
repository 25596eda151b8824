# Admission injects only into new pods, so a label that switches a sidecar on cannot be patched in.
needs policies behaviours

Given a policy that injects a sidecar, and two pods that opt out with a label
admission_policy
neoset db replicas=2 label.mesh=off
wait_until settled db 2
When the label changes
edit db label.mesh=on
wait_until 120 completed db
Then every pod has the sidecar
assert is "sidecar sidecar" "$(pods db 'map(.spec.containers[1].name) | join(" ")')"
wait_until event_says 'Recreating: .*admission injects .spec.containers.sidecar'
When another label and the image change
uids=$(uids db)
edit db label.tier=back image=app:v2
wait_until 120 completed db
Then the pods are patched, and equal a new one
assert uids_are db "$uids"
scale db 3
wait_until settled db 3
assert is 1 "$(pods db 'map([(.spec | del(.hostname, .nodeName)),
    (.metadata.labels | del(.["apps.kubernetes.io/pod-index"], .["statefulset.kubernetes.io/pod-name"]))]) | unique | length')"
