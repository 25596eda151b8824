# An earlier NeoSet that completes one release and is rolled back from the next still holds the primary.

Given a paused primary that has waited for one rollout of its replicas
for set in db-a db-b; do neoset "$set" replicas=1 "$(order a b)"; done
for set in db-a db-b; do wait_until settled "$set"; done
edit db-b pause=true label.release=third
edit db-a label.release=second
wait_until completed db-a
When the replicas get the release of the primary, and are rolled back from it
edit db-a label.release=third
wait_until pod_is db-a-0 .metadata.labels.release third
edit db-a label.release=second
edit db-b pause=false
Then the primary does not get it
wait_until waits_for db-b db-a RolledBack
edit db-b -label.release
wait_until completed db-b
