#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The hooks only read, so an update that fails or is called off leaves nothing switched off.
set -eu
# Pipes feed the loops. A here-string can need a writable /tmp, and Bash would skip the loop without one.
shopt -s lastpipe
echo "$NEOSET_PEERS" | read -ra peers
user=${OPENSEARCH_USERNAME:-admin}
password=${OPENSEARCH_PASSWORD:-${OPENSEARCH_INITIAL_ADMIN_PASSWORD:-}}
# Without a CA, a node is not verified. Then it gets the password only in the two cases of may_log_in_unverified.
trust=(--insecure)
[ -z "${OPENSEARCH_CA_FILE:-}" ] || trust=(--cacert "$OPENSEARCH_CA_FILE")

fail() { echo "$*"; exit 1; }
waiting() { echo "Waiting for $*"; return 1; }
# Passed through a pipe, because the node's process list shows arguments.
login() { [ -z "$password" ] || echo "header = \"Authorization: Basic $(printf %s "$user:$password" | base64 -w 0)\""; }

request() { # SCHEME HOST PATH [CURL-OPTION...]
  error=0
  body=$(login | curl -sS --config - --noproxy '*' --connect-timeout 10 --max-time 40 -w '%{http_code}' "${trust[@]}" "${@:4}" \
    --connect-to "::$2:" "$1://${OPENSEARCH_TLS_NAME:-$2}:${OPENSEARCH_HTTP_PORT:-9200}/$3" 2>&1) || error=$?
  status=${body: -3} body=${body%???} body=${body%$'\n'}
}

# The user has said that the nodes have no TLS, or they have the image's demo certificate, whose key is public. Either
# way, no check could tell a node from another server.
may_log_in_unverified() { # SCHEME HOST
  if [ "$1" = http ]; then
    [ "${OPENSEARCH_SCHEME:-}" = http ]
  elif [ "${DISABLE_INSTALL_DEMO_CONFIG:-}" != true ]; then
    # The image also leaves out the demo certificate if opensearch.yml has security settings.
    password='' request https "$2" '' --verbose
    [[ $error != 0 || $body =~ subject:[^$'\n']*CN\ ?=\ ?node-0\.example\.com ]]
  else
    return 1
  fi
}

request_unverified() { # HOST PATH
  local scheme=${OPENSEARCH_SCHEME:-https}
  password='' request "$scheme" "$@"
  # curl's error 35 is a failed handshake, as with a port that has no TLS.
  if [ "$error" = 35 ]; then
    scheme=http
    password='' request http "$@"
  fi
  # An anonymous user may not see every index. Only without TLS can the security plugin be off, so there the node must ask.
  [[ $error = 0 && -n $password && ($scheme = https || $status = 40[13]) ]] || return 0
  may_log_in_unverified "$scheme" "$1" ||
    fail "${1%%.*} needs the password, and cannot be verified. Set OPENSEARCH_CA_FILE in the hooks' env, or OPENSEARCH_SCHEME=http if the nodes have no TLS."
  # If the node went away before it showed its certificate, the caller tries again.
  [ "$error" != 0 ] || request "$scheme" "$@"
}

