# A set that is Failed stays so when its controller is started anew: nobody who asks in that minute hears that all is well.

Given three pods whose next image never becomes ready
neoset db timeout=2
wait_until settled db 3
set_image db app:unready
wait_until 120 phase_is db Failed
When the controller is killed and started again
kill_controller
start_controller
Then the set is Failed all the time
stays 20 phase_is db Failed
assert neosetctl_ends_with 3 status db
When the old image comes back
set_image db app:v1
Then it has not failed any more
wait_until 120 completed db
