#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# status, why, plan, adopt, apply and resize converge for a StatefulSet that declares sizes, under kubesim's imitation of
# the admission policy.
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

manifest() { # SIZE
    cat <<END
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, labels: {apps.neo.io/resize: auto}}, spec: {replicas: 2,
  serviceName: db, podManagementPolicy: Parallel, selector: {matchLabels: {app: db}},
  template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: "db:1"}]}},
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: $1}}}}]}}
END
}
deploy() { kubectl apply --server-side --field-manager ci --force-conflicts -f "$scratch/$1.yaml" >/dev/null; }

for size in 1Gi 2Gi 3Gi 200Gi; do { echo ---; manifest $size; } >"$scratch/$size.yaml"; done
kubectl apply -f tools/kubesim/storage-class.yaml >/dev/null
deploy 1Gi
kubectl wait --for=jsonpath='{.status.readyReplicas}'=2 sts/db --timeout=120s >/dev/null
says 0 'Volumes done: 2 of 2 .*To expand the PVCs further, set the annotation .* only if .* admission policy is installed' why sts/db
says 0 'templates data=1Gi $' status sts/db
says 0 'only the volumes.*kubectl rollout status statefulset/db -n default' status sts/db -w
says 1 'but a StatefulSet.*why statefulset/db' why db
says 1 'kubectl rollout undo statefulset/db -n default' undo db
says 1 'StatefulSet other' status sts/other
says 64 'need a name, but got -n' continue --cancel -n default

says 0 'data-db-0 .*1Gi -> 2Gi, by neoset-controller.*recreated later.*--volumes-only' plan -f "$scratch/2Gi.yaml"
kubectl create -f - >/dev/null <<<'{"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "storage"},
    "spec": {"hard": {"requests.storage": "10Gi"}}}'
kubectl wait --for=jsonpath='{.status.used.requests\.storage}'=2Gi quota/storage --timeout=60s >/dev/null
says 2 'cannot be expanded: ResourceQuota storage' plan -f "$scratch/200Gi.yaml"
deploy 200Gi
says 3 'Refused: ResourceQuota storage.*kubectl annotate sts/db -n default apps.neo.io/volume-sizes-' why sts/db
says 3 '"state": ?"Refused"' status sts/db -o json
says 2 'declares data=200Gi, more than the requested data=2Gi.*kubectl annotate' resize converge -f "$scratch/2Gi.yaml"
says 0 'withdraws data=200Gi' plan -f "$scratch/1Gi.yaml"

deploy 2Gi
says 0 'Growing: 0 of 2 .*data=2Gi, by ci.*controller none' why statefulset/db
says 2 'declares sizes that its PVCs do not have yet' adopt statefulset/db --dry-run
neoset-controller --no-lease --listen none --journal "$scratch/journal.db" --resize-statefulsets --resize-quiet 1h 2>"$scratch/log" &
controller=$!
trap 'kill $controller; wait $controller; stop_kubesim' EXIT
says 0 'Volumes done: 2 of 2' status sts/db -w --timeout 2m
says 0 'storage: "2Gi"' adopt statefulset/db --dry-run -o yaml

says 0 'statefulset' apply --field-manager ci -f "$scratch/3Gi.yaml"
says 0 'Volumes done:' status sts/db -w --timeout 2m
says 0 '"state": ?"AsLargeAsDeclared"' status sts/db -o json
is "apply resizes under any field manager" "3Gi 3Gi 3Gi" "$(kubectl get pvc,sts -o \
    jsonpath='{.items[*].spec.resources.requests.storage} {.items[*].spec.volumeClaimTemplates[0].spec.resources.requests.storage}')"

# This StatefulSet opts in only after its resize, so the policy cannot have noted 1Gi itself.
for size in 1Gi 2Gi; do
    sed 's/db\b/late/g; s/replicas: 2/replicas: 0/; s|apps.neo.io/resize: auto||' "$scratch/$size.yaml" >"$scratch/late-$size.yaml"
done
deploy late-1Gi
says 0 recreated resize converge -f "$scratch/late-2Gi.yaml"
kubectl label sts/late apps.neo.io/resize=auto >/dev/null
deploy late-1Gi
is "a rollback may return to the size that a command replaced" 0 $?

kubectl annotate --overwrite sts/db apps.neo.io/volume-sizes=20Gi apps.neo.io/volume-sizes-by- >/dev/null
says 3 'BadSize: entry 1 .*data=20Gi' status sts/db -w --timeout 1m

kubectl delete sts/db --cascade=orphan >/dev/null
deploy 1Gi
says 0 'data-db-0 has 3Gi, but a new PVC gets 1Gi' why sts/db
kubectl delete sts/db --cascade=orphan >/dev/null
deploy 200Gi
says 3 'NotDeclared: data-db-0 requests 3Gi.*annotate --overwrite sts/db -n default apps.neo.io/volume-sizes=data=200Gi' why sts/db

kubectl annotate pvc/data-db-1 apps.neo.io/retained-for-resize=db >/dev/null
says 3 'Namespace an owner of data-db-1\..*resize converge' status sts/db
says 0 'data-db-1 no longer has the Namespace' resize converge -f "$scratch/200Gi.yaml"

kubectl patch sts/late --type merge -p '{"metadata": {"finalizers": ["example.com/hold"]}}' >/dev/null
kubectl delete sts/late --cascade=orphan --wait=false >/dev/null
says 0 'Terminating: .*example.com/hold' why sts/late

# A bad rollout, and then the rollback that waits for its pod.
manifest 1Gi | sed 's/db/web/g; s/Parallel/OrderedReady/; s/"web:1"/&, readinessProbe: {tcpSocket: {port: 80}}/; 1i ---' >"$scratch/good.yaml"
sed s/web:1/web:unready/ "$scratch/good.yaml" >"$scratch/bad.yaml"
reaches() { kubectl wait --for=jsonpath="{.status.$1}=$2" sts/web --timeout=120s >/dev/null; }
deploy good
reaches readyReplicas 2
deploy bad
reaches updatedReplicas 1
says 0 '^StatefulSet web in default: 1 of 2 pods down: web-1 is not Ready.*kubectl describe pod/web-1' why sts/web
says 0 'templates data=1Gi PVCs ' why sts/web
says 0 'Volumes done: 2 of 2 .*Only 1 of 2 pods are Ready' status sts/web
deploy good
reaches observedGeneration 3
says 0 'web-1 still has revision .*kubectl delete pod/web-1 -n default' why sts/web
kubectl delete pod/web-1 >/dev/null
reaches readyReplicas 2
says 0 'Volumes done: 2 of 2' why sts/web
kubectl patch pod/web-0 --subresource status --type merge -p "status: {containerStatuses: [{name: web, image: 'web:1', imageID: x, ready: true,
  restartCount: 4, lastState: {terminated: {exitCode: 3}}, state: {running: {startedAt: '$(date -u +%FT%TZ)'}}}]}" >/dev/null
says 0 '^StatefulSet web in default: web-0 is Ready, but .*4 restarts' why sts/web

report
