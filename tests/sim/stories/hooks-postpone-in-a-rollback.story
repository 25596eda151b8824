# afterUpdate may never pass on a bad release, so a rollback does not wait for it on a postponed pod.
needs behaviours

Given two pods on a release that is undone, and a beforeUpdate that has failed for one of them
neoset db partition=1 "$(short_hook beforeUpdate done)" hooks.beforeUpdate.postponeExitCode=75 "$(short_hook afterUpdate done)"
wait_until settled db
set_image db app:v2
wait_until 120 images_are db app:v1 app:v2 app:v2
wait_until reports db Ready PartitionReached
promote db-2
from_now
edit db image=app:v1 pause=true 'hooks.beforeUpdate.command=["hook:crash"]'
wait_until phase_is db Paused
assert matches 'is in a rollout' "$(neosetctl run-hook db beforeUpdate db-2 --yes 2>&1)"
edit db pause=false
wait_until hooks_are db beforeUpdate:2:Failed
When its next attempt postpones that pod
edit db 'hooks.beforeUpdate.command=["hook:switchover"]'
Then the other pod is rolled back first
wait_until 180 completed db
assert steps_match db '^(beforeUpdate:2 ){2,}beforeUpdate:1 update:1 afterUpdate:1 beforeUpdate:2 update:2 afterUpdate:2$'
