#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `neosetctl resize expand` on kubesim: its arguments, and its place in the journal. test_converge_writes.c has its rules,
# and tests/resume kills it.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
need kubectl
# The first patch of these PVCs fails, which interrupts the command after its first PVC.
start_kubesim --crd deploy/crd.yaml --kubelet ok --volumes --statefulsets \
    --faults '403,verb=patch,resource=persistentvolumeclaims,name=data-db-1,dry=0;403,verb=patch,resource=persistentvolumeclaims,name=data-two-1,dry=0'
PATH=$(realpath "$build"):$(dirname "$(realpath -s "$kubectl")"):$PATH
export XDG_STATE_HOME=$scratch

manifest() { # NAME TEMPLATE...
    local template templates=
    for template in "${@:2}"; do
        templates+="{metadata: {name: $template}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: ${size:-1Gi}}}}},"
    done
    echo "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: $1}, spec: {replicas: 2, serviceName: $1,
      podManagementPolicy: Parallel, selector: {matchLabels: {app: $1}}, volumeClaimTemplates: [$templates],
      template: {metadata: {labels: {app: $1}}, spec: {containers: [{name: db, image: 'db:1'}]}}}}"
}
requests() { kubectl get pvc -l "app=$1" -o jsonpath='{.items[*].spec.resources.requests.storage}'; }
versions() { kubectl get sts/db pod/db-0 pod/db-1 -o jsonpath='{.items[*].metadata.resourceVersion}'; }
operations() { # the goal and the outcome of each of db's resizes, oldest first
    neoset-audit sql --journal "$scratch/neoset/neosetctl.db" -o csv \
        "SELECT group_concat(\"to\" || ' ' || coalesce(outcome, 'open'), '; ') FROM (SELECT * FROM operations WHERE kind = 'resize' AND name = 'db' ORDER BY id)" 2>&1 |
        tail -n 1 | tr -d '"\r'
}

kubectl apply -f tools/kubesim/storage-class.yaml >/dev/null
for set in 'db data' 'two data wal' none 'gitaly data'; do
    # shellcheck disable=SC2086 # a name and its templates
    manifest $set | neosetctl apply -f - >/dev/null
done
kubectl label sts/gitaly operator.gitlab.com/release-name=gitlab >/dev/null
manifest neo data | neosetctl convert | neosetctl apply -f - >/dev/null
kubectl wait --for=jsonpath='{.status.readyReplicas}'=2 sts --all --timeout=120s >/dev/null
before=$(versions)

says 64 'size is missing' resize expand sts/db
says 64 'not a StatefulSet' resize expand pod/db-0 --size 2Gi
says 2 'no StatefulSet absent in namespace default' resize expand sts/absent --size 2Gi
says 2 'has no unit: write it like 20Gi' resize expand sts/db --size 20
for size_text in 20GB 20m 0Gi -1Gi 1.2.3Gi '' data=2Gi,wal=2Gi; do
    says 2 'is not a size' resize expand sts/db --size="$size_text"
done
says 2 'cannot shrink' resize expand sts/db --size 500Mi
says 2 'several claim templates .data, wal.' resize expand sts/two --size 2Gi
says 2 'no claim template "log": it has data, wal' resize expand sts/two --size log=2Gi
says 2 'two sizes' resize expand sts/two --size wal=2Gi --size wal=3Gi
says 2 'no volumeClaimTemplates' resize expand sts/none --size 2Gi
for name in sts/neo neo/neo; do
    says 2 'is a NeoSet.*kubectl edit neo/neo' resize expand "$name" --size 2Gi
done
says 2 'GitLabCore gitlab .*spec.chart.values' resize expand sts/gitaly --size 2Gi
says 0 'data-db-1 simulated 1Gi 2Gi .*2 PVCs to expand $' resize expand db --size 2Gi --dry-run
is "nothing is written so far" "1Gi 1Gi" "$(requests db)"

says 1 'PVC data-two-1 cannot be expanded' resize expand sts/two --size data=2Gi
says 0 'replaces your unfinished resize of StatefulSet two to data=2Gi.*still gets wal=1Gi' resize expand sts/two --size wal=3Gi
is "only the named template" "2Gi 1Gi 3Gi 3Gi" "$(requests two)"

says 1 'PVC data-db-1 cannot be expanded' resize expand sts/db --size 2Gi
is "the first PVC goes first" "2Gi 1Gi" "$(requests db)"
manifest db data >"$scratch/old.yaml"
says 0 unchanged apply -f "$scratch/old.yaml"
says 0 'nothing to converge' resize converge -f "$scratch/old.yaml"
says 2 'cannot shrink' resize expand sts/db --size 2Mi
says 0 'expansion to data=2Gi.*leaves the StatefulSet unchanged' continue --dry-run
says 0 'request at least data=2Gi.*still gets data=1Gi.*resize converge' continue
says 0 'data=2Gi' resize expand sts/db --size 2Gi --wait-for-filesystem
is "continue finishes it, also after the old size and a refused one" "2Gi 2Gi" "$(requests db)"
is "the StatefulSet and its pods are not written" "$before" "$(versions)"

size=2Gi manifest db data >"$scratch/new.yaml"
size=3Gi manifest db data >"$scratch/larger.yaml"
says 0 'data-db-1 simulated 2Gi 3Gi .*then the StatefulSet is recreated' resize converge -f "$scratch/larger.yaml" --dry-run --wait-for-filesystem
is "converge --dry-run writes nothing" "2Gi 2Gi $before" "$(requests db) $(versions)"
says 0 'converged to data=2Gi, recreated' resize converge -f "$scratch/new.yaml"
is "the history" "data=2Gi,(expand) completed; data=2Gi completed" "$(operations)"

report
