# ordinals.start moves, so new members are to replace the old ones, whose PVCs go with them. As with a StatefulSet, the old members
# stay until every new one is available.
needs claims

Given two members under whenScaled: Delete, and a pod of someone else with the name of the first new member
neoset db replicas=2 claim=data 'persistentVolumeClaimRetentionPolicy={"whenScaled":"Delete"}'
wait_until settled db 2
create pod '{"metadata":{"name":"db-2","labels":{"app":"other"}},"spec":{"terminationGracePeriodSeconds":1,"containers":[{"name":"app","image":"other:v1"}]}}'
old=$(get pod db-1 .metadata.uid)
When the start is raised
edit db 'ordinals={"start":2}'
wait_until message_says db db-2
Then no old member goes
stays 5 pod_is db-1 '"\(.metadata.uid) \(.metadata.deletionTimestamp)"' "$old null"
When one of them is evicted meanwhile
delete pod db-0
wait_until gone pod db-0
Then its PVC stays
stays 3 claims_are data-db-0 data-db-1
When the new members can start
delete pod db-2
Then the old one goes, with its PVC
wait_until pods_are db "2 3"
wait_until claims_are data-db-0 data-db-2 data-db-3
