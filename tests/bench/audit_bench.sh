#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# neoset-audit at a million entries: listings by object, by time and by operation (goal: under 50 ms each; 150 ms for
# hundreds of summaries or thousands of rows; 500 ms for 10,000 summaries), and the CSV export against the sqlite3 shell (goal: at least half its speed), side by side in one run. Each figure
# is the best of ROUNDS, start of the process included.
# Reports that summarize operations also show peak memory, and CPU time against one sqlite3 scan of all entries.
# Usage: tests/bench/audit_bench.sh [--build DIR] [--journal FILE] [--entries N] [--earlier PROGRAM]
# Without --journal one is made in a temporary folder (half a minute). --earlier compares CPU times with another neoset-audit.
set -eu
build=build/gcc
journal=
entries=1000000
earlier=
while [ $# -gt 0 ]; do
    case $1 in
    --build) build=$2 ;;
    --journal) journal=$2 ;;
    --entries) entries=$2 ;;
    --earlier) earlier=$2 ;;
    *)
        echo "usage: $0 [--build DIR] [--journal FILE] [--entries N] [--earlier PROGRAM]" >&2
        exit 64
        ;;
    esac
    shift 2
done
audit=$build/neoset-audit
scratch=$(mktemp -d "${TMPDIR:-/tmp}/neoset-audit-bench-XXXXXX")
trap 'rm -rf "$scratch"' EXIT
if [ -z "$journal" ]; then
    journal=$scratch/journal.db
    "$build/tests/bench/journal_bench" make "$journal" "$entries" >/dev/null
fi
ROUNDS=${ROUNDS:-5}
bad=0

# Best of ROUNDS of "$@" in microseconds, into $best; its rows into $rows. Output goes to a file, as it would.
best_of() {
    local round start took
    best=
    for ((round = 0; round < ROUNDS; round++)); do
        start=$(date +%s%N)
        "$@" >"$scratch/out" 2>"$scratch/err"
        took=$((($(date +%s%N) - start) / 1000))
        if [ -z "$best" ] || [ "$took" -lt "$best" ]; then best=$took; fi
    done
    rows=$(wc -l <"$scratch/out")
}

# figure NAME LIMIT-IN-MS COMMAND...
figure() {
    local name=$1 limit=$2 verdict=met
    shift 2
    best_of "$@"
    if [ "$best" -ge $((limit * 1000)) ]; then
        verdict="MISSED"
        bad=1
    fi
    printf '%-58s %8d %6d.%d ms  %-10s %s\n' "$name" "$rows" $((best / 1000)) $((best / 100 % 10)) "< $limit ms" "$verdict"
}

run() {
    "$audit" "$@" --journal "$journal"
}

# Something in the middle of the history to ask for.
id=$(run list --limit 1 -o name)
object=$(run list --limit 1 -o csv --csv-raw | sed -n '2s/.*"NeoSet","[^"]*","\([^"]*\)".*/\1/p')
day=$(run list --limit 1 -o csv --csv-raw | sed -n '2s/^[^"]*"\([^T]*\)T.*/\1/p')
before=$(date -u -d "$day - 4 days" +%F)
pod=$(run export steps --for "NeoSet/$object" --limit 1 -o csv --csv-raw | sed -n '2s/.*"Pod","[^"]*","\([^"]*\)".*/\1/p')

printf '%-58s %8s %11s  %-10s %s\n' "figure" "rows" "best of $ROUNDS" "goal" ""
figure "list, the newest 50" 50 run list --limit 50
figure "list, 10,000 ids" 50 run list --limit 10000 -o name
figure "list by object" 50 run list --for "NeoSet/$object"
figure "list by pod" 50 run list --for "pod/$pod"
figure "list by time" 150 run list --since "$before" --until "$day"
figure "list by outcome" 150 run list --outcome failed
figure "one operation: show" 50 run show "$id"
figure "one operation: timeline" 50 run timeline "$id"
figure "timeline of a pod" 50 run timeline --for "pod/$pod"
figure "entries by time, 10,000 rows" 150 run export entries --since "$before" --limit 10000
figure "entries by object" 50 run export entries --for "NeoSet/$object"
figure "steps by object" 50 run export steps --for "NeoSet/$object"
figure "steps by time, 10,000 rows" 150 run export steps --since "$before" --limit 10000
figure "in-doubt" 50 run in-doubt
figure "runs" 50 run runs

# Of "$@": the best wall and CPU times in $wall_ms and $cpu_ms, and the highest RSS in $rss_mb.
measure() {
    local round TIMEFORMAT='%3R %3U %3S'
    for ((round = 0; round < ROUNDS; round++)); do
        time /usr/bin/time -f %M -a -o "$scratch/rss" "$@" >"$scratch/out" 2>"$scratch/err"
    done 2>"$scratch/times"
    wall_ms=$(awk '{ print int($1 * 1000) }' "$scratch/times" | sort -n | head -n 1)
    cpu_ms=$(awk '{ print int(($2 + $3) * 1000) }' "$scratch/times" | sort -n | head -n 1)
    rss_mb=$(($(sort -n "$scratch/rss" | tail -n 1) / 1024))
    rm "$scratch/rss"
}

report() { # NAME LIMIT-IN-MS ARGUMENT...
    local verdict=met
    measure "$audit" "${@:3}" --journal "$journal"
    if [ "$wall_ms" -ge "$2" ] || [ "$rss_mb" -ge 64 ]; then
        verdict=MISSED
        bad=1
    fi
    printf '%-36s | %5d ms | %5d ms CPU | %d.%02dx scan | %3d MB | < %d ms, < 64 MB | %s\n' "$1" "$wall_ms" "$cpu_ms" \
        $((cpu_ms / scan_ms)) $((100 * cpu_ms / scan_ms % 100)) "$rss_mb" "$2" "$verdict"
}

