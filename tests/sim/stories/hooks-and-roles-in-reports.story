# neosetctl and the postmortem show roles, hooks and waits for the budget, and never take a hook's pod for a replica.
needs behaviours

pods_show() { is "$2" "$(neosetctl status db -o json | gojq -r "[.pods[] | .$1 // \"-\"] | join(\",\")")"; } # FIELD VALUES

Given three pods, of which the highest is the primary, and a PDB that needs them all
neoset db partition=2 podDisruptionBudget=quorum "$(primary AfterSwitchover)" "$(hook beforeUpdate crash)"
pdb quorum 3 db
wait_until settled db
promote db-2
When the image changes
set_image db app:v2
Then the canary is a replica, and waits for the budget
wait_until reports db Reconciling DisruptionBudget
assert pods_show role primary,replica,replica
assert pods_show state "held back,waiting,held back"
assert why_says db 'db-1: to be updated once PodDisruptionBudget quorum allows it'
assert is db-2 "$(neosetctl get db -o jsonl | gojq -r .primary)"

When the PDB allows it after a long time, and the hook fails
pause_for 65
patch pdb quorum '{"spec":{"minAvailable":2}}'
wait_until 90 reports db Stalled HookFailed
Then the pod shows the hook, and why has the command for its output
assert pods_show state "held back,hook failed,held back"
assert pods_show hook -,beforeUpdate,-
assert why_says db "hook log +kubectl logs $(get neoset db '.status.hooks[0].failedPod')"
When the hook times out instead
edit db "$(hook beforeUpdate hang 5)" 'hooks.beforeUpdate.template.spec.containers.0.env=[{"name":"TOKEN","value":"not-for-reports"}]'
wait_until pods_show state "held back,in hook,held back"
wait_until pods_show state "held back,hook failed,held back"
Then its pod is kept for that command
wait_until why_says db 'hook log'

When the hook is removed, and the partition too
edit db -hooks partition=0
Then the primary waits for a switchover
wait_until 120 reports db Reconciling AwaitingSwitchover
assert why_says db 'db-2: to be updated after a switchover'
promote db-0
wait_until completed db
And the postmortem has the failures on the replica, the long wait and the edit, but of a hook only the image
assert matches 'Pod/db-1 . hook failed . the beforeUpdate hook for db-1 failed' "$(postmortem db)"
assert matches 'long wait . waited .* until the PodDisruptionBudget quorum' "$(postmortem db)"
assert matches 'spec.hooks.beforeUpdate.template' "$(postmortem db)"
assert matches 'image.: hook:crash → hook:hang' "$(postmortem db)"
assert not matches 'not-for-reports' "$(postmortem db; get neoset db .status)"
