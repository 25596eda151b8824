#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What a user sees in a terminal of 80 by 24 during a rollout, a crash, a rollback and a resize.
set -uo pipefail
self=$(realpath "$0")
cd "${self%/*}/../../.." || exit 1
[ "${1:-}" = --in-sandbox ] || exec tools/neoset-sandbox "$self" --in-sandbox
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
screen=$NEOSET_SANDBOX/screen

terminal() { NO_COLOR=1 script -qec "stty cols 80 rows 24; $*" /dev/null </dev/null | tr -d '\r' >"$screen"; }
has() { tr -s ' \n' ' ' <"$screen" | grep -qE -e "$1"; }
shows() { # PATTERN COMMAND...: sooner or later, on one screen
    local deadline=$((SECONDS + 120))
    until terminal "${*:2}"; has "$1" || ((SECONDS > deadline)); do sleep 0.3; done
    is "${*:2}" "$1" "$(if has "$1"; then echo "$1"; else cat "$screen"; fi)"
    is "what does not fit of ${*:2}" "" "$(awk 'length > 80 || NR > 23' "$screen")"
}
manifest() { # API-VERSION KIND NAME TAG SIZE FIELDS
    cat <<END
---
{apiVersion: $1, kind: $2, metadata: {name: $3}, spec: {replicas: 3, serviceName: $3, selector: {matchLabels: {app: $3}}, $6,
  template: {metadata: {labels: {app: $3}}, spec: {containers: [{name: db, image: "registry.example/platform/postgresql:$4"}]}},
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: $5}}}}]}}
END
}
db() { manifest apps.neo.io/v1alpha1 NeoSet db "$1" "$2" "podManagementPolicy: Parallel"; }
queue() { manifest apps/v1 StatefulSet queue "$1" "$2" 'podManagementPolicy: Parallel'; }
apply() { neosetctl apply -f - >/dev/null 2>&1; }
status='env -u NEOSET_JOURNAL neosetctl status'
list='neoset-audit list 2>/dev/null'

{ db 16.4 1Gi; queue 1 1Gi; manifest apps/v1 StatefulSet stuck unready 2Gi 'podManagementPolicy: OrderedReady'; } | apply
shows '^NAME READY UPDATED STATUS VERSION AGE db 3/3 3 Complete 16.4 [0-9]+[sm] $' neosetctl get
shows 'image [^ ]*:16.4 POD READY' "$status" db
is "a pipe keeps its columns" "NAME REPLICAS READY UPDATED PHASE CURRENT TARGET AGE WANTED STATUS" "$(neosetctl get | sed -n 1p | xargs)"
terminal neosetctl get -o wide
is "a named format is not cut" 1 "$(grep -c 'postgresql:16.4 .*postgresql:16.4 ' "$screen")"
neosetctl pause db >/dev/null
shows 'db 3/3 3 Paused' neosetctl get
neosetctl resume db >/dev/null
terminal neoset-audit verify
is "verify clears its progress before the result" 1 "$(grep -c $'\e\\[K\e\\[Kintact: ' "$screen")"

db 16.6 1Gi >"$NEOSET_SANDBOX/db.yaml"
shows 'db-2 restart image 16.4 -> 16.6' 'neosetctl plan -f "$NEOSET_SANDBOX/db.yaml" 2>/dev/null'
db crash 1Gi | apply
shows 'default db 2/3 1 CrashLoopBackOff 16.4 -> crash' neosetctl get -A
shows 'times out in .* db-2 no broken crash' "$status" db
neosetctl undo db >/dev/null
shows 'back: crash -> 16.4 completed.* neo/db 16.4 -> crash .*rolled back' "$list"
shows '3 16.4 current .* 2 crash no completion .*recorded ' env -u NEOSET_JOURNAL neosetctl history db

{ db 16.4 2Gi; queue 1 2Gi; } | apply
shows 'neo/db data 1Gi -> 2Gi' "$list"
shows 'sts/queue data 1Gi -> 2Gi' "$list" '--journal "$NEOSET_SANDBOX/neoset/neosetctl.db"'
shows 'templates data=2Gi $' "$status" sts/queue
shows 'To expand the PVCs further, set the annotation' env -u NEOSET_JOURNAL neosetctl why sts/queue
rollout=$(neoset-audit list --kind rollout -o name | tail -n 1)
for report in "show $rollout" "timeline $rollout" "postmortem --for neo/db"; do
    terminal neoset-audit "$report" '2>/dev/null'
    is "$report breaks no word" "" "$(LC_ALL=C.UTF-8 grep -E '^.{81}' "$screen")"
done
first=$(neoset-audit list -o name | tail -n 1)
is "show points to its own timeline" 1 "$(neoset-audit show "$first" -o short | grep -c "timeline $first. draws")"
terminal "$list" -o wide --width 50
is "--width bounds a line" 50 "$(LC_ALL=C.UTF-8 wc -L <"$screen")"

long=orders-postgresql-primary
manifest apps.neo.io/v1alpha1 NeoSet $long 16.4.0-debian-12-r14 1Gi 'podManagementPolicy: Parallel' | apply
shows "$long 3/3 3 Complete" neosetctl get -A
manifest apps.neo.io/v1alpha1 NeoSet $long crash-debian-12-r2 1Gi 'podManagementPolicy: Parallel' | apply
shows "$long 2/3 1 CrashLoopBackOff 16.4.0-debian-12-r14 -> crash-debian-12-r2" neosetctl get -A
shows "neo/$long 16.4.0-debian-12-r14" "$list" --limit 3

plan_recreate() { # NAME POLICY
    manifest apps/v1 StatefulSet "$1" 2 2Gi "podManagementPolicy: $2, updateStrategy: {type: Recreate}" |
        neosetctl plan -f - | awk '/-[0-9] / { print $2, $4 }' | xargs
}
is "Recreate stops all pods at once" "1 recreate 1 recreate 1 recreate" "$(plan_recreate queue Parallel)"
is "and waits for no outdated pod" "- create - create 1 recreate" "$(plan_recreate stuck OrderedReady)"
apply <<<'{apiVersion: v1, kind: ResourceQuota, metadata: {name: few}, spec: {hard: {pods: "1"}}}'
is "a quota that would keep the pods away refuses it" 1 "$(
    manifest apps/v1 StatefulSet queue 2 2Gi 'podManagementPolicy: Parallel, updateStrategy: {type: Recreate}' |
        neosetctl plan -f - 2>/dev/null | grep -c 'refused.*exceeded quota')"

shows 'run .neosetctl undo NAME' neosetctl rollback
shows 'run .neosetctl undo' neosetctl rollback db
shows 'run .neosetctl status' neosetctl describe db
shows 'run .neosetctl status' neoset-audit status
shows 'run .neoset-audit postmortem' neosetctl postmortem db
terminal neosetctl --help
is "the help fits" "" "$(awk 'length > 80' "$screen")"

is "a build keeps its errors and exit code" "Building neoset. 100 files, other 2 error" "$(
    { tools/build-progress sh -c 'yes "  CC    a.c" | head -n 150; echo "  LINK  a"; echo other; echo error >&2; exit 2' 2>"$screen"
      echo $?; cat "$screen"; } | awk '{ print $1, $2 }' | xargs)"

report
