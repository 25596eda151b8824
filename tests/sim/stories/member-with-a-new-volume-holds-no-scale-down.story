# Only a moved ordinals.start makes a scale-down wait for the canary. The age of a member does not.

Given three pods, of which the first is the newest
neoset db
wait_until settled db
pause_for 2
delete pod db-0
wait_until lived db-0 2
wait_until settled db
When one edit scales down and brings a template that cannot roll out yet
edit db replicas=2 image=app:v2 pause=true
Then the surplus pod goes
wait_until pods_are db '0 1'
edit db pause=false
wait_until completed db
