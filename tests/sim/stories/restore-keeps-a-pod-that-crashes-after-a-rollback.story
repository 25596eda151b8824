# A NeoSet that is restored without its status cannot know that its pods ever worked. So it keeps a pod that crashes after a
# rollback, and `neosetctl plan` predicts that, even before the controller has seen the NeoSet.
needs behaviours

Given a paused NeoSet with a pod that crashes after a rollback
neoset db replicas=2
wait_until settled db
set_image db app:unready
wait_until images_are db app:v1 app:unready
behave db-1 slow-stop,never-ready,crash
set_image db app:v1
wait_until images_are db app:v1 app:v1
edit db pause=true
wait_until 120 pod_waits_with db-1 CrashLoopBackOff
before=$(uids db)
wait_until 120 plan_says db 'db-1","recreate'

When the NeoSet is restored while no controller runs
delete neoset db orphan
wait_until gone neoset db
stop_controller
neoset db replicas=2
Then the plan recreates no pod
assert plan_says db '"object",'
assert not plan_says db recreate
And neither does the controller
start_controller
wait_until 120 reports db RetriesSuspended NeverFullyAvailable
stays 10 uids_are db "$before"
