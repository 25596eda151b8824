#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# With a machine format, a command's standard output holds only that format: when it has rows, when it has none, and when it fails.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
[ "${1:-}" = --in-sandbox ] || exec tools/neoset-sandbox tests/unit/cmd/machine_formats.sh --in-sandbox
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
examples=$PWD/deploy
cd "$NEOSET_SANDBOX" || exit 1
all_formats=(json jsonl csv yaml name)
formats=("${all_formats[@]}")

is_valid() { # FORMAT; reads the file "out"
    case $1 in
    json) gojq -es 'length > 0 and all(type | IN("array", "object"))' out ;; # resize plan has one for each StatefulSet
    jsonl) gojq -enR 'all(inputs; fromjson | type == "object")' out ;;
    # "waiting: for a pod" would be valid YAML.
    yaml) gojq -es --yaml-input 'all(type == "array" or all(keys[]; test("^\\w+$") and . != "waiting"))' out ;;
    # Without quoted text, every row has as many commas as the header.
    csv) sed -zE 's/"[^"]*"//g' out | awk -F, 'NR == 1 { n = NF } NF != n || (NR == 1 && / /) { exit 1 }' ;;
    name) ! grep -E ': | .* ' out ;; # a row of adopt's plan is named "way back"
    esac
}

# FORMAT in an argument stands for the format's name, so that a command that writes can have an object for each.
exits_in_each_format() { # EXIT-CODE COMMAND...
    local format status
    echo "${*:2} " >>checked
    for format in "${formats[@]}"; do
        local words=("${@:2}" -o "$format")
        "${words[@]//FORMAT/$format}" >out 2>errors
        status=$?
        is "exit code of ${words[*]} ($(tail -n 1 errors))" "$1" $status
        [ -s out ] || { [ "$1" = 0 ] && [ "$format" = json ]; } || continue
        is "output of ${words[*]}" valid "$(if is_valid "$format" >/dev/null 2>&1; then echo valid; else head -c 500 out; fi)"
    done
}

statefulset() { # NAME SIZE
    cat <<END
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: $1}
spec:
  replicas: 1
  serviceName: $1
  selector: {matchLabels: {app: $1}}
  template: {metadata: {labels: {app: $1}}, spec: {containers: [{name: db, image: "db:1"}]}}
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: $2}}}}]
END
}
check_journal() {
    local command
    for command in list timeline stats in-doubt runs verify tail export sql; do exits_in_each_format 0 neoset-audit "$command"; done
}

exits_in_each_format 0 neosetctl get
exits_in_each_format 0 neosetctl continue
exits_in_each_format 1 neosetctl status db
check_journal

for format in "${formats[@]}"; do
    for size in 1 2 3; do statefulset "$format" ${size}Gi >"$format-$size.yaml"; done
done
statefulset db 1Gi | neosetctl convert >db.yaml
exits_in_each_format 0 neosetctl plan -f db.yaml
exits_in_each_format 0 neosetctl resize plan -f json-2.yaml
exits_in_each_format 0 neosetctl apply -f db.yaml --dry-run
exits_in_each_format 0 neosetctl apply -f db.yaml -f FORMAT-2.yaml
neosetctl status db -w >/dev/null
exits_in_each_format 0 neosetctl plan -f db.yaml
neosetctl set image db db=db:2 >/dev/null
for command in get status why history; do exits_in_each_format 0 neosetctl "$command" db; done
neosetctl status db -w >/dev/null
exits_in_each_format 64 neosetctl status db -w

exits_in_each_format 0 neosetctl resize plan -f json-2.yaml
exits_in_each_format 0 neosetctl resize plan -f json-3.yaml -f csv-3.yaml
exits_in_each_format 2 neosetctl resize plan -f json-1.yaml
exits_in_each_format 2 neosetctl apply -f json-1.yaml
exits_in_each_format 2 neosetctl plan -f json-1.yaml
exits_in_each_format 0 neosetctl apply -f FORMAT-3.yaml

exits_in_each_format 0 neosetctl adopt statefulset/json --dry-run
formats=(json csv) # -o yaml needs --dry-run
exits_in_each_format 0 neosetctl adopt statefulset/FORMAT --yes
exits_in_each_format 0 neosetctl adopt --undo FORMAT --yes
formats=("${all_formats[@]}")
exits_in_each_format 0 neosetctl adopt --undo db --dry-run

# Without a controller, an adoption stays unfinished.
neoset-sandbox --kill
neosetctl adopt statefulset/name --yes >adopt.log 2>&1 &
until grep -qs 'created, paused' adopt.log || ! kill -0 $!; do sleep 0.1; done
{ kill -KILL $! && wait $!; } 2>/dev/null
exits_in_each_format 0 neosetctl continue

sed '/^  namespace:/d' "$examples/gitlabcore/example.yaml" | neosetctl apply -f - >/dev/null
for command in status why; do exits_in_each_format 0 neosetctl "$command" gitlabcore/gitlab; done

check_journal
rollout=$(neoset-audit list --kind rollout -o name | tail -n 1)
for command in show timeline; do exits_in_each_format 0 neoset-audit "$command" "$rollout"; done
for table in operations steps outages failovers overlaps waits; do exits_in_each_format 0 neoset-audit export $table; done

for program in neosetctl neoset-audit; do
    while read -ra command; do
        [[ $($program "${command[@]}" --help) != *'|jsonl|'* ]] ||
            is "$program ${command[*]} is checked" 1 "$(grep -cm 1 "^$program ${command[*]} " checked)"
    done < <($program --help | sed -nE 's/^  ([a-z][a-z-]*( [a-z]+ )?).*/\1/p')
done

report
