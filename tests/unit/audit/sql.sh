#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# neoset-audit sql, the manual's queries, and the hints and completions, on the released journals.
set -u
exec </dev/null
cd "$(dirname "$0")/../../.." || exit 1
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
top=$PWD
PATH=$(realpath "${NEOSET_BUILD:-build/gcc}"):$PATH
scratch=$(mktemp -d) || exit 1
trap 'rm -rf "$scratch"' EXIT
cp -r tests/data/golden/journal-* "$scratch"
cd "$scratch" || exit 1
export XDG_STATE_HOME=$scratch/state

use() { journals=("${@/#/--journal=}"); }
audit() { neoset-audit "$@" "${journals[@]}" 2>err; }
rows() { audit sql -o jsonl "$@" | jq -r 'map(tostring) | join(" ")' | paste -sd ';'; }
fails() { # EXIT-CODE MESSAGE ARGUMENT...
    audit sql "${@:3}" >out
    is "${*:3}" "$1 $2" "$? $(grep -oF -- "$2" err || cat err)"
}

# --- the tables, and the manual ---

queries=$({ cat "$top/deploy/docs/history.md"; sed -n '/^## Example queries/,$p' "$top/schema/README.md"; } |
    sed -n '/^```sql$/,/^```$/{/^```/d; p}')
normalize='.[] | del(.age_s, .detail) | map_values(if . == "" then null elif . == true then 1 elif . == false then 0
    elif type == "number" then . * 1e6 | round / 1e6 else . end)'
for release in journal-*; do
    use "$release"/*.db
    while read -r _ _ table columns; do
        is "$release: $table is its export" "$(audit export "$table" -o json | jq -c "$normalize")" \
            "$(audit sql "SELECT * FROM $table" -o json | jq -c "$normalize")"
        [[ $columns =~ \ ((whole_)?operation)\  ]] || continue
        is "$release: a join loses no $table" "$(rows "SELECT count(${BASH_REMATCH[1]}) FROM $table")" \
            "$(rows "SELECT count(*) FROM $table AS t JOIN operations USING (whole_operation)")"
    done < <(audit sql)
    while read -r -d ';' query; do
        echo "$release ${query%%$'\n'*}"
        neoset-audit sql "${journals[@]}" -- "$query" 2>err || cat err
    done <<<"$queries" >>answers
done
[ -z "${GOLDEN_UPDATE:-}" ] || cp answers "$top/tests/data/golden/audit/manual-queries.txt"
is "the manual's queries" "" "$(diff "$top/tests/data/golden/audit/manual-queries.txt" answers)"

# --- queries ---

use journal-0.5/controller-?.db
is "an operation over a failover has one id" "2" "$(rows 'SELECT count(DISTINCT operation) AS n FROM steps GROUP BY whole_operation HAVING n > 1')"
is "a join keeps the steps of an operation that began before --since" \
    "$(rows 'SELECT count(whole_operation) FROM steps' --since 2026-12-29T23:05:40Z)" \
    "$(rows 'SELECT count(*) FROM steps JOIN operations USING (whole_operation)' --since 2026-12-29T23:05:40Z)"
is "the schema as data" '{"table":"entries","column":"seq","type":"TEXT"}' "$(audit sql -o jsonl | head -n 1)"
for table in entries operations steps; do
    is "the schema documents the columns of export $table" "$(head -n 1 "$top/tests/data/golden/audit/export-$table.csv" | tr -d '\r')" \
        "$(audit sql -o jsonl | jq -rs --arg table "$table" 'map(select(.table == $table).column) | @csv')"
done
is "types" "integer real text null 2026" "$(rows "SELECT typeof(steps), typeof(duration_s), typeof(id), typeof(cause), strftime('%Y', begun) FROM operations LIMIT 1")"
commented=$'-- all of them\nSELECT count(*) FROM overlaps WHERE 1 = 1'
is "the query - is stdin" 3 "$(rows - <<<"$commented")"
is "a query on stdin, and one that begins with a comment" "3 3" "$(rows <<<"$commented") $(rows "$commented")"
is "empty input lists the tables" "$(audit sql)" "$(echo | audit sql)"
fails 2 'exceeds 1 MiB' < <(yes)
fails 2 'NUL byte' <journal-0.5/neosetctl.db
is "count(*) fills its table" 3 "$(rows 'select count(*) from OVERLAPS')"
is "so does a natural join" 3 "$(rows 'SELECT count(*) FROM overlaps a NATURAL JOIN overlaps b')"
is "json_each" 0.5.0 "$(rows "SELECT DISTINCT value FROM entries, json_each(detail) WHERE kind = 'start' AND key = 'version'")"
is "--for a pod" "db-1 0" "$(rows 'SELECT DISTINCT pod, (SELECT count(*) FROM failovers) FROM outages' --for pod/db-1)"
is "-n" 0 "$(rows 'SELECT count(*) FROM steps' -n other)"
is "--until" 0 "$(rows 'SELECT count(*) FROM steps' --until 2026-01-01)"
is "mixed types" '[1,-1.5,"a",null,"Inf"]' "$(audit sql "VALUES (1), (-1.5), ('a'), (NULL), (9e999); -- end" -o json | jq -c 'map(.[])')"
is "names in JSON" '{"a\"":1,"a\":1":2}' "$(audit sql 'SELECT 1 AS [a"], 2 AS [a"]' -o jsonl)"
is "formulas" "\"'=a\",\"b\" \"'=1\",-2.5" "$(audit sql "SELECT '=1' AS [=a], -2.5 AS b" -o csv | tr -d '\r' | paste -sd ' ')"
is "control characters" '\x1b' "$(audit sql 'SELECT char(27) AS c' | tail -n 1)"
is "an id is no time" $'"\'0319:25","a319:25"\r' "$(audit sql "SELECT '0319:25', 'a319:25'" --spreadsheet | tail -n 1)"
is "a wide table" 2 "$(audit sql 'SELECT * FROM steps, operations, waits LIMIT 1' | wc -l)"
endless='WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n)'
is "a closed pipe ends a query" 1 "$(audit sql "$endless SELECT i FROM n" -o name | head -n 1)"
timeout --preserve-status -k 60 -s INT 0.3 env --default-signal=INT neoset-audit sql "$endless SELECT max(i) FROM n" "${journals[@]}"
is "so does Ctrl-C" 130 $?

for query in ';' 'DELETE FROM steps RETURNING step' 'DROP TABLE steps' 'PRAGMA user_version' "ATTACH 'new.db' AS a" "VACUUM INTO 'new.db'" 'SELECT 1; SELECT 2'; do
    fails 2 'one SELECT statement' "$query"
done
is "they create no file" "" "$(find . -name new.db)"
fails 2 'not authorized' "SELECT load_extension('./none')"
fails 2 'no such table: entry. The tables are' 'SELECT * FROM entry'
fails 2 'no such column' 'SELECT "form" FROM operations'
fails 2 'need double quotes' 'SELECT to FROM operations'
fails 2 'malformed JSON' "SELECT json(kind) FROM operations"
fails 2 'write its value' 'SELECT :pod'
fails 2 'use hex()' 'SELECT zeroblob(1)'
fails 2 'exceeds 8 MiB' 'SELECT hex(zeroblob(5000000))'
fails 2 'at most 128' "SELECT $(seq -s, 129)"

audit sql --save "it's.db"
fails 1 'exists' --save "it's.db"
fails 1 'cannot create' --save missing/history.db
is "--save" "ok 3" "$(sqlite3 "it's.db" 'PRAGMA integrity_check; SELECT count(primaries) FROM overlaps' | xargs)"

# --- neosetctl's journal ---

hints() { audit "$@" >out; grep -cF -- "add --journal $XDG_STATE_HOME/neoset/neosetctl.db" err; }
is "no rows" 1 "$(hints sql 'SELECT 1 WHERE 0')"
is "no operation" 1 "$(hints list --kind resize)"
is "no report" 1 "$(hints postmortem --for sts/db)"
is "no step in doubt" 0 "$(hints in-doubt -n none)"
is "no failover" 0 "$(hints export failovers -n none)"
is "no overlap" 0 "$(hints export overlaps -n none)"
is "an edit by neosetctl" 0 "$(hints postmortem 33)"
is "edits by kubectl" 0 "$(hints list --kind scale)"
use journal-0.5/*.db
is "it is read already" 0 "$(hints list --kind resize)"
is "it names the user" admin "$(audit list --actor neosetctl -o jsonl | jq -r .actor)"

mkdir -p state/neoset && cp journal-0.6/neosetctl.db state/neoset
use journal-0.6/controller-0.db
cluster=$(neoset-audit sql -o name 'SELECT DISTINCT cluster FROM events WHERE cluster NOTNULL' --journal state/neoset/neosetctl.db)
summary() { audit postmortem -o markdown "$@" | sed -n 's/^# Postmortem: //p; s/^- ..Who:.. //p; s/.*◆ |.* \([^ ]*\) requested the resize.*/\1/p' | xargs; }
is "a report adds it, and keeps the ids" "rollout 75 of NeoSet/db in demo admin" "$(summary 75 --cluster "$cluster")"
is "with its resize" "StatefulSet/logs in demo admin" "$(summary --for sts/logs --cluster "$cluster")"
is "but not in another cluster" "" "$(summary --for sts/logs --cluster other)"
is "a sandbox does so too" "StatefulSet/logs in demo admin" \
    "$(use && NEOSET_SANDBOX=$XDG_STATE_HOME NEOSET_JOURNAL=journal-0.6/controller-0.db summary --for sts/logs)"
