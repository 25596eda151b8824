# Under Parallel, a StatefulSet replaces a pod that runs but is not Ready at once. So does a NeoSet, unless the pod is the primary or
# would miss its beforeUpdate. Then the status says when the wait ends.
needs behaviours

side='template.spec.containers.1={"name":"side","image":"side:v1"}'
Given three NeoSets under Parallel: a plain one, one with a primary and one with a hook
neoset db podManagementPolicy=Parallel timeout=300 "$side"
neoset led podManagementPolicy=Parallel timeout=300 "$side" "$(primary)"
neoset hooked podManagementPolicy=Parallel timeout=300 "$side" "$(hook beforeUpdate 'done')"
for set in db led hooked; do wait_until settled "$set" 3; done
promote led-0
pause_for 2
When the lowest pod of each stops being Ready, and the image changes
for set in db led hooked; do behave "$set-0" never-ready; done
for set in db led hooked; do wait_until status_is "$set" readyReplicas 2; done
for set in db led hooked; do edit "$set" image=app:v2; done
Then the plain pod gets it within seconds, and first
wait_until 20 images_are db app:v2 app:v1 app:v1
And the other two wait until a time that the status names
wait_until message_says hooked 'still not Ready at [0-9T:-]*Z, .* without beforeUpdate'
wait_until message_says led 'still not Ready at [0-9T:-]*Z'
stays 3 images_are led app:v1 app:v1 app:v1
assert images_are hooked app:v1 app:v1 app:v1
