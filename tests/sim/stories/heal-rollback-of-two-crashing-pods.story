# Pods that crash after a rollback are recreated maxUnavailable at a time. `neosetctl plan` names each, also those that wait
# for their turn, and also beside an invalid setting.
needs behaviours

Given a paused NeoSet with two pods that crash after a rollback
# With slow-stop, the grace period is the time in which the pause must arrive.
neoset db replicas=3 maxUnavailable=2 podManagementPolicy=Parallel template.spec.terminationGracePeriodSeconds=20
wait_until settled db
behave db-0 never-ready
behave db-1 never-ready
wait_until pod_ready db-0 False
wait_until pod_ready db-1 False
set_image db app:unready
wait_until 120 images_are db app:unready app:unready app:v1
behave db-0 slow-stop,never-ready,crash
behave db-1 slow-stop,never-ready,crash
set_image db app:v1
wait_until images_are db app:v1 app:v1 app:v1
edit db pause=true maxUnavailable=1
wait_until 120 pod_waits_with db-0 CrashLoopBackOff
wait_until 120 pod_waits_with db-1 CrashLoopBackOff
Then the plan of its resumption recreates both
wait_until 120 plan_says db 'db-0","recreate.*db-1","recreate'

When its selector of the primary is invalid too
edit db 'updateStrategy.primary={"selector":{"matchLabels":{"app":"db"}}}'
Then the plan still does
wait_until 120 plan_says db '"refused".*db-0","recreate.*db-1","recreate'
And so does the controller
edit db pause=false
wait_until 120 lived db-0 2
wait_until 120 lived db-1 2
