#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# neoset-audit on a long journal. Each figure is a ratio of CPU times in this run, each the best of ROUNDS:
#   a report against one sqlite3 scan of all entries (no goal; at most 64 MB),
#   `list | head` against itself on a hundredth of the entries (at most 2),
#   each export against itself on a tenth of the entries (at most 12),
#   a query against the exports that it reads (at most 1.5), and the CSV export against the sqlite3 shell (at most 2).
# Usage: tests/bench/audit_bench.sh [--build DIR] [--journal FILE] [--entries N] [--earlier PROGRAM]
# Without --journal one is made in a temporary folder (half a minute). --earlier compares with another neoset-audit.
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
entries=$(sqlite3 -readonly "$journal" 'SELECT count(*) FROM entry')
"$build/tests/bench/journal_bench" make "$scratch/tenth.db" $((entries / 10)) >/dev/null
ROUNDS=${ROUNDS:-5}
bad=0

run() { "$audit" "$@" --journal "$journal"; }

# Of "$@": the best CPU time in $cpu_ms, and the highest RSS in $rss_mb.
measure() {
    local round TIMEFORMAT='%3U %3S'
    for ((round = 0; round < ROUNDS; round++)); do
        rm -f "$scratch/saved.db"
        time /usr/bin/time -f %M -a -o "$scratch/rss" "$@" >"$scratch/out" 2>"$scratch/err"
    done 2>"$scratch/times"
    cpu_ms=$(awk '{ print int(($1 + $2) * 1000) }' "$scratch/times" | sort -n | head -n 1)
    rss_mb=$(($(sort -n "$scratch/rss" | tail -n 1) / 1024))
    rm "$scratch/rss"
}

# against NAME BASELINE-IN-MS GOAL-IN-PERCENT GOAL-IN-MB ARGUMENT...: an empty goal is none.
against() {
    local verdict=${3:+met} percent goal=
    measure "$audit" "${@:5}" --journal "$journal"
    percent=$((100 * cpu_ms / ($2 > 0 ? $2 : 1)))
    [ -z "$3" ] || goal="<= $(($3 / 100)).$(($3 / 10 % 10))x"
    [ -z "$4" ] || goal+="${goal:+, }<= $4 MB" verdict=met
    if [ "$percent" -gt "${3:-$percent}" ] || [ "$rss_mb" -gt "${4:-$rss_mb}" ]; then
        verdict=MISSED
        bad=1
    fi
    printf '%-48s | %5d ms CPU, %3d MB | %5d ms | %2d.%02dx | %-18s | %s\n' "$1" "$cpu_ms" "$rss_mb" "$2" \
        $((percent / 100)) $((percent % 100)) "$goal" "$verdict"
}
report() { against "$1 / scan" "$scan_ms" '' 64 "${@:2}"; } # NAME ARGUMENT...

# Something near the end of the history to ask for.
IFS=' ' read -r id namespace object day < <(run list --kind rollout --limit 1 -o jsonl | jq -r '"\(.id) \(.namespace) \(.name) \(.begun[:10])"')
days_before() { date -u -d "$day - $1 days" +%F; }

measure sqlite3 -readonly "$journal" "SELECT count(*) FROM entry WHERE kind = 'note'"
scan_ms=$cpu_ms
report "list, the newest 50" list --limit 50
"$build/tests/bench/journal_bench" make "$scratch/hundredth.db" $((entries / 100)) >/dev/null
# shellcheck disable=SC2016 # for the inner shell
first_rows=(sh -c '"$0" "$@" | head -n 20' "$audit" list --journal)
measure "${first_rows[@]}" "$scratch/hundredth.db"
audit="sh" against "list piped to head / a hundredth of the entries" "$cpu_ms" 200 64 "${first_rows[@]:1:4}"
report "list, 10,000 ids" list --limit 10000 -o name
report "list, 10,000 rows" list --limit 10000
report "list by object" list --for "NeoSet/$object"
report "list by pod" list --for "pod/$object-0"
report "list by time" list --since "$(days_before 4)" --until "$day"
report "list by outcome" list --outcome failed
report "show" show "$id"
report "timeline of an operation" timeline "$id"
report "timeline of a pod" timeline --for "pod/$object-0"
for table in entries steps events; do
    report "$table by time, 10,000 rows" export "$table" --since "$(days_before 4)" --limit 10000
    report "$table by object" export "$table" --for "NeoSet/$object"
