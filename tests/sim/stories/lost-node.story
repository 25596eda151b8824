# A node is lost: its pod stays Terminating, and is never doubled, since it may still run somewhere. The message says when a person
# may have it removed, and then it comes back (kubernetes 74689, 54368, 128970; kruise 204).
needs behaviours

Given three pods, one on a node that falls silent
neoset db behaviour=ok
wait_until settled db 3
pause_for 3 # a restarted controller cannot see that a pod was Ready for under a second
old=$(get pod db-1 .metadata.uid)
node=$(get pod db-1 .spec.nodeName)
behave db-1 node-lost
When it is deleted
delete pod db-1
wait_until terminating pod db-1
Then it stays, there is no second one, and the message names it
stays 5 pod_is db-1 .metadata.uid "$old"
wait_until message_says db db-1
And neosetctl goes by the clock of the cluster, not by that of its machine
assert why_says db 'db-1: terminating'
assert not why_says db 'terminating, for [0-9]+[dh]'
And after a minute in which nothing happens it says how
wait_until 75 message_says db "db-1 is on node .*kubectl taint node .*out-of-service"
pause_for 6 # until the notes are on disk
When a person has it removed
delete pod db-1 now
Then it comes back
wait_until not pod_is db-1 .metadata.uid "$old"
wait_until ready_are db 3
And the history names the node
wait_until postmortem_says db "its node $node (became|was) NotReady"
