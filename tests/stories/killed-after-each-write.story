# The controller ends itself (-9) around its own writes: before they are sent, after they are answered, before the answer is in the
# journal.
needs crash-points

Given three pods
neoset db
wait_until settled db 3
uids=$(uids db)
When the image changes, and the controller dies at each edge of its writes
kill_controller
set_image db app:v2
for edge in intent-commit:advance send:advance answer:gate send:update-in-place answer:update-in-place outcome:update-in-place \
    answer:gate done:advance; do
    And "it dies at $edge"
    start_controller "$edge"
    await_crash 120
done
start_controller
Then the rollout completes, each container restarted once
wait_until 120 completed db
assert uids_are db "$uids"
assert restarts_are db 1 1 1
