# Under updateStrategy.order, a bad release stops at one replica, and neither an undo nor a rollback restarts the primary.
needs behaviours

Given a primary and its replicas as two NeoSets
neoset db-primary replicas=1 timeout=20 "$(order secondary primary)"
neoset db-secondary replicas=2 timeout=20 "$(order secondary primary)"
for set in db-primary db-secondary; do wait_until settled "$set"; done
When a bad image reaches the NeoSet of the primary long before the other
set_image db-primary app:unready
wait_until waits_for db-primary db-secondary OldImage
set_image db-secondary app:unready
Then it stops at one replica
wait_until 150 waits_for db-primary db-secondary Stalled
assert reports db-primary Stalled AwaitingTurn
assert images_are db-secondary app:v1 app:unready
And a pipeline that watches the primary fails too, whatever their release names
for set in db-primary db-secondary; do patch neoset "$set" '{"metadata": {"annotations": {"apps.neo.io/release": "'"$set"'"}}}'; done
stays 3 waits_for db-primary db-secondary Stalled
patch neoset db-primary '{"metadata": {"annotations": {"apps.neo.io/release": null}}}'
assert neosetctl_ends_with 3 status db-primary -w
assert neosetctl_ends_with 0 status db-primary
[[ $SERVER_HAS != *clock* ]] || assert why_says db-primary 'neosetctl why db-secondary'
assert matches 'db-secondary still has this release' "$(neosetctl undo db-primary --dry-run 2>&1)"
And scaling the replicas to 0 does not pass it on
scale db-secondary 0
wait_until waits_for db-primary db-secondary Stopped
scale db-secondary 2
wait_until 150 waits_for db-primary db-secondary Stalled
And a primary that fails because of it keeps its revision
behave db-primary-0 never-ready
stays 25 images_are db-primary app:v1
behave db-primary-0 ''
When only the replicas are rolled back, while no controller runs
kill_controller
set_image db-secondary app:v1
start_controller
Then the primary still waits
wait_until completed db-secondary
wait_until waits_for db-primary db-secondary RolledBack
[[ $SERVER_HAS != *clock* ]] || assert why_says db-primary 'Next: neosetctl undo db-primary'
And a restart of either does not end that
for set in db-secondary db-primary; do neosetctl restart "$set" >/dev/null; done
wait_until 120 completed db-secondary
wait_until waits_for db-primary db-secondary RolledBack
When the replicas get another image
set_image db-secondary app:v2
Then the primary still does not get the one that failed
wait_until 120 waits_for db-primary db-secondary ChangeDropped
assert message_says db-primary 'spec.containers\[0\].image'
assert plan_says db-primary 'held",.*db-secondary has dropped a change'
And its own rollback restarts nothing
neosetctl undo db-primary >/dev/null
wait_until completed db-primary
assert never_ran db-primary-0 app:unready
assert status_is db-primary turn null
