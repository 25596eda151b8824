# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# With `run --plan`, each `edit` is preceded by `neosetctl plan`. A plan holds until the story's next write, and is compared
# with the journal of that time (plan.jq). The state is in files, because words also run in subshells.

journal_head() { "$build/neoset-audit" export -o jsonl --journal "$journal" 2>/dev/null | tail -n 1 | gojq -s '.[0].seq // 0'; }

begin_plan() { # name json-patch
    # The requests of a plan would use up faults that are meant for the controller.
    [[ -n ${STORY_PLAN:-} && -z $FAULTS ]] || return 0
    local manifest rows code=0
    manifest=$(api PATCH "$(path_of neoset "$1")?dryRun=All" "$2" application/json-patch+json) || return 0
    # The manifest says nothing of who set a field, so plan would keep a pause that the edit removes.
    rows=$(gojq '{apiVersion, kind, metadata: {name: .metadata.name}, spec} | .spec.updateStrategy.pause //= false' <<<"$manifest" |
        neosetctl plan -f - -o json 2>"$folder/plan.errors") || code=$?
    [ "$code" = 0 ] || [ "$code" = 2 ] || fail "neosetctl plan ends with $code: $(cat "$folder/plan.errors")"
    gojq -c --arg set "$1" --arg step "$step" --argjson after "$(journal_head)" '{$set, $step, $after, rows: .}' <<<"$rows" >"$folder/plan.begun"
}
open_plan() { [ ! -e "$folder/plan.begun" ] || mv "$folder/plan.begun" "$folder/plan.open"; }
is_at_partition() { object_is neoset "$1" '.status.observedGeneration == .metadata.generation' true && reports "$1" Ready PartitionReached; }
# A write that the plan says it waits for does not end that plan.
as_planned() { is_awaited=yes "$@"; }
end_plan() {
    [[ -e $folder/plan.open && -z ${is_awaited:-} ]] || return 0
    local name finished=false
    name=$(gojq -r .set "$folder/plan.open")
    if { settled "$name" || is_at_partition "$name"; } && status_is "$name" 'hooks | length' 0 &&
        ! condition_is "$name" VolumesConverged False && ! condition_is "$name" Stalled True; then
        finished=true
    fi 2>/dev/null
    gojq -c --argjson until "$(journal_head)" --argjson finished "$finished" '. + {$until, $finished}' "$folder/plan.open" >>"$folder/plans.jsonl"
    rm "$folder/plan.open"
}
compare_plans() {
    [ -e "$folder/plans.jsonl" ] || return 0
    gojq -sc --slurpfile plans "$folder/plans.jsonl" -f "$here/lib/plan.jq" "$folder/entries.jsonl" >"$folder/plans.json"
    is "" "$(gojq -r '.wrong[]' "$folder/plans.json")" || fail "neosetctl plan was wrong: $seen"
}
