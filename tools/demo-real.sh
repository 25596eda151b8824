# shellcheck shell=bash disable=SC2034,SC2154
# SPDX-License-Identifier: Apache-2.0
# For `tools/demo --real`: a real control plane in place of neoset-sandbox. A real API server cannot hold back a response,
# so this uses the test build, whose controller sends itself SIGKILL when the response to a given step arrives.

# shellcheck source=tests/e2e/lib/common.sh
. "$top/tests/e2e/lib/common.sh"
# shellcheck source=tests/e2e/lib/pki.sh
. "$top/tests/e2e/lib/pki.sh"
# shellcheck source=tests/e2e/lib/control-plane.sh
. "$top/tests/e2e/lib/control-plane.sh"
# shellcheck source=tests/e2e/lib/sets.sh
. "$top/tests/e2e/lib/sets.sh"
# shellcheck source=tests/e2e/lib/resize-policy.sh
. "$top/tests/e2e/lib/resize-policy.sh"

# Under a subshell, so that bash does not report the kill. SIGTERM is passed on.
run_until_step() { # STEP PROGRAM ARGUMENT...
    env ${1:+"NEOSET_CRASH=outcome:$1"} "$build${1:+-crash}/$2" "${@:3}" &
    trap 'kill $!; wait' TERM
    wait $!
}
get() { kubectl get --raw "$1"; }
apply() { kubectl apply --server-side --field-manager demo -f -; }
kill_controller() { wait "${pids[-1]}" || unset 'pids[-1]'; }
start_controller() {
    run_until_step "${1:-}" neoset-controller --kubeconfig "$out/cluster/controller.kubeconfig" --listen none \
        --lease neoset-system/neoset --resize-statefulsets --resize-quiet 3s >>"$out/controller.log" 2>&1 &
    pids+=($!)
}

step "Start a real kube-apiserver, kube-controller-manager and etcd, with simulated nodes and storage"
rm -rf "$out"
serve_mutating_policies
start_control_plane "$out/cluster"
audit_log=$E2E_AUDIT_LOG
kubectl apply -f "$top/deploy/crd.yaml" -f "$top/deploy/rbac.yaml" >/dev/null
wait_for_crds kubectl
bind_controller neoset-controller >/dev/null
kubectl -n neoset-system create rolebinding neoset-demo --role=neoset-controller --user=neoset-controller >/dev/null
install_resize_policy
kubectl label namespace default apps.neo.io/resize=auto >/dev/null
make_class standard true
make_volumes standard 2
"$build/kubesim" kubelet --kubeconfig "$out/cluster/kubesim.kubeconfig" --behaviour finish-jobs >"$out/kubelet.log" 2>&1 &
pids+=($!)
"$top/tests/e2e/lib/resizer" "$out/cluster" default >"$out/resizer.log" 2>&1 &
pids+=($!)
export KUBECONFIG=$out/cluster/person.kubeconfig XDG_STATE_HOME=$out PATH=$build:$PATH
start_controller update-in-place:1
