# An eviction runs no hook, and does not wait, if the hook could not help or could not be undone.
needs behaviours webhook

passes_at_once() { # POD
    from_now
    drain "$1"
    wait_until 4 steps_match db "^delete:${1#db-}"
    wait_until lived "$1" 2
    wait_until status_is db availableReplicas "$(get neoset db .spec.replicas)"
    wait_until status_is db hooks null
    assert not steps_match db beforeUpdate
}
Given a database whose hook hangs
switching_database db "$(short_hook beforeUpdate hang)" hooks.beforeUpdate.primaryOnly=true
Then a replica passes under primaryOnly
passes_at_once db-1
And no hook runs while the PDB would refuse the eviction
edit db -hooks.beforeUpdate.primaryOnly
patch pdb db '{"spec":{"minAvailable":3}}'
wait_until allows db 0
from_now
drain db-0 2 10
stays 20 steps_were db
patch pdb db '{"spec":{"minAvailable":0}}'
And a pod that is not Ready passes
behave db-2 never-ready
wait_until pod_ready db-2 False
passes_at_once db-2
And so does the only pod
scale db 1
wait_until pods_are db 0
passes_at_once db-0
And so does any pod without afterReplacement
edit db replicas=3 -hooks.afterUpdate.afterReplacement
wait_until settled db
passes_at_once db-1
And without a named PDB
edit db -hooks.afterUpdate -podDisruptionBudget
wait_until settled db
passes_at_once db-2
