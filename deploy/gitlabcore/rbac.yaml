# SPDX-License-Identifier: Apache-2.0
#
# What neoset-controller needs for GitLabCore and GitLabSecrets, in addition to ../rbac.yaml. Apply once per cluster.
#
# A release never writes with this first role.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: neoset-gitlabcore
rules:
  - apiGroups: [apps.gitlab.com]
    resources: [gitlabcores, gitlabsecrets]
    # patch: the finalizer, the record of generated keys, and invalidating a status write that got no response.
    verbs: [get, list, watch, patch]
  - apiGroups: [apps.gitlab.com]
    resources: [gitlabcores/status, gitlabsecrets/status]
    verbs: [patch]
  - apiGroups: [apps.gitlab.com]
    resources: [gitlabcores/finalizers]
    # Needed to set blockOwnerDeletion in owner references.
    verbs: [update]
  - apiGroups: [batch]
    resources: [jobs]
    # To remove a hook Job's finalizer in a terminating namespace, whose RoleBinding may be deleted first.
    verbs: [get, list, patch]
  - apiGroups: [""]
    resources: [namespaces]
    # Under whenScaled: Delete, the Namespace owns the PVCs while a resize recreates their StatefulSet, so that none is deleted.
    verbs: [get]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    # To check allowVolumeExpansion before a volume is expanded.
    verbs: [get, list]
  - apiGroups: [networking.k8s.io]
    resources: [ingressclasses]
    # To report an Ingress whose class does not exist.
    verbs: [list]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gatewayclasses]
    # The same for a Gateway.
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: neoset-gitlabcore
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: neoset-gitlabcore
subjects:
  - kind: ServiceAccount
    name: neoset-controller
    namespace: neoset-system
---
# The objects of a release. namespace-rbac.yaml binds this role in one namespace; do not bind it cluster-wide.
# If your values render another kind, grant the controller that kind with a Role of your own.
# admission-policy.yaml requires each write permission below of whoever sets the spec of a GitLabCore.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: neoset-gitlabcore-base
rules:
  - apiGroups: [""]
    resources: [secrets, persistentvolumeclaims]
    # These hold data, so the controller may not delete them.
    verbs: [get, list, create, patch]
  - apiGroups: [""]
    resources: [configmaps]
    # watch: spec.version.versionRef.
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [pods, services, serviceaccounts]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [""]
    resources: [resourcequotas, limitranges, events]
    # To check that an expanded volume fits, and to report why an expansion is stalled or a backup did not begin.
    verbs: [list]
  - apiGroups: [apps]
    resources: [deployments, statefulsets, daemonsets]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [batch]
    resources: [jobs, cronjobs]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [networking.k8s.io]
    resources: [ingresses, networkpolicies]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [apps.gitlab.com]
    resources: [gitlabsecrets]
    verbs: [get, list, create, patch, delete]
---
# Kinds that the built-in admin role lacks. addons-rbac.yaml binds this role in a namespace whose values render them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: neoset-gitlabcore-addons
rules:
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gateways, httproutes, tcproutes]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [monitoring.coreos.com]
    resources: [servicemonitors, podmonitors, prometheusrules]
    verbs: [get, list, create, patch, delete]
---
# For users: the built-in view, edit and admin roles can read GitLabCores. A GitLabSecrets can hold a secret's value.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: neoset-gitlabcore-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [apps.gitlab.com]
    resources: [gitlabcores, gitlabcores/status]
    verbs: [get, list, watch]
---
# The built-in admin role can write both kinds. Only the controller writes the status.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: neoset-gitlabcore-admin
  labels:
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [apps.gitlab.com]
    resources: [gitlabcores, gitlabcores/status, gitlabsecrets, gitlabsecrets/status]
    verbs: [get, list, watch]
  - apiGroups: [apps.gitlab.com]
    resources: [gitlabcores, gitlabsecrets]
    verbs: [create, update, patch, delete, deletecollection]
