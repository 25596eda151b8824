# SPDX-License-Identifier: Apache-2.0
#
# Roles for the users of neosetctl. Bind them in one namespace:
#
#   kubectl apply -f roles.yaml
#   kubectl -n shop create rolebinding ci --clusterrole neoset-ci --serviceaccount shop:ci
#   kubectl -n shop create rolebinding on-call --clusterrole neoset-on-call --group on-call
#
# Whoever may write a NeoSet can run any pod in its namespace, and so read every Secret there.

# To deploy a NeoSet, wait and roll back: apply, set image, restart, status, history and undo.
# On the other kinds in your manifests, add: get, create, patch.
# For helm upgrade --wait and helm rollback, add on those kinds and on Secrets and ConfigMaps: get, list, watch, create, update, patch, delete.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: neoset-ci
rules:
  - apiGroups: [apps.neo.io]
    resources: [neosets]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [list]
---
# The same, and why, pause, resume and resize expand. For a StatefulSet: status, why and resize expand.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: neoset-on-call
rules:
  - apiGroups: [apps.neo.io]
    resources: [neosets]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [list]
  # What why reads, and the logs that it sends you to.
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list]
  # For resize expand. An expansion cannot be undone, so limit it with a ResourceQuota.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, list, watch, patch]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [list]
