# With a primary, a partition still holds pods back after their ControllerRevision is lost.
needs behaviours

Given a partition that holds every pod back
neoset db replicas=2 podManagementPolicy=Parallel "$(primary)"
wait_until settled db
promote db-0
old=$(get neoset db .status.currentRevisionName)
edit db image=app:v2 partition=2
wait_until message_says db 'held back'
When the current revision is deleted while no controller runs
kill_controller
delete revision "$old"
start_controller
Then the update revision takes its place, and no pod is updated
wait_until object_is neoset db '.status.currentRevisionName == .status.updateRevisionName' true
stays 5 images_are db app:v1 app:v1
When the partition is lowered
edit db partition=1
Then only the replica is updated
wait_until images_are db app:v1 app:v2
stays 5 images_are db app:v1 app:v2
