# A member that has run the new version is scaled away and back in mid-rollout. Its PVC may hold upgraded data, so it returns on the
# new version. A member without such a PVC is new, and starts on the current revision.
needs claims

Given four members, and a partition that lets two be updated
neoset db replicas=4 claim=data partition=2
wait_until settled db 4
set_image db app:v2
wait_until 120 status_is db doneOrdinals '[2,3]'
When both are scaled away, and the PVC of one is deleted
scale db 2
wait_until status_is db scaledAwayOrdinals '[2,3]'
delete claim data-db-3
wait_until status_is db scaledAwayOrdinals '[2]'
And they are scaled back
from_now
scale db 4
wait_until 120 status_is db doneOrdinals '[2,3]'
Then the one with its old PVC never runs the old version
assert images_were db-2 app:v2
assert images_were db-3 app:v1 app:v2
assert status_is db scaledAwayOrdinals null
