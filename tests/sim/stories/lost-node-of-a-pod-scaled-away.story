# A pod that is scaled away stays Terminating on a lost node, and in order the next one waits for it: the message says what ends that.
needs behaviours

Given three pods, the last on a node that falls silent
neoset db behaviour=ok
wait_until settled db 3
behave db-2 node-lost
When one is wanted
scale db 1
Then the message names the command
wait_until 75 message_says db "db-2 is on node .*kubectl taint node .*out-of-service"
assert pods_are db "0 1 2"
When a person has it removed
delete pod db-2 now
Then the next one goes
wait_until pods_are db 0
