#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Each workload in tests/data/golden/days has its known incidents, downtime, rollout outages and verdicts.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
scratch=$(mktemp -d) || exit 1
trap 'rm -rf "$scratch"' EXIT
export XDG_STATE_HOME=$scratch/state

audit() {
    "${NEOSET_BUILD:-build/gcc}/neoset-audit" "$@" --journal "$scratch/$journal" >/dev/null 2>"$scratch/errors" ||
        is "$journal: $*" "no error" "$(<"$scratch/errors")"
}

expect() { # WHAT ANSWER QUERY [DOT-COMMAND]
    [ "$2" != - ] || return 0
    local found
    found=$(sqlite3 "$scratch/$journal.tables" "${@:4}" "$3")
    [[ $found =~ ^[0-9]+$ ]] && ((${2%..*} <= found && found <= ${2#*..})) && found=$2
    is "$namespace/$workload ($story): $1" "$2" "$found"
}

expect_verdicts() { # a|b allows either
    [ "$verdicts" != - ] || return 0
    local found pattern="^(${verdicts// /) (})$"
    found=$(sqlite3 "$scratch/$journal.tables" "SELECT group_concat(coalesce(verdict, 'none'), ' ') FROM operations
        WHERE kind = 'rollout' AND namespace = '$namespace' AND object || '/' || name = '$workload'
        AND datetime(coalesce(changed, begun)) >= datetime('$since')")
    [[ $found =~ $pattern ]] && found=$verdicts
    is "$namespace/$workload ($story): verdicts" "$verdicts" "$found"
}

while IFS=$'\t' read -r journal namespace workload story incidents none_ready_s rollout_outages incident_below_s since verdicts; do
    if [ ! -e "$scratch/$journal" ]; then
        gzip -d <"tests/data/golden/days/$journal.gz" >"$scratch/$journal"
        audit sql --save "$scratch/$journal.tables"
    fi
    owned="namespace GLOB '$namespace' AND owner GLOB '$workload'"
    its_incidents="incidents WHERE namespace GLOB '$namespace' AND object GLOB '$workload'"
    seconds='SELECT CAST(round(total(none_ready_s)) AS INTEGER)'
    expect "it has members" 1 "SELECT count(*) > 0 FROM members WHERE $owned"
    expect incidents "$incidents" "SELECT count(*) FROM $its_incidents"
    expect "outages in rollouts" "$rollout_outages" "SELECT count(*) FROM outages WHERE $owned AND
        whole_operation IN (SELECT whole_operation FROM operations WHERE kind = 'rollout')"
    expect incident_below_s "$incident_below_s" "${seconds/none_ready/below_desired} FROM $its_incidents"
    expect_verdicts
    if [ "$incidents" != 0 ]; then
        expect none_ready_s "$none_ready_s" "$seconds FROM $its_incidents"
    elif [ "$none_ready_s" != - ]; then
        audit postmortem -n "$namespace" --for "$workload" --since 2020-01-01 -o markdown --csv "$scratch/csv"
        expect none_ready_s "$none_ready_s" "$seconds FROM downtime" ".import --csv --schema temp $scratch/csv/downtime.csv downtime"
    fi
done < <(tail -n +2 tests/data/golden/days/expected.tsv)

# 0.10 noted NodeLost for a pod that hung on a working node.
journal=ordinary-0.10.db namespace=terminating workload=db story="a pod hangs in Terminating"
expect "the note" 1 "SELECT count(*) > 0 FROM entries WHERE namespace = '$namespace' AND detail LIKE '%NodeLost%'"
for column in events.message outages.reason operations.reason incidents.reason; do
    expect "$column" 0 "SELECT count(*) FROM ${column%.*} WHERE namespace = '$namespace' AND $column LIKE '%NodeLost%'"
done
troubled() { "${NEOSET_BUILD:-build/gcc}/neoset-audit" list --troubled -o name --journal "$scratch/$journal" "$@" 2>/dev/null; }
is "its rollout is troubled" 290 "$(troubled -n "$namespace")"

report
