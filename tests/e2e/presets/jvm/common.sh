#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What the adapters of ZooKeeper, OpenSearch and Kafka share.
# shellcheck disable=SC2034,SC2154 # the variables of ../lib.sh

# None has a preStop, so the rows of a drain can use the same installation as the others.
drain=yes

image_archives() {
    local tag=${1#*:}
    hash micromamba mvn unzip || return 77
    tests/e2e/presets/jvm/image "$db" "${tag%-next}"
}

address_of() { get "pod/$1" .status.podIP; } # POD

# Freezes or thaws a member. The kernel still accepts its connections, so it stays Ready for some minutes.
signal_member() { # POD STOP|CONT
    node_ctr tasks kill --signal "$2" "$(get "pod/$1" '.status.containerStatuses[0].containerID | ltrimstr("containerd://")')"
}

a_hook_says() { # REGEX
    local pod
    for pod in $(get pods '.items[] | select(.spec.containers[0].name == "hook").metadata.name'); do
        [[ ! $(k logs "$pod") =~ $1 ]] || return 0
    done
    return 1
}

# Deploys a release that a hook must hold back with that message, applies the remedy, and takes the release back.
expect_held_release() { # REGEX JQ_FILTER REMEDY...
    local before
    before=$(container_ids)
    other_release
    deploy "$2"
    eventually a_hook_says "$1"
    other_release
    deploy
    "${@:3}"
    await_rollout
    expect "$before" container_ids
}
