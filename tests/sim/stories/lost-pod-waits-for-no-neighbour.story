# A lost pod does not wait behind a neighbour that cannot be created, nor for the time that a neighbour must stay ready after crashes.
needs behaviours claims

Given three pods under Parallel, and a backup that holds the deleted PVC of one
neoset db podManagementPolicy=Parallel claim=data
wait_until settled db
patch claim data-db-1 '{"metadata":{"finalizers":["example.com/backup"]}}'
delete claim data-db-1
delete pod db-1
wait_until message_says db 'db-1 cannot be created until the terminating PVC'
When another pod is lost
from_now
delete pod db-2
Then it returns
wait_until 20 lived db-2 '^2$'

Given a canary at its partition, and a lower pod that has restarted three times
neoset ordered replicas=2 partition=1
wait_until settled ordered
set_image ordered app:v2
wait_until status_is ordered doneOrdinals '[1]'
for restarts in 1 2 3; do
    json_patch pod ordered-0 "[{\"op\":\"replace\",\"path\":\"/spec/containers/0/image\",\"value\":\"app:r$restarts\"}]"
    wait_until restarts_are ordered "$restarts" 1
done
When the canary is lost
delete pod ordered-1
Then it returns
wait_until 20 lived ordered-1 '^2$'
