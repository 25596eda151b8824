#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The commands that neosetctl suggests keep --kubeconfig and --context, and run as printed.
set -u
cd "$(dirname "$0")/../../.." || exit 1
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
build=$(realpath "${NEOSET_BUILD:-build/gcc}")
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
need kubectl gojq sqlite3
start_kubesim --crd deploy/crd.yaml
export XDG_STATE_HOME=$scratch PATH=$build:$PATH
neosetctl apply -f deploy/example.yaml -f deploy/gitlabcore/crd.yaml >/dev/null
gojq --yaml-input 'select(.kind == "NeoSet") | .apiVersion = "apps/v1" | .kind = "StatefulSet" | del(.spec.updateStrategy)' \
    deploy/example.yaml >"$scratch/statefulset.json"
sed '/^  namespace:/d' deploy/gitlabcore/example.yaml | neosetctl apply -f - >/dev/null
kubectl patch gitlabcore gitlab --subresource status --type merge -p '{"status": {"phase": "Preparing", "observedGeneration": 1,
    "conditions": [{"type": "Initialized", "status": "False", "reason": "HookFailed", "message": "see: kubectl logs job/secrets",
    "observedGeneration": 1, "lastTransitionTime": "2026-01-01T00:00:00Z"}]}}' >/dev/null
cd "$scratch" || exit 1
gojq --yaml-input '.contexts[0].name = "prod" | del(."current-context")' "$KUBECONFIG" >'my config'
export KUBECONFIG=$scratch/missing

ctl() { neosetctl "$@" --kubeconfig 'my config' --context prod 2>&1; }
suggests() { # PROGRAM COMMAND ARGUMENT...
    local output hint="$1 --kubeconfig 'my config' --context prod $2"
    output=$(ctl "${@:3}")
    is "${*:3}" "$hint" "$(grep -oF -m 1 "$hint" <<<"$output" || echo "$output")"
}

suggests kubectl 'get lease' status mysql
suggests kubectl 'get lease' why mysql
suggests kubectl 'get statefulsets' adopt statefulset/missing
suggests neosetctl 'status mysql' restart mysql
suggests neosetctl 'adopt --undo mysql' plan -f statefulset.json
COLUMNS=400 suggests neosetctl 'adopt --undo mysql' plan -f statefulset.json -o short
suggests kubectl 'logs job/secrets' status gitlabcore/gitlab -w --timeout 1s
ctl pause mysql >/dev/null
is "a hint runs" 'neoset/mysql resumed' "$(ctl set image mysql mysql=mysql:9 | sed -n 's/.*to resume: //p' | sh)"

journal=$scratch/neoset/neosetctl.db
sqlite3 "$journal" '.dbconfig enable_trigger off' "UPDATE entry SET reason = 'damaged'" >/dev/null
is "a damaged journal is not the cluster's" "neoset-audit verify --journal $journal" \
    "$(ctl pause mysql | grep -o -m 1 'neoset-audit[^`]*' | tr -d "'")"
report
