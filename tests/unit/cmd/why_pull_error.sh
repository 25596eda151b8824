#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `why` quotes the runtime's whole message about a failed pull, which the NeoSet's status does not have.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh
need kubectl
start_kubesim --crd deploy/crd.yaml
PATH=$(realpath "$build"):$(dirname "$(realpath -s "$kubectl")"):$PATH
export XDG_STATE_HOME=$scratch

neoset-controller --journal "$scratch/journal.db" --no-lease --listen none 2>"$scratch/controller.log" &
controller=$!
kubectl apply -f - >/dev/null <<END
---
{apiVersion: apps.neo.io/v1alpha1, kind: NeoSet, metadata: {name: db}, spec: {replicas: 1,
  selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: "db:1"}]}}}}
END
kubectl wait --for=jsonpath='{.status.replicas}'=1 neo/db --timeout=120s >/dev/null

# A signed URL makes the message longer than a pod's line in the report.
message="failed to copy: GET /blobs?signature=$(printf 'x%.0s' {1..600}): the last words"
kubectl patch pod/db-0 --subresource status --type merge -p '{"status": {"phase": "Pending", "containerStatuses": [{"name": "db",
    "image": "db:1", "ready": false, "state": {"waiting": {"reason": "ErrImagePull", "message": "'"$message"'"}}}]}}' >/dev/null
says 0 'pull db-0: failed to copy.*the last words' why db
kill "$controller"
wait "$controller"
report
