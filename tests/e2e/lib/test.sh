# shellcheck shell=bash disable=SC2034,SC2120 # the tests read these variables, and pass the optional arguments
# SPDX-License-Identifier: Apache-2.0
# What every test on real servers uses: a state directory, a cluster, the controller, queries and assertions.
# Source it from the top of the tree, after `set -euo pipefail`. ../README.md has an example.

set -E
for library in common pki control-plane node; do
    # shellcheck source=/dev/null # or it would analyse them again with every test
    . "tests/e2e/lib/$library.sh"
done

ACCOUNT=system:serviceaccount:neoset-system:neoset-controller
PATIENCE=${PATIENCE:-180} # seconds
top=$PWD build=$(realpath -m "${NEOSET_BUILD:-build/gcc}") ns=default
state=$(mktemp -d "${TMPDIR:-/tmp}/neoset-e2e.XXXXXX")
work=$state journal=$state/journal.db ctl_journal=$state/neoset/neosetctl.db
export KUBECACHEDIR=$state/kubectl-cache HELM_CACHE_HOME=$state/helm XDG_STATE_HOME=$state
. tests/e2e/lib/checks.sh

# --- the cluster ---

remove_state() { # DIRECTORY
    if [[ $E2E_EXIT_CODE =~ ^(0|64|77)$ ]]; then rm -rf "$1"; else say "e2e: logs and journals are kept in $1"; fi
}
unset E2E_STATE E2E_HOLDER # a cluster from the caller's environment is not ours to stop
on_exit remove_state "$state"
on_exit stop_node # and every process of start_process, also without a node

start_simulated_kubelet() { start_process kubelet "$build/kubesim" kubelet --kubeconfig "$E2E_STATE/kubesim.kubeconfig" "$@"; }
start_simulated_resizer() { start_process resizer tests/e2e/lib/resizer "$E2E_STATE" "$1"; } # NAMESPACE

# A control plane with simulated nodes.
start_cluster() { # [FLAG of kubesim's kubelet...]
    start_control_plane "$state"
    start_simulated_kubelet "$@"
}
start_real_cluster() { # [NODES]
    node_may_run || exit 77
    start_nodes "$state" "${1:-1}"
}

# kube-controller-manager discovers a new kind only every 30 s, or when it starts. Until then it collects no pod of a deleted
# NeoSet, and a PodDisruptionBudget that it syncs stays failed.
discover_crds() {
    wait_for_crds k
    end_process kube-controller-manager 0
    start_controller_manager
}

# The CRD and the roles, which the user of controller.kubeconfig gets.
install_neoset() { # [TREE]
    k apply --namespace '' --filename="${1:-.}"/deploy/{crd,rbac}.yaml
    bind_controller neoset-controller
    k -n neoset-system create rolebinding neoset-e2e --role=neoset-controller --user=neoset-controller
    discover_crds
} >/dev/null

# After install_neoset. The API server learns of a new kind only every 30 s, and the policies are ignored until then.
install_admission_policies() {
    local ns=policies set='metadata: {name: a}, spec: {replicas: 0, selector: {matchLabels: {a: b}},
        template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}'
    k apply --namespace '' -f deploy/admission-policy.yaml
    k create namespace "$ns"
    k create -f - <<<$'---\n'"{apiVersion: apps.neo.io/v1alpha1, kind: NeoSet, $set}"
    printf '%s\n' --- "{apiVersion: apps/v1, kind: StatefulSet, $set}" >"$state/twin.yaml"
    eventually is_twin_refused
    k delete neoset a
} >/dev/null
is_twin_refused() {
    [[ $(k create -f "$state/twin.yaml" 2>&1) == *neoset-undo-first* ]] || { k delete -f "$state/twin.yaml" && false; }
}

write_account_kubeconfig() {
    k config view --raw -o json | gojq --arg token "$(k -n neoset-system create token neoset-controller --duration 6h)" \
        '.users[].user = {token: $token} | .contexts[].context.namespace = "neoset-system"' >"$state/account.kubeconfig"
}

# --- the programs. With NEOSET_CRASH=EDGE:STEP[:N], the test build runs and kills itself there (src/control/crash.h) ---

