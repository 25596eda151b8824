# A program that starts only in a new pod, as when it uses up what its init container prepared, crashes after a rollback too.
# Such a pod is recreated, once. One that is only not ready may be in crash recovery, and stays.
needs behaviours

Given two pods, one of which crashes at each further start
neoset db replicas=2
wait_until settled db
other=$(get pod db-0 .metadata.uid)
from_now
behave db-1 crash
When an update fails and is rolled back
set_image db app:v2
wait_until 120 pod_waits_with db-1 CrashLoopBackOff
set_image db app:v1
Then that pod is recreated, and serves again
wait_until 120 lived db-1 2
wait_until 120 settled db
assert event_says '(Recreating db-1: |db-1: recreate it \()container app exited again after the rollback'
assert pod_is db-0 .metadata.uid "$other"

When a pod that is rolled back stays not ready
from_now
set_image db app:unready
wait_until images_are db app:v1 app:unready
behave db-1 never-ready
set_image db app:v1
wait_until images_are db app:v1 app:v1
Then it is not deleted
stays 10 lived db-1 '^1$'
behave db-1 ok
wait_until 120 settled db

When a pod crashes after a rollback while the NeoSet is paused
from_now
set_image db app:unready
wait_until images_are db app:v1 app:unready
behave db-1 slow-stop,never-ready,crash
set_image db app:v1
wait_until images_are db app:v1 app:v1
edit db pause=true
wait_until 120 pod_waits_with db-1 CrashLoopBackOff
Then it stays until the NeoSet is resumed, although its recreation is due
wait_until 120 plan_says db 'db-1","recreate","container app exited again after the rollback'
stays 5 lived db-1 '^1$'
edit db pause=false
wait_until 120 lived db-1 2
wait_until 120 settled db
