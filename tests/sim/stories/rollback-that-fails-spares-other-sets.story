# A rollback goes to the last NeoSet of an order first. If it fails there, the pods of the others keep their version, also when
# they are lost or stopped.
needs behaviours

Given two NeoSets in order that have completed a second release
for set in db-a db-b; do neoset "$set" replicas=2 timeout=30 podManagementPolicy=Parallel "$(order a b)"; done
for set in db-a db-b; do wait_until settled "$set"; done
for set in db-a db-b; do set_image "$set" app:v2; done
wait_until 120 completed db-b
When both are rolled back, and the older version hangs on the data of the last
for set in db-a db-b; do set_image "$set" app:v1; done
wait_until images_are db-b app:v2 app:v1
behave db-b-1 never-ready
wait_until 90 waits_for db-a db-b Stalled
And the first loses a pod
delete pod db-a-0
Then that pod keeps its version
wait_until restarts_are db-a 0 1
assert images_are db-a app:v2 app:v2
When the first is stopped and started
scale db-a 0
wait_until pods_are db-a ""
scale db-a 2
Then both pods keep it
wait_until restarts_are db-a 0 0
assert images_are db-a app:v2 app:v2
