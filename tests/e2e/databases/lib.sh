#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs deploy/examples on the real node. Source it from the top of the tree. $db is redis or postgres, $kind is neoset
# or statefulset, and each installation has its own namespace, $ns.

. tests/e2e/lib/test.sh
db=redis kind=neoset

# A filter for install_example. The StatefulSet has the same pods, which hand over when they are stopped.
# minReadySeconds stands in for afterUpdate.
# shellcheck disable=SC2034 # for the scripts that source this
as_statefulset='.apiVersion = "apps/v1" | .kind = "StatefulSet" | del(.spec.hooks, .spec.updateStrategy) | .spec.minReadySeconds = 5'

start_databases() { # DATABASE...
    local name archives
    node_may_run || exit 77
    tools/deps databases
    NEOSET_E2E_SCHEDULER=1 NEOSET_E2E_SERVICES=1 start_real_cluster "${nodes:-1}"
    for name; do
        archives=$(tests/e2e/databases/images "$name")
        # shellcheck disable=SC2086 # a list of paths
        import_images $archives
    done
    install_neoset
    start_controller
}

# The directory belongs to root, as a new cloud volume does. Without NODE, every node can mount it.
create_volume() { # NAME CLASS [NODE]
    local nodes='operator: Exists'
    [ -z "${3:-}" ] || nodes="operator: In, values: [$3]"
    mkdir -m 0755 "$state/$1"
    k create -f - <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: $1}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: "$2"
  local: {path: $state/$1}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, $nodes}]}]}}
END
}

# With $local_disks set, each volume is tied to a node of its own.
create_volumes() { # CLASS [COUNT]
    local number
    for number in $(seq "${2:-3}"); do create_volume "$ns-$number${1:+-$1}" "$1" ${local_disks:+"node-$number"}; done
}

# The Secret comes from the command in the example's first comment.
install_example() { # NAMESPACE [JQ_FILTER for the NeoSet]
    local file=deploy/examples/$db.yaml
    ns=$1
    k create namespace "$ns"
    k label namespace "$ns" pod-security.kubernetes.io/enforce=restricted
    create_volumes ''
    in_network bash -ec "$(sed -n 's/^#   //p' "$file") --namespace $ns"
    if [ $# = 1 ]; then
        k apply -f "$file"
    else
        gojq --yaml-input "if .kind == \"NeoSet\" then $2 end" "$file" | k apply -f -
    fi
    eventually is_serving
} >/dev/null

uninstall_example() { in_network kubectl delete namespace "$ns" --wait=false >/dev/null && eventually prints '' names pods; }

primary() { names pods -l "app=$db,role in (primary, master)"; }
pod_ip() { get "pod/$1" .status.podIP; }
is_serving() { prints true get "$kind/$db" '.status.availableReplicas == .spec.replicas' && [[ $(primary) =~ ^$db-[0-9]$ ]]; }

move_primary() { # POD
    local from
    from=$(primary)
    [ "$from" != "$1" ] || return 0
    case $db in
    redis) k exec "$from" -c redis -- sh -e /scripts/switchover localhost "$(pod_ip "$1")" ;;
    postgres) move_patroni_leader "$from" "$1" ;;
    esac >/dev/null
    eventually prints "$1" primary
    eventually is_serving
}

# patronictl exits with 0 when Patroni refuses.
try_switchover() { # FROM TO
    k exec "$1" -- patronictl switchover --force --leader "$1" --candidate "$2"
    prints "$2" primary
}

# In synchronous mode, Patroni switches over only to the standby that it chose.
move_patroni_leader() { # FROM TO
    k exec "$1" -- patronictl edit-config --force --set synchronous_mode=false
    eventually try_switchover "$1" "$2"
    k exec "$1" -- patronictl edit-config --force --set synchronous_mode=true
    eventually prints 'async,sync' k exec "$2" -- psql -Atc \
        "SELECT string_agg(sync_state, ',' ORDER BY sync_state) FROM pg_stat_replication WHERE state = 'streaming'"
}

# A NetworkPolicy can admit a new pod late. Here the node refuses new pods until 3 s after the hook's first connection.
run_hook_with_late_network() { # SET HOOK POD
    local address hook code=0 jump=(FORWARD --source 10.244.0.0/16 --protocol tcp --syn --jump LATE)
    in_node iptables --wait --new-chain LATE
    for address in $(get pods '.items[].status | select(.phase == "Running").podIP'); do
        in_node iptables --wait --append LATE --source "$address" --jump RETURN
    done
    in_node iptables --wait --append LATE --protocol tcp --jump REJECT --reject-with tcp-reset
    in_node iptables --wait --insert "${jump[@]}"
    ctl run-hook "$@" --yes &>"$state/log/late-network.log" &
    hook=$!
    wait_for "$PATIENCE" "the hook's first connection" has_refused_a_connection || code=$?
    sleep 3
    in_node iptables --wait --delete "${jump[@]}"
    in_node iptables --wait --flush LATE
    in_node iptables --wait --delete-chain LATE
    wait "$hook" || code=$?
    [ "$code" = 0 ] || fail "$2 did not wait for its network: $(tail "$state/log/late-network.log")"
}
has_refused_a_connection() { [ "$(in_node iptables --wait -nvxL LATE | awk '$3 == "REJECT" { print $1 }')" -gt 0 ]; }

# Runs a command while the client writes, and prints the client's JSON.
while_writing() { in_network tests/e2e/databases/client "$db" "$ns" "$@" 2>>"$state/log/$ns.log"; }

next_image() { get "$kind/$db" '.spec.template.spec.containers[0].image | if endswith("-next") then rtrimstr("-next") else . + "-next" end'; }
roll_while_writing() {
    local script='"$1" -n "$2" set image "$3" "$3=$4" && "$1" -n "$2" status "$3" -w --timeout 10m'
    [ "$kind" = neoset ] || script='kubectl -n "$2" set image "sts/$3" "$3=$4" && kubectl -n "$2" rollout status "sts/$3" --timeout 10m'
    while_writing sh -c "$script" sh "$build/neosetctl" "$ns" "$db" "$(next_image)"
}
