#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Installs, deploys and disturbs one database through its adapter, for tests/e2e/presets/run and tests/bench/presets.
# Source it from the top of the tree.
#
# An adapter.sh can use everything in this file. $here is its folder, and $ns the namespace. Each row runs in a new subshell, so
# keep a token in a Secret or in a file under $state. An adapter sets these variables:
#   set, container             The StatefulSet, and the database's container. The container is required.
#   replicas, shards           The members, and how many of them lead.
#   image, old_image           The image, and the one that upgrade starts from. Required.
#   next_image                 The same version with another digest. Without it, a rollout changes a variable.
#   pod_security               The namespace's Pod Security Standard.
#   chart                      The chart's folder in $CHARTS.
#   skip[ROW]                  Why a row does not apply.
#   bench_events               What make bench-presets measures by default.
#   extra_rows                 More rows, each a function row_NAME. An adapter can also redefine one of rows.sh.
# It must define these functions, chart_manifest only with $chart:
#   image_archives IMAGE           Builds and caches the image, and prints the paths of OCI archives. Exit code 77 skips the
#                                  row.
#   manifest                       Prints the StatefulSet and its companions as YAML, for $image. $password, $broken, $drain
#                                  (add the preStop) and $webhook (add a PodDisruptionBudget, for tests/e2e/presets/drains) are yes
#                                  or empty. $kind is statefulset until the adoption.
#   chart_manifest                 The same from the chart, through render_chart RELEASE HELM_FLAG....
#   is_healthy                     Succeeds if every member serves and has caught up. It must fail for the broken release. It
#                                  runs without set -e.
#   move_leader POD                Makes that pod the leader.
# It may define these:
#   preset_flag                    Prints the flag that adds the hooks, by default --preset=DATABASE.
#   prepare, initialize            Run just before and just after the StatefulSet is created.
#   before_rollout, check_rollout  Prepare and make more checks of a rollout, such as expect 0 result .redSeconds.
#   before_eviction                Waits until the database allows another switchover.
#   check_eviction POD             Fails unless that pod switched over before it stopped.
#   before_delete_all              Does what the user of a StatefulSet must also do before deleting all pods.
#   after_delete_all               The same once all pods are back.
#   nothing_is_switched_off        Fails if a hook left a setting behind.
# shellcheck disable=SC2034,SC2119,SC2120 # the adapters and the rows use these variables and arguments

PATIENCE=${PATIENCE:-600}
. tests/e2e/databases/lib.sh
export PYTHONDONTWRITEBYTECODE=1

# --- an adapter's defaults ---

set=db container='' replicas=3 shards=1 pod_security=restricted image='' next_image='' old_image='' chart='' extra_rows=()
bench_events='rollout eviction'
declare -A skip=()
preset_flag() { echo "--preset=$db"; }
prepare() { :; }
initialize() { :; }
before_rollout() { :; }
check_rollout() { :; }
before_eviction() { :; }
check_eviction() { :; }
before_delete_all() { :; }
after_delete_all() { :; }
nothing_is_switched_off() { :; }

# --- the cluster ---

databases() { (cd tests/e2e/presets && dirname -- */adapter.sh); }
require_database() {
    [ -f "tests/e2e/presets/$1/adapter.sh" ] || { say "There is no database '$1'. Choose from: $(databases | xargs)"; exit 64; }
}
load_adapter() { # DATABASE
    db=$1 here=tests/e2e/presets/$1 driver=tests/e2e/presets/$1/driver.py
    password=yes broken='' drain='' webhook='' release=0 kind=neoset
    # shellcheck source=/dev/null
    . "$here/adapter.sh"
}

# A cluster in $KEEP_CLUSTER outlives the script. The next run gives it the current CRD and controller.
start_presets() {
    state=$(realpath -m "${KEEP_CLUSTER:-$state}")
    journal=$state/journal.db
    export XDG_STATE_HOME=$state
    if [ -e "$state/env" ]; then
        on_exit unset E2E_STATE
        tools/deps databases
        use_cluster "$state"
        process_pid kube-apiserver >/dev/null || die "the cluster in $state is down: remove that directory"
        k apply --namespace '' --filename=deploy/{crd,rbac}.yaml >/dev/null
        stop_controller
        start_controller
    else
        [ -z "${KEEP_CLUSTER:-}" ] || mkdir -m 0700 "$state"
        start_databases
        [ -z "${KEEP_CLUSTER:-}" ] || on_exit unset E2E_STATE
    fi
    on_exit end_process client 0
}

# --- questions ---

