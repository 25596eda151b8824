#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The cases of ../scripts for Redis and Valkey.
# shellcheck disable=SC2034,SC2154 # the variables of ../scripts

use_redis() { # VERSION
    PATH=$cache/redis-$1/bin:$PATH
}
redis() { redis-cli -e -h "127.0.0.$1" "${@:2}"; }
redis_says() { [[ $(redis "${@:2}") =~ $1 ]]; } # REGEX MEMBER COMMAND...
role() { redis "$1" role | sed -n 1p; }

# Adds lines to the configuration of redis-N or sentinel-N, and starts it again. With $tls, a TLS port is open too.
restart() { # NAME LINE...
    local flags=() port=6379
    [[ $1 == redis-* ]] || flags=(--sentinel) port=26379
    end_process "$1" 0
    mkdir -p "$E2E_STATE/$1"
    printf '%s\n' "dir $E2E_STATE/$1" "bind 127.0.0.${1#*-}" 'protected-mode no' "${@:2}" >>"$E2E_STATE/$1/conf"
    [ -z "${tls:-}" ] || printf 'tls-%s\n' "port $((port + 6))" {replication,cluster}' yes' \
        {cert,key,ca-cert}"-file $E2E_STATE/tls.pem" >>"$E2E_STATE/$1/conf"
    on_exit end_process "$1" 0
    start_process "$1" redis-server "$E2E_STATE/$1/conf" "${flags[@]}"
    eventually redis-cli -h "127.0.0.${1#*-}" -p "$port" ping
}

start_sentinels() { # [NAME of the primary, which is member 1] [SENTINEL_LINE...]
    local n primary="${1:-127.0.0.1} ${replication_port:-6379}"
    preset=redis-sentinel members=3
    for n in 1 2 3; do
        restart "redis-$n" 'repl-diskless-sync no' "replica-announce-ip 127.0.0.$n" "$([ $n = 1 ] || echo "replicaof $primary")"
    done
    for n in 2 3; do eventually redis_says connected $n role; done
    for n in 1 2 3; do restart "sentinel-$n" "${@:2}" "sentinel announce-ip 127.0.0.$n" "sentinel monitor db $primary 2"; done
    for n in 1 2 3; do eventually redis_says 'status=ok.*slaves=2,sentinels=3' $n -p 26379 info sentinel; done
}

start_shards() { # REPLICAS of each of three primaries
    local n
    preset=redis-cluster members=$((3 + 3 * $1))
    for n in $(seq $members); do restart "redis-$n" 'repl-diskless-sync no' 'cluster-enabled yes' "cluster-announce-ip 127.0.0.$n"; done
    # shellcheck disable=SC2046,SC2086 # lists of flags and addresses
    redis-cli ${tls:-} --cluster create $(seq -f "127.0.0.%g:${replication_port:-6379}" $members) \
        --cluster-replicas "$1" --cluster-yes >/dev/null
    for n in $(seq $members); do eventually redis_says cluster_state:ok "$n" cluster info; done
    for n in $(seq 4 $members); do eventually redis_says connected "$n" role; done
    for n in $(seq $members); do eventually redis_says "(slave.*){$((3 * $1))}" "$n" cluster nodes; done
}

expect_saved_switchover() {
    ends 0 '' "$members" NEOSET_MAY_POSTPONE=true
    ends 75 '' 1 NEOSET_MAY_POSTPONE=true
    is "a postponed pod's role" master "$(role 1)"
    ends 0 'switching over' 1
    restart redis-1
    is "the former primary's role after a restart" slave "$(role 1)"
}
case_sentinel_redis_6() { use_redis 6.2.6; start_sentinels; expect_saved_switchover; }
case_sentinel_valkey() {
    local program
    for program in server cli; do ln -s "$cache/valkey-9.1.0/bin/valkey-$program" "$E2E_STATE/redis-$program"; done
    PATH=$E2E_STATE:$PATH
    start_sentinels
    expect_saved_switchover
}
case_sentinel_resolves_names() { start_sentinels localhost 'sentinel resolve-hostnames yes'; expect_saved_switchover; }
case_sentinel_announces_names() {
    start_sentinels localhost 'sentinel resolve-hostnames yes' 'sentinel announce-hostnames yes'
    expect_saved_switchover
}

use_tls() {
    local file=$E2E_STATE/tls.pem
    create_certificate
    tls="--tls --cacert $file --cert $file --key $file" replication_port=6385
}
case_sentinel_tls_beside_plain() {
    use_tls
    start_sentinels
    ends 0 'switching over' 1
    is "the port that the former primary copies from" 6385 "$(redis 1 role | sed -n 3p)"
    eventually redis_says connected 1 role
}
expect_switchover_through_tls() {
    refuse --append --match multiport --dports 6379,26379
    ends 0 'switching over' 1 PRESET_REDIS_PORT=6385 PRESET_SENTINEL_PORT=26385 "PRESET_REDIS_CLI_FLAGS=$tls"
    iptables --flush
    is "the former primary's role" slave "$(role 1)"
}
case_sentinel_tls_only() { use_tls; start_sentinels; expect_switchover_through_tls; }
case_cluster_tls_only() { use_tls; start_shards 1; expect_switchover_through_tls; }

