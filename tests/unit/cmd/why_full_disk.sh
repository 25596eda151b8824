#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `why` names a full volume that a container's termination message shows. kubesim serves no logs, which is as for a user who
# may not read them; tests/e2e/resize-node has a real log.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
need kubectl
start_kubesim --crd deploy/crd.yaml --volumes --statefulsets
PATH=$(realpath "$build"):$(dirname "$(realpath -s "$kubectl")"):$PATH
export XDG_STATE_HOME=$scratch

manifest() { # NAME
    echo "---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: $1}, spec: {replicas: 1, serviceName: $1, selector: {matchLabels: {app: $1}},
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}],
  template: {metadata: {labels: {app: $1}}, spec: {containers: [{name: db, image: 'db:1', volumeMounts: [{name: data, mountPath: /d}]},
    {name: backup, image: 'db:1', volumeMounts: [{name: data, mountPath: /d, readOnly: true}]}, {name: proxy, image: 'db:1'}]}}}}"
}
crash() { # POD CONTAINER MESSAGE
    kubectl patch "pod/$1" --subresource status --type merge -p '{"status": {"phase": "Running", "containerStatuses": [{"name": "'"$2"'",
        "image": "db:1", "ready": false, "restartCount": 3, "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"exitCode": 1, "message": "'"$3"'"}}}]}}' >/dev/null
}
count() { neosetctl why "$1" 2>&1 | tr -s ' \n' ' ' | grep -cE "$2"; } # SET PATTERN

neoset-controller --journal "$scratch/journal.db" --no-lease --listen none 2>"$scratch/controller.log" &
controller=$!
kubectl apply -f tools/kubesim/storage-class.yaml >/dev/null
{ manifest db && echo --- && manifest neo | neosetctl convert; } | kubectl apply -f - >/dev/null
kubectl wait --for=jsonpath='{.status.replicas}'=1 sts/db neo/neo --timeout=120s >/dev/null
kubectl wait --for=jsonpath='{.status.phase}'=Bound pvc/data-db-0 pvc/data-neo-0 --timeout=120s >/dev/null

FULL='A volume may be full'
crash db-0 db 'password hunter2: write /d/wal: no space left on device'
says 0 "$FULL: container db of db-0 exited with .No space left on device., and writes to PVC data-db-0 .1Gi" why sts/db
says 0 'Next: neosetctl resize expand sts/db -n default --size data=SIZE' why sts/db
says 0 "$FULL" why sts/db -o json
is 'the rest of the message is not shown' 0 "$(count sts/db hunter2)"
is 'a class that can expand gets no note' 0 "$(count sts/db 'cannot expand')"
crash neo-0 db 'No space left on device'
says 0 "$FULL.*Next: neosetctl resize expand neo/neo -n default --size data=SIZE" why neo/neo

for container in backup proxy; do
    crash db-0 $container 'No space left on device'
    is "$container cannot fill the PVC" 0 "$(count sts/db "$FULL")"
done
crash db-0 db 'write /dev/shm/segment: no space left on device'
is 'shared memory is not the PVC' 0 "$(count sts/db "$FULL|resize expand")"
crash db-0 db 'wrong password'
is 'another error, and no log' 0 "$(count sts/db "$FULL|log")"

crash db-0 db 'No space left on device'
kubectl annotate --overwrite storageclass simulated kubesim.neo.io/resizer=never >/dev/null
kubectl patch pvc data-db-0 -p '{"spec": {"resources": {"requests": {"storage": "2Gi"}}}}' >/dev/null
says 0 'data-db-0 .1Gi, and requests 2Gi' why sts/db
is 'an expansion is under way' 0 "$(count sts/db 'resize expand')"
kubectl patch storageclass simulated --type merge -p '{"allowVolumeExpansion": false}' >/dev/null
says 0 'StorageClass simulated cannot expand' why neo/neo

kill "$controller"
wait "$controller"
report
