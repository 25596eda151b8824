# The status names both images, the revision and the pod that a rollout waits for. A restarted controller waits for the same pod.

Given three pods on app:v1
neoset db podManagementPolicy=Parallel
wait_until settled db 3
summary() { observed db '"\(.phase) \(.currentImage) \(.targetImage) \(.currentRevision) [\(.currentUpdatePod)]"'; }
summary_is() { is "$1" "$(summary)"; }
assert summary_is 'Idle app:v1 app:v1 1 []'
assert status_is db 'lastUpdateTime == null' true

When the canary of a new image does not become ready
set_image db app:unready
Then the status names it, and the time of its update
wait_until images_are db app:v1 app:v1 app:unready
wait_until summary_is 'Canary app:v1 app:unready 2 [db-2]'
wait_until status_is db 'lastUpdateTime != null' true
canary_time=$(status db lastUpdateTime)

When the controller is killed and started again
kill_controller
start_controller
Then it waits for the same pod
stays 3 summary_is 'Canary app:v1 app:unready 2 [db-2]'
assert images_are db app:v1 app:v1 app:unready
assert status_is db lastUpdateTime "$canary_time"

When a good image is rolled out
set_image db app:v2
wait_until 120 completed db
Then it is the current image, and no pod is awaited
wait_until summary_is 'Completed app:v2 app:v2 3 []'
assert status_is db "lastUpdateTime > \"$canary_time\"" true
