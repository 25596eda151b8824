#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `neosetctl plan` for a StatefulSet with pods that are not Ready, on kubesim with the feature gate MaxUnavailableStatefulSet.
# tests/e2e/plan-statefulsets compares such plans with what Kubernetes does.
set -u
cd "$(dirname "$0")/../../.." || exit 1
build=${NEOSET_BUILD:-build/gcc}
# shellcheck source=../../lib/kubesim.sh
. tests/lib/kubesim.sh
need gojq curl
# shellcheck source=../../lib/checks.sh
. tests/lib/checks.sh

manifest() { # jq filter
    gojq -n 'def rolling: .spec.updateStrategy.rollingUpdate;
        {apiVersion: "apps/v1", kind: "StatefulSet", metadata: {name: "db"},
        spec: {replicas: 4, serviceName: "db", podManagementPolicy: "Parallel", selector: {matchLabels: {app: "db"}},
            updateStrategy: {rollingUpdate: {maxUnavailable: 1}},
            template: {metadata: {labels: {app: "db"}}, spec: {containers: [{name: "db", image: "db:1"}]}}}} | '"$1"
}
write() { curl -fsS --noproxy '*' -o /dev/null -X "$1" -H "Content-Type: application/$2" -d "$4" "$(sed -n 's/^ *server: *//p' "$KUBECONFIG" | tr -d '"')$3"; }
rows() { # jq filter
    manifest '.spec.template.spec.containers[0].image = "db:2" | '"$1" | "$build/neosetctl" plan -f - -o json |
        gojq -j '.[] | "\(.batch // .action) \(.target)|"'
}
# db-0 and db-1 are not Ready.
start() { # version
    start_kubesim --git-version "$1"
    write POST json /apis/apps/v1/namespaces/default/statefulsets "$(manifest .)"
    local pods=/api/v1/namespaces/default/pods pod
    for pod in db-{0..3}; do
        write POST json $pods "$(manifest ".spec.template | .metadata.name = \"$pod\"")"
    done
    for pod in db-{2,3}; do
        write PATCH merge-patch+json "$pods/$pod/status" '{"status": {"conditions": [{"type": "Ready", "status": "True"}]}}'
    done
}

start v1.36.3
is_like "1.36 waits for them" "held db-3|held db-2|held db-1|held db-0|" "$(rows .)"
stop_kubesim

start v1.37.2
is_like "1.37 deletes them first, beyond maxUnavailable" "1 db-1|1 db-0|2 db-3|3 db-2|" "$(rows .)"
is_like "and fills the batch with Ready pods" "1 db-1|1 db-0|1 db-3|2 db-2|" "$(rows 'rolling.maxUnavailable = 3')"
is_like "one below the partition holds the Ready pods" "1 db-1|held db-3|held db-2|held db-0|" "$(rows 'rolling.partition = 1')"
is_like "or makes the batches smaller" "1 db-1|2 db-3|3 db-2|held db-0|" "$(rows 'rolling = {partition: 1, maxUnavailable: 2}')"
is_like "a percentage is of all pods" "1 db-1|1 db-3|2 db-2|held db-0|" "$(rows 'rolling = {partition: 1, maxUnavailable: "75%"}')"
stop_kubesim

start v1.38.0
is_like "1.38 ignores one below the partition" "1 db-1|2 db-3|3 db-2|held db-0|" "$(rows 'rolling.partition = 1')"
is_like "also for the size of the batches" "1 db-3|1 db-2|held db-1|held db-0|" "$(rows 'rolling = {partition: 2, maxUnavailable: 2}')"
is_like "and in a percentage" "1 db-3|2 db-2|held db-1|held db-0|" "$(rows 'rolling = {partition: 2, maxUnavailable: "75%"}')"

report
