#!/bin/sh -e
# SPDX-License-Identifier: Apache-2.0
[ "$NEOSET_REPLICAS" != 1 ] || exit 0
pod=$NEOSET_POD_IP name=$NEOSET_POD peers=$NEOSET_PEERS
redis_port=${PRESET_REDIS_PORT:-6379} sentinel_port=${PRESET_SENTINEL_PORT:-26379}

fail() { echo "$*" >&2; exit 1; }
within() { now=$(date +%s); [ "$now" -lt "${deadline:=$((now + $1))}" ]; } # SECONDS since the first call without $deadline
# A rollback waits for a running beforeUpdate, so that hook gives up early and is retried.
await() {
  deadline=''
  until "$@"; do
    within 120 || fail "Gave up waiting for $why."
    echo "Waiting for $why"
    sleep 1
  done
}
cli() ( # PASSWORD PORT HOST COMMAND...
  [ -z "$1" ] || export REDISCLI_AUTH="$1"
  port=$2 host=$3
  shift 3
  # shellcheck disable=SC2086 # a list of flags
  exec timeout 5 redis-cli -e $PRESET_REDIS_CLI_FLAGS -h "$host" -p "$port" "$@"
)
redis() { cli "$AUTH" "$redis_port" "$@"; }
sentinel() { cli "$SENTINELAUTH" "$sentinel_port" "$@"; }
# ROLE gives "master OFFSET ..." or "slave PRIMARY PORT STATE OFFSET", one word a line.
role() { redis "$1" role | sed -n "${2:-1}p"; } # HOST [LINE]
info() { redis "$1" info | sed -n "s/^$2:\([0-9a-z]*\).*/\1/p"; } # HOST KEY
field() { while read -r key && read -r value; do [ "$key" != "$1" ] || echo "$value"; done; }
view() { sentinel "$1" sentinel master "$group" | field "$2"; } # HOST KEY: of the primary, as that Sentinel sees it
# Other flags do not matter. After a failover, Valkey leaves master_down on healthy Sentinels.
healthy() { # HOST replicas|sentinels: their addresses, as IP/PORT
  sentinel "$1" sentinel "$2" "$group" | while read -r key && read -r value; do
    case $key/$value in
    ip/*) ip=$value ;;
    port/*) address=$ip/$value ;;
    flags/*s_down* | flags/*disconnected*) ;;
    flags/*) echo "$address" ;;
    esac
  done
}
reported_roles() { # HOST: what the replicas that are up last told that Sentinel
  sentinel "$1" sentinel replicas "$group" | while read -r key && read -r value; do
    case $key/$flags in flags/*) flags=$value ;; */*s_down*) ;; role-reported/*) echo "$value" ;; esac
  done
}

# A NetworkPolicy or a mesh can admit a new pod late, and node by node. Until then, a healthy member would look broken.
await_network() {
  end=$(($(date +%s) + 30))
  for host in $peers "$pod"; do
    while [ "$(date +%s)" -lt "$end" ]; do
      answer=$(redis "$host" ping 2>&1) || true
      case $answer in *PONG* | *AUTH* | *LOADING* | *MASTERDOWN*) break ;; esac
      echo "Waiting for a connection to $host: $answer"
      sleep 1
    done
  done
}

# Sets $group from the first member that answers. This pod comes last, because it may be the one to repair.
find_group() {
  answers=''
  for host in $peers "$pod"; do
    answer=$(sentinel "$host" ping 2>&1 && redis "$host" ping 2>&1) || true
    answers="$answers $answer"
    case $answer in PONG?PONG) group=$(sentinel "$host" sentinel masters | field name); return ;; esac
  done
  case $answers in
  *'without any password'*) fail "A rollout cannot turn a password on. Roll back, or set it on the running members first." ;;
  *NOAUTH* | *WRONGPASS*) fail "Every member refuses the password. Roll back, or set it on the running members first." ;;
  *) fail "No member answers on ports $redis_port and $sentinel_port. Check your NetworkPolicies, and the variables for ports and TLS.$answers" ;;
  esac
}
# Sets $id to the primary that most Sentinels name, and $guide to one of those. A member has several addresses, but one ID.
find_majority() {
  votes=$(for host in $peers "$pod"; do view "$host" runid; done)
  for guide in $peers; do
    id=$(view "$guide" runid)
    [ $((2 * $(echo "$votes" | sed -n "/^$id\$/p" | wc -w))) -le "$(echo "$votes" | wc -l)" ] || return 0
  done
  return 1
}
find_primary() {
  why="most Sentinels to name a primary that answers"
  find_majority || return 1
  for primary in $peers "$pod"; do
    [ "$(info "$primary" run_id)" != "$id" ] || [ "$(role "$primary")" != master ] || return 0
  done
  return 1
}
follows() { [ "$(role "$1" 4)" = connected ] && [ "$(info "$1" master_replid)" = "$(info "$primary" master_replid)" ]; }
others_are_settled() {
  find_primary || return 1
  for host in $peers; do
    why="the Sentinel at $host to agree on $primary"
    [ "$(view "$host" runid) $(view "$host" flags)" = "$id master" ] || return 1
    why="$host to follow $primary"
    [ "$host" = "$primary" ] || follows "$host" || return 1
  done
  [ "$primary" = "$pod" ] || return 0
  # A Sentinel asks for roles every 10 s. If a replica was a primary last time, that Sentinel would undo its promotion.
  for host in $peers "$pod"; do
    why="the Sentinel at $host to see that the former primary is a replica"
    case $(reported_roles "$host") in *master*) return 1 ;; esac
  done
  why="the Sentinel at $guide to see every replica" replicas=$(healthy "$guide" replicas)
  [ "$(echo "$replicas" | wc -w)" -ge "$(echo "$peers" | wc -w)" ]
}

# A pause ends by itself if this script is killed. Clients wait for these commands, so they are few.
give_up() { redis "$pod" client unpause; fail "$* $name is still the primary, and writes have resumed."; }
# shellcheck disable=SC2046 # the words of ROLE
pause_and_compare() {
  set -- $(printf '%s\n' 'client pause 30000 write' role | redis "$pod")
  [ "$1 $2" = 'OK master' ] || give_up "CLIENT PAUSE WRITE failed. It needs Redis 6.2 or later."
  offset=$3
  for host in $replicas; do
    set -- $(redis "${host%/*}" role)
    [ "$1" = slave ] && [ "$5" -ge "$offset" ] || return 1
  done
}
find_promoted() {
  for promoted in $replicas; do [ "$(role "${promoted%/*}" 2>/dev/null)" != master ] || return 0; done
  return 1
}
# A plain failover loses writes, because the old primary accepts them after a replica is promoted.
# Only the primary is paused: a paused replica that gets a new primary can stop applying writes.
pause_and_fail_over() {
  deadline=''
  until pause_and_compare; do within 3 || give_up "The replica ${host%/*} has not reached offset $offset."; done
  # Writes resume only if no failover can follow. A Sentinel that did not answer may still run it.
  answer=$(sentinel "$guide" sentinel failover "$group" 2>&1) || true
  case $answer in NOGOODSLAVE* | ERR*) give_up "Sentinel refused the failover: $answer. Check replica-priority." ;; esac
  deadline=''
  until find_promoted; do
    case $(view "$guide" flags) in
    *failover_in_progress*) deadline=''; redis "$pod" client pause 30000 write >/dev/null ;;
    master) find_promoted || give_up "Sentinel promoted no replica." ;;
    *) within 15 || fail "The Sentinel at $guide reports no failover. The pause of writes ends by itself." ;;
    esac
    sleep 0.05
  done
  # Sentinel would demote the old primary only seconds later. Closed connections make clients ask Sentinel again.
  # The port is the one that Sentinel knows, because replication may use TLS while this script does not.
  redis "$pod" replicaof "${promoted%/*}" "${promoted#*/}"
  printf '%s\n' 'client kill type normal' 'client unpause' | redis "$pod"
  # Otherwise the container would restart as a second primary.
  redis "$pod" config rewrite
}

await_network
find_group
[ -n "$peers" ] || peers=$(healthy "$pod" sentinels | sed 's|/.*||') # without a serviceName
await find_primary
[ "$primary/$NEOSET_MAY_POSTPONE" != "$pod/true" ] || exit 75
[ "$primary" = "$pod" ] || follows "$pod" || { echo "$name is no working replica: nothing depends on it"; exit 0; }
await others_are_settled
[ "$primary" = "$pod" ] || exit 0

echo "$name is the primary: switching over"
# Valkey 9 holds the writes by itself.
answer=$(sentinel "$guide" sentinel failover "$group" coordinated 2>&1) || true
case $answer in
OK) ;;
*[Ww]'rong number of arguments'*) pause_and_fail_over ;;
*) fail "Sentinel refused the failover: $answer" ;;
esac
await others_are_settled
[ "$primary" != "$pod" ] || fail "Sentinel promoted no replica. $name is still the primary."
