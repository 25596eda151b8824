#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The chronology and the hook attempts of the journals that released versions wrote.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
scratch=$(mktemp -d) || exit 1
trap 'rm -rf "$scratch"' EXIT
cp -r tests/data/golden/journal-* "$scratch"
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh

use() { journals=("${@/#/--journal=}"); }
audit() { "${NEOSET_BUILD:-build/gcc}/neoset-audit" "$@" "${journals[@]}" 2>"$scratch/errors" || echo "exit $?"; }
rows() { audit export "$1" -o jsonl "${@:3}" | jq -r "$2 | join(\" \")" | paste -sd ';'; } # TABLE JQ OPTION...
who() { audit postmortem "$1" -o markdown | sed -n 's/^- ..Who:.. //p'; }

for version in v1 0.2 0.3 0.4 0.5 0.6; do
    use "$scratch/journal-$version"/*.db
    is "$version: a postmortem prints the events" "$(audit export events)" "$(audit postmortem -A -o csv --csv "$scratch/csv")"
    is "$version: events.csv has them too" "$(audit export events)" "$(cat "$scratch/csv/events.csv")"
    is "$version: they are in order" true "$(audit export events -o json | jq 'map(.time) | length > 20 and . == sort')"
    is "$version: each troubled operation has a warning or an error" '[]' \
        "$({ audit export operations --troubled -o json && audit export events -o json; } |
            jq -sc '(.[0] | map(.id)) - (.[1] | map(select(.severity != "info").whole_operation))')"
    middle=$(audit export events -o json | jq -r '.[length * 2 / 3 | floor].time')
    is "$version: two ranges add up" "$(audit export events -o jsonl)" \
        "$(audit export events -o jsonl --until "$middle" && audit export events -o jsonl --since "$middle")"
done

is "a time without a primary that was not measured is empty" 2 "$(grep -c '^"NeoSet/shop.*,,,' "$scratch/csv/downtime.csv")"

use "$scratch/journal-0.5"/*.db
audit postmortem -A --csv "$scratch/csv" >/dev/null
is "an attempt over a failover is one row" "1 failed 3 exact;2 failed 3 at_most;1 succeeded 0 exact" \
    "$(rows hooks 'select(.hook == "beforeScaleDown") | [.attempt, .result, .exit_code, .bound]')"
is "run-hook has attempts" "beforeUpdate admin succeeded 0;afterUpdate admin failed 3" \
    "$(rows hooks 'select(.manual) | [.hook, .actor, .result, .exit_code]' --for pod/db-0)"
is "a limit counts attempts" "db-2 postponed" "$(rows hooks '[.pod, .result]' --limit 1)"
is "no wait of the dead leader stays open" "" "$(rows waits '[.name]' --outcome open)"
is "a pod has only its own events" "" "$(rows events 'select(.target | IN(null, "Pod/db-1") | not) | [.target]' --for pod/db-1)"
is "list finds what the crash interrupted" 164c:198 "$(audit list --reason Interrupted -o name)"
is "a switchover names the user of run-hook" admin "$(who 164c:189)"
is "an earlier hook of a rollout is not blamed" "Not known" "$(who 164c:193)"
is "a report has the time without a leader that ends after it" 1 \
    "$(audit postmortem -A -o csv --since 2026-12-29T23:06:50Z --until 2026-12-29T23:07:20Z | grep -c leader-changed)"
is "a failed run-hook keeps its row in errors.csv" 1 "$(grep -c '"NeoSet","db","error","failed"' "$scratch/csv/errors.csv")"
is "a change of leader alone is no result" 1 "$(audit export events -n nosuch >/dev/null && grep -c 'no events' "$scratch/errors")"
is "events have no outcome" "exit 2" "$(audit export events --outcome failed)"

is "a hook's result is nobody's act" "hook-failed;hook-started admin;hook-started neoset-controller;hook-succeeded" \
    "$(rows events 'select(.event | test("^hook-[fs]")) | [.event, .actor | values]' | tr ';' '\n' | sort -u | paste -sd ';')"

use "$scratch/journal-0.5/controller-0.db"
is "without neosetctl's journal, the user is not known" "Not known" "$(who 189)"
is "without the next leader's journal, a result is not known" "2 at_least" \
    "$(rows hooks 'select(.result == null) | [.attempt, .bound]')"

use "$scratch/journal-0.6/neosetctl.db"
is "a journal without a failure lists no failed operation" "" "$(audit list --outcome failed -o name)"

cp tests/data/golden/audit/statefulset.db "$scratch"
use "$scratch/statefulset.db"
report=$(audit postmortem --for sts/db -o markdown)
is "a StatefulSet has incidents" "not Ready;ExceededQuota" "$(rows incidents '[.reason]' --for sts/db --limit 2)"
is "and a lost volume" 1 "$(grep -c '^## .*had 1 volume replaced' <<<"$report")"
is "neoset is not credited with its rollouts" 0 "$(grep -c '| StatefulSet/db.*neoset-controller\|another client' <<<"$report")"
is "only the user's deletions are warnings" "Pod/db-1;Pod/db-0;Pod/db-1" "$(rows events 'select(.event == "pod-terminating") | [.target]')"
is "a held rollout is not blamed" 1 \
    "$(tr -d '\n' <<<"$report" | grep -c 'First:.. db-0: deleted[.].*exceeded quota.*; its partition held it back')"
is "an update as a NeoSet is no crash of the StatefulSet" "" "$(rows events 'select(.event == "container-exited") | [.target]')"
is "both kinds have the whole history" "$(audit list -o name)" "$(audit list -o name --for neo/db)"
middle=$(audit export events -o json | jq -r '.[1].time')
is "two ranges add up before the first entry" "$(audit export events -o jsonl)" \
    "$(audit export events -o jsonl --until "$middle" && audit export events -o jsonl --since "$middle")"

report
