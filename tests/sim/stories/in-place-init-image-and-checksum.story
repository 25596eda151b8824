# A chart's upgrade: the main image, the same image in an init container, and a checksum annotation.

Given three pods with an init container and a checksum
neoset db type=RollingUpdate 'keepInitResults=["chown"]' onChecksumChange=RestartWithImage \
    'template.metadata.annotations={"checksum/config":"a"}' \
    'template.spec.initContainers=[{"name":"chown","image":"app:v1","command":["true"]}]'
wait_until settled db 3
uids=$(uids db)
from_now
When all three change
edit db image=app:v2 template.spec.initContainers.0.image=app:v2 annotation.checksum/config=b
wait_until 120 completed db
Then each pod restarted once, one at a time, and its init container did not run again
assert uids_are db "$uids"
assert restarts_are db 1 1 1
assert always_ready db 2
assert pod_is db-0 '"\(.metadata.annotations["checksum/config"]) \(.spec.initContainers[0].image) \(.status.initContainerStatuses[0].restartCount)"' "b app:v2 0"
When that is undone
assert neosetctl undo db
wait_until 120 completed db
Then the pods are still the same
assert uids_are db "$uids"
assert images_are db app:v1 app:v1 app:v1
When only the image of the init container changes
from_now
edit db template.spec.initContainers.0.image=app:v2
wait_until completed db
Then no pod leaves service
assert always_ready db 3
assert uids_are db "$uids"
When only the checksum changes
edit db annotation.checksum/config=c
wait_until 120 completed db
Then the pods are recreated
assert lived db-0 '^2$'
assert event_says 'checksum/config. changes, and container app would not restart'