measure sqlite3 -readonly "$journal" "SELECT count(*) FROM entry WHERE kind = 'note'"
scan_ms=$((cpu_ms > 0 ? cpu_ms : 1))
echo "baseline: sqlite3 scans all entries and counts $(cat "$scratch/out") notes in $wall_ms ms ($cpu_ms ms CPU)"
report "postmortem of an operation" 200 postmortem "$(run list --outcome failed --limit 1 -o name)"
report "postmortem of an object, 30 days" 200 postmortem --for "NeoSet/$object" --since "$(date -u -d "$day - 30 days" +%F)"
report "postmortem of an object, all time" 200 postmortem --for "NeoSet/$object"
namespace=$(run list --limit 1 -o jsonl | jq -r .namespace)
report "postmortem of a namespace, one day" 1000 postmortem -n "$namespace" --since "$before" --until "$(date -u -d "$day - 3 days" +%F)"
report "stats by object" 1000 stats
report "stats by week" 1000 stats --by week
report "list, 10,000 rows" 500 list --limit 10000
report "export outages" 1000 export outages

against() { # NAME BASELINE-IN-MS GOAL-IN-PERCENT ARGUMENT...
    local verdict=met percent
    measure "$audit" "${@:4}" --journal "$journal"
    percent=$((100 * cpu_ms / ($2 > 0 ? $2 : 1)))
    if [ "$percent" -gt "$3" ] || [ "$rss_mb" -gt 100 ]; then
        verdict=MISSED
        bad=1
    fi
    printf '%-44s | %5d ms | %5d ms CPU | %3d%% of %d ms | %3d MB | <= %d%%, <= 100 MB | %s\n' "$1" "$wall_ms" "$cpu_ms" \
        "$percent" "$2" "$rss_mb" "$3" "$verdict"
}

declare -A export_ms
for table in entries operations steps outages; do
    measure "$audit" export "$table" --journal "$journal"
    export_ms[$table]=$cpu_ms
done
against "sql: outages by pod / export" "${export_ms[outages]}" 150 sql 'SELECT pod, sum(duration_s) FROM outages GROUP BY pod ORDER BY 2 DESC'
against "sql: steps joined with operations / exports" $((export_ms[steps] + export_ms[operations])) 150 \
    sql 'SELECT actor, count(*) FROM steps JOIN operations USING (whole_operation) GROUP BY actor'
against "sql: entries by kind / export" "${export_ms[entries]}" 150 sql 'SELECT kind, count(*) FROM entries GROUP BY kind'
against "sql: all columns of some entries / export" "${export_ms[entries]}" 150 sql "SELECT * FROM entries WHERE action = 'failed'"
against "stats / scan" "$scan_ms" 300 stats
measure "$audit" postmortem --for "NeoSet/$object" --journal "$journal"
against "events of an object / its postmortem" "$cpu_ms" 150 export events --for "NeoSet/$object"
# The 10% allow for noise.
while [ -n "$earlier" ] && read -r -a words; do
    measure "$earlier" "${words[@]}" --journal "$journal"
    against "${words[*]} / earlier" "$cpu_ms" 110 "${words[@]}"
done <<END
$(printf 'export %s\n' entries operations steps waits outages)
list --limit 10000
list --troubled
postmortem --for NeoSet/$object
stats
END

# An incident in a whole fleet: each of 10,000 outages ends outside its operation, so its end must be searched for.
# Reports do not check the hashes.
cat "$(dirname "$0")/../golden/journal-v1/journal.db" >"$scratch/fleet.db"
sqlite3 "$scratch/fleet.db" "
    DROP TRIGGER entry_in_order;
    INSERT INTO entry (seq, kind, run, epoch, at_us, mono_us, operation, action, object, namespace, name, detail, hash)
    SELECT seq + value + 1, 'note', run, epoch, at_us + value * 1000, mono_us,
        iif(value % 2, NULL, (SELECT max(id) FROM operation)), iif(value % 2, 'up', 'down'), 'Pod', 'fleet', 'db-' || (value / 2),
        json_object('down_us', at_us, 'up_us', at_us + value * 1000), hash
    FROM (SELECT * FROM entry ORDER BY seq DESC LIMIT 1), generate_series(0, 19999)"
journal=$scratch/fleet.db report "stats, 10,000 outages in 20 s" 1000 stats

# Both in turns, so that a busy neighbour hits both.
ours=
shell=
for ((round = 0; round < ROUNDS; round++)); do
    start=$(date +%s%N)
    run export entries >"$scratch/ours.csv"
    middle=$(date +%s%N)
    sqlite3 -readonly -csv "$journal" 'SELECT * FROM entry' >"$scratch/shell.csv"
    end=$(date +%s%N)
    if [ -z "$ours" ] || [ $((middle - start)) -lt "$ours" ]; then ours=$((middle - start)); fi
    if [ -z "$shell" ] || [ $((end - middle)) -lt "$shell" ]; then shell=$((end - middle)); fi
done
ratio=$((100 * shell / ours))
verdict=met
if [ "$ratio" -lt 50 ]; then
    verdict=MISSED
    bad=1
fi
rows=$(run export entries -o name | wc -l)
printf '%-58s %8d %6d ms\n' "CSV export, neoset-audit" "$rows" $((ours / 1000000))
printf '%-58s %8d %6d ms\n' "CSV export, sqlite3 -readonly -csv" "$rows" $((shell / 1000000))
printf '%-58s %8s %5d.%02dx     %-10s %s\n' "  speed against the sqlite3 shell" "" $((ratio / 100)) $((ratio % 100)) ">= 0.5x" "$verdict"
exit $bad
