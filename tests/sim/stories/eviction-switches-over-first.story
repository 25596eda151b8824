# An eviction waits for beforeUpdate, which runs once, on the member's node. The replacement gets afterUpdate.
needs behaviours webhook

Given a database whose primary is db-0
switching_database db
node=$(get pod db-0 .spec.nodeName)
When its node is drained
from_now
drain db-0
wait_until lived db-0 2
wait_until is_at_rest db
Then the primary has moved before the pod went
assert steps_were db beforeUpdate:0 delete:0 afterUpdate:0
assert not primary_is db-0
assert hook_variables_were NEOSET_CAUSE eviction replacement
assert hook_variables_were NEOSET_MAY_POSTPONE false false
assert is "$node" "$(pod_events | gojq -r 'select(.type == "ADDED").object | select(.metadata.labels["apps.neo.io/eviction"]).spec.nodeName')"
wait_until hook_pods_are 0
And the journal has the hook, the wait and the end of the eviction
facts=$("$build/neoset-audit" export -o jsonl --journal "$journal" | gojq -c '.detail | if type == "string" then fromjson end | objects')
assert is 'eviction succeeded true' "$(gojq -r '.hooks[]? | select(.waited_us) | "\(.cause) \(.result) \(.waited_us > 0)"' <<<"$facts" | sort -u)"
assert is 'db-0 evicted' "$(gojq -r '.eviction | values | "\(.pod) \(.result)"' <<<"$facts" | sort -u)"
And the history shows all of that as one operation
if [ -z "${CRASH_AT:-}" ]; then # a controller that has just started cannot tell when the label moved
    operation=$("$build/neoset-audit" export failovers -o jsonl --journal "$journal" | gojq -r 'select(.from == "db-0").operation')
    assert matches 'eviction.*db-0.*primary' "$("$build/neoset-audit" show "$operation" --journal "$journal")"
fi

When a pod is deleted
from_now
delete pod "$(primaries db)"
wait_until status_is db 'hooks[0].hook' afterUpdate
wait_until is_at_rest db
Then beforeUpdate does not run
assert steps_match db '^delete:. afterUpdate:.$'
