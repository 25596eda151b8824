#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The one sheet of `postmortem --csv NAME.csv`, for the recorded days and the journals of a release.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
audit=$(realpath "${NEOSET_BUILD:-build/gcc}/neoset-audit")
scratch=$(mktemp -d) || exit 1
trap 'rm -rf "$scratch"' EXIT
for day in in-place repair-at-zero ordinary-0.10 found-crashing transfers transfers-neosetctl eviction eviction-called-off restart releases-0.10; do
    gzip -d <"tests/data/golden/days/$day.db.gz" >"$scratch/$day.db"
done
cp tests/data/golden/journal-0.13/*.db "$scratch"
cd "$scratch" || exit 1
export XDG_STATE_HOME=$scratch/state

write() { "$audit" postmortem -o markdown --csv sheet.csv "$@" >page.md 2>/dev/null; }
ask() { sqlite3 :memory: '.import --csv sheet.csv sheet' "$1"; }

write --for neo/db --journal in-place.db
is "a byte order mark and twelve columns" $'\xef\xbb\xbf'"when_utc,namespace,workload,pod,what_happened,who,seconds_down,bound,\
where_the_time_went,how_it_ended,ended_utc,kind" "$(head -n 1 sheet.csv | tr -d '"\r')"
is "each change says what changed, who did it and how it ended" "created NeoSet db|helm|completed
deployed image 1 -> 2. Change cause: Release 2|helm|completed
requested the resize (data 1Gi -> 2Gi)|helm|completed
deployed image 2 -> crash. Change cause: Release 3|helm|rolled back, after Error
rolled back image crash -> 2|neosetctl|completed" "$(ask "SELECT what_happened, who, how_it_ended FROM sheet WHERE kind = 'change'")"
is_like "a long warning leaves the column narrow" "The controller warned of ClaimTemplateNotMounted|No container mounts *" \
    "$(ask "SELECT what_happened, where_the_time_went FROM sheet WHERE kind = 'event' LIMIT 1")"
is "a crash" "2027-01-02 19:33:27|shop|NeoSet/db|db-1|container db exited with code 3||12|exact|12.2s waiting for a restart|\
Ready: the same pod|2027-01-02 19:33:39|outage" "$(ask 'SELECT * FROM sheet WHERE seconds_down = 12')"
is "the incident has the page's headline" "Incident: $(sed -n 's/^## //p' page.md | head -n 1)" \
    "$(ask "SELECT what_happened FROM sheet WHERE kind = 'incident'")"

"$audit" postmortem --for neo/db --journal in-place.db --csv tables >/dev/null
check "a directory has the same file" cmp sheet.csv tables/summary.csv
mkdir old.csv && "$audit" postmortem --for neo/db --journal in-place.db --csv old.csv >/dev/null
check "so has one whose name ends in .csv" cmp sheet.csv old.csv/summary.csv
is_like "a missing directory is an error" "*cannot create none/a.csv*" \
    "$("$audit" postmortem --for neo/db --journal in-place.db --csv none/a.csv 2>&1)"
"$audit" postmortem --for neo/db --journal in-place.db --csv german.csv --delimiter ';' >/dev/null
is "--delimiter separates the same cells" "$(ask 'SELECT * FROM sheet')" \
    "$(sqlite3 :memory: '.mode csv' '.separator ;' '.import german.csv sheet' '.mode list' '.separator |' 'SELECT * FROM sheet')"
is_like "also in an export" $'"begun"\t"ended"\t*' "$("$audit" export incidents --journal in-place.db --delimiter tab 2>/dev/null | head -n 1)"
first_duration() { "$audit" export outages --journal in-place.db --delimiter "$1" 2>/dev/null |
    sqlite3 :memory: '.mode csv' ".separator $1" '.import /dev/stdin outages' '.mode list' 'SELECT duration_s FROM outages LIMIT 1'; }
is_like "a duration has a decimal point" "[0-9]*.[0-9]*" "$(first_duration ,)"
is "and beside semicolons a decimal comma" "$(first_duration , | tr . ,)" "$(first_duration ';')"
is_like "it takes no other text" "*takes ',', ';' or tab*" "$("$audit" export --journal in-place.db --delimiter '"' 2>&1)"
is_like "and needs CSV" "*applies only to CSV*" "$("$audit" postmortem -A --journal in-place.db --delimiter ';' 2>&1)"
TZ=JST-9 write --for neo/db --journal in-place.db --local
is "--local names its zone" "2027-01-03 04:33:27" "$(ask 'SELECT when_local FROM sheet WHERE seconds_down = 12')"

write --for neo/db --journal in-place.db --since 2027-01-02T19:34:00Z --until 2027-01-02T19:35:00Z
is "a time without trouble has one row, beside the changes that the page shows from before it" \
    "2027-01-02 19:34:00|No incident was recorded. db was Ready throughout|2027-01-02 19:35:00" \
    "$(ask "SELECT when_utc, what_happened, ended_utc FROM sheet WHERE when_utc >= '2027-01-02 19:34'")"

write --for pod/db-1 --journal in-place.db
is_like "a pod's sheet denies no incident" "summary|db-1 was not Ready for *" "$(ask "SELECT kind, what_happened FROM sheet WHERE kind IN ('summary', 'no-incident')")"

write -n five --journal repair-at-zero.db
is "a crash, the time at 0 replicas and the start add up to the incident" "339 140 11" \
    "$(ask "SELECT seconds_down FROM sheet WHERE kind = 'outage'" | xargs)"
is "each gap is a row" $'2027-01-02 19:06:22|2027-01-02 19:07:25\n2027-01-02 19:14:38|' \
    "$(ask "SELECT when_utc, ended_utc FROM sheet WHERE kind = 'gap'")"
write -A --journal found-crashing.db
is "an outage without an end" "269|at_least|" "$(ask "SELECT seconds_down, bound, ended_utc FROM sheet WHERE kind = 'outage'")"

write -A --journal found-crashing.db --live found-crashing.db
is_like "an outage that a running process records is ongoing" "Incident: db * was down for at least * (ongoing)|ongoing" \
    "$(ask "SELECT what_happened, how_it_ended FROM sheet WHERE kind = 'incident'")"
is "incidents.csv says what changed" "deployed image 2 -> crash" \
    "$("$audit" export incidents --journal in-place.db -o jsonl 2>/dev/null | jq -r .what_changed)"

changes() { ask "SELECT who, what_happened FROM sheet WHERE kind = 'change'"; }
write --for neo/db --journal transfers.db
is "a resize, an adoption and its undo are one row each" "people|created StatefulSet db
neosetctl|recreated StatefulSet db over its pods, to resize their volumes: data 1Gi -> 2Gi
neosetctl|adopted StatefulSet db as a NeoSet
neosetctl|turned NeoSet db into a StatefulSet (adopt --undo)" "$(changes)"
is "each says how it ended" "completed: 2 of 2 PVCs have 2Gi
completed
completed" "$(ask "SELECT how_it_ended FROM sheet WHERE kind = 'change' AND who = 'neosetctl'")"
write --for neo/db --journal transfers.db --journal transfers-neosetctl.db
is "also with the user's journal" "people|created StatefulSet db
admin|requested the resize (data 1Gi -> 2Gi), and requested the apply
admin|adopted StatefulSet db as a NeoSet
admin|turned NeoSet db into a StatefulSet (adopt --undo)" "$(changes)"
write --for neo/cache --journal controller-0.db --journal neosetctl.db
is "and with the journals of 0.13" "person|adopted StatefulSet cache as a NeoSet
person|deployed image 1 -> 2
person|turned NeoSet cache into a StatefulSet (adopt --undo)" "$(changes)"
list() { "$audit" list --journal transfers.db "$@" 2>/dev/null; }
is_like "and in list" "*adopt --undo: NeoSet db -> StatefulSet db*adopt: StatefulSet db -> NeoSet db*resize: 1Gi -> 2Gi*" "$(list -o short)"
is "in a pipe, with a limit, and whole as data" "ID 68 28 24 4, ID 68 28 24, 8" \
    "$(list | cut -d ' ' -f 1 | xargs), $(list --limit 3 | cut -d ' ' -f 1 | xargs), $(list -o jsonl | wc -l)"

mkdir own && cp neosetctl.db own && cp transfers-neosetctl.db own/neosetctl-3.db && echo damaged >own/neosetctl-2.db
own() { "$audit" list -o name "$@" 2>errors; }
is "neosetctl's first journal brings its others" "$(own --journal neosetctl.db --journal transfers-neosetctl.db)" "$(own --journal own/neosetctl.db)"
check "and names one that cannot be read" grep -q 'neosetctl-2.db was not read' errors
is "one that is named too is read once" "$(own --journal own/neosetctl.db)" "$(own --journal own/neosetctl.db --journal own/neosetctl-3.db)"
cp neosetctl.db own/plain.db
both_have=$(comm -12 <(own --journal own/plain.db | sort) <(own --journal transfers-neosetctl.db | sort) | head -n 1)
is "an ID without a journal means the one that was named" "$("$audit" show "$both_have" -o json --journal own/plain.db | jq -c '[.. | .begun? | strings]')" \
    "$("$audit" show "$both_have" -o json --journal own/neosetctl.db 2>/dev/null | jq -c '[.. | .begun? | strings]')"
is_like "such an ID exists" "[0-9]*" "$both_have"
check "a backup is of the first alone" "$audit" backup own-copy.db --journal own/neosetctl.db

events() { ask "SELECT what_happened || where_the_time_went FROM sheet WHERE kind = 'event' AND what_happened || where_the_time_went LIKE '%eviction%'"; }
write -A --journal eviction.db
is "an eviction has its hook, its wait and its switchover" "The primary moved from db-0 to db-1, with 0ms without a primary\
The beforeUpdate hook for the eviction of db-0 was running
The beforeUpdate hook for the eviction of db-0 succeeded after 1.5s. The eviction had waited for 1.6s" "$(events)"
is_like "also in show" "*db-0: waited 1.6s for its beforeUpdate hook, which succeeded; evicted*Primary*db-0 -> db-1*" \
    "$("$audit" show 37 --journal eviction.db 2>/dev/null)"
write -A --journal eviction-called-off.db
is_like "one that was called off" "*db-1 failed after*had waited for 10.0s*The eviction of db-1 was called off*" "$(events)"
is_like "also in list" "*eviction of db-1, called off (HookFailed)*" "$("$audit" list -o short --journal eviction-called-off.db 2>/dev/null)"

change() { # JOURNAL SQL
    sqlite3 "$1" "$(sqlite3 "$1" "SELECT 'DROP TRIGGER ' || name || ';' FROM sqlite_schema WHERE type = 'trigger'") $2"
}
# The second run begins with its clock a day behind, and notes the API server's time.
cp repair-at-zero.db clock.db
change clock.db "UPDATE entry SET at_us = at_us - 86400000000 WHERE seq BETWEEN 28 AND 31;
    UPDATE entry SET action = 'server-time', detail = '{\"started_us\":1798916845090396}' WHERE seq = 31"
write -n five --journal clock.db --since 2027-01-02T19:06:30Z --until 2027-01-02T19:07:00Z
is "a wrong clock hides no gap" "2027-01-02 19:06:22|2027-01-02 19:07:25" "$(ask "SELECT when_utc, ended_utc FROM sheet WHERE kind = 'gap'")"

# The controller was down from 02:25:30 to 02:25:43. A real API server does not date a `kubectl scale`.
change restart.db "UPDATE entry SET detail = json_remove(detail, '$.changed_us') WHERE seq = 105"
at=2027-01-09T02:25
write -n default --journal restart.db
is "a pod that was replaced in a gap has one row" "Pod web-0 was deleted at about this time, unobserved|event
went down while nothing was recording|outage" \
    "$(ask "SELECT what_happened, kind FROM sheet WHERE pod IN ('web-0', 'neo-0') AND what_happened NOT LIKE '%NoLeader%'")"
is "a release that completed and was rolled back ends with its rollback" "2027-01-09 02:25:24" \
    "$(ask "SELECT ended_utc FROM sheet WHERE how_it_ended = 'rolled back, after Error'")"
is "a brief outage is not exactly 0 s" "1|at_most" "$(ask "SELECT seconds_down, bound FROM sheet WHERE where_the_time_went LIKE '28ms%'")"
scale() { ask "SELECT when_utc, what_happened, how_it_ended FROM sheet WHERE what_happened LIKE 'scaled%'"; }
found="2027-01-09 02:25:30|scaled db from 2 to 3 (discovered afterwards), between this time and 02:25:43|completed, at an unknown time"
is "a change in a gap is marked" "$found" "$(scale)"
check "also on the page" grep -q '^| 02:25:30 .*scaled db from 2 to 3 (discovered afterwards)' \
    <("$audit" postmortem -o markdown --for sts/db --journal restart.db 2>/dev/null)
write -n default --journal restart.db --since "$at:28Z" --until "$at:33Z"
is "it is in a range that ends within the gap" "$found" "$(scale)"
write -n default --journal restart.db --since "$at:10Z" --until "$at:28Z"
is "and in none that ends before the gap" "" "$(scale)"
write -n canary --journal releases-0.10.db --until 2027-01-03T15:38:00Z
is "an edit after an incident and after --until has no row" 0 "$(ask "SELECT count(*) FROM sheet WHERE when_utc > '2027-01-03 15:38'")"

for range in "--since 2027-02-01" "--since 2999-01-01 --live restart.db" "--since 2027-01-01 --until 2027-01-02" "--since $at:35Z --until $at:40Z"; do
    read -ra options <<<"$range"
    write --for sts/web --journal restart.db "${options[@]}"
    is "$range has no record, so it denies no incident" "## Outages are not known, because this time has no record|gap" \
        "$(grep -m 1 '^## ' page.md)|$(ask "SELECT DISTINCT kind FROM sheet WHERE kind IN ('gap', 'no-incident')")"
done

write --for sts/db --journal transfers.db --since 2027-01-08T21:25:52Z
is_like "a workload that was adopted and given back is one" "StatefulSet/db|No incident was recorded. db *" \
    "$(ask "SELECT workload, what_happened FROM sheet WHERE kind = 'no-incident'")"
is_like "--csv - makes no directory" "*cannot write to standard output*" "$("$audit" postmortem -A --journal restart.db --csv - 2>&1)"

write -n flapping --journal ordinary-0.10.db
check "the page folds a flapping pod's outages" grep -q ' × stopped being Ready' page.md
is_like "the incident says that it joins them" "Incident of * separate failures: db *" "$(ask "SELECT what_happened FROM sheet WHERE kind = 'incident'")"
is "the sheet has each" "$("$audit" export outages -n flapping --journal ordinary-0.10.db -o name 2>/dev/null | wc -l)" \
    "$(ask "SELECT count(*) FROM sheet WHERE kind = 'outage'")"

write -A --journal controller-0.db --journal gitlab.db --journal recorder.db --journal neosetctl.db
is "several kinds of workload" "GitLabCore/gitlab NeoSet/cache NeoSet/db StatefulSet/log" \
    "$(ask "SELECT DISTINCT workload FROM sheet WHERE kind = 'outage' ORDER BY 1" | xargs)"
is "a crash that follows an update" "updated in place; then container db exited with code 3, 2 times" \
    "$(ask "SELECT what_happened FROM sheet WHERE when_utc = '2027-01-08 14:09:36' AND kind = 'outage'")"
is "a pod that a rollout replaces" "recreated by the rollout" \
    "$(ask "SELECT what_happened FROM sheet WHERE workload = 'StatefulSet/log' AND kind = 'outage' LIMIT 1" | cut -d ';' -f 1)"
is "a component" "Deployment gitlab-webservice had no Ready replica for at least 7.7s|7|at_least|recovered" \
    "$(ask "SELECT what_happened, seconds_down, bound, how_it_ended FROM sheet WHERE kind = 'outage' AND namespace = 'gitlab'")"
is_like "an edit is not named after its hooks" "requested the install (*9.8.4)" \
    "$(ask "SELECT what_happened FROM sheet WHERE kind = 'change' AND namespace = 'gitlab' LIMIT 1")"
is "a recorder that stopped is a gap" 1 "$(ask "SELECT count(*) FROM sheet WHERE where_the_time_went LIKE '%the recorder has stopped%'")"
check "the rows are in order of time" sort -c <(ask 'SELECT when_utc FROM sheet')
is "no row stands twice" "$(ask 'SELECT count(*) FROM sheet')" "$(ask 'SELECT count(*) FROM (SELECT DISTINCT * FROM sheet)')"

for name in =1+1 12345678901234567890 1e5 dec-1 TRUE; do
    cp in-place.db named.db
    change named.db "UPDATE entry SET detail = replace(detail, '\"actor\":\"helm\"', '\"actor\":\"$name\"')"
    write --for neo/db --journal named.db --csv-raw
    is "the user $name stays text" "'$name" "$(ask "SELECT who FROM sheet WHERE kind = 'change' LIMIT 1")"
done
for name in 'x;=1+1' 'x; @a' 'x;\"=1'; do
    cp in-place.db named.db
    change named.db "UPDATE entry SET detail = replace(detail, '\"actor\":\"helm\"', '\"actor\":\"$name\"')"
    write --for neo/db --journal named.db
    is_like "$name is no formula where ; separates cells" "x;'*" "$(ask "SELECT who FROM sheet WHERE kind = 'change' LIMIT 1")"
done

cp in-place.db named.db
change named.db "UPDATE entry SET detail = replace(detail, '\"actor\":\"helm\"', '\"actor\":\"x,=1\"')"
write --for neo/db --journal named.db --delimiter ';'
check "nor is x,=1 where a comma does" grep -qF "\"x,'=1\"" sheet.csv

# The controller records StatefulSets from the time of its last entry on.
add_note() { # JOURNAL ACTION DETAIL [OBJECT NAMESPACE NAME], as SQL
    change "$1" "CREATE TEMP TABLE new AS SELECT * FROM entry WHERE kind = 'note' ORDER BY seq DESC LIMIT 1;
        UPDATE new SET (seq, at_us) = (SELECT max(seq) + 1, max(at_us) FROM entry), operation = NULL, action = $2, detail = $3,
            (object, namespace, name) = (${4:-NULL}, ${5:-NULL}, ${6:-NULL});
        INSERT INTO entry SELECT * FROM new"
}
headline() { sed -n 's/^## //p' page.md | head -n 1; }
cp gitlab.db upgraded.db
add_note upgraded.db "'past'" "'{\"owner\":\"StatefulSet/gitlab-gitaly\"}'" "'StatefulSet'" "'gitlab'" "'gitlab-gitaly'"
write -n gitlab --journal upgraded.db --since 2027-01-08T14:04:38Z --until 2027-01-08T14:04:55Z
is "a reconstruction hides no outage of a component" 1 "$(ask "SELECT count(*) FROM sheet WHERE kind = 'outage'")"
is_like "nor its headline" "*gitlab-webservice had no Ready replica for at least 7.7s" "$(headline)"

for journal in controller-0 gitlab; do
    cp $journal.db forbidden-$journal.db
    add_note forbidden-$journal.db "'gap'" "'{\"since_us\":1,\"reason\":\"disconnected\"}'"
done
quiet=(--journal forbidden-controller-0.db --since 2027-01-08T14:00:34Z --until 2027-01-08T14:00:38Z)
gaps() { ask "SELECT count(*) FROM sheet WHERE kind = 'gap'"; }
write -n shop "${quiet[@]}"
is "a gap in the StatefulSets is a row of their namespace" 1 "$(gaps)"
write --for neo/db "${quiet[@]}"
is "but none of a NeoSet" "db was Ready throughout 0" "$(headline) $(gaps)"
write --for pod/db-1 "${quiet[@]}"
is "or of its pod" 0 "$(gaps)"
write --for gitlabcore/gitlab --journal forbidden-gitlab.db --since 2027-01-08T14:02:00Z --until 2027-01-08T14:04:00Z
is "or of a GitLabCore" "No outage of a component of gitlab was seen 0" "$(headline) $(gaps)"

report
