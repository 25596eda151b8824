# A restart in place keeps another controller's readiness gate and the pod's subdomain. Where that matters, the pod is recreated.
needs behaviours

Given two pods under RollingUpdate whose gates are True
neoset db replicas=2 type=RollingUpdate "$(other_gate)"
wait_until status_is db currentRevisionProven true
for pod in db-0 db-1; do set_gate "$pod" True; done
wait_until ready_are db 2
When the image changes
set_image db app:v2
Then the second pod waits until the gate of the first is set again
wait_until images_are db app:v1 app:v2
stays 14 images_are db app:v1 app:v2
edit db readiness=Containers
wait_until completed db

When a NeoSet is created again with another serviceName
neoset web replicas=1
wait_until settled web
before=$(uids web)
delete neoset web orphan
wait_until gone neoset web
neoset web replicas=1 serviceName=peers
Then that is reported, and the pod stays
wait_until message_says web 'subdomain of web-0'
assert uids_are web "$before"
And its next restart applies it
set_image web app:v2
wait_until completed web
assert pod_is web-0 .spec.subdomain peers
