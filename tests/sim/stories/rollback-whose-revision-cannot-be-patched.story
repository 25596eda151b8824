# Faults: 403,verb=patch,resource=controllerrevisions/,times=0
# The time of a rollback is recorded in its ControllerRevision. If that write fails, a planned restart is still no outage, and a
# NeoSet still waits only 45 s for the rollback to reach a later one.
needs behaviours faults

# In the crash matrix, the rejected patch stays in doubt for up to 50 restarts, and no pod goes down meanwhile.
patience=30
[ -z "${CRASH_AT:-}" ] || patience=2000
Given completed releases
neoset db timeout=300
for set in db-a db-b; do neoset "$set" replicas=1 "$(order a b)"; done
for set in db db-a db-b; do wait_until settled "$set" && set_image "$set" app:v2; done
for set in db db-a db-b; do wait_until 120 completed "$set"; done
pause_for 8
When the first pod of a rollback starts slowly, and the others need it
set_image db app:v1
wait_until "$patience" images_are db app:v2 app:v2 app:v1
behave db-2 never-ready
pause_for 2
for i in 0 1; do behave "db-$i" never-ready; done
Then they keep running
stays 40 images_are db app:v2 app:v2 app:v1
When a rollback reaches only the first NeoSet of an order
for set in db-a db-b; do patch neoset "$set" '{"metadata":{"annotations":{"apps.neo.io/release":"of-'"$set"'"}}}'; done
set_image db-a app:v1
Then its wait ends
wait_until waits_for db-a db-b OtherRelease
wait_until 60 not waits_for db-a db-b OtherRelease
wait_until "$patience" images_are db-a app:v1
for set in db db-a db-b; do delete neoset "$set"; done # or a patch may be in doubt at the end
