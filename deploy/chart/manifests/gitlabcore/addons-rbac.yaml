# SPDX-License-Identifier: Apache-2.0
#
# Optional: lets the releases of one namespace have Gateway API and Prometheus Operator objects. Whoever sets the spec of
# a GitLabCore there then needs the same permissions, which the built-in admin role lacks.
#
#   kubectl apply -n NAMESPACE -f addons-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: neoset-gitlabcore-addons
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: neoset-gitlabcore-addons
subjects:
  - kind: ServiceAccount
    name: neoset-controller
    namespace: neoset-system
