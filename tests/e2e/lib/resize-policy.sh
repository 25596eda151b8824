# shellcheck shell=bash
# deploy/resize on a real control plane. Sourced after control-plane.sh.

# Call it before the control plane starts. Fails if this Kubernetes version has no MutatingAdmissionPolicy.
serve_mutating_policies() {
    case $E2E_VERSION in
    1.3[0-3].*) say "e2e: the admission policy of deploy/resize needs Kubernetes 1.34 or later" && return 1 ;;
    1.3[45].*)
        export NEOSET_E2E_FEATURE_GATES=MutatingAdmissionPolicy=true${NEOSET_E2E_FEATURE_GATES:+,$NEOSET_E2E_FEATURE_GATES}
        export E2E_RUNTIME_CONFIG=admissionregistration.k8s.io/v1beta1=true
        ;;
    esac
}

# The API server uses a policy some time after it has stored it.
await_resize_policy() {
    local kubectl=(in_network "$E2E_TOOLS/kubectl" --namespace default)
    "${kubectl[@]}" create -f - <<'END'
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: policy-check, labels: {apps.neo.io/resize: auto}}
spec:
  replicas: 0
  selector: {matchLabels: {app: none}}
  template: {metadata: {labels: {app: none}}, spec: {containers: [{name: main, image: none}]}}
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
END
    wait_for 120 "the admission policy" "${kubectl[@]}" patch statefulset policy-check --dry-run=server --type json \
        -p '[{"op": "replace", "path": "/spec/volumeClaimTemplates/0/spec/resources/requests/storage", "value": "2Gi"}]'
    "${kubectl[@]}" delete statefulset policy-check
} >/dev/null

# Also gives the role to the user of controller.kubeconfig.
install_resize_policy() {
    local version=v1
    [[ $E2E_VERSION != 1.3[45].* ]] || version=v1beta1
    sed "\#^apiVersion: admissionregistration#{N;/kind: Mutating/s#/v1#/$version#}" "$E2E_DIR/../../deploy/resize/policy.yaml" |
        in_network "$E2E_TOOLS/kubectl" apply -f - -f "$E2E_DIR/../../deploy/resize/rbac.yaml"
    in_network "$E2E_TOOLS/kubectl" create clusterrolebinding neoset-resize-e2e --clusterrole=neoset-resize --user=neoset-controller
    await_resize_policy
} >/dev/null
