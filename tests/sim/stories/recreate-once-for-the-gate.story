# An adopted pod has no readiness gate. In place, it would stay Ready while its container stops, so a drain could evict a second pod.

Given pods without the gate, in a NeoSet that now asks for it
neoset db replicas=2 updateStrategy.inPlaceUpdateStrategy.readinessGate=Never
wait_until settled db 2
uids=$(uids db)
edit db updateStrategy.inPlaceUpdateStrategy.readinessGate=Always
When a label changes
edit db label.team=a
wait_until completed db
Then the pods stay
assert uids_are db "$uids"
When the image changes
from_now
set_image db app:v2
wait_until completed db
Then each pod is recreated once
assert lived db-0 '^2$'
assert lived db-1 '^2$'
wait_until event_says 'no readiness gate yet'
When it changes again
uids=$(uids db)
set_image db app:v1
wait_until completed db
Then the pods stay
assert uids_are db "$uids"
