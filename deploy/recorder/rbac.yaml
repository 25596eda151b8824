# SPDX-License-Identifier: Apache-2.0
#
# What neoset-controller reads to record StatefulSets with --history-only or --volumes-only. ../rbac.yaml includes it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: neoset-recorder
rules:
  - apiGroups: [apps]
    resources: [statefulsets, controllerrevisions]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [events]
    # To learn why a pod is down, or cannot be created.
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: neoset-recorder
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: neoset-recorder
subjects:
  - kind: ServiceAccount
    name: neoset-controller
    namespace: neoset-system
