# A rollback reaches pods that hang at once, and a fix does once no pod has been Ready for 30 s. A hung primary beside a Ready pod
# first gets 30 s. Deploying the undone release again is no rollback.
needs behaviours

Given three NeoSets that have completed a second release, one of them with a primary
for set in undone fixed; do neoset "$set" replicas=2 timeout=300; done
neoset led replicas=2 timeout=300 "$(primary)" updateStrategy.primary.optional=true
for set in undone fixed led; do wait_until settled "$set" && set_image "$set" app:v2; done
for set in undone fixed led; do wait_until completed "$set"; done
promote led-0
pause_for 8
When the pods hang, except the replica of that primary
# The rollback first reaches the pod that has hung for 5 s first.
behave undone-1 never-ready
wait_until pod_ready undone-1 False
for pod in undone-0 fixed-0 fixed-1 led-0; do behave "$pod" never-ready; done
for pod in undone-0 fixed-0 fixed-1 led-0; do wait_until pod_ready "$pod" False; done
And two are rolled back, and one gets a fix
for set in undone led; do set_image "$set" app:v1; done
set_image fixed app:v3
Then the rollback reaches a pod within seconds, and the others wait for 30 s
wait_until 15 images_are undone app:v2 app:v1
assert images_are led app:v2 app:v2
assert images_are fixed app:v2 app:v2
wait_until 45 images_are led app:v1 app:v2
wait_until 45 images_are fixed app:v2 app:v3
When the first fixed pod ends the outage
behave fixed-1 ok
Then the other gets the fix too
wait_until 45 images_are fixed app:v3 app:v3

When the rollback has completed, a pod hangs, and the undone release is deployed again
behave undone-1 ok
wait_until images_are undone app:v1 app:v1
behave undone-0 ok
wait_until completed undone
pause_for 8
behave undone-0 never-ready
wait_until pod_ready undone-0 False
set_image undone app:v2
Then that pod has its time to recover
wait_until message_says undone 'If undone-0 is still not Ready at'
stays 8 images_are undone app:v1 app:v1

When a member that the previous template updated hangs beside Ready pods, and a further template comes
neoset held partition=1 timeout=300
wait_until settled held
set_image held app:v2
wait_until 120 status_is held doneOrdinals '[1,2]'
pause_for 8
behave held-1 never-ready
wait_until pod_ready held-1 False
pause_for 6
set_image held app:v3
Then it has that time too
wait_until message_says held 'If held-1 is still not Ready at'
stays 8 pod_is held-1 '.spec.containers[0].image' app:v2
