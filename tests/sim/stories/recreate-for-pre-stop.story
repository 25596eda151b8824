# A preStop hook is written for a terminating pod. In place, the kubelet stops containers in turn. So the pod is recreated if a container
# with the hook restarts together with another one.

stop='template.spec.containers.0.lifecycle={"preStop":{"exec":{"command":["true"]}}}'
side='template.spec.containers.1={"name":"side","image":"app:v1","command":["sleep","9999"]}'
Given a pod with two containers
neoset db replicas=1 "$stop" "$side"
wait_until settled db 1
uid=$(uids db)
When only the container with the hook gets a new image
edit db image=app:v2
wait_until completed db
Then the pod stays
assert uids_are db "$uid"
When both containers get one
edit db image=app:v1 template.spec.containers.1.image=app:v2
wait_until completed db
Then the pod is recreated
assert not uids_are db "$uid"
wait_until event_says 'preStop hook, and restarts together'