audit postmortem -A --csv tables --cluster "$cluster" >out
events=$(audit postmortem -A -o csv --cluster "$cluster")
is "so do its tables, its chronology and its sheet" "1 1 1" "$(grep -c 'The resize began' tables/events.csv
    ) $(grep -c 'The resize began' <<<"$events") $(grep -c 'requested the resize (data 1Gi -> 2Gi)","admin"' tables/summary.csv)"
mv state/neoset/neosetctl.db state/neoset/neosetctl-2.db && rm -f state/neoset/neosetctl.db-*
cp journal-0.5/neosetctl.db state/neoset
is "a report adds the journal that an edit took beside another command" "rollout 75 of NeoSet/db in demo admin" \
    "$(summary 75 --cluster "$cluster")"
rm -r state

# --- completion ---

offers() { is "${*:2}" "$1 :4" "$(NEOSET_JOURNAL=journal-0.5/controller-0.db neoset-audit __complete "${@:2}" | xargs)"; }
offers "outage overlap" list --kind o
offers update-in-place export steps --kind update-in
offers intent tail --kind=i
offers "failed found" stats --outcome f
offers rejected export steps --outcome r
offers neoset/db sql --for ""
offers NeoSet/db list --for N
offers neo/db list --for neo/
is "--for a pod" pod/db-1 "$(neoset-audit __complete list "${journals[@]}" --for pod/ | grep -x pod/db-1)"
is "a missing journal is silent" :4 "$(neoset-audit __complete list --journal missing.db --for "" 2>&1)"

report
