# shellcheck shell=bash disable=SC2154 # test.sh sets the variables
# SPDX-License-Identifier: Apache-2.0
# Installs the chart without pods, and runs its two replicas on this machine. Sourced after test.sh.

helm=${HELM:-$(tools/helm 4)} replica_flags=()
read -ra ports < <(free_ports 2 | xargs)

install_chart() { "$helm" upgrade --install --create-namespace --set replicas=0 "$@"; }
deploy() { install_chart neoset deploy/chart -n neoset-system "$@"; }
start_replica() { # NUMBER
    local flags recording
    recording=$(ns=neoset-system get sts/neoset-controller \
        '.spec.template.spec.containers[0].env[] | select(.name == "NEOSET_DEFAULT_RECORDING").value')
    mapfile -t flags < <(ns=neoset-system get sts/neoset-controller '.spec.template.spec.containers[0].args[]')
    start_process "replica-$1" env "POD_NAME=replica-$1" "NEOSET_DEFAULT_RECORDING=$recording" \
        "$build/neoset-controller" "${flags[@]}" "${replica_flags[@]}" --kubeconfig "$state/account.kubeconfig" \
        --journal "$state/journal-$1.db" --listen "127.0.0.1:${ports[$1]}"
}
readiness() { curl -sS --noproxy '*' "http://127.0.0.1:${ports[$1]}/readyz"; } # NUMBER
permitted_writes() {
    "$helm" get manifest neoset -n neoset-system | gojq --yaml-input -rs '[.[] | select(.metadata.name != "neoset-history-reader") |
        .rules[]? | "\(.resources[]):\(.verbs - ["get", "list", "watch"] | .[])"] | unique | join(" ")'
}
