# A member that was not cleared for the update revision returns on the one that it last ran.
needs behaviours claims

Given a replica whose beforeUpdate fails
neoset db replicas=2 claim=data podManagementPolicy=Parallel revisionHistoryLimit=0 "$(primary)" "$(hook beforeUpdate crash)"
wait_until settled db
promote db-0
set_image db app:v2
wait_until hooks_are db beforeUpdate:1:Failed
When its pod is lost
from_now
delete pod db-1
wait_until lived db-1 2
wait_until hooks_are db beforeUpdate:1:Failed
And it is scaled away, and back under a partition that holds every pod
scale db 0
wait_until pods_are db ''
edit db partition=2 replicas=2
wait_until ready_are db 2
Then it never runs the new version
assert never_ran db-1 app:v2

When it is updated, and its hook refuses a further template
promote db-0
edit db partition=1 "$(hook beforeUpdate "done")"
wait_until reports db Ready PartitionReached
wait_until status_is db doneOrdinals '[1]'
edit db image=app:v3 "$(hook beforeUpdate crash)"
wait_until hooks_are db beforeUpdate:1:Failed
And its pod is lost
from_now
delete pod db-1
wait_until lived db-1 2
wait_until ready_are db 2
Then it goes neither back nor forward
assert images_were db-1 app:v2
edit db partition=0 "$(hook beforeUpdate "done")"
wait_until 120 completed db
assert status_is db ownRevisions null
