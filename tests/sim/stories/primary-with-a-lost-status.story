# With a primary, the lowest ordinal may be updated while other pods are held back. A lost status does not release them.
needs behaviours

Given a partition that holds back the primary, at the highest ordinal
neoset db replicas=2 podManagementPolicy=Parallel partition=1 "$(primary)"
wait_until settled db
promote db-1
current=$(status db currentRevisionName)
set_image db app:v2
wait_until status_is db doneOrdinals '[0]'
When the NeoSet is created again without its status
delete neoset db orphan
wait_until gone neoset db
neoset db replicas=2 podManagementPolicy=Parallel partition=1 "$(primary)" image=app:v2
Then the primary keeps the current revision
wait_until status_is db doneOrdinals '[0]'
assert status_is db currentRevisionName "$current"
stays 3 images_are db app:v2 app:v1
When that happens again after the updated pod was promoted
promote db-0
delete neoset db orphan
wait_until gone neoset db
neoset db replicas=2 podManagementPolicy=Parallel partition=1 "$(primary)" image=app:v2
Then the replica keeps it
wait_until status_is db doneOrdinals '[0]'
assert status_is db currentRevisionName "$current"
stays 3 images_are db app:v2 app:v1

Given a pod on a revision whose rollback has not reached it
neoset mq replicas=2 podManagementPolicy=Parallel partition=1 "$(primary)"
wait_until settled mq
promote mq-0
current=$(status mq currentRevisionName)
pause_for 2
set_image mq app:v2
wait_until status_is mq doneOrdinals '[1]'
patch neoset mq '{"spec":{"updateStrategy":{"pause":true}}}'
set_image mq app:v1
wait_until object_is revision "$current" .revision 3
When the NeoSet is created again with a further template
delete neoset mq orphan
wait_until gone neoset mq
neoset mq replicas=2 podManagementPolicy=Parallel partition=2 "$(primary)" image=app:v3
Then the partition does not hold that pod, although its revision has the lower number
wait_until images_are mq app:v1 app:v3
