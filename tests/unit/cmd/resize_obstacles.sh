#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The commands beside a rule about pods, another tool's finalizer, an unfinished undo, and in a CI job's pod.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
need kubectl
start_kubesim --crd deploy/crd.yaml --kubelet ok --volumes --statefulsets \
    --faults 422,verb=patch,resource=pods,name=ruled-0,dry=1,times=0
PATH=$(realpath "$build"):$(dirname "$(realpath -s "$kubectl")"):$PATH
export XDG_STATE_HOME=$scratch
file=$scratch/sets.yaml

write_sets() { # SIZE NAME...
    local name
    for name in "${@:2}"; do
        cat <<END
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: $name}, spec: {replicas: 1, serviceName: $name,
  selector: {matchLabels: {app: $name}}, template: {metadata: {labels: {app: $name}}, spec: {containers: [{name: db, image: "db:1"}]}},
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: $1}}}}]}}
END
    done >"$file"
}
sizes() { # NAME: those of its PVC and its claim template
    kubectl get "pvc/data-$1-0" "sts/$1" -o jsonpath='{.items[*].spec..requests.storage}'
}

kubectl apply -f tools/kubesim/storage-class.yaml >/dev/null
write_sets 1Gi ruled free held
says 0 created apply -f "$file"
kubectl wait --for=jsonpath='{.status.readyReplicas}'=1 sts --all --timeout=120s >/dev/null

write_sets 2Gi ruled free
says 2 'owner of pod ruled-0' resize plan -f "$file"
says 2 'owner of pod ruled-0.*nothing was written' apply -f "$file"
is "a refusal expands nothing" "1Gi 1Gi" "$(sizes ruled)"
says 1 'owner of pod ruled-0.*1 of the 2 StatefulSets' resize converge -f "$file"
is "the rule keeps only a template small" "2Gi 1Gi, 2Gi 2Gi" "$(sizes ruled), $(sizes free)"

# A missing pod holds the command at the first StatefulSet until it is stopped.
write_sets 3Gi ruled free
kubectl patch pod/ruled-0 --type merge -p '{"metadata": {"finalizers": ["example.com/hold"]}}' >/dev/null
kubectl delete pod/ruled-0 --wait=false >/dev/null
neosetctl resize converge -f "$file" >"$scratch/stopped" 2>&1 &
while kill -0 $! && ! grep -qs 'PVC data-ruled-0: ' "$scratch/stopped"; do sleep 0.2; done
kill $!
wait $!
kubectl patch pod/ruled-0 --type merge -p '{"metadata": {"finalizers": null}}' >/dev/null
says 1 'owner of pod ruled-0' continue
is "continue goes on to the second StatefulSet too" "3Gi 1Gi, 3Gi 3Gi" "$(sizes ruled), $(sizes free)"

kubectl patch sts/held --type merge -p '{"metadata": {"finalizers": ["example.com/hold"]}}' >/dev/null
write_sets 2Gi held
neosetctl resize converge -f "$file" --timeout 2m >"$scratch/log" 2>&1 &
while kill -0 $! && ! grep -qs 'kubectl patch' "$scratch/log"; do sleep 0.2; done
says 0 'Terminating: .*example.com/hold.*kubectl patch sts/held' why sts/held
eval "$(grep -m 1 -o "kubectl patch .*'" "$scratch/log")" >/dev/null
wait $!
is "the advised command lets the resize finish" "0: 2Gi 2Gi" "$?: $(sizes held)"
is "nothing is said about Argo CD" "" "$(grep Argo "$scratch/log")"

says 0 'Volumes done:' status sts/free -w --timeout 2m
kubectl patch sts/free --type merge -p '{"metadata": {"annotations": {"apps.neo.io/returning": "true"}},
    "spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": null}}}' >/dev/null
says 0 '^StatefulSet free in default: .neosetctl adopt --undo. has not finished.*Next: neosetctl adopt --undo free' why sts/free

kubectl create -f - >/dev/null <<<'{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "ci"}}'
write_sets 1Gi db
says 0 created apply -n ci -f "$file"
export KUBERNETES_SERVICE_HOST=127.0.0.1 POD_NAMESPACE=ci
kubectl config set-context --current --namespace default >/dev/null
says 0 'default created' apply --dry-run -f "$file"
kubectl config set-context --current --namespace '' >/dev/null
says 2 'give -n ci' apply -f "$file"
says 2 'give -n ci' plan -f "$file"
says 2 'give -n ci' resize converge -f "$file"
sed 's|apps/v1|apps.neo.io/v1alpha1|; s/StatefulSet/NeoSet/' "$file" >"$scratch/converted.yaml"
says 2 'give -n ci' apply -f "$scratch/converted.yaml"
says 0 'default created' apply -n default -f "$file"
says 0 'default unchanged' apply -f "$file"
kubectl create -n default -f - >/dev/null <<<'{"apiVersion": "apps/v1", "kind": "ControllerRevision", "revision": 1,
    "metadata": {"name": "absent-kept-u1", "labels": {"apps.neo.io/resize-of": "u1"}},
    "data": {"kind": "StatefulSet", "metadata": {"name": "absent"}, "spec": {}}}'
write_sets 1Gi absent
is "a workload that a resize has deleted" 0 "$(neosetctl plan -f "$file" 2>&1 | grep -c 'give -n ci')"
write_sets 1Gi new
says 2 'give -n ci or -n default' apply -f "$file"
POD_NAMESPACE=default says 0 'default created' apply -f "$file"

pod_lists() { grep -c '"verb":"list".*"userAgent":"neoset.*"resource":"pods"' "$scratch/audit"; }
write_sets 1Gi first second third
kubectl apply --server-side -f "$file" >/dev/null
kubectl wait --for=jsonpath='{.status.readyReplicas}'=1 -f "$file" --timeout=120s >/dev/null
write_sets 2Gi first second third
before=$(pod_lists)
says 0 'data-first-0.*data-second-0.*data-third-0' resize plan -f "$file"
is 'a plan of three StatefulSets lists the pods once' 1 $(($(pod_lists) - before))

report
