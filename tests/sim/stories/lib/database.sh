# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Words for scenarios with a primary, hooks or a PodDisruptionBudget. Sourced by `one`, after words.sh.

# --- fields, for `neoset` and `edit` ------------------------------------------------------------------------------
primary() { # [Last | AfterSwitchover]
    echo "updateStrategy.primary={\"selector\":{\"matchLabels\":{\"role\":\"primary\"}},\"update\":\"${1:-Last}\"}"
}
# hook NAME TAG [TIMEOUT]. The tag tells the simulated kubelet what happens: done, switchover, crash, none (no such image) or hang.
hook() {
    echo "hooks.$1={\"timeoutSeconds\":${3:-600},\"template\":{\"spec\":{\"terminationGracePeriodSeconds\":1,
        \"containers\":[{\"name\":\"hook\",\"image\":\"hook:$2\",\"terminationMessagePolicy\":\"FallbackToLogsOnError\"}]}}}"
}
# short_hook NAME WORD [TIMEOUT]: the same with fromContainer. The word is done, switchover, crash, hang or postpone, which always exits with 75.
short_hook() { echo "hooks.$1={\"timeoutSeconds\":${3:-600},\"fromContainer\":\"app\",\"command\":[\"hook:$2\"]}"; }

# --- what the database and the cluster's administrator do --------------------------------------------------------
order() { echo "updateStrategy.order=$(gojq -nc '$ARGS.positional' --args "$@")"; }
waits_for() { status_is "$1" 'turn | "\(.neoSet) \(.rule)"' "$2 $3"; } # NAME OTHER RULE
other_gate() { echo 'template.spec.readinessGates=[{"conditionType":"example.com/in-sync"}]'; }
set_gate() { # POD True|False
    must "the gate of $1" PATCH "$(path_of pod "$1" status)" \
        "{\"status\":{\"conditions\":[{\"type\":\"example.com/in-sync\",\"status\":\"$2\"}]}}" application/strategic-merge-patch+json
}
set_role() { patch pod "$1" "{\"metadata\":{\"labels\":{\"role\":\"$2\"}}}"; }
promote() { # POD
    local old
    for old in $(primaries "${1%-*}"); do set_role "$old" replica; done
    set_role "$1" primary
}
pdb() { # NAME MIN-AVAILABLE SET...
    create pdb "$(gojq -nc --arg name "$1" --argjson count "$2" '{metadata: {$name}, spec: {minAvailable: $count,
        selector: {matchExpressions: [{key: "app", operator: "In", values: $ARGS.positional}]}}}' --args "${@:3}")"
}
# switching_database NAME [FIELD...]: three settled pods with all that an eviction's hook needs. The first is the primary.
switching_database() {
    pdb "$1" 2 "$1"
    neoset "$1" "$(primary Last)" "podDisruptionBudget=$1" "$(short_hook beforeUpdate switchover)" "$(short_hook afterUpdate 'done')" \
        hooks.afterUpdate.afterReplacement=true "${@:2}"
    wait_until settled "$1"
    promote "$1-0"
    wait_until allows "$1" 1
    wait_until status_is "$1" 'primaryPods[0]' "$1-0"
}
evict() { api POST "$(path_of pod "$1" eviction)" "{\"apiVersion\":\"policy/v1\",\"kind\":\"Eviction\",\"metadata\":{\"name\":\"$1\"}}"; }

# --- questions ---------------------------------------------------------------------------------------------------
primaries() { pods "$1" 'map(select(.metadata.labels.role == "primary").metadata.name) | join(" ")'; }
primary_is() { is "$1" "$(primaries "${1%-*}")"; }
reports() { # NAME CONDITION REASON: the condition is True for that reason
    is "True $3" "$(observed "$1" ".conditions[]? | select(.type == \"$2\") | \"\(.status) \(.reason)\"")"
}
postmortem() { "$build/neoset-audit" postmortem --for "NeoSet/$1" --since 2026-01-01 --journal "$journal" -o markdown; }
postmortem_of_rollout() {
    "$build/neoset-audit" postmortem "$("$build/neoset-audit" list --kind rollout --limit 1 -o name --journal "$journal")" --journal "$journal" -o markdown
}
postmortem_says() { matches "$2" "$(postmortem "$1")"; }
plan_says() { # name regular-expression: about the NeoSet's own spec, without its pause
    matches "$2" "$(get neoset "$1" '{apiVersion, kind, metadata: {name: .metadata.name}, spec} | .spec.updateStrategy.pause = false | tojson' |
        neosetctl plan -f - -o csv 2>&1)"
}
why_says() { matches "$2" "$(neosetctl why "$1" 2>&1)"; }
hook_pods() { list pod 'map(.metadata.name | select(contains("-hook-"))) | join(" ")'; }
hook_pods_are() { is "$1" "$(hook_pods | wc -w)"; } # how many
hooks_are() { # NAME HOOK:ORDINAL:STATE...: the entries of status.hooks that are not just Due
    is "${*:2}" "$(get neoset "$1" '[.status.hooks[]? | select(.state != "Due") | "\(.hook):\(.ordinal):\(.state)"] | join(" ")')"
}
is_at_rest() { status_is "$1" hooks null && status_is "$1" availableReplicas 3 && reserved_are "$1" && allows "$1" 1; }
reserved_are() { is "${*:2}" "$(get pdb "$1" '.status.disruptedPods // {} | keys | join(" ")')"; } # PDB POD...
allows() { object_is pdb "$1" .status.disruptionsAllowed "$2"; }
eviction_is_refused() { matches 'disruption budget' "$(evict "$1" 2>&1)"; }

# steps_were NAME STEP...: what happened to its pods since `from_now`, in order. A step is HOOK:ORDINAL for a hook pod that was
# created, update:ORDINAL for a pod that got another image, or delete:ORDINAL.
steps_were() { is "${*:2}" "$(steps_of "$1")"; }
steps_match() { matches "$2" "$(steps_of "$1")"; }
steps_of() {
    watched pod | gojq -nr --arg name "$1" --argjson since "$pods_since" '
        def ordinal: split("-") | last;
        def step($old): .object as $pod | ($pod.spec.containers[0].env // [] | from_entries) as $env |
            if .type == "ADDED" and $env.NEOSET_NAME == $name then "\($env.NEOSET_HOOK):\($env.NEOSET_POD | ordinal)"
            elif $pod.metadata.labels.app != $name or $old == null then empty
            elif $pod.metadata.deletionTimestamp and ($old.metadata.deletionTimestamp | not) then "delete:\($pod.metadata.name | ordinal)"
            elif $pod.spec.containers[0].image != $old.spec.containers[0].image then "update:\($pod.metadata.name | ordinal)"
            else empty end;
        [foreach inputs as $event ({pods: {}}; .old = .pods[$event.object.metadata.uid] | .pods[$event.object.metadata.uid] = $event.object;
            .old as $old | $event | select((.object.metadata.resourceVersion | tonumber) > $since) | step($old))] | join(" ")'
}
# hook_variables_were VARIABLE VALUE...: in each hook pod since `from_now`
hook_variables_were() {
    is "${*:2}" "$(pod_events | gojq -r --arg name "$1" 'select(.type == "ADDED").object.spec.containers[0].env[]? |
        select(.name == $name).value' | paste -sd ' ')"
}
hook_images_were() {
    is "$*" "$(pod_events | gojq -r 'select(.type == "ADDED").object | select(.metadata.name | contains("-hook-")).spec.containers[0].image' | xargs)"
}
