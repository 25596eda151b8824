# With more Ready primaries than primary.count, a restart could discard the writes of one, so no healthy pod is updated.
needs behaviours

Given two databases with two primaries, of which one may have only one
neoset db "$(primary)" updateStrategy.primary.count=1
neoset shards "$(primary)"
for set in db shards; do
    wait_until settled "$set"
    set_role "$set-0" primary
    set_role "$set-1" primary
    wait_until status_is "$set" 'primaryPods | length' 2
done
When their images change
from_now
for set in db shards; do set_image "$set" app:v2; done
Then only the one without a count is updated
wait_until 120 completed shards
wait_until 120 reports db Stalled TooManyPrimaries
assert message_says db '2 Ready pods .*primary.count is 1'
assert steps_were db
When one primary is demoted
set_role db-0 replica
Then the rollout completes
wait_until 120 completed db
assert steps_were db update:2 update:0 update:1
