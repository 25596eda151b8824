# shellcheck shell=bash disable=SC2154,SC2120 # test.sh sets the variables, and the tests pass the optional arguments
# SPDX-License-Identifier: Apache-2.0
# The NeoSet `mysql` in the namespace $ns. Sourced after test.sh.

status() { get neo/mysql ".status.$1"; }
status_is() { holds neo/mysql "observed and (.status.$1 | tostring) == \"$2\""; } # FIELD VALUE
of_pods() { k get pods -l app=mysql -o json | gojq -r ".items[] | $1"; }          # FILTER
pods_are() { [ "$(k get pods -l app=mysql -o name | wc -l)" = "$1" ]; }
images() { of_pods '.spec.containers[0].image' | sort -u; }
uids() { of_pods '.metadata | "\(.name) \(.uid)"' | sort; }
pod_image_is() { holds "pod/$1" ".spec.containers[0].image == \"$2\""; }
has_crashed() { k get pod "$1" -o jsonpath='{..terminated.reason}' | grep -q Error; }

patch_spec() { k patch neo mysql --type=merge -p "spec: {$1}" "${@:2}" >/dev/null; } # INSIDE-OF-A-YAML-MAPPING [FLAG...]
set_image() { k patch neo mysql --type=json -p "[{op: replace, path: /spec/template/spec/containers/0/image, value: '$1'}]" >/dev/null; }
await_completion() { await "${1:-$PATIENCE}" 'phase Completed' status_is phase Completed; } # [SECONDS]

check_plan_rows() { # MANIFEST COUNT PATTERN: that many pods have this action and reason in `neosetctl plan`
    try ctl plan -f "$1"
    is "rows with '$3' in $output" "$2" "$(grep -cE "mysql-[0-9]+ +$3" <<<"$output")"
}

# Writes each change of a pod to log/stamp.log with its time of arrival, so a comparison does not depend on the pods' timestamps.
start_watch() {
    mkfifo "$state/events"
    start_process stamp jq -c --unbuffered '(.type != "DELETED" and .object.metadata.deletionTimestamp == null and
            any(.object.status.conditions[]?; .type == "Ready" and .status == "True")) as $up
        | {at: now, pod: .object.metadata.name, $up, primary: ($up and .object.metadata.labels.role == "primary")}' "$state/events"
    start_process watch sh -c 'exec kubectl get pods -l app=mysql --watch --output-watch-events -o json >"$0"' "$state/events"
}
# Leaves the comparison in $state/WHAT.json.
check_watch_agrees() { # outages|failovers
    audit export "$1" -o jsonl >"$state/$1.jsonl"
    jq -n --slurpfile events "$state/log/stamp.log" --slurpfile "$1" "$state/$1.jsonl" -f "tests/e2e/lib/$1.jq" >"$state/$1.json"
    jq -r '.[] | "  \(.pod // .change): watched \(.watched) s, recorded \(.recorded) s, \(.bound)"' "$state/$1.json" >&2
    is "$1 that disagree" "" "$(jq -c '.[] | select(.agrees | not)' "$state/$1.json")"
}
