# shellcheck shell=bash disable=SC2154 # state is the caller's
# SPDX-License-Identifier: Apache-2.0
# Imitates the admission rules of managed clusters, all at once. Source it before the control plane starts.
#
#   OpenShift       the owner plugin; user IDs are assigned, and others are rejected
#   AKS Automatic   every container needs both probes; one policy has many rules
#   GKE Autopilot   a webhook writes requests and security settings into StatefulSets and pods, but not into NeoSets

# shellcheck disable=SC2034 # read by control-plane.sh
E2E_ADMISSION_PLUGINS=OwnerReferencesPermissionEnforcement

start_platform() {
    local port
    port=$(free_ports 1)
    start_process webhook "$E2E_DIR/lib/platform-webhook" "$port" "$state/pki/server.crt" "$state/pki/server.key"
    kubectl create -f - <<END
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: securitycontextconstraints.security.openshift.io}
spec:
  group: security.openshift.io
  scope: Cluster
  names: {kind: SecurityContextConstraints, plural: securitycontextconstraints}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: platform}
webhooks:
  - name: defaults.example.com
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 30
    clientConfig: {url: "https://127.0.0.1:$port/", caBundle: $(base64 -w 0 "$state/pki/ca.crt")}
    rules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
      - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [statefulsets]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: platform}
spec:
  matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}
  validations:
    - message: use an ID of the namespace's range
      expression: >-
        object.spec.?securityContext.?runAsUser.orValue(0) >= 1000650000 &&
        object.spec.?securityContext.?fsGroup.orValue(0) >= 1000650000
    - message: each container needs both probes
      expression: object.spec.containers.all(c, has(c.readinessProbe) && has(c.livenessProbe))
    - message: use a numbered tag
      expression: object.spec.containers.all(c, !c.image.endsWith(":edge"))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: platform}
spec: {policyName: platform, validationActions: [Deny]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: updates}
spec:
  matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [pods]}]}
  validations: [{message: this pod is frozen, expression: "!oldObject.metadata.?labels.frozen.hasValue()"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: updates}
spec: {policyName: updates, validationActions: [Deny]}
END
    wait_for 120 "the platform's rules" platform_is_in_force
}

platform_is_in_force() { [[ $(kubectl run try --image=db:1 --dry-run=server 2>&1) == *"both probes"* ]]; }
