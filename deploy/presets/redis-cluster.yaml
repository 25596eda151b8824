# A patch for `neosetctl adopt` and `convert`: Redis Cluster, from CloudPirates' chart redis with architecture=cluster.
# Copy it, and check the lines marked EDIT. docs/preset-redis-cluster.md explains it.
spec:
  hooks:
    beforeUpdate: &hook
      timeoutSeconds: 600
      template:
        spec:
          automountServiceAccountToken: false
          securityContext: {runAsNonRoot: true, runAsUser: 999, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: switchover
              image: docker.io/redis:8.8.0 # EDIT: any image with sh and redis-cli
              securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
              env:
                - name: REDISCLI_AUTH
                  valueFrom:
                    secretKeyRef: {name: redis, key: redis-password, optional: true} # EDIT: the chart's Secret
              command: [sh, -ec]
              args:
                - |
                  pod=$NEOSET_POD_IP

                  fail() { echo "$*" >&2; exit 1; }
                  redis() { timeout 5 redis-cli -e -h "$@"; } # HOST COMMAND...
                  # It fails before timeoutSeconds, because a hook that times out leaves no log.
                  end=$(($(date +%s) + 540))
                  await() {
                    until "$@"; do
                      [ "$(date +%s)" -lt "$end" ] || fail "Gave up waiting for $why."
                      echo "Waiting for $why"
                      sleep 1
                    done
                  }
                  # A line of CLUSTER NODES is "ID IP:PORT@BUS FLAGS PRIMARY PING PONG EPOCH LINK SLOTS...".
                  addresses() { sed -n '/ connected/ { /fail[?, ]\|noaddr/! s/^[^ ]* \([^@]*\):[0-9]*@.*/\1/p; }'; }
                  has_slots() { [ -n "$(redis "$1" cluster nodes | sed -n "/^$id .*connected [0-9]/p")" ]; } # HOST: in its view
                  is_in_sync() { [ "$(redis "$1" role | sed -n 4p)" = connected ]; }

                  # Every other member serves, and knows whether this pod has slots. It votes in the next switchover.
                  others_agree() {
                    mine=$(has_slots "$pod" && echo has || echo "has no") count=1
                    for host in $(redis "$pod" cluster nodes | sed '/myself/d' | addresses); do
                      why="$host to serve, and to see that $NEOSET_POD $mine slots"
                      case $(redis "$host" cluster info) in *cluster_state:ok*) ;; *) return 1 ;; esac
                      [ "$(has_slots "$host" && echo has || echo "has no")" = "$mine" ] || return 1
                      count=$((count + 1))
                    done
                    members=$(redis "$pod" cluster nodes | sed -n '$=') why="all $members members to be connected"
                    [ "$count" = "$members" ]
                  }
                  has_rejoined() { why="$NEOSET_POD to copy its primary's data"; [ "$(redis "$pod" role | sed -n 1p)" = master ] || is_in_sync "$pod"; }
                  is_replica() { why="$replica to take over"; [ "$(redis "$pod" role | sed -n 1p)" = slave ]; }
                  find_replica() {
                    why="a replica of $NEOSET_POD that is in sync"
                    for replica in $(redis "$pod" cluster replicas "$id" | addresses); do ! is_in_sync "$replica" || return 0; done
                    return 1
                  }

                  if [ "$NEOSET_HOOK" = afterUpdate ]; then
                    # A pod can be Ready while it still loads its data.
                    await has_rejoined
                  fi
                  id=$(redis "$pod" cluster myid) || fail "$NEOSET_POD does not answer. Check the hook's Secret and your NetworkPolicies."
                  await others_agree
                  [ "$NEOSET_HOOK" = beforeUpdate ] || exit 0
                  case $(redis "$pod" cluster nodes | sed -n '/myself/p') in
                  *myself,master*connected\ [0-9]*) echo "$NEOSET_POD is a primary: switching over" ;;
                  *myself*) exit 0 ;;
                  *) fail "$NEOSET_POD did not tell its role." ;;
                  esac

                  # The primary holds writes until the replica has them all. Redis gives up after 5 s.
                  await find_replica
                  redis "$replica" cluster failover
                  for _ in 1 2 3 4 5 6 7 8 9 10; do is_replica || sleep 1; done
                  is_replica || fail "$replica did not take over. $NEOSET_POD is still the primary."
                  await others_agree
    afterUpdate: *hook
