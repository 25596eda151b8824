# A preStop hook is written for a terminating pod. In place, the kubelet stops containers in turn, and a pod without the readiness gate
# stays in its Services. In these two cases the pod is recreated.

stop='template.spec.containers.0.lifecycle={"preStop":{"exec":{"command":["true"]}}}'
side='template.spec.containers.1={"name":"side","image":"app:v1","command":["sleep","9999"]}'
Given a pod without the gate, in a NeoSet that now asks for it
neoset db replicas=1 "$stop" "$side" updateStrategy.inPlaceUpdateStrategy.readinessGate=Never
wait_until settled db 1
edit db updateStrategy.inPlaceUpdateStrategy.readinessGate=Always
uid=$(uids db)
When only the container without a hook gets a new image
edit db template.spec.containers.1.image=app:v2
wait_until completed db
Then the pod stays
assert uids_are db "$uid"
When the container with the hook gets one
edit db image=app:v2
wait_until completed db
Then the pod is recreated
assert not uids_are db "$uid"
wait_until event_says 'preStop hook, and the pod has no readiness gate'
When it gets another one, now that the pod has the gate
uid=$(uids db)
edit db image=app:v1
wait_until completed db
Then the pod stays
assert uids_are db "$uid"
When both containers get one
edit db image=app:v2 template.spec.containers.1.image=app:v1
wait_until completed db
Then the pod is recreated
assert not uids_are db "$uid"
wait_until event_says 'preStop hook, and restarts together'
