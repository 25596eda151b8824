# A new leader does not wait for the templates again. undo does not make the replicas older than their primary.
needs behaviours

Given a release that waits for paused replicas
for set in db-primary db-read; do neoset "$set" replicas=1 "$(order read primary)"; done
for set in db-primary db-read; do wait_until settled "$set"; done
edit db-read pause=true
for set in db-primary db-read; do set_image "$set" app:v2; done
wait_until waits_for db-primary db-read Held
When the controller is restarted
kill_controller
start_controller
Then the cause stays the same
stays 12 waits_for db-primary db-read Held
When the release has reached both
edit db-read pause=false
wait_until 120 completed db-primary
Then undo refuses to begin with the replicas, unless it is given a revision
assert matches 'Begin with: neosetctl undo db-primary.*exit 2$' "$(neosetctl undo db-read 2>&1 || echo "exit $?")"
assert is app:v2 "$(get neoset db-read '.spec.template.spec.containers[0].image')"
assert matches 'would roll back' "$(neosetctl undo db-read --to-revision 1 --dry-run 2>&1)"
assert matches 'would roll back' "$(neosetctl undo db-primary --dry-run 2>&1)"
