# SPDX-License-Identifier: Apache-2.0
#
# Apply in each namespace that holds a GitLabCore:  kubectl apply -n NAMESPACE -f namespace-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: neoset-gitlabcore-base
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: neoset-gitlabcore-base
subjects:
  - kind: ServiceAccount
    name: neoset-controller
    namespace: neoset-system
---
# The chart's shared-secrets hook runs under this ServiceAccount. The controller never applies the chart's own RBAC.
# Whoever can create a pod in the namespace can use it too.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: gitlab-shared-secrets
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitlab-shared-secrets
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitlab-shared-secrets
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gitlab-shared-secrets
subjects:
  - kind: ServiceAccount
    name: gitlab-shared-secrets
