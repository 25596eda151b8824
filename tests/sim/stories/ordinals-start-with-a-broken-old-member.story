# ordinals.start moves together with the template, and an old member that is owed beforeScaleDown is not Ready. The canary does not wait
# for that member, and no member is removed before the canary is available.
needs behaviours

Given two members with beforeScaleDown, of which the lower one is not Ready
neoset db replicas=2 "$(hook beforeScaleDown 'done')"
wait_until settled db 2
behave db-0 never-ready
wait_until status_is db readyReplicas 1
When the start is raised, together with an image that is never ready
edit db 'ordinals={"start":2}' image=app:unready
Then the canary is tried, and both old members stay
wait_until images_are db app:v1 app:v1 app:v1 app:unready
stays 5 pods_are db "0 1 2 3"
When the image is corrected
set_image db app:v2
Then they go
wait_until 120 pods_are db "2 3"
wait_until 120 completed db
