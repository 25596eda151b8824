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
And the journal calls each write applied that the server accepted, also if its response was never read
applied() { "$build/neoset-audit" export steps --journal "$journal" -o jsonl | gojq -r "select(.outcome == \"applied\") | .$1"; }
answered() { audit_of_story | gojq -r "select(.responseStatus.code | $1)"' | .auditID | capture("^neo-(?<key>[0-9a-f]+-[0-9]+)-").key' | sort -u; }
accepted_are_applied() { is '' "$(comm -23 <(answered '. < 300') <(applied key | sort))"; }
wait_until accepted_are_applied
And no other, unless it died before the server answered
assert is '' "$(comm -13 <(answered '. < 300 or . == 504') <(applied key | sort))"
assert is 3 "$(applied action | grep -cx update-in-place)"
# Each gate opens twice and closes once. It closes again if a kubelet is slow to stop the container.
assert test "$(applied action | grep -cx gate)" -ge 9
