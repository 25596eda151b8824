# A NeoSet that finds its pods and revisions orphaned, as after a restore, does not take the canary for the current revision.

Given a canary that the partition holds
neoset db replicas=2 partition=1
wait_until status_is db currentRevisionProven true
current=$(status db currentRevisionName)
set_image db app:v2
wait_until status_is db doneOrdinals '[1]'
When the NeoSet is created again without its status
delete neoset db orphan
wait_until gone neoset db
neoset db replicas=2 partition=1 image=app:v2
wait_until status_is db doneOrdinals '[1]'
assert status_is db currentRevisionName "$current"
Then lost pods come back on the images they had
for pod in db-0 db-1; do
    old=$(get pod $pod .metadata.uid)
    from_now
    delete pod $pod
    wait_until pod_is $pod ".metadata.uid != \"$old\" and .status.phase == \"Running\"" true
    assert images_are db app:v1 app:v2
done
assert never_ran db-1 app:v1
