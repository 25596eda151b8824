# A template that is newer than a pod's failure is a repair, and waits for no other NeoSet.
needs behaviours

Given two NeoSets in order
for set in db-a db-b; do neoset "$set" replicas=1 "$(order a b)"; done
for set in db-a db-b; do wait_until settled "$set"; done
When a release has reached the first, and the pod of the second then hangs
edit db-b pause=true image=app:v2
edit db-a image=app:v2
wait_until completed db-a
edit db-a pause=true
set_image db-a app:v3
pause_for 2
behave db-b-0 never-ready
wait_until pod_ready db-b-0 False
pause_for 2
And the second gets a fix, while the first is still held
edit db-b pause=false image=app:v3
Then the fix reaches it 30 s into its outage
wait_until images_are db-b app:v3
assert images_are db-a app:v2
