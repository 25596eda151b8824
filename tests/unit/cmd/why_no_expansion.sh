#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `why` for a NeoSet whose StorageClass does not allow expansion.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
need kubectl
start_kubesim --crd deploy/crd.yaml --kubelet ok --volumes
PATH=$(realpath "$build"):$(dirname "$(realpath -s "$kubectl")"):$PATH
export XDG_STATE_HOME=$scratch

apply_set() { # SIZE
    kubectl apply -f - >/dev/null <<END
---
{apiVersion: apps.neo.io/v1alpha1, kind: NeoSet, metadata: {name: db}, spec: {replicas: 1,
  selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: "db:1"}]}},
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: $1}}}}]}}
END
}

grep -v allowVolumeExpansion tools/kubesim/storage-class.yaml | kubectl apply -f - >/dev/null
neoset-controller --journal "$scratch/journal.db" --no-lease --listen none 2>"$scratch/controller.log" &
controller=$!
apply_set 1Gi
kubectl wait --for=jsonpath='{.status.readyReplicas}'=1 neo/db --timeout=120s >/dev/null
apply_set 2Gi
kubectl wait --for=jsonpath='{.status.conditions[?(@.type=="VolumesConverged")].reason}'=Refused neo/db --timeout=120s >/dev/null
says 0 'remedy .*allowVolumeExpansion: true.*storage driver.*neosetctl replace' why db
is "copies of the response" 1 "$(neosetctl why db --journal "$scratch/journal.db" | grep -c 'must support resize')"
kill "$controller"
wait "$controller"
report
