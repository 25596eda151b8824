#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Journals written by released versions still verify, and their CSV exports keep their values.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
audit=${NEOSET_BUILD:-build/gcc}/neoset-audit
sample=tests/data/golden/journal-v1
head=3e5c9dfd3fe4014b958dfd02c1b3d148:594:03276bdee2ed2143d4099113abab8d12846011172bbd47c9e55702c98e1d38b1
scratch=$(mktemp -d) || exit 1
trap 'rm -rf "$scratch"' EXIT
export NEOSET_JOURNAL=$scratch/journal.db
cp "$sample/journal.db" "$NEOSET_JOURNAL"
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh

verifies() { "$audit" verify --head "$head" | grep -F '594 entries (1 to 594), 157 bodies'; }

streams() { "$audit" backup - | cat >"$scratch/copy.db" && NEOSET_JOURNAL=$scratch/copy.db verifies; }
fails_on_closed_pipe() { ! "$audit" backup - | head -c 1 >/dev/null; }
fails_on_full_disk() { ! "$audit" backup - >/dev/full; }

# Each row must start with the released row; new columns may follow.
keeps_values() {
    "$audit" export "$1" | awk '
        { sub(/\r$/, "") }
        NR == FNR { released[++rows] = $0; next }
        index($0 ",", released[FNR] ",") != 1 { print "row " FNR " differs: " $0; differs = 1 }
        END { exit differs || NR != 2 * rows }' "$sample/$1.csv" -
}

check "the journal verifies up to its head" verifies
for table in entries operations steps; do
    check "export $table keeps its values" keeps_values "$table"
done
check "the newest run keeps its end" grep -q '^222,.*,"died",' <("$audit" runs -o csv)
check "a notice says that this run may be alive" grep -q 'may still be running' <("$audit" runs 2>&1 >/dev/null)
check "with --live, that run lives" grep -q '^222,.*,"lives",' <("$audit" runs --live "$NEOSET_JOURNAL" -o csv)
check "trouble is found without trouble notes" \
    test "$("$audit" list --troubled -o name | xargs)" = "461 432 392 372 196 152"
check "failures are derived, and the outage stays unknown" \
    grep -qF '"failures":3,"recreations":2,"outage_s":null' <("$audit" list --for neo/retry -o jsonl | tr -d ' ')
check "a backup to stdout verifies" streams
check "a backup to a closed pipe fails" fails_on_closed_pipe
check "a backup to a full disk fails" fails_on_full_disk
exits_when_cut() { # BYTES
    head -c "$1" "$sample/journal.db" >"$scratch/cut.db"
    "$audit" verify --journal "$scratch/cut.db" &>/dev/null
    [ $? = 4 ]
}
for bytes in 0 10 99 4096 200000 -4096 -1; do
    check "verify exits with 4 for a copy of $bytes bytes" exits_when_cut "$bytes"
done
check "reading leaves the file unchanged" cmp "$sample/journal.db" "$NEOSET_JOURNAL"

# The wording of a reason may change, and the age of an open step does.
table_of() { # CSV COLUMNS: the header's first COLUMNS names and their values
    sqlite3 -json :memory: ".import --csv $1 t" 'SELECT * FROM t' |
        jq -c --argjson n "$2" '.[] | to_entries[:$n] | map(select(.key | IN("reason", "age_s") | not))'
}

# Up to 0.14, an outage had the times of its notes. It now has those of its pod's states, which were noted a moment apart.
# So these columns, which no entry stores, may move by 0.2 seconds. An incident's id ends with its start.
declare -A derived_times=(
    [operations]='outage_s'
    [outages]='down up duration_s incident'
    [incidents]='begun ended duration_s none_ready_s below_desired_s incident'
    [phases]='incident')

differing_cells() { # RELEASED_ROWS ROWS DERIVED_COLUMNS
    jq -nr --slurpfile released "$1" --slurpfile now "$2" --arg derived "$3" '
        def split_time:
            if test("Z$") then capture("(?<text>.*)(?<second>....-..-..T..:..:..)(?<fraction>[.][0-9]+)Z$")
                | {text, seconds: ((.second + "Z" | fromdate) + ("0" + .fraction | tonumber))}
            else {text: "", seconds: tonumber} end;
        def are_close: all(. != "") and (map(split_time) | .[0].text == .[1].text and (.[0].seconds - .[1].seconds | fabs) < 0.2);
        def is_kept: .[0] == .[1] or (.[0].key == .[1].key and (.[0].key | IN($derived | split(" ")[])) and (map(.value) | are_close));
        [$released, $now] | transpose[] | if all then transpose[] | select(is_kept | not) else . end | tojson'
}

