# The history has one repair and one scale-down for a pod that is scaled away while its eviction waits for the hook.
needs behaviours webhook

entries() { "$build/neoset-audit" export entries -o jsonl --journal "$journal" | gojq -sr "map(select(.seq > ${since:-0})) | $1"; }
# A cleanup deletes the pod of an earlier hook.
operations_began() { is "$*" "$(entries 'map(select(.kind == "begin" and .action != "cleanup").action) | join(" ")')"; }
operations_have_ended() { is 0 "$(since=0 entries 'map({begin: 1, end: -1}[.kind]) | add')"; }
steps_say() { matches "$1" "$(entries 'map(select(.kind == "intent").reason) | join("; ")')"; }
scale_away_in_eviction() { # ORDINAL PATIENCE
    drain "db-$1" 2 "$2"
    wait_until hooks_are db "beforeUpdate:$1:Running"
    pause_for 3
    since=$(entries 'last.seq')
    edit db "replicas=$1"
    end_plan
    wait_until 60 gone pod "db-$1"
    wait_until status_is db hooks null
    wait_until operations_have_ended
}
Given four pods whose hook takes 20 s
switching_database db "$(short_hook beforeUpdate hang 20)"
scale db 4
wait_until settled db 4

When a pod is scaled away while its drain waits
scale_away_in_eviction 3 600
Then no second repair begins
assert operations_began scale
assert steps_say 'db-3 was evicted'

When that happens after the drain has given up
scale_away_in_eviction 2 0
Then the eviction is called off, and the scale-down deletes the pod
assert operations_began scale
assert steps_say 'the eviction of db-2 is called off; delete db-2 to scale'
