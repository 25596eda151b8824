#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The manifest of an expanded StatefulSet deploys after adopt and after its undo, and new pods get the expanded size.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
need kubectl
start_kubesim --crd deploy/crd.yaml --kubelet ok --volumes --statefulsets --resize-policy
PATH=$(realpath "$build"):$(dirname "$(realpath -s "$kubectl")"):$PATH
export XDG_STATE_HOME=$scratch
neoset-controller --listen none --no-lease --journal "$scratch/controller.db" --resize-statefulsets --resize-quiet 1h 2>"$scratch/log" &
controller=$!
trap 'kill $controller; wait $controller; stop_kubesim' EXIT

declare -A metadata=([chart]='annotations: {apps.neo.io/volume-sizes: data=3Gi}' [policy]='labels: {apps.neo.io/resize: auto}')
manifest() { # NAME SIZE [REPLICAS]
    cat <<END
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: $1, ${metadata[$1]:-}}, spec: {replicas: ${3:-1}, serviceName: $1,
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}, selector: {matchLabels: {app: $1}},
  template: {metadata: {labels: {app: $1}}, spec: {containers: [{name: db, image: "db:1"}]}},
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: $2}}}}]}}
END
}
succeeds() {
    local output
    output=$("$@" 2>&1) && output=
    is "$*" "" "$output"
}
deploy_statefulset() { manifest "$@" | kubectl apply -f - && neosetctl status "sts/$1" -w --timeout 2m; }
deploy_neoset() {
    manifest "$@" | neosetctl convert | kubectl apply -f - && neosetctl status "$1" -w --timeout 2m &&
        kubectl wait --for=condition=Ready "neoset/$1" --timeout=2m
}
has_size() { kubectl wait --for=jsonpath='{.status.capacity.storage}'="$2" "pvc/data-$1" --timeout=2m; } # POD SIZE
undo_gives() { # NAME TEMPLATE-SIZE DECLARED-SIZES
    succeeds neosetctl adopt --undo "$1" --yes
    is "the sizes of $1" "$2 $3" "$(kubectl get "sts/$1" -o \
        jsonpath='{.spec.volumeClaimTemplates[0].spec.resources.requests.storage} {.metadata.annotations.apps\.neo\.io/volume-sizes}')"
}

names=(unchanged untouched matched raised chart policy)
kubectl apply -f tools/kubesim/storage-class.yaml >/dev/null
for name in "${names[@]}"; do manifest "$name" 1Gi; done | kubectl apply -f - >/dev/null
succeeds kubectl wait --for=jsonpath='{.status.readyReplicas}'=1 sts --all --timeout=2m
succeeds kubectl annotate sts unchanged untouched matched raised apps.neo.io/volume-sizes=data=3Gi
succeeds deploy_statefulset policy 3Gi
for name in "${names[@]}"; do
    succeeds has_size "$name-0" 3Gi
    succeeds neosetctl adopt "statefulset/$name" --yes
done

succeeds deploy_neoset unchanged 1Gi 2
succeeds has_size unchanged-1 3Gi
undo_gives untouched 1Gi data=3Gi
succeeds deploy_statefulset untouched 1Gi

succeeds deploy_neoset matched 3Gi
undo_gives matched 3Gi ''
succeeds deploy_neoset raised 5Gi
undo_gives raised 5Gi ''
succeeds deploy_statefulset raised 5Gi

succeeds deploy_neoset chart 1Gi
undo_gives chart 1Gi data=3Gi
succeeds deploy_statefulset chart 1Gi

succeeds deploy_neoset policy 1Gi # a rollback to a release before the expansion
succeeds deploy_neoset policy 3Gi
undo_gives policy 3Gi ''

undo_gives unchanged 1Gi data=3Gi
succeeds deploy_statefulset unchanged 1Gi 3
succeeds kubectl wait --for=jsonpath='{.status.readyReplicas}'=3 sts/unchanged --timeout=2m
succeeds has_size unchanged-2 3Gi

report
