# The remedy for a lost node is one that works: the taint alone does not delete a pod that tolerates it, and a Node that is deleted
# cannot be tainted. A node that only reboots sets no Stalled, also if its pod is terminating. The story deletes a Node, so it needs
# an API server of its own.
needs behaviours faults

Given a pod that tolerates every NoExecute taint, on a node that falls silent
neoset db replicas=1 timeout=90 'template.spec.tolerations=[{"operator":"Exists","effect":"NoExecute"}]'
wait_until settled db 1
node=$(get pod db-0 .spec.nodeName)
behave db-0 node-lost
wait_until pod_ready db-0 False
Then the advice is to delete the pod too
wait_until message_says db "tolerates the taint: kubectl taint node $node .*; kubectl delete pod db-0 -n $namespace\$"
assert why_says db "Next: .*kubectl taint node $node .*; kubectl delete pod db-0"
When it is deleted
delete pod db-0
Then the taint is enough, and the NeoSet is Stalled only after readinessTimeoutSeconds
wait_until message_says db "kubectl taint node $node [^;]*\$"
stays 5 condition_is db Stalled False
wait_until 100 reports db Stalled NodeLost
When the Node is deleted
delete node "$node"
Then why advises to wait
assert why_says db "Next: neosetctl status .*node $node is deleted"
