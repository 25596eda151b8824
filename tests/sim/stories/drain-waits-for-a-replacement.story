# With afterReplacement, a drain cannot take the next member while the last one still copies data, although it is Ready
# (kubernetes 44145, strimzi 3749).
needs behaviours

Given three pods whose catch-up hook does not end yet
neoset db podDisruptionBudget=db "$(hook afterUpdate hang)" hooks.afterUpdate.afterReplacement=true
pdb db 2 db
wait_until settled db
wait_until allows db 1
Then no hook ran for their first start
assert hook_pods_are 0
When a pod is evicted
from_now
assert evict db-1
Then its replacement serves, and the hook runs for it
until_held() { assert eviction_is_refused db-0 && hooks_are db afterUpdate:1:Running && pod_ready db-1 && hook_pods_are 1; }
wait_until until_held
assert hook_variables_were NEOSET_CAUSE replacement
assert status_is db availableReplicas 2
And evictions are refused for longer than an entry in the PDB lasts
for _ in $(seq 13); do
    pause_for 10
    assert eviction_is_refused db-0
done
assert eviction_is_refused db-1
assert why_says db 'drains wait'
assert matches '"repair"' "$("$build/neoset-audit" show -o json --journal "$journal" "$("$build/neoset-audit" export waits -o jsonl --journal "$journal" |
    gojq -r 'select(.for == "hook").operation')" | gojq .operation.kind)"
When the replacement is deleted too
first=$(hook_pods)
delete pod db-1
Then the hook starts again for the next one
wait_until gone pod "$first"
wait_until until_held
When the hook succeeds
edit db 'hooks.afterUpdate.template.spec.containers.0.image=hook:done'
delete pod "$(hook_pods)"
Then the drain continues
wait_until allows db 1
wait_until settled db
wait_until status_is db hooks null
When the NeoSet grows
from_now
scale db 4
wait_until settled db 4
Then no hook runs
assert steps_were db