keeps_columns() { # RELEASED_CSV JOURNAL_OPTION...
    local table columns cells derived
    table=$(basename "$1" .csv)
    derived=${derived_times[$table]:-}
    # Journals up to 0.8 have no states, so their outages keep the times of their notes.
    [[ $table != outages || ${version#0.} -ge 9 ]] || derived=
    columns=$(head -1 "$1" | tr , '\n' | wc -l)
    table_of "$1" "$columns" >"$scratch/released.json" && [ -s "$scratch/released.json" ] &&
        "$audit" export "$table" "${@:2}" >"$scratch/now.csv" 2>/dev/null &&
        table_of "$scratch/now.csv" "$columns" >"$scratch/now.json" &&
        cells=$(differing_cells "$scratch/released.json" "$scratch/now.json" "$derived") &&
        ! grep . <<<"$cells"
}

# 0.9 called a downtime exact although its recorder was killed in that second.
correct_downtime() { sed -i -e '/,31.300114,35.180295,/s/"exact"/"at_least"/' "$scratch/0.9/incidents.csv"; }

# 0.9 took the deletion by an interrupted resize for a response to it.
correct_response() {
    sed -i -e 's/,1,"deletion","2027-01-02T19:33:20.935680Z","b459:72"/,0,,,/' "$scratch/0.9/incidents.csv"
}

# 0.4 called the outage of a lost node's pod exact, which began before Kubernetes noticed.
correct_lost_node() {
    sed -i -e '/NodeLost/s/"exact"/"at_least"/' "$scratch/0.4/outages.csv"
    sed -i -e '/,19.498115,/s/"exact"/"at_least"/' "$scratch/0.4/operations.csv"
}

# 0.10 ended an outage at the kubelet's stamp in whole seconds, before the state in which the pod served again.
correct_outage_end() {
    sed -i -e '/cache-1/s/15:28:01.000000Z",0.000000,/15:28:01.261685Z",0.261685,/' "$scratch/0.10/outages.csv"
}

# Up to 0.13, a revision beside a chart's name read as Helm's.
correct_revisions() { sed -i -E 's/(revision [0-9]+) \(/\1 of the pod template (/g' "$scratch/$1"/{operations,incidents}.csv; }

# Up to 0.14, a pod that a rollout replaced read as an accident.
correct_recreations() {
    sed -i -E 's/deleted( by the StatefulSet controller)? during a rollout|recreated for an update/recreated by the rollout/' "$scratch/$1/phases.csv"
}

# 0.14 listed each field of a hook in the words for a change. The table `operations` still does.
correct_hooks() {
    sed -i -E 's/changed spec\.hooks\.beforeUpdate\.[^"]*"/changed the hook beforeUpdate"/' "$scratch/0.14/incidents.csv"
}

for version in 0.{2..14}; do
    cp -r "tests/data/golden/journal-$version" "$scratch/$version"
    correct_revisions "$version" 2>/dev/null
    correct_recreations "$version" 2>/dev/null
    [ "$version" != 0.9 ] || correct_downtime
    [ "$version" != 0.9 ] || correct_response
    [ "$version" != 0.14 ] || correct_hooks
    [ "$version" != 0.4 ] || correct_lost_node
    [ "$version" != 0.10 ] || correct_outage_end
    both=()
    for file in "$scratch/$version"/*.db; do
        check "$version: ${file##*/} verifies" "$audit" verify --journal "$file"
        [[ $file = */neosetctl*.db && ${version#0.} -lt 9 ]] || both+=(--journal "$file")
    done
    for table in operations outages failovers overlaps hooks incidents phases; do
        [ -e "$scratch/$version/$table.csv" ] || continue
        check "$version: $table keeps its columns" keeps_columns "$scratch/$version/$table.csv" "${both[@]}"
    done
    for table in steps waits members; do
        [ -e "$scratch/$version/$table.csv" ] || continue
        check "$version: $table keeps its columns" keeps_columns "$scratch/$version/$table.csv" "${both[@]:0:2}"
    done
done

deletions=$("$audit" export events -o jsonl --journal "$scratch/0.9/recorder.db" 2>/dev/null |
    jq -r 'select(.message | contains("for a rolling update")) | .event' | xargs)
check "0.9: a rolling update's deletions keep their event" test "$deletions" = "pod-deleted pod-deleted pod-deleted pod-deleted"

incidents_of() { # VERSION
    "$audit" export incidents -o jsonl --journal "$scratch/$1/controller-0.db" --journal "$scratch/$1/controller-1.db" 2>/dev/null |
        jq -r .reason | xargs
}
check "0.2 has its incidents" diff <(incidents_of 0.2) - <<<"failed Error ErrImagePull Evicted Evicted interrupted"
check "0.7 has its bad release" diff <(incidents_of 0.7) - <<<Error

check "0.8 did not record components" grep -qi "components were not recorded" \
    <("$audit" postmortem --for glc/git -o markdown --journal "$scratch/0.8/controller-0.db" 2>/dev/null)

report
