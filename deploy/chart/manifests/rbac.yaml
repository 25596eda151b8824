# SPDX-License-Identifier: Apache-2.0
#
# The minimum RBAC permissions of neoset-controller. Comments name the journal steps that need each rule.
# A GitLabCore never writes with them. src/gitlab/release/plan/rights.c lists their kinds for that purpose.
apiVersion: v1
kind: Namespace
metadata:
  name: neoset-system
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: neoset-controller
  namespace: neoset-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: neoset-controller
rules:
  # list, watch: the informer cache. get: to check whether a write without a response was applied.
  - apiGroups: [apps.neo.io]
    resources: [neosets]
    # patch: step `block` changes the resourceVersion, so that a delayed status write can no longer apply.
    verbs: [get, list, watch, patch]
  - apiGroups: [apps.neo.io]
    resources: [neosets/status]
    # Step `advance`, and unjournaled updates of counts, phase and conditions.
    verbs: [patch]
  - apiGroups: [apps.neo.io]
    resources: [neosets/finalizers]
    # Owner references of pods and revisions set blockOwnerDeletion; admission requires this permission.
    verbs: [update]
  - apiGroups: [""]
    resources: [pods]
    # Steps `create-pod`, `update-in-place`, `block`, `delete`. A dry-run create validates a new template first.
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [pods/status]
    # Steps `gate` (the condition apps.neo.io/in-place-ready) and `patch-metadata` (the annotation apps.neo.io/probe).
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods/resize]
    # Step `resize-pod`, for inPlaceUpdateStrategy.resize. Without it, those pods are recreated.
    verbs: [patch]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    # Steps `create-claim`, `grow-claim` (a larger storage request), `block`; `adopt` and `release` for the retention
    # policy. PVCs are never deleted, but OwnerReferencesPermissionEnforcement lets only those who may delete an object
    # change its owners.
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [resourcequotas]
    # To expand no PVC unless all fit. Without it, PVCs are expanded until the API server rejects one.
    verbs: [list]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    # Gets the one that updateStrategy.podDisruptionBudget names. Lists them before the hook of an eviction,
    # because Kubernetes evicts no pod that has two.
    verbs: [get, list]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets/status]
    # Steps `reserve` and `unreserve`.
    verbs: [patch]
  - apiGroups: [apps]
    resources: [controllerrevisions]
    # Steps `create-revision`, `patch` (a rollback gives an older one a higher number), `block`, `delete` (history).
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    # To recreate a StatefulSet that an abandoned resize deleted with cascade=orphan (--resize-abandoned):
    # steps `create-statefulset`, `restore-template`, `restore-managers`, `block`. None is ever deleted.
    # With --resize-abandoned=0, remove this rule.
    verbs: [get, list, create, patch]
  - apiGroups: [apps]
    resources: [statefulsets]
    # To record their history. Without it, the controller warns once and does its other work.
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [services]
    # Such a StatefulSet is not recreated if its Service has gone too, as after `helm uninstall`.
    # Without this rule, the StatefulSet is recreated even then.
    verbs: [get]
  - apiGroups: [""]
    resources: [events]
    # patch: to increase the count of a repeated Event. list: to learn why a pod is down.
    verbs: [create, patch, list]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    # To warn about a second controller that leads under another Lease.
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: neoset-controller
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: neoset-controller
subjects:
  - kind: ServiceAccount
    name: neoset-controller
    namespace: neoset-system
---
# The Lease elects the leader and records the journal's head. Only in the controller's own namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: neoset-controller
  namespace: neoset-system
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    # A create cannot be restricted to a name.
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [neoset]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: neoset-controller
  namespace: neoset-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: neoset-controller
subjects:
  - kind: ServiceAccount
    name: neoset-controller
    namespace: neoset-system
---
# For users: the built-in view, edit and admin roles get the same access to NeoSets as to StatefulSets.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: neoset-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [apps.neo.io]
    resources: [neosets, neosets/status, neosets/scale]
    verbs: [get, list, watch]
---
# Only the controller writes the status.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: neoset-edit
  labels:
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  - apiGroups: [apps.neo.io]
    resources: [neosets, neosets/status, neosets/scale]
    verbs: [get, list, watch]
  - apiGroups: [apps.neo.io]
    resources: [neosets, neosets/scale]
    verbs: [create, update, patch, delete, deletecollection]
---
# The same as neoset-edit.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: neoset-admin
  labels:
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [apps.neo.io]
    resources: [neosets, neosets/status, neosets/scale]
    verbs: [get, list, watch]
  - apiGroups: [apps.neo.io]
    resources: [neosets, neosets/scale]
    verbs: [create, update, patch, delete, deletecollection]
---
# For neoset-history. Bind it to those who may read the history of every namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: neoset-history-reader
  namespace: neoset-system
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [list]
