# A patch for `neosetctl adopt` and `convert`: Redis or Valkey with Sentinel, from the chart redis-ha.
# Copy it, and check the lines marked EDIT. docs/preset-redis-sentinel.md explains it.
spec:
  hooks:
    beforeUpdate:
      timeoutSeconds: 300
      template:
        spec:
          automountServiceAccountToken: false
          securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: switchover
              image: public.ecr.aws/docker/library/redis:8.8.0-alpine # EDIT: any image with sh and redis-cli
              securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
              env:
                - name: REDIS_PASSWORD
                  valueFrom:
                    secretKeyRef: {name: redis-ha, key: auth, optional: true} # EDIT: with auth=true
                - name: SENTINEL_PASSWORD
                  valueFrom:
                    secretKeyRef: {name: redis-ha-sentinel, key: sentinel-password, optional: true} # EDIT: with sentinel.auth=true
              command: [sh, -ec]
              args:
                - |
                  [ "$NEOSET_REPLICAS" != 1 ] || exit 0
                  pod=$NEOSET_POD_IP

                  fail() { echo "$*" >&2; exit 1; }
                  cli() ( # PASSWORD PORT HOST COMMAND...
                    [ -z "$1" ] || export REDISCLI_AUTH="$1"
                    port=$2 host=$3
                    shift 3
                    exec timeout 5 redis-cli -e -h "$host" -p "$port" "$@"
                  )
                  redis() { cli "$REDIS_PASSWORD" 6379 "$@"; }
                  sentinel() { cli "$SENTINEL_PASSWORD" 26379 "$@"; }
                  # ROLE gives "master OFFSET ..." or "slave PRIMARY PORT STATE OFFSET", one word a line.
                  role() { redis "$1" role | sed -n "${2:-1}p"; } # HOST [LINE]
                  field() { while read -r key && read -r value; do [ "$key" != "$1" ] || echo "$value"; done; }
                  # Other flags do not matter. After a failover, Valkey leaves master_down on healthy Sentinels.
                  healthy() { # replicas|sentinels: their addresses
                    sentinel "$pod" sentinel "$1" "$group" | while read -r key && read -r value; do
                      case $key/$value in ip/*) ip=$value ;; flags/*s_down* | flags/*disconnected*) ;; flags/*) echo "$ip" ;; esac
                    done
                  }

                  # Every Sentinel names the same primary, and every other replica follows it. Sets $replicas.
                  is_settled() {
                    primary=$(sentinel "$pod" sentinel master "$group" | field ip) replicas='' count=0
                    for host in "$pod" $(healthy sentinels); do
                      view=$(sentinel "$host" sentinel master "$group") why="the Sentinel at $host to agree on $primary"
                      [ "$(echo "$view" | field ip) $(echo "$view" | field flags)" = "$primary master" ] || return 1
                      count=$((count + 1))
                    done
                    why="$NEOSET_REPLICAS healthy Sentinels"
                    [ "$count" -ge "$NEOSET_REPLICAS" ] || return 1
                    count=1
                    # A broken replica must not block its own repair.
                    case $(role "$pod" 4) in connect | connecting | handshake) count=2 ;; esac
                    for host in $(healthy replicas); do
                      replicas="$replicas $host"
                      [ "$(role "$host" 2) $(role "$host" 4)" != "$primary connected" ] || count=$((count + 1))
                    done
                    why="every replica to follow $primary"
                    [ "$count" -ge "$NEOSET_REPLICAS" ]
                  }
                  # It fails before timeoutSeconds, because a hook that times out leaves no log.
                  settle() {
                    end=$(($(date +%s) + 120))
                    until is_settled; do
                      [ "$(date +%s)" -lt "$end" ] || fail "Gave up waiting for $why."
                      echo "Waiting for $why"
                      sleep 1
                    done
                  }

                  # A pause ends by itself if this pod is killed. Clients wait for these commands, so they are few.
                  pause='client pause 30000 write'
                  give_up() { redis "$pod" client unpause; fail "$* Writes have resumed on $NEOSET_POD."; }
                  pause_and_compare() {
                    set -- $(printf '%s\n' "$pause" role | redis "$pod")
                    [ "$1 $2" = 'OK master' ] || return 1
                    offset=$3
                    for host in $replicas; do
                      set -- $(redis "$host" role)
                      [ "$1" = slave ] && [ "$5" -ge "$offset" ] || return 1
                    done
                  }
                  find_promoted() {
                    for promoted in $replicas; do [ "$(role "$promoted" 2>/dev/null)" != master ] || return 0; done
                    return 1
                  }

                  redis "$pod" role >/dev/null && masters=$(sentinel "$pod" sentinel masters) ||
                    fail "$NEOSET_POD does not answer. Check the hook's Secrets and your NetworkPolicies."
                  group=$(echo "$masters" | field name)
                  settle
                  case $(role "$pod") in
                  slave) exit 0 ;;
                  master) echo "$NEOSET_POD is the primary: switching over" ;;
                  *) fail "$NEOSET_POD did not tell its role." ;;
                  esac

                  # Valkey 9 holds the writes by itself.
                  answer=$(sentinel "$pod" sentinel failover "$group" coordinated 2>&1) || true
                  case $answer in
                  OK)
                    settle
                    [ "$(role "$pod")" = slave ] || fail "Sentinel promoted no replica. $NEOSET_POD is still the primary."
                    exit 0
                    ;;
                  *'wrong number of arguments'*) echo "This Sentinel has no coordinated failover: pausing writes" ;;
                  *) fail "Sentinel refused the failover: $answer" ;;
                  esac

                  # A plain failover loses writes, because the old primary accepts them after a replica is promoted.
                  until pause_and_compare; do
                    now=$(date +%s)
                    [ "$now" -lt "${deadline:=$((now + 3))}" ] || give_up "A replica lags behind."
                  done
                  # Once a replica has answered its INFO, Sentinel asks again only after 1 s. While the answer is late, it
                  # keeps asking, so it sees the promotion as soon as this short pause ends.
                  for host in $replicas; do redis "$host" client pause 400 >/dev/null || true; done
                  sentinel "$pod" sentinel failover "$group" || give_up "Sentinel refused the failover."
                  until find_promoted; do
                    redis "$pod" $pause >/dev/null
                    [ "$(sentinel "$pod" sentinel master "$group" | field flags)" != master ] || find_promoted ||
                      give_up "Sentinel promoted no replica."
                    sleep 0.05
                  done
                  # Sentinel would demote the old primary only seconds later. Closed connections make clients ask Sentinel again.
                  redis "$pod" replicaof "$promoted" 6379
                  printf '%s\n' 'client kill type normal' 'client unpause' | redis "$pod"
                  settle
