# Pods that are adopted after the NeoSet wrote its first status still decide what runs below the partition.

Given a canary that the partition holds
neoset db replicas=2 partition=1
wait_until status_is db currentRevisionProven true
current=$(status db currentRevisionName)
set_image db app:v2
wait_until status_is db doneOrdinals '[1]'
When the NeoSet is created again before it can adopt the pods
delete neoset db orphan
wait_until gone neoset db
for pod in db-0 db-1; do patch pod $pod '{"metadata":{"labels":{"app":"other"}}}'; done
neoset db replicas=2 partition=1 image=app:v2
wait_until status_is db targetImage app:v2
for pod in db-0 db-1; do patch pod $pod '{"metadata":{"labels":{"app":"db"}}}'; done
wait_until status_is db currentRevisionName "$current"
Then a pod lost below the partition comes back on the old image
old=$(get pod db-0 .metadata.uid)
delete pod db-0
wait_until pod_is db-0 ".metadata.uid != \"$old\" and .status.phase == \"Running\"" true
assert images_are db app:v1 app:v2
edit db partition=0
wait_until completed db
