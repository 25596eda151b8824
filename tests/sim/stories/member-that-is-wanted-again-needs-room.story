# A removal that was taken back stops a wanted pod, so it needs room in maxUnavailable and in the PodDisruptionBudget.
needs behaviours

Given a scale-down under Parallel that was taken back after its hook failed
neoset db podManagementPolicy=Parallel podDisruptionBudget=db "$(hook beforeScaleDown crash)"
pdb db 3 db
wait_until settled db
scale db 2
wait_until hooks_are db beforeScaleDown:2:Failed
scale db 3
When another pod goes down, and the hook is corrected
behave db-1 never-ready
wait_until status_is db readyReplicas 2
from_now
edit db "$(hook beforeScaleDown "done")"
Then the hook waits for that pod
wait_until message_says db 'once db-1 is available'
stays 3 steps_were db
And then for the PodDisruptionBudget
behave db-1 ''
wait_until reports db Reconciling DisruptionBudget
stays 3 steps_were db
patch pdb db '{"spec":{"minAvailable":2}}'
wait_until steps_were db beforeScaleDown:2 delete:2
wait_until message_says db 'all 3 pods run'
assert always_ready db 2
