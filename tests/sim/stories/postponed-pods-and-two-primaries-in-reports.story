# neosetctl and the history tell of a postponed pod as no failure, and of a second primary as a problem.
needs behaviours

troubles() { "$build/neoset-audit" list --troubled --journal "$journal" -o jsonl 2>/dev/null | gojq -r .kind | xargs; }

Given a database whose hook postpones its primary
neoset db "$(short_hook beforeUpdate switchover)" hooks.beforeUpdate.postponeExitCode=75 minReadySeconds=10
wait_until 120 status_is db currentRevisionProven true
promote db-2
When the image changes for one canary
edit db image=app:v2 partition=2
wait_until 120 reports db Ready PartitionReached
Then why names the postponed pod
assert why_says db 'db-2: postponed by its beforeUpdate hook, and held back'
assert matches ', db-2 postponed by the beforeUpdate hook: ' "$(neosetctl status db -w --timeout 5s 2>&1)"
When the partition is lifted
edit db partition=0
Then status has it last
wait_until why_says db 'db-2: postponed by its beforeUpdate hook: to be updated last'
assert matches 'db-2 .* waiting .*postponed' "$(neosetctl status db)"
wait_until 120 completed db
And the postmortem says so, and has no failure
wait_until postmortem_says db '[0-9] [|] [|] The beforeUpdate hook for db-2 postponed its update after '
# The crash matrix's kills are the only trouble that it may name.
if [ -z "${CRASH_AT:-}" ]; then assert matches 'No failure recorded' "$(postmortem_of_rollout)"; fi
assert matches 'Why:.. (No failure recorded|A write to [^(]* (was interrupted|did not take effect)|Controller story died|The rollout was interrupted)' "$(postmortem_of_rollout)"
assert is '' "$(troubles)"

When the controller knows the primary, and another pod gets its label too
edit db "$(primary)"
wait_until status_is db 'primaryPods | length' 1
set_role db-1 primary
Then why begins with that
wait_until why_says db '^db has 2 Ready primaries .db-0, db-1., but it had one'
assert matches 'warning +db has 2 Ready primaries' "$(neosetctl status db)"
When one is demoted
set_role db-0 replica
Then only the history has it
wait_until why_says db '^db in .* is not waiting for anything'
assert is overlap "$(troubles)"
