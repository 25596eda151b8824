# Once the pods of an upgrade at zero replicas are available, later templates get a canary, also with a partition.

Given an upgrade at zero replicas that stopped at its partition
neoset db partition=1
wait_until status_is db currentRevisionProven true
scale db 0
wait_until pods_are db ""
set_image db app:v2
wait_until status_is db targetImage app:v2
scale db 3
wait_until status_is db availableReplicas 3
Then a lost pod keeps the new image
from_now
delete pod db-1
wait_until lived db-1 2
wait_until pod_ready db-1
wait_until ready_are db 3
assert images_were db-1 app:v2
When the partition is lowered for a bad image and the lowest pod is lost
edit db partition=0 image=app:crash1
wait_until images_are db app:v1 app:v2 app:crash1
delete pod db-0
Then it comes back on the image that it ran
wait_until lived db-0 2
assert images_were db-0 app:v1
wait_until pod_ready db-0
set_image db app:v2
wait_until completed db