done
for table in events members phases; do report "the first 10 $table" export "$table" --limit 10; done
report "members of one day" export members --since "$day"
report "in-doubt" in-doubt
report "runs" runs
report "postmortem of an operation" postmortem "$(run list --outcome failed --limit 1 -o name)"
report "postmortem of an object, 30 days" postmortem --for "NeoSet/$object" --since "$(days_before 30)"
report "postmortem of an object, all time" postmortem --for "NeoSet/$object"
against "events of an object / its postmortem" "$cpu_ms" 150 100 export events --for "NeoSet/$object"
report "postmortem of a namespace, one day" postmortem -n "$namespace" --since "$(days_before 4)" --until "$(days_before 3)"
report "stats by object" stats
report "stats by week" stats --by week

declare -A export_ms
for table in entries events operations hooks steps outages failovers overlaps waits incidents members phases components; do
    measure "$audit" export "$table" --journal "$scratch/tenth.db"
    against "export $table / a tenth of the entries" "$cpu_ms" 1200 100 export "$table"
    export_ms[$table]=$cpu_ms
    all_ms=$((${all_ms:-0} + cpu_ms))
done
measure sqlite3 -readonly -csv "$journal" 'SELECT * FROM entry'
against "export entries / sqlite3 -csv" "$cpu_ms" 200 64 export entries

against "sql: outages by pod / export" "${export_ms[outages]}" 150 100 sql 'SELECT pod, sum(duration_s) FROM outages GROUP BY pod ORDER BY 2 DESC'
against "sql: steps joined with operations / exports" $((export_ms[steps] + export_ms[operations])) 150 100 \
    sql 'SELECT actor, count(*) FROM steps JOIN operations USING (whole_operation) GROUP BY actor'
against "sql: entries by kind / export" "${export_ms[entries]}" 150 100 sql 'SELECT kind, count(*) FROM entries GROUP BY kind'
against "sql: all columns of some entries / export" "${export_ms[entries]}" 150 100 sql "SELECT * FROM entries WHERE action = 'failed'"
against "sql --save / all exports" "$all_ms" '' 100 sql --save "$scratch/saved.db"
against_earlier() { # GOAL-IN-PERCENT ARGUMENT...
    measure "$earlier" "${@:2}" --journal "$journal"
    against "${*:2} / earlier" "$cpu_ms" "$1" 100 "${@:2}"
}
if [ -n "$earlier" ]; then
    # These spend time on batches, to save memory.
    against_earlier 130 list
    against_earlier 130 export operations
    against_earlier 130 sql 'SELECT verdict, count(*) FROM operations GROUP BY 1'
    # The 10% allow for noise.
    for table in entries steps waits outages; do against_earlier 110 export "$table"; done
    against_earlier 110 list --limit 10000
    against_earlier 110 list --troubled
    against_earlier 110 postmortem --for "NeoSet/$object"
    against_earlier 110 stats
fi

# An incident in a whole fleet: each of 10,000 outages ends outside its operation, so its end must be searched for.
# Reports do not check the hashes.
cat "$(dirname "$0")/../data/golden/journal-v1/journal.db" >"$scratch/fleet.db"
sqlite3 "$scratch/fleet.db" "
    DROP TRIGGER entry_in_order;
    INSERT INTO entry (seq, kind, run, epoch, at_us, mono_us, operation, action, object, namespace, name, detail, hash)
    SELECT seq + value + 1, 'note', run, epoch, at_us + value * 1000, mono_us,
        iif(value % 2, NULL, (SELECT max(id) FROM operation)), iif(value % 2, 'up', 'down'), 'Pod', 'fleet', 'db-' || (value / 2),
        json_object('down_us', at_us, 'up_us', at_us + value * 1000), hash
    FROM (SELECT * FROM entry ORDER BY seq DESC LIMIT 1), generate_series(0, 19999)"
journal=$scratch/fleet.db report "stats, 10,000 outages in 20 s" stats
exit $bad
