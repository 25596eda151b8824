# Under Parallel too, a StatefulSet deletes no old member while it cannot create a new one.
needs claims

Given two members under whenScaled: Delete, and a pod of someone else with the name of the first new member
neoset db replicas=2 claim=data podManagementPolicy=Parallel 'persistentVolumeClaimRetentionPolicy={"whenScaled":"Delete"}'
wait_until settled db 2
create pod '{"metadata":{"name":"db-2","labels":{"app":"other"}},"spec":{"terminationGracePeriodSeconds":1,"containers":[{"name":"app","image":"other:v1"}]}}'
When the start is raised
edit db 'ordinals={"start":2}'
wait_until exists claim data-db-3
Then the old members keep their PVCs
stays 5 claims_are data-db-0 data-db-1 data-db-3
When the new member can be created
delete pod db-2
Then they go
wait_until pods_are db "2 3"
wait_until claims_are data-db-2 data-db-3
