#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A real kubectl grows the volumes of a StatefulSet on the program kubesim: the way that people go by hand, with the
# collector slow and a driver that has a largest volume. Skipped, with a word, where kubectl is missing.
set -u
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
need kubectl
start_kubesim --generation 1.37 --statefulsets --volumes --kubelet ok --gc-delay 2

k() { timeout 60 "$kubectl" "$@" 2>&1; }
# until WORDS COMMAND...: its output becomes that within two minutes.
until_says() {
    local words=$1 output='' tries=0
    shift
    while output=$(k "$@"); [ "$output" != "$words" ] && [ $tries -lt 600 ]; do
        tries=$((tries + 1))
        sleep 0.2
    done
    is "kubectl $*" "$words" "$output"
}
manifest() { # size
    cat <<END
{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db", "namespace": "default"}, "spec": {
 "replicas": 2, "serviceName": "db", "selector": {"matchLabels": {"app": "db"}},
 "template": {"metadata": {"labels": {"app": "db"}}, "spec": {"containers": [{"name": "c", "image": "db:1"}]}},
 "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {"storageClassName": "std",
  "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "$1"}}}}]}}
END
}
grow() { k patch pvc "$1" --type merge -p "{\"spec\": {\"resources\": {\"requests\": {\"storage\": \"$2\"}}}}"; }

k apply -f - >"$scratch/out" <<'END'
{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "std",
 "annotations": {"kubesim.neo.io/resizer": "max=5Gi"}}, "provisioner": "x.y/z", "allowVolumeExpansion": true}
END
manifest 1Gi | k apply --server-side -f - >"$scratch/out"
until_says 2 get sts db -o 'jsonpath={.status.readyReplicas}'
until_says 'Bound Bound' get pvc -o 'jsonpath={.items[*].status.phase}'
pods=$(k get pods -o 'jsonpath={.items[*].metadata.uid}')

manifest 2Gi | k apply --server-side -f - >"$scratch/refusal"
is 'the refusal names the field' 1 "$(grep -c 'spec.volumeClaimTemplates: Invalid value: .*field is immutable' "$scratch/refusal")"
grow data-db-0 2Gi >"$scratch/out"
grow data-db-1 10Gi >"$scratch/out"
until_says ControllerResizeInfeasible get pvc data-db-1 -o 'jsonpath={.status.allocatedResourceStatuses.storage}'
grow data-db-1 2Gi >"$scratch/out"
until_says '2Gi 2Gi' get pvc -o 'jsonpath={.items[*].status.capacity.storage}'

# A get could come after the collector. A watch from before the delete sees every state, and a busy machine only adds to the time.
version=$(k get sts db -o 'jsonpath={.metadata.resourceVersion}')
began=$SECONDS
k delete sts db --cascade=orphan --wait=false >"$scratch/out"
until_says '' get sts db --ignore-not-found
is 'the slow collector' 1 $((SECONDS - began >= 2))
is 'its finalizer' 1 "$(k get --raw "/apis/apps/v1/statefulsets?watch=true&resourceVersion=$version&timeoutSeconds=1" |
    grep -cm 1 '"finalizers":\["orphan"\]')"
manifest 2Gi | k apply --server-side -f - >"$scratch/out"
until_says 2 get sts db -o 'jsonpath={.status.readyReplicas}'
is 'the pods' "$pods" "$(k get pods -o 'jsonpath={.items[*].metadata.uid}')"
is 'one revision' 1 "$(k get controllerrevisions -o name | wc -l)"

for option in --generation=1.38 --gc-delay=soon --gc-blind=-1; do
    "$build/kubesim" "$option" >"$scratch/out" 2>&1
    is "$option" 64 $?
done

report
