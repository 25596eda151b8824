# A template set at zero replicas is what pods at or above the partition start on.

Given three pods, scaled to zero
neoset db partition=1
wait_until status_is db currentRevisionProven true
scale db 0
wait_until pods_are db ""
When the image changes twice and the set is scaled up
from_now
set_image db app:v3
wait_until status_is db targetImage app:v3
edit db image=app:v2 replicas=3
Then only the pod below the partition starts on the old image
wait_until ready_are db 3
assert images_were db-0 app:v1
assert images_were db-1 app:v2
assert images_were db-2 app:v2
And the rollout can be finished and undone
edit db partition=0
wait_until completed db
neosetctl undo db
wait_until images_are db app:v1 app:v1 app:v1
wait_until completed db
