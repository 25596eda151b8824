# With maxUnavailable 2, the last pod may still be postponed while another is down, so the primary does not switch over then.
needs behaviours

Given a primary whose turn comes while an updated replica is down
neoset db maxUnavailable=2 partition=2 "$(short_hook beforeUpdate switchover)" hooks.beforeUpdate.postponeExitCode=75
wait_until settled db
promote db-0
edit db image=app:v2 partition=1
wait_until 120 images_are db app:v1 app:v2 app:v2
wait_until reports db Ready PartitionReached
edit db partition=0 pause=true
wait_until status_is db currentPartition 0
behave db-1 never-ready
wait_until pod_ready db-1 False
edit db pause=false
Then it is postponed, and waits
wait_until status_is db postponedOrdinals '[0]'
stays 5 primary_is db-0
When the replica is back
behave db-1 ok
Then the rollout completes
wait_until 120 completed db
