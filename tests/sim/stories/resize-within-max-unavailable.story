# A pod counts against maxUnavailable from the start of its resize, although it stays available.
needs behaviours
sent_are() { is "$*" "$(pods db 'map(.spec.containers[0].resources.limits.cpu) | join(" ")')"; }

Given five pods, of which two may be unavailable, and two are on a full node
neoset db replicas=5 maxUnavailable=2 'resize=["cpu"]' 'resources={"limits":{"cpu":"200m"}}'
wait_until settled db 5
uids=$(uids db)
behave db-3 node-full
behave db-2 node-full
When they get more CPU
edit db resources.limits.cpu=400m
Then those two wait side by side, and no further pod is resized
wait_until sent_are 200m 200m 400m 400m 400m
stays 10 sent_are 200m 200m 400m 400m 400m
When the template changes again, and the node has room
edit db resources.limits.cpu=300m
behave db-3 ok
behave db-2 ok
wait_until 120 completed db
Then the same pods have the newest value
assert resources_are db limits.cpu 300m 300m 300m 300m 300m
assert uids_are db "$uids"
