# The guide's remedy against a scale-up that widens a canary: the partition is raised first.

Given three pods, of which the last runs app:v2
neoset db partition=2
wait_until settled db 3
set_image db app:v2
wait_until status_is db doneOrdinals '[2]'

When the partition is raised to five, and two more pods are asked for
edit db partition=5
scale db 5

Then the new pods stay on the old image, and the canary keeps the new one
wait_until ready_are db 5
stays 15 images_are db app:v1 app:v1 app:v2 app:v1 app:v1

When the partition is lowered to 0
edit db partition=0
Then everything completes
wait_until completed db
assert images_are db app:v2 app:v2 app:v2 app:v2 app:v2