E2E_POLL_TENTHS=20 # each kubectl takes CPU time from the database
members() { seq -f "$set-%g" 0 $((replicas - 1)); }
get_members() { get pods "[.items[] | select(.metadata.name | test(\"^$set-[0-9]+$\"))] | $1"; } # FILTER
container_ids() { get_members '[.[].status.containerStatuses[]?.containerID]'; }
leaders() { in_network tests/e2e/presets/client leaders "$driver" "$ns" "$set"; }
is_leader() { [[ " $(leaders | xargs) " == *" $1 "* ]]; } # POD
READY='(.metadata.deletionTimestamp | not) and any(.status.conditions[]?; .type == "Ready" and .status == "True")'
all_are_ready() { prints "$replicas" get_members "map(select($READY)) | length"; }
has_restarted() { # COUNT OLD_CONTAINER_IDS: that many members are Ready with a new container
    prints true get_members "map(select($READY and
        any(.status.containerStatuses[]; .name == \"$container\" and .ready and (.containerID | IN($2 | .[]) | not)))) | length >= $1"
}
await_health() { eventually all_are_ready; eventually is_healthy; }

# --- deploying ---

patch_flag() { cat >"$state/patch.yaml" && echo "--patch-file=$state/patch.yaml"; } # of standard input

render_chart() { # RELEASE HELM_FLAG...
    "${HELM:-$(tools/helm 4)}" template "$1" "$CHARTS/$chart" --namespace "$ns" \
        --kube-version "$E2E_VERSION" --no-hooks "${@:2}"
}

# Prints the StatefulSet and its companions as JSON. Without a second image, releases differ in a variable.
render() {
    "${CHARTS:+chart_}manifest" | gojq --yaml-input --arg set "$set" --arg container "$container" --arg release "$release" '
        values | if .kind == "StatefulSet" and .metadata.name == $set and $release != "0" then
            (.spec.template.spec.containers[] | select(.name == $container)).env += [{name: "TEST_RELEASE", value: $release}]
        end'
}
other_release() {
    local previous=$image
    if [ -n "$next_image" ]; then image=$next_image next_image=$previous; else release=$((1 - release)); fi
}

import_image() {
    local archives
    archives=$(image_archives "$image")
    # shellcheck disable=SC2086 # a list of paths
    import_images $archives
}

deploy() { # [JQ_FILTER for the NeoSet]
    import_image
    if [ "$kind" = statefulset ]; then
        render | k apply -f -
    else
        # gojq's YAML output would drop a script's leading newline, which starts a rollout.
        render | gojq -r '"---", tojson' | ctl convert "$(preset_flag)" |
            gojq --yaml-input "values | if .kind == \"NeoSet\" then ${1:-.} end" | k apply -f -
    fi
} >/dev/null

await_rollout() {
    if [ "$kind" = statefulset ]; then
        k rollout status "statefulset/$set" --timeout "$((3 * PATIENCE))s"
    else
        ctl status "$set" -w --timeout "$((3 * PATIENCE))s"
    fi >>"$state/log/$ns.log"
    await_health
}
roll_out() { deploy; await_rollout; }

uninstall() {
    local ns
    rm -f "$state/installed"
    for ns in $(ns=default names namespaces -l presets); do
        k delete neosets,statefulsets,deployments --all --wait=false
        k delete pods --all --grace-period=1
        k label namespace "$ns" presets-
        in_network kubectl delete namespace "$ns" --wait=false
    done
} >/dev/null

install_statefulset() {
    import_image
    uninstall
    ns=${namespace:-$db-$((EPOCHSECONDS % 100000))} kind=statefulset
    k create namespace "$ns"
    k label namespace "$ns" "presets=$db" "pod-security.kubernetes.io/enforce=$pod_security"
    create_volumes '' "$replicas"
    prepare
    deploy
    initialize
    await_health
} >/dev/null

adopt() {
    ctl adopt "statefulset/$set" --yes "$(preset_flag)" &>>"$state/log/$ns.log"
    kind=neoset
    roll_out
}

# --- disturbing ---

lead_from() { # POD
    is_leader "$1" && return
    move_leader "$1" >/dev/null
    eventually is_leader "$1"
    await_health
}

# The controller is stopped until the pod is gone, so only the pod itself can switch over.
evict() { # POD
    local uid
    uid=$(get "pod/$1" .metadata.uid)
    stop_controller
    echo "{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$1\"}}" >"$state/eviction.json"
    eventually k create --raw "/api/v1/namespaces/$ns/pods/$1/eviction" -f "$state/eviction.json"
    eventually prints false get_members "any(.metadata.uid == \"$uid\")"
    start_controller
    await_rollout
}

delete_all() {
    local before
    before=$(container_ids)
    before_delete_all
    # shellcheck disable=SC2046 # a list of pods
    k delete pods --wait=false $(members) >/dev/null
    eventually has_restarted "$replicas" "$before"
    after_delete_all
    await_rollout
}

kill_container() { # POD
    local before
    before=$(container_ids)
    CONTAINERD_SUPPRESS_DEPRECATION_WARNINGS=1 node_ctr tasks kill --signal KILL \
        "$(get "pod/$1" ".status.containerStatuses[] | select(.name == \"$container\").containerID | ltrimstr(\"containerd://\")")"
    eventually has_restarted 1 "$before"
    await_health
}

# Runs a command or a function while the client writes. `result` then reads what the client saw.
write_during() {
    end_process client 0 # of a row that failed
    rm -f "$state/result.json"
    start_process client tests/e2e/presets/client write "$driver" "$ns" "$set" "$state/result.json"
    E2E_WAIT_SECONDS=$PATIENCE wait_ready client test -e "$state/result.json"
    "$@"
    end_process client "$PATIENCE"
    [ -s "$state/result.json" ] || fail "the client failed: $(tail -n 5 "$state/log/client.log")"
    say "  $db $kind $*: $(result .)"
}
result() { jq -cr "$1" "$state/result.json"; } # FILTER
