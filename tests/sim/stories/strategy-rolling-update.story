# RollingUpdate, as a StatefulSet spells it: images change in place, and any changed annotation recreates the pods.

Given three pods, and rollingUpdate fields that disagree with the flat ones
neoset db updateStrategy.type=RollingUpdate updateStrategy.rollingUpdate.partition=2 updateStrategy.rollingUpdate.maxUnavailable=2 annotation.hash=a
wait_until settled db 3
uids=$(uids db)
When the image changes
set_image db app:v2
Then the rollingUpdate fields win, and the advice names them
wait_until message_says db 'lower spec.updateStrategy.rollingUpdate.partition'
assert images_are db app:v1 app:v1 app:v2
assert list_is neoset '.[0].status.effectiveMaxUnavailable' 2
edit db updateStrategy.rollingUpdate.partition=0 partition=3
wait_until completed db
assert is "$uids" "$(uids db)"
When an annotation changes
edit db annotation.hash=b
wait_until completed db
Then every pod is recreated
for uid in $uids; do assert not matches "$uid" "$(uids db)"; done
