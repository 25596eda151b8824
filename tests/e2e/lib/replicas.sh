#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Two controllers, a and b, with one Lease and a journal each. Source it from the top of the tree.

. tests/e2e/lib/release.sh

replica_names=(a b)

prepare_replicas() {
    start_control_plane "$state"
    prepare_releases
    declare -gA ports
    read -r 'ports[a]' 'ports[b]' 'ports[trial]' < <(free_ports 3 | paste -s)
}

start_replicas() {
    prepare_replicas
    start_replica a
    start_replica b
}

start_replica() { # NAME [FLAG...]
    start_process "$1" env POD_NAME="$1" HELM_BINARY="$state/bin/helm" ENABLE_BRIDGE=true ENABLE_DYNAMIC_CHART_PULL=false \
        HELM_CHARTS="$state/charts" "$build/neoset-controller" --listen "127.0.0.1:${ports[$1]}" \
        --kubeconfig "$state/${account:-account}.kubeconfig" --journal "$state/$1.db" "${@:2}"
    eventually curl -fsS --noproxy '*' --max-time 30 "http://127.0.0.1:${ports[$1]}/readyz"
}

metric_of() { port=${ports[$1]} metric "$2"; }
holder() { k -n neoset-system get lease neoset -o 'jsonpath={.spec.holderIdentity}' | grep .; }

# Sets $leader and $standby.
find_leader() {
    eventually holder
    leader=$(holder | cut -d_ -f1)
    standby=$(tr ab ba <<<"$leader")
}

signal_leader() { kill "-$1" "$(process_pid "$leader")"; }
await_takeover() { eventually prints 1 metric_of "$standby" neoset_leading; }

# The former leader returns as the standby.
bring_back() { # SIGNAL
    if [ "$1" = STOP ]; then
        signal_leader CONT
    else
        eventually not process_pid "$leader"
        start_replica "$leader"
    fi
    eventually prints 0 metric_of "$leader" neoset_leading
}

create_set() { # REPLICAS
    gojq --yaml-input --argjson replicas "$1" '.spec |= (del(.volumeClaimTemplates, .template.spec.containers[0].volumeMounts) |
        .replicas = $replicas | .podManagementPolicy = "Parallel" | .updateStrategy.partition = 0 |
        .updateStrategy.inPlaceUpdateStrategy.readinessTimeoutSeconds = 30 |
        .template.spec.containers[0].readinessProbe += {initialDelaySeconds: 0, periodSeconds: 1})' deploy/example.yaml | k create -f -
    eventually prints "$1 Idle" get neoset/mysql '"\(.status.readyReplicas) \(.status.phase)"'
}

# "RUN TIME" for each journaled write that the API server received, in order.
steps_received() {
    audit_log | gojq -r 'select(.auditID | test("^neo-[^x]")) | "\(.auditID | split("-")[1]) \(.requestReceivedTimestamp)"' | sort -k2
}

history() {
    local name journals=()
    for name in "${replica_names[@]}"; do journals+=(--journal "$state/$name.db"); done
    "$build/neoset-audit" "$@" "${journals[@]}"
}

the_journals_match_the_audit_log() {
    local name journals=()
    eventually history in-doubt --check
    for name in "${replica_names[@]}"; do end_process "$name" 20 && journals+=("$state/$name.db"); done
    check_audit_log "$ACCOUNT" "${journals[@]}"
    expect '' gojq -c 'select(.action == "failed")' "$state/entries.jsonl"
}
