#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2034,SC2154 # the variables of ../lib.sh

# shellcheck source=../redis/common.sh
. tests/e2e/presets/redis/common.sh
chart=redis-ha bench_events=rollout
skip[eviction]="It has no preStop. tests/e2e/presets/drains has its evictions."
[ -z "${CHARTS:-}" ] || set=redis-ha-server

# In the broken release, Redis accepts connections but cannot copy the primary, and Sentinel is on another port.
manifest() {
    own_manifest tests/e2e/presets/redis-sentinel/manifest.yaml '
        if $broken != "" then .containers[0].command += ["--masteruser", "nobody"] | .containers[1].command += ["--port", "26380"] end'
}

chart_manifest() {
    sed -n '/^## redis-sentinel/,/^## /p' deploy/docs/reference/presets.md | sed -n '/^```yaml/,/^```$/{/^```/!p}' >"$state/values.yaml"
    render_chart redis-ha --set "image.repository=${image%:*},image.tag=${image#*:},hardAntiAffinity=false,persistentVolume.size=1Gi" \
        ${password:+--set auth=true,redisPassword=test-password,sentinel.auth=true,sentinel.password=test-sentinel} \
        ${webhook:+--values "$state/values.yaml"}
}

sentinel() { k exec "$1" -c sentinel -- env ${password:+REDISCLI_AUTH=test-sentinel} timeout 10 redis-cli -e -p 26379 "${@:2}"; }

is_healthy() {
    local leader address pod offset
    leader=$(leaders)
    offset=$(redis "$leader" role | sed -n 2p)
    [ "$(redis "$leader" info replication | grep -c state=online)" = 2 ] || return 1
    address=$(get "service/redis-ha-announce-${leader##*-}" .spec.clusterIP)
    for pod in $(members); do
        [[ $(sentinel "$pod" info sentinel) == *"status=ok,address=$address:6379,slaves=2,sentinels=3"* ]] || return 1
        [ "$pod" = "$leader" ] || [ "$(redis "$pod" role | sed -n 5p)" -ge "$offset" ] || return 1
    done
}

move_leader() {
    redis "$1" config set replica-priority 1
    eventually knows_priority "$1"
    eventually sentinel "$1" sentinel failover mymaster
    eventually prints "$1" leaders
    redis "$1" config set replica-priority 100
    redis "$1" config rewrite
}
knows_priority() { [[ $(sentinel "$1" sentinel replicas mymaster | xargs) == *'slave-priority 1 '* ]]; }

# The manual says to stop the clients: pod 0 comes back as the primary, without what the others took after it had stopped.
before_delete_all() { redis "$(leaders)" client pause 60000 write; }

nothing_is_switched_off() { expect OK redis "$(leaders)" set unpaused yes; }