start_controller() { # [FLAG...]: the process $process, by default `controller`
    start_process "${process:-controller}" "$build${NEOSET_CRASH:+-crash}/neoset-controller" \
        --kubeconfig "$state/controller.kubeconfig" --journal "$journal" --lease neoset-system/neoset --listen none "$@"
}
kill_controller() { end_process controller 0; }
stop_controller() { end_process controller 20; }

k() { in_network kubectl --namespace "$ns" "$@"; }
ctl() {
    [ "$ns" = default ] || set -- --namespace "$ns" "$@"
    in_network "$build${NEOSET_CRASH:+-crash}/neosetctl" "$@"
}
as_person() { KUBECONFIG=$state/person.kubeconfig "$@"; } # a user whose writes are in the audit log
audit() { "$build/neoset-audit" "$@" --journal "$journal"; }
find_helm() { if [ "$1" = helm4 ]; then tools/helm 4; else echo "${HELM3:-$(tests/e2e/tools/build helm)/helm}"; fi; } # helm3|helm4

# --- queries ---

# A filter can use `observed`, for a status of the newest spec, and `ready`, for the condition Ready.
JQ_WORDS='def observed: .status.observedGeneration == .metadata.generation;
    def ready: any(.status.conditions[]?; .type == "Ready" and .status == "True");'
get() { k get "$1" -o json --show-managed-fields | gojq -cr "$JQ_WORDS $2"; } # OBJECT FILTER
holds() { k get "$1" -o json | gojq -e "$JQ_WORDS $2" >/dev/null; }           # OBJECT FILTER
names() { k get "$@" --ignore-not-found -o name | sed 's|.*/||' | paste -sd ' '; }
pod_uids() { get pods '[.items[] | select(.spec.restartPolicy == "Always") | .metadata.uid]'; }
events() { get events ".items[] | select(.reason == \"$1\") | .message"; }
# Of the controller that listens on $port.
# shellcheck disable=SC2154
metric() { in_network curl -fsS --noproxy '*' --max-time 30 "http://127.0.0.1:$port/metrics" | awk -v name="$1" '$1 == name { print $2 }'; }

# --- the API server's audit log ---

audit_log() { head -n "$(wc -l <"$E2E_AUDIT_LOG")" "$E2E_AUDIT_LOG"; } # without a line that is being written
marked=0
mark() { marked=$(wc -l <"$E2E_AUDIT_LOG"); }
requests() { # CONDITION: "VERB RESOURCE/NAME" for each match since `mark`
    audit_log | tail -n "+$((marked + 1))" | gojq -r 'def write: .verb | IN("get", "list", "watch") | not;
        select(.objectRef.resource != "leases" and ('"$1"')) | "\(.verb) \(.objectRef.resource)/\(.objectRef.name // "")"'
}

check_journals() { # JOURNAL...: nothing is in doubt, and the hash chain is intact
    must "$build/neoset-audit" in-doubt --check "${@/#/--journal=}"
    must "$build/neoset-audit" verify "${@/#/--journal=}"
}

# Also compares the journals with that user's writes. Leaves both in $state, as entries.jsonl and writes.jsonl.
check_audit_log() { # USER JOURNAL...
    local file
    check_journals "${@:2}"
    for file in "${@:2}"; do
        "$build/neoset-audit" export -o jsonl --journal "$file" |
            if [ $# = 2 ]; then cat; else gojq -c --arg file "$file" 'if .step then .step = "\($file) \(.step)" end'; fi
    done >"$state/entries.jsonl"
    audit_log | gojq -c --arg user "$1" 'select(.user.username == $user and (.verb | IN("get", "list", "watch") | not))' >"$state/writes.jsonl"
    run_test tests/e2e/oracle "$state/writes.jsonl" "$state/entries.jsonl"
}

run_test() { # COMMAND...: another test, whose counts are added to ours
    try "$@"
    indented <<<"$output" >&2
    add_counts "$(tail -n 1 <<<"$output")"
    [ "$code" = 0 ] || count_failure "$*: exit code $code"
}