# The last member admits the hook after the others do, and must not be taken for broken.
expect_wait_for_network() {
    refuse --append
    refuse --append --destination "127.0.0.$members"
    start_script "$members"
    eventually grep -q 'connection to 127.0.0.1' "$E2E_STATE/out"
    refuse --delete
    eventually grep -q "connection to 127.0.0.$members" "$E2E_STATE/out"
    iptables --flush
    wait $!
    is "what else the hook says" '' "$(sed /^Waiting/d "$E2E_STATE/out")"
}
case_sentinel_late_network() { start_sentinels; expect_wait_for_network; }
case_cluster_late_network() { start_shards 1; expect_wait_for_network; }

# Redis 7.0 can freeze a replica that is paused while it gets a new primary.
case_sentinel_replicas_keep_applying() {
    local n
    start_sentinels
    ends 0 'switching over' 1
    for n in 2 3; do
        is "the pauses of replica $n" '' "$(redis $n info commandstats | sed -n '/client|pause/p')"
        [ "$(role $n)" != master ] || redis $n set after switchover
    done
    for n in 1 2 3; do eventually redis_says switchover $n get after; done
}

case_sentinel_broken_replicas() {
    start_sentinels
    restart redis-3 'requirepass new' 'masterauth new'
    ends 0 'no working replica' 3
    waits_for '127.0.0.3 to follow' 2
    restart redis-2 'masterauth new'
    ends 0 'no working replica' 2
    waits_for '127.0.0.2 to follow' 1
}

# The first peer and its Sentinel take it for the primary.
case_sentinel_split_brain() {
    start_sentinels
    redis 2 -p 26379 sentinel remove db
    redis 2 replicaof no one
    redis 2 -p 26379 sentinel monitor db 127.0.0.2 6379 2
    ends 75 '' 1 NEOSET_MAY_POSTPONE=true
    waits_for 'the Sentinel at 127.0.0.2' 1
}

# Such a Sentinel makes the promoted replica follow the old primary again, and then no primary is left.
case_sentinel_remembers_a_former_primary() {
    local n
    start_sentinels
    for n in 3 1; do
        redis $n -p 26379 sentinel debug info-period 100
        redis 2 replicaof no one
        eventually redis_says role-reported.master $n -p 26379 sentinel replicas db
        redis $n -p 26379 sentinel debug info-period 600000
        redis 2 replicaof 127.0.0.1 6379
        waits_for "the Sentinel at 127.0.0.$n to see that the former primary" 1
        is "the role of the primary while Sentinel $n is behind" master "$(role 1)"
        redis $n -p 26379 sentinel debug info-period 100
    done
    ends 0 'switching over' 1
}

case_sentinel_settings() {
    local n
    start_sentinels
    ends 1 'cannot turn a password on' 3 AUTH=new
    for n in 2 3; do redis $n config set replica-priority 0; done
    eventually redis_says 'slave-priority.0.*slave-priority.0' 2 -p 26379 sentinel replicas db
    ends 1 'replica-priority.*writes have resumed' 1
    is "a write after the refusal" OK "$(redis 1 set a 1)"
    for n in 1 2 3; do end_process "sentinel-$n" 0; done
    ends 1 'No member answers.*TLS' 3
}

# Runs shell code in place of redis-cli's plain SENTINEL FAILOVER.
intercept_failover() {
    printf '#!/bin/sh\nreal=%s\ncase $* in *"failover db") %s ;; *) exec $real "$@" ;; esac\n' "$(command -v redis-cli)" "$1" >"$E2E_STATE/redis-cli"
    chmod +x "$E2E_STATE/redis-cli"
    PATH=$E2E_STATE:$PATH
}
case_sentinel_response_is_lost() {
    start_sentinels
    intercept_failover '$real "$@" >/dev/null; exit 1'
    ends 0 'switching over' 1
    is "the former primary's role" slave "$(role 1)"
}
case_sentinel_dies_in_failover() {
    start_sentinels
    intercept_failover "kill -KILL $(process_pid sentinel-2); echo OK"
    ends 1 'ends by itself' 1
}

case_cluster_broken_members() {
    start_shards 1
    ends 75 '' 1 NEOSET_MAY_POSTPONE=true
    ends 1 'cannot turn a password on' 6 REDISCLI_AUTH=new
    redis 1 config set requirepass new
    ends 0 'switching over' 1
    REDISCLI_AUTH=new redis 1 config set requirepass ''
    is "the role of a primary that refused the hook" slave "$(role 1)"
    restart redis-6 'cluster-enabled no'
    ends 0 'no working replica' 6
    ends 1 'in no Redis Cluster' 6 NEOSET_HOOK=afterUpdate
    waits_for '127.0.0.[0-9] to' 2
}

case_cluster_redis_6() { use_redis 6.2.6; start_shards 1; expect_saved_switchover; }

case_cluster_without_replicas() {
    start_shards 0
    ends 1 clusterReplicaCount 1
    ends 1 clusterReplicaCount 1 NEOSET_HOOK= NEOSET_PEERS= NEOSET_REPLICAS= NEOSET_MAY_POSTPONE= # as in preStop
}
