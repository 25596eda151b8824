#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2034,SC2154 # the variables of ../lib.sh

# shellcheck source=../redis/common.sh
. tests/e2e/presets/redis/common.sh
replicas=6 shards=3 chart=redis values=deploy/presets/redis-cluster-values.yaml
[ -z "${CHARTS:-}" ] || set=redis

# The broken release starts without cluster mode. The values file's preStop runs before the manifest's own.
manifest() {
    own_manifest "$here/manifest.yaml" '
        if $broken != "" then .containers[0].args += ["--cluster-enabled", "no"] end |
        if $drain != "" then .containers[0].lifecycle.preStop.exec.command |= ["sh", "-c", "\"$@\"; " + .[2], "sh"] + $pre_stop end' \
        --arg drain "$drain" --argjson pre_stop "$(gojq --yaml-input .customScripts.preStop.command "$values")"
}

chart_manifest() {
    render_chart redis --set "image.tag=${image#*:},image.pullPolicy=IfNotPresent,persistence.size=1Gi" \
        --set architecture=cluster,replicaCount=6,clusterReplicaCount=1,auth.enabled=false \
        ${password:+--set auth.enabled=true,auth.password=test-password} ${drain:+--values "$values"} \
        ${webhook:+--set pdb.enabled=true,pdb.maxUnavailable=1}
}

initialize() {
    eventually all_are_ready
    # shellcheck disable=SC2046 # a list of addresses
    seconds=120 redis "$set-0" --cluster create $(get_members '.[].status.podIP + ":6379"') --cluster-replicas 1 --cluster-yes
}

on_all() { # SCRIPT for each $host
    k exec "$set-0" -c redis -- timeout 20 sh -c "for host in $(get_members 'map(.status.podIP) | join(" ")'); do $1; done"
}
is_healthy() {
    [ "$(on_all 'redis-cli -h $host cluster info; redis-cli -h $host info replication' |
        grep -cE 'cluster_state:ok|cluster_slots_ok:16384|state=online|link_status:up')" = $((3 * replicas)) ]
}

# When every address changes at once, the members cannot find each other, whatever manages the pods.
after_delete_all() {
    wait_for 20 "a recovery without CLUSTER MEET" is_healthy && return
    on_all 'redis-cli cluster meet $host 6379'
    eventually all_are_connected
    # A replica that learns its primary's address from a third member can keep copying from the old one.
    on_all 'set -- $(redis-cli -h $host cluster nodes | sed -n /myself,slave/p); [ $# = 0 ] || redis-cli -h $host cluster replicate $4'
} >/dev/null
all_are_connected() { [ "$(on_all 'redis-cli -h $host cluster nodes' | grep -v fail | grep -c ' connected')" = $((replicas * replicas)) ]; }

move_leader() { redis "$1" cluster failover; }

# Redis starts no new election for a replica within four times cluster-node-timeout of its last one.
before_eviction() { sleep 60; }
