#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `neosetctl resize expand` on kubesim: its arguments, and its place in the journal. test_converge_writes.c has its rules,
# and tests/e2e/resume kills it.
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
    --faults '403,verb=patch,resource=persistentvolumeclaims,name=data-db-1,dry=0;403,verb=patch,resource=persistentvolumeclaims,name=data-two-1,dry=0;403,verb=patch,resource=persistentvolumeclaims,name=data-neo-1,dry=0'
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
operations() { # NAME: the goal and the outcome of each of its resizes, oldest first
    neoset-audit sql --journal "$scratch/neoset/neosetctl.db" -o csv \
        "SELECT group_concat(\"to\" || ' ' || coalesce(outcome, 'open'), '; ') FROM (SELECT * FROM operations WHERE kind = 'resize' AND name = '$1' ORDER BY id)" 2>&1 |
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
says 64 'not a StatefulSet, NeoSet or PVC' resize expand pod/db-0 --size 2Gi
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
says 2 'is a NeoSet: name it as neo/neo' resize expand sts/neo --size 2Gi
says 64 'one workload, or only PVCs' resize expand pvc/data-db-0 sts/db --size 2Gi
says 2 'no PersistentVolumeClaim absent' resize expand pvc/data-db-0 pvc/absent --size 2Gi
says 2 'one size without a template' resize expand pvc/data-db-0 --size data=2Gi
says 2 'already has 1Gi.*cannot shrink' resize expand pvc/data-db-0 --size 2Mi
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
says 0 'expansion to data=2Gi.*writes nothing else' continue --dry-run
says 0 'request at least data=2Gi.*still gets data=1Gi.*resize converge' continue
says 0 'data=2Gi' resize expand sts/db --size 2Gi --wait-for-filesystem
is "continue finishes it, also after the old size and a refused one" "2Gi 2Gi" "$(requests db)"
is "the StatefulSet and its pods are not written" "$before" "$(versions)"

size=2Gi manifest db data >"$scratch/new.yaml"
size=3Gi manifest db data >"$scratch/larger.yaml"
says 0 'data-db-1 simulated 2Gi 3Gi .*then the StatefulSet is recreated' resize converge -f "$scratch/larger.yaml" --dry-run --wait-for-filesystem
is "converge --dry-run writes nothing" "2Gi 2Gi $before" "$(requests db) $(versions)"
says 0 'converged to data=2Gi, recreated' resize converge -f "$scratch/new.yaml"
is "the history" "data=2Gi,(expand) completed; data=2Gi completed" "$(operations db)"

claim() { # NAME CLASS [LABELS]
    kubectl create -f - >/dev/null <<<"---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: $1, labels: {${3:-}}},
      spec: {storageClassName: '$2', accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}"
}

# No controller runs, so the NeoSet's PVCs are made by hand.
for name in data-neo-0 data-neo-1; do claim "$name" simulated 'app: neo'; done
claim data-neo-2 '' 'app: neo'
claim uploads simulated 'app: web'
kubectl wait --for=jsonpath='{.status.phase}'=Bound pvc/data-neo-0 pvc/data-neo-1 pvc/uploads --timeout=120s >/dev/null
before=$(kubectl get neo/neo -o jsonpath='{.metadata.resourceVersion}')
says 1 'data-neo-1 simulated 1Gi 2Gi .*NeoSet neo: 1 PVC cannot be expanded: data-neo-2' resize expand neo/neo --size 2Gi --dry-run
says 1 'PVC data-neo-1 cannot be expanded' resize expand neo/neo --size 2Gi
says 0 'expansion to data=2Gi: the NeoSet exists' continue --dry-run
says 1 "data-neo-2 .*the other PVCs .*deploy the size in the NeoSet's manifest" continue neo/neo
is "a NeoSet's PVCs grow beside one that cannot" "2Gi 2Gi 1Gi" "$(requests neo)"
is "the NeoSet is not written" "$before" "$(kubectl get neo/neo -o jsonpath='{.metadata.resourceVersion}')"
says 0 'no unfinished operations' continue

says 0 'data=2Gi.*spec.chart.values of GitLabCore/gitlab' resize expand sts/gitaly --size 2Gi

kubectl create quota room --hard=requests.storage=25Gi >/dev/null
kubectl wait --for=jsonpath='{.status.used.requests\.storage}'=23Gi quota/room --timeout=120s >/dev/null
says 1 'ResourceQuota room.*nothing was written.*pvc/NAME' resize expand pvc/data-db-1 pvc/uploads --size 3Gi
kubectl delete quota room >/dev/null
says 1 'some of the PVCs cannot be expanded' resize expand pvc/data-neo-2 pvc/data-db-1 pvc/uploads pvc/uploads --size 3Gi
is "exactly the named PVCs" "2Gi 3Gi 3Gi" "$(requests db) $(requests web)"
is "in its workload's history" "data-db-1=3Gi,(expand; pvc) completed" "$(operations db | sed 's/.*completed; //')"
is "or in its own" "uploads=3Gi,(expand; pvc) completed" "$(operations uploads)"

# On a new machine, another command is creating the first journal, and that looks truncated for a moment.
mkdir -p "$scratch/new/neoset"
coproc creator { exec python3 - "$scratch/new/neoset/neosetctl" <<'END'; }
import fcntl, pathlib, sys, time
with open(sys.argv[1] + ".lock", "w") as lock:
    fcntl.lockf(lock, fcntl.LOCK_EX)
    pathlib.Path(sys.argv[1] + ".db").touch()
    wal = pathlib.Path(sys.argv[1] + ".db-wal")
    wal.write_text("first pages")
    print(flush=True)
    time.sleep(2)
    wal.unlink()
    time.sleep(600)
END
read -r -u "${creator[0]}"
XDG_STATE_HOME=$scratch/new says 0 'journaling in .*neosetctl-2.db' resize expand pvc/uploads --size 3500Mi
kill $!

# The first command holds its journal while it waits for a driver that never responds.
kubectl annotate --overwrite storageclass simulated kubesim.neo.io/resizer=never >/dev/null
neosetctl resize expand pvc/uploads --size 4Gi --timeout 10m >"$scratch/first" 2>&1 &
first=$!
kubectl wait --for=jsonpath='{.spec.resources.requests.storage}'=4Gi pvc/uploads --timeout=120s >/dev/null
says 1 'journal cannot be used' resize expand pvc/uploads --size 5Gi
neosetctl resize expand sts/gitaly --size 4Gi --timeout 10m >"$scratch/second" 2>&1 &
second=$!
kubectl wait --for=jsonpath='{.spec.resources.requests.storage}'=4Gi pvc/data-gitaly-0 --timeout=120s >/dev/null
is "the first command still runs" 0 "$(kill -0 "$first"; echo $?)"
kill "$first" "$second"
wait "$first" "$second"
says 0 'uploads=4Gi' continue --dry-run
says 0 'gitaly.*data=4Gi' continue --dry-run
says 0 'PersistentVolumeClaim uploads: the resize is cancelled' continue --cancel uploads

report
