apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: widgets.test.example.com
spec:
  group: test.example.com
  scope: Namespaced
  names: {plural: widgets, kind: Widget}
  versions:
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ .Release.Name }}-metrics
rules:
  - {apiGroups: [""], resources: [pods], verbs: [list]}
---
apiVersion: v1
kind: ConfigMap
{{ include "metadata" (list . "upgrade-check") }}
  annotations:
    helm.sh/hook: pre-upgrade
