# Under OnDelete the controller updates no running pod. A deleted pod comes back on the new template.

Given three pods under OnDelete
neoset db updateStrategy.type=OnDelete
wait_until settled db 3
When the image changes
set_image db app:v2
Then no pod changes
wait_until message_says db '3 pods are not updated yet.*OnDelete'
stays 5 images_are db app:v1 app:v1 app:v1
assert matches 'updated when you delete it' "$(neosetctl status db)"
When the lowest pod is deleted
delete pod db-0
Then only that pod is updated
wait_until message_says db '2 pods are not updated yet'
wait_until list_is neoset '.[0].status.updatedAvailableReplicas' 1
stays 5 images_are db app:v2 app:v1 app:v1
When the others are deleted
delete pod db-1
delete pod db-2
wait_until completed db
assert images_are db app:v2 app:v2 app:v2
When the strategy becomes InPlace halfway through the next update
set_image db app:v1
wait_until message_says db '3 pods are not updated yet'
delete pod db-1
wait_until list_is neoset '.[0].status.updatedAvailableReplicas' 1
uids=$(uids db)
edit db updateStrategy.type=InPlace
Then the controller finishes it in place
wait_until completed db
assert images_are db app:v1 app:v1 app:v1
assert is "$uids" "$(uids db)"