get() { # HOST PATH; sets $body
  if [ -n "${OPENSEARCH_CA_FILE:-}" ]; then request https "$@"; else request_unverified "$@"; fi
  case $error/$status in
    0/200) ;;
    0/40[13]) fail "${1%%.*} refuses the user $user (HTTP $status). Set OPENSEARCH_USERNAME and OPENSEARCH_PASSWORD in the hooks' env." ;;
    60/* | 77/*) fail "Cannot verify ${1%%.*}. Check OPENSEARCH_CA_FILE and OPENSEARCH_TLS_NAME. ${body%%$'\n'*}" ;;
    *) waiting "${1%%.*} to respond to ${2%%\?*}: ${body:0:300}" ;;
  esac
}

# Never asks NEOSET_POD, which may be running the release that is being rolled back.
ask_others() {
  for peer in "${peers[@]}"; do get "$peer" "$1" && return; done
  return 1
}

have_joined() { # HOST...; sets $manager
  local -A joined
  ask_others '_cat/nodes?h=cluster_manager,name' || return 1
  manager=
  echo "$body" | while read -r mark name; do
    joined[$name]=1
    [ "$mark" != '*' ] || manager=$name
  done
  # Two broken members must not hold back each other's repair. The peer's entry shows that nodes are named like pods.
  if [[ $NEOSET_HOOK = beforeUpdate && -z ${joined[$NEOSET_POD]:-} && -n ${joined[${peer%%.*}]:-} ]]; then
    echo "$NEOSET_POD is not in the cluster, so it can restart."
    exit 0
  fi
  for name in "${@%%.*}"; do
    [ -n "${joined[$name]:-}" ] || waiting "a node with the node.name $name to join" || return 1
  done
}

allocates_replicas() {
  ask_others '_cluster/settings?include_defaults&filter_path=*.cluster.routing.allocation.enable' || return 1
  # A transient value comes last in the response, and overrides a persistent one.
  value=${body##*\"enable\":\"} value=${value%%\"*}
  [ "${value,,}" = all ] ||
    fail "cluster.routing.allocation.enable is $value, so a restarted pod does not get its replicas back. Set it to all."
}

# Green may never come: a primary shard on an upgraded node gets no new replica on an older one.
shards_have_copies() {
  local -A here elsewhere replicated
  ask_others '_cat/shards?h=index,shard,prirep,state,node' || return 1
  echo "$body" | while read -r index number role state node _; do
    shard=$index/$number
    [ "$role" != r ] || replicated[$shard]=1
    if [ "$node" = "$NEOSET_POD" ]; then
      here[$shard]=1
    elif [[ $role = [pr] && ($state = STARTED || $state = RELOCATING) ]]; then
      elsewhere[$shard]=1
    fi
  done
  unreplicated=
  for shard in "${!here[@]}"; do
    [ -z "${elsewhere[$shard]:-}" ] || continue
    [ -z "${replicated[$shard]:-}" ] || waiting "another copy of the shard $shard. See _cluster/allocation/explain." || return 1
    unreplicated+=" $shard"
  done
}

has_recovered() {
  # The cluster manager first works off its queue, so a pause between two recoveries does not look like their end.
  get "$NEOSET_POD_HOST" '_cluster/health?wait_for_events=languid' || return 1
  [[ $body != *'"status":"green"'* ]] || return 0
  [[ $body = *'"status":"yellow"'* ]] || waiting "the primary shards: the cluster is red." || return 1
  for count in initializing_shards number_of_in_flight_fetch delayed_unassigned_shards; do
    [[ $body = *"\"$count\":0"* ]] || waiting "$count to reach 0" || return 1
  done
  allocates_replicas
}

if ((${#peers[@]} == 0)); then
  ((NEOSET_REPLICAS < 2)) || fail "The hooks cannot find the other members. Set spec.serviceName."
  echo "$NEOSET_POD has no other member to ask."
elif [ "$NEOSET_HOOK" = afterUpdate ]; then
  until have_joined "$NEOSET_POD" && has_recovered; do sleep 2; done
  echo "$NEOSET_POD has joined, and no shard is recovering."
else
  until have_joined "${peers[@]}" && allocates_replicas && shards_have_copies; do
    # A running hook holds back drains and an undo.
    ((SECONDS < 120)) || fail "Giving up until the next attempt."
    sleep 2
  done
  echo "The other members have joined, and $manager is the cluster manager."
  if [ "$manager" = "$NEOSET_POD" ] && [ "$NEOSET_MAY_POSTPONE" = true ]; then exit 75; fi
  [ -z "$unreplicated" ] || echo "These shards have number_of_replicas 0, and are unavailable during the restart:$unreplicated"
fi
