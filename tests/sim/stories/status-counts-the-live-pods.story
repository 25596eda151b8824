# Without a working controller, the NeoSet's status goes on counting pods that are gone.

says() { matches "$2" "$(neosetctl "$1" db 2>&1 | tr -s ' \n' ' ')"; }

Given two Ready pods
neoset db replicas=2
wait_until settled db
wait_until reports db Ready Complete
assert says status '2 ready'
When the controller dies, and the pods are deleted
kill_controller
delete pod db-0 now
delete pod db-1 now
Then status and why count the live pods
assert says status 'status out of date, 0 of 2 updated, 0 ready'
assert says why '0 ready'
assert not says why '2 ready|all 2 pods run|2 of 2 are available'
When the controller is back
start_controller
wait_until pods_are db '0 1'
wait_until says status 'Idle, 2 of 2 updated, 2 ready'
