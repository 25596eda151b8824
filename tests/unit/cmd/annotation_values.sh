#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Monitoring agents read passwords from annotations. So no journal may have the value of a user's annotation, whichever
# step of a command or the controller writes the annotated object.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
need kubectl sqlite3
start_kubesim --crd deploy/crd.yaml --kubelet ok --volumes --statefulsets
PATH=$(realpath "$build"):$(dirname "$(realpath -s "$kubectl")"):$PATH
export XDG_STATE_HOME=$scratch
journals=("$scratch/controller.db" "$scratch/neoset/neosetctl.db")
neoset-controller --listen none --no-lease --journal "${journals[0]}" 2>"$scratch/log" &
controller=$!
trap 'kill -KILL $controller 2>/dev/null; wait $controller 2>/dev/null; stop_kubesim' EXIT

succeeds() { # COMMAND...
    local output
    output=$("$@" 2>&1 </dev/null) && output=''
    is "$*" '' "$output"
}
rolls_out() { succeeds neosetctl status db --watch --timeout 2m; }
edit() { kubectl patch neo/db --type json -p "[{\"op\": \"replace\", \"path\": \"/spec/template/$1\", \"value\": \"$2\"}]" >/dev/null; }
query() { for journal in "${journals[@]}"; do sqlite3 "$journal" "$1"; done; }

annotations='annotations: {login: correct-horse-1}'
kubectl apply -f tools/kubesim/storage-class.yaml -f - >/dev/null <<END
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, $annotations}, spec: {replicas: 2, serviceName: db,
  podManagementPolicy: Parallel, selector: {matchLabels: {app: db}},
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Delete},
  volumeClaimTemplates: [{metadata: {name: data, $annotations}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}],
  template: {metadata: {labels: {app: db}, $annotations}, spec: {terminationGracePeriodSeconds: 1,
    containers: [{name: db, image: 'db:1'}]}}}}
END
kubectl wait --for=jsonpath='{.status.readyReplicas}'=2 sts/db --timeout=2m >/dev/null
kubectl get sts db -o json | sed 's/"1Gi"/"2Gi"/' >"$scratch/larger.json"
succeeds neosetctl apply -f "$scratch/larger.json" --force-conflicts
succeeds neosetctl adopt sts/db --yes
rolls_out
kubectl patch neo/db --type merge -p '{"spec": {"updateStrategy": {"type": "InPlace"}}}' >/dev/null
edit metadata/annotations/login correct-horse-2
rolls_out
is 'the pods get the new password' correct-horse-2 "$(kubectl get pod db-0 -o 'jsonpath={.metadata.annotations.login}')"
succeeds neosetctl undo db
rolls_out
succeeds neosetctl replace db-1 --yes
succeeds neosetctl adopt --undo db --yes
kill -TERM $controller
wait $controller

for action in update-in-place patch; do
    is_like "a step $action was made" "*$action*" "$(query "SELECT action FROM entry WHERE kind = 'intent' AND action = '$action'")"
done
stored=$(query 'SELECT DISTINCT action FROM entry JOIN body ON body.step = seq' | sort -u | xargs)
is 'the steps whose bodies are stored' \
    'adopt advance delete evict gate grow-claim orphan-delete patch-metadata restore-managers' "$stored"
is_like 'the query sees the text of annotations' '*Prune=false*' "$(query 'SELECT CAST(bytes AS TEXT) FROM body')"
is 'the files that have a password' '' "$(for journal in "${journals[@]}"; do grep -l correct-horse "$journal"*; done)"
report
