# A member that is Ready only with a majority needs the fix on several pods. Deleting a failing pod brings it there.
needs behaviours

Given three members that are failing
neoset db podManagementPolicy=Parallel timeout=20
wait_until settled db
for pod in db-0 db-1 db-2; do behave "$pod" never-ready; done
wait_until condition_is db Stalled True
When the first fixed member does not become Ready alone
edit db image=app:unready type=Recreate
Then the message advises deleting another one
wait_until 150 message_says db 'majority.*kubectl delete pod db-'
And the deleted pods return on the fix
for pod in db-0 db-1 db-2; do delete pod "$pod"; done
wait_until images_are db app:unready app:unready app:unready
set_image db app:v2
wait_until 180 completed db
