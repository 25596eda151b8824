#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The postmortem command, its CSV files and its errors, on a journal written by a released version.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
audit=${NEOSET_BUILD:-build/gcc}/neoset-audit
scratch=$(mktemp -d) || exit 1
trap 'rm -rf "$scratch"' EXIT
export NEOSET_JOURNAL=$scratch/journal.db
cp tests/data/golden/journal-v1/journal.db "$NEOSET_JOURNAL"
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh

holds() { check "$*" "$@"; }
audit_says() { # EXIT-CODE TEXT ARGUMENT...
    "$audit" "${@:3}" >"$scratch/output" 2>&1
    [ $? = "$1" ] && grep -qF -- "$2" "$scratch/output"
}
reports_all() {
    local id count=0
    for id in $("$audit" list -o name); do
        audit_says 0 '</html>' postmortem "$id" && count=$((count + 1))
    done
    [ $count = 24 ]
}
completes() { # COMMAND FORMAT
    [ "$(bash -c "$("$audit" completion bash)
        COMP_WORDS=(neoset-audit $1 -o '') COMP_CWORD=3; _neoset_audit; echo \$COMPREPLY")" = "$2" ]
}

holds reports_all
for text in '**Who:** Not recorded' 'Pod trouble not recorded' 'Pod outages unknown' 'An older version wrote'; do
    holds audit_says 0 "$text" -o markdown postmortem 450
done
holds audit_says 0 '2 pod recreations' postmortem 392
holds audit_says 0 '<b>PVC/data-mysql-4</b>' postmortem 218
holds audit_says 0 '(4 restarts)' postmortem --for neo/mysql
TZ=JST-9 holds audit_says 0 '15:59:28 +09:00' postmortem 59 --local

holds audit_says 0 '</html>' postmortem --for NeoSet/formula --csv "$scratch/new/csv"
for table in operations steps waits; do
    holds cmp "$scratch/new/csv/$table.csv" <("$audit" export $table --for NeoSet/formula)
done
holds grep -qF "\"'=1+1\"" "$scratch/new/csv/operations.csv"
holds audit_says 0 '</html>' postmortem 152 --csv "$scratch/new/csv"
holds grep -q '"mysql-4","error","failed",.*CrashLoopBackOff' "$scratch/new/csv/errors.csv"
holds grep -q '"died".*,3\.8[0-9]*,"at_most"' "$scratch/new/csv/restarts.csv"
holds grep -q 'An older version wrote' "$scratch/new/csv/gaps.csv"

holds audit_says 0 'All workloads' postmortem -A
holds audit_says 0 'NeoSet/retry' list --for neoset.apps.neo.io/mysql --for $'neo/formula\nneo/retry'
holds audit_says 2 'unknown kind "noeset"' list --for noeset/mysql
holds audit_says 0 'is read as UTC' list --local --since 2020-01-01
holds audit_says 0 $'\xef\xbb\xbf"id",' export operations --spreadsheet
holds grep -q '^59,20..-..-.. 06:59:28,' "$scratch/output"
holds audit_says 2 'omit -o' list --spreadsheet -o json
holds audit_says 2 'needs an operation id' postmortem
holds audit_says 2 'either an operation id' postmortem 59 --since -1h
holds audit_says 2 'html|markdown' postmortem 59 -o json
holds audit_says 2 'table|wide' list -o markdown
holds audit_says 2 'needs a directory' postmortem 59 --csv ''
holds audit_says 1 'writable directory' postmortem 59 --csv "$NEOSET_JOURNAL"
holds audit_says 3 'no operation 60' postmortem 60
holds audit_says 3 'no history of NeoSet/mysq' postmortem --for NeoSet/mysq
holds completes postmortem html
holds completes list short

report
