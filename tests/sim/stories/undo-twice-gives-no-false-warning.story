# A rollback that is under way is no obstacle to itself, and a NeoSet that was just rolled back needs no further undo.
needs behaviours

Given a rollback whose first pod is not available yet
neoset db replicas=2 minReadySeconds=15
wait_until 120 status_is db currentRevisionProven true
set_image db app:v2
wait_until 120 completed db
assert matches 'is rolling back' "$(neosetctl undo db 2>&1)"
wait_until images_are db app:v2 app:v1
Then a second undo warns of nothing
assert matches '^neoset/db already has' "$(neosetctl undo db 2>&1)"
assert not matches 'will wait' "$(neosetctl undo db 2>&1)"

Given a release without a new image that has reached two ordered NeoSets
for set in kv-primary kv-read; do neoset "$set" replicas=1 "$(order read primary)"; done
for set in kv-primary kv-read; do wait_until settled "$set"; done
for set in kv-primary kv-read; do edit "$set" label.config=b; done
wait_until 120 completed kv-primary
When both are undone before the controller sees the first undo
kill_controller
assert matches 'kv-read may still have this release' "$(neosetctl undo kv-primary 2>&1)"
Then the second does not name the first
assert not matches 'this release' "$(neosetctl undo kv-read 2>&1)"
start_controller
for set in kv-primary kv-read; do wait_until 120 completed "$set"; done
