# A patch for `neosetctl adopt` and `convert`: Redis Cluster, from CloudPirates' chart redis with architecture=cluster.
# docs/reference/presets.md explains it. redis-cluster-values.yaml runs the same script in preStop.
spec:
  updateStrategy:
    podDisruptionBudget: redis # With the chart's pdb.enabled. --preset finds the name by itself.
  hooks:
    beforeUpdate:
      fromContainer: redis # It has the password, as REDISCLI_AUTH.
      postponeExitCode: 75
      command: &command
        - sh
        - -ec
        - | # generated from scripts/redis-cluster.sh
          pod=${NEOSET_POD_IP:-localhost} name=${NEOSET_POD:-This pod} port=${PRESET_REDIS_PORT:-6379}

          fail() { echo "$*" >&2; exit 1; }
          # A rollback waits for a running beforeUpdate, so that hook gives up early and is retried.
          await() {
            end=$(($(date +%s) + 120))
            until "$@"; do
              [ "$NEOSET_HOOK" = afterUpdate ] || [ "$(date +%s)" -lt "$end" ] || fail "Gave up waiting for $why."
              echo "Waiting for $why"
              sleep 1
            done
          }
          # shellcheck disable=SC2086 # a list of flags
          redis() { timeout 5 redis-cli -e $PRESET_REDIS_CLI_FLAGS -p "$port" -h "$@"; } # HOST COMMAND...
          # A line of CLUSTER NODES is "ID IP:PORT@BUS FLAGS PRIMARY PING PONG EPOCH LINK SLOTS...".
          addresses() { sed -n '/ connected/ { /fail[?, ]\|noaddr/! s/^[^ ]* \([^@]*\):[0-9]*@.*/\1/p; }'; }
          slots() { # HOST: whether this pod serves slots, as that member sees it
            nodes=$(redis "$1" cluster nodes) || return 1
            if [ -n "$(echo "$nodes" | sed -n "/,fail[, ]/d; /^$id .*connected [0-9]/p")" ]; then echo has; else echo 'has no'; fi
          }
          is_in_sync() { [ "$(redis "$1" role | sed -n 4p)" = connected ]; }

          # A NetworkPolicy or a mesh can admit a new pod late, and node by node. Until then, a healthy member would look broken.
          await_network() {
            end=$(($(date +%s) + 30))
            for host in $NEOSET_PEERS "$pod"; do
              while [ "$(date +%s)" -lt "$end" ]; do
                answer=$(redis "$host" ping 2>&1) || true
                case $answer in *PONG* | *AUTH* | *LOADING* | *MASTERDOWN*) break ;; esac
                echo "Waiting for a connection to $host: $answer"
                sleep 1
              done
            done
          }

          # Sets $guide to the first of these hosts that is in a cluster, and $view to its CLUSTER NODES.
          find_member() {
            answers=''
            for guide; do
              view=$(redis "$guide" cluster nodes 2>&1) || true
              case $view in *'AUTH failed'*) ;; *connected*connected*) return ;; esac
              answers="$answers $view"
            done
            case $answers in
            *'without any password'*) fail "A rollout cannot turn a password on. Roll back, or set it on the running members first." ;;
            *NOAUTH* | *WRONGPASS*) fail "Redis refuses the password in REDISCLI_AUTH. Roll back, or set it on the running members first." ;;
            *'support disabled'* | *myself*) fail "$name is in no Redis Cluster. This preset needs architecture=cluster." ;;
            *) fail "Redis does not answer on port $port. Check your NetworkPolicies, and the variables for the port and TLS.$answers" ;;
            esac
          }
          # Every other member serves, and knows whether this pod has slots. It votes in the next switchover.
          others_agree() {
            why="$guide to be connected to every other member"
            mine=$(slots "$guide") && view=$(redis "$guide" cluster nodes) || return 1
            # A member's own line can have an address from before its restart.
            others=$(echo "$view" | sed "/^$id /d; /myself/d")
            [ "$(echo "$others" | addresses | wc -l)" = "$(echo "$others" | wc -l)" ] || return 1
            for host in "$guide" $(echo "$others" | addresses); do
              why="$host to serve, and to see that $name $mine slots"
              case $(redis "$host" cluster info) in *cluster_state:ok*) ;; *) return 1 ;; esac
              [ "$(slots "$host")" = "$mine" ] || return 1
            done
          }
          has_data() { why="$name to copy its primary's data"; [ "$(redis "$pod" role | sed -n 1p)" = master ] || is_in_sync "$pod"; }
          find_replica() {
            why="a replica of $name that is in sync"
            replicas=$(redis "$guide" cluster replicas "$id") || fail "$name is no primary any more, or $guide does not answer."
            [ -n "$replicas" ] || fail "$name has no replica that could take over. Set clusterReplicaCount to 1 or more."
            for replica in $(echo "$replicas" | sed "/myself/ s/ [^ ]*@/ $guide:$port@/" | addresses); do
              ! is_in_sync "$replica" || return 0
            done
            return 1
          }
          # The primary holds writes until the replica has them all. Redis gives up after 5 s.
          switch_over() {
            echo "$name is a primary: switching over"
            redis "$replica" cluster failover
            for _ in 1 2 3 4 5 6 7 8; do
              sleep 1
              [ "$(slots "$guide")" != 'has no' ] || return 0
            done
            fail "$replica did not take over. $name is still the primary."
          }

          case ${NEOSET_HOOK:-preStop} in
          beforeUpdate)
            await_network
            # This pod comes last, because it may be the one to repair.
            # shellcheck disable=SC2086 # a list of hosts
            find_member $NEOSET_PEERS "$pod"
            id=$(redis "$pod" cluster myid) || id=$(echo "$view" | sed -n "/myself/d; s/ $pod:.* connected.*//p" | head -n 1)
            mine=$(slots "$guide")
            [ "$mine/$NEOSET_MAY_POSTPONE" != has/true ] || exit 75
            if [ "$mine" != has ] && [ "$(slots "$pod")" != has ] && ! is_in_sync "$pod"; then
              echo "$name is no working replica: nothing depends on it"
              exit 0
            fi
            await others_agree
            [ "$mine" = has ] || exit 0
            await find_replica
            switch_over
            await others_agree
            ;;
          afterUpdate)
            # A pod can be Ready while it still loads its data.
            await has_data
            find_member "$pod"
            id=$(redis "$pod" cluster myid)
            await others_agree
            ;;
          preStop)
            guide=$pod id=$(redis "$pod" cluster myid)
            [ "$(slots "$pod")" = has ] || exit 0
            find_replica || fail "No replica is in sync."
            switch_over
            ;;
          esac
    afterUpdate:
      fromContainer: redis
      afterReplacement: true
      command: *command
