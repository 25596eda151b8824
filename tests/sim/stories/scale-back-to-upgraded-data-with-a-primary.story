# With a primary, the partition holds pods at any ordinal. A member that returns with upgraded data is not among them.
needs claims

Given a canary below the primary, and a partition that holds the other two
neoset db claim=data partition=2 "$(primary)"
wait_until settled db 3
promote db-2
wait_until status_is db primaryPods '["db-2"]'
set_image db app:v2
wait_until 120 status_is db doneOrdinals '[1]'
When the lowest pod becomes the primary, and the others are scaled away and back
promote db-0
scale db 1
wait_until pods_are db 0
from_now
scale db 3
wait_until 120 pods_are db "0 1 2"
Then the canary returns on the new version, and the other on the old one
assert images_were db-1 app:v2
assert images_are db app:v1 app:v2 app:v1
