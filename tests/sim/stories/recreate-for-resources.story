# Changed resources are no image: the pod is made anew (as in kruise's tests).

Given three pods
neoset db 'template.spec.containers.0.resources={"requests":{"cpu":"10m"}}'
wait_until settled db 3
uids=$(uids db)
When they are to have more
edit db template.spec.containers.0.resources.requests.cpu=20m
wait_until completed db
Then the pods are other ones, one at a time
for uid in $uids; do assert not matches "$uid" "$(uids db)"; done
assert is "20m 20m 20m" "$(pods db 'map(.spec.containers[0].resources.requests.cpu) | join(" ")')"
