# A resize that restarts nothing does not use up the partition, so a postponed primary does not become the canary.
needs behaviours

Given a primary that only its hook knows, and room for one canary
neoset db partition=2 resources.requests.cpu=100m 'resize=["cpu"]' "$(hook beforeUpdate switchover)" hooks.beforeUpdate.postponeExitCode=75
wait_until settled db
promote db-2
When the image and the CPU change
edit db image=app:v2 resources.requests.cpu=200m
Then a replica is the canary
wait_until reports db Ready PartitionReached
assert images_are db app:v1 app:v2 app:v1
assert primary_is db-2
When another pod has become the primary by the time that the partition is lowered
promote db-0
edit db partition=1
Then the earlier postponement no longer counts
wait_until images_are db app:v1 app:v2 app:v2
assert primary_is db-0
edit db partition=0
wait_until 120 completed db
