# A pod that is scaled away during its afterUpdate still owes that hook if it is wanted again before its deletion.
needs behaviours

Given an updated pod whose afterUpdate runs, and a higher pod that is slow to leave
neoset db replicas=3 "$(hook afterUpdate "done")"
wait_until settled db
edit db partition=2 image=app:v2
wait_until status_is db updatedAvailableReplicas 1
edit db partition=1 "$(hook afterUpdate hang 20)"
wait_until hooks_are db afterUpdate:1:Running
patch pod db-2 '{"metadata":{"finalizers":["example.com/hold"]}}'
When both are scaled away
from_now
scale db 1
Then the hook stops
wait_until steps_were db delete:2
wait_until hook_pods_are 0
assert hooks_are db
When the scale-down is taken back
scale db 2
Then the hook runs again, and the pod is not available before it has succeeded
wait_until hooks_are db afterUpdate:1:Running
assert status_is db availableReplicas 1
edit db "$(hook afterUpdate "done" 20)"
patch pod db-2 '{"metadata":{"finalizers":null}}'
wait_until status_is db availableReplicas 2

When a pod is scaled away for good during its afterUpdate
edit db image=app:v3 "$(hook afterUpdate hang)"
wait_until hooks_are db afterUpdate:1:Running
scale db 1
Then nothing is left of the hook
wait_until pods_are db 0
wait_until object_is neoset db '.status.hooks // [] | length' 0
