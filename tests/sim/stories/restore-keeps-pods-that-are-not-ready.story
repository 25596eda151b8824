# A restore from a backup copies the pods with their annotations, and may need long to fill their volumes. No such pod is deleted.
needs behaviours

Given two pods that were updated in place, and a backup
neoset db replicas=2 timeout=2 podManagementPolicy=Parallel
wait_until settled db
set_image db app:v2
wait_until 120 completed db
backup=$(pods db 'map({metadata: (.metadata | {name, labels, annotations}), spec: (.spec | del(.nodeName))})')
delete neoset db orphan
wait_until gone neoset db
delete pod db-0
delete pod db-1
wait_until pods_are db ""

When they are restored and stay not Ready, db-0 with an annotation as version 0.3 wrote it
backup=$(gojq -c 'map(.metadata.annotations["kubesim.neo.io/behaviour"] = "never-ready") |
    .[0].metadata.annotations["apps.neo.io/in-place-state"] |= (fromjson | del(.uid) | tojson)' <<<"$backup")
create pod "$(gojq -c '.[0]' <<<"$backup")"
create pod "$(gojq -c '.[1]' <<<"$backup")"
restored=$(uids db)
neoset db replicas=2 timeout=2 podManagementPolicy=Parallel image=app:v2
Then only db-0 counts as being updated, and both pods stay past their deadline
wait_until 120 message_says db 'db-0.*not recreated, because the NeoSet has never been fully available'
assert status_is db 'leftStableOrdinals | join(" ")' 0
assert reports db RetriesSuspended NeverFullyAvailable
[[ $SERVER_HAS != *clock* ]] || assert why_says db 'RetriesSuspended is True.*Next: kubectl logs -c app db-0'
stays 15 uids_are db "$restored"
When they become Ready
behave db-0 ok
behave db-1 ok
Then the NeoSet settles on them
wait_until 120 settled db
assert uids_are db "$restored"
assert condition_is db RetriesSuspended ""
