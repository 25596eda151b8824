{{/* These replace the rules of the ClusterRole neoset-controller. rbac.yaml and resize/rbac.yaml give their reasons. */}}
{{- define "neoset.volumesOnlyRules" }}
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, patch]}
- {apiGroups: [""], resources: [events], verbs: [create, patch, list]}
- {apiGroups: [""], resources: [pods, resourcequotas], verbs: [list]}
- {apiGroups: [apps], resources: [statefulsets], verbs: [get, list, watch]}
- {apiGroups: [apps], resources: [controllerrevisions], verbs: [list]}
- {apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [list]}
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [list]}
{{- end }}

{{- define "neoset.checkVolumesOnly" }}
  {{- if .Values.gitlabcore.enabled }}
    {{- fail "volumesOnly contradicts gitlabcore.enabled; set one of them to false" }}
  {{- end }}
  {{- include "neoset.refuseOtherWorkloads" (list . "volumesOnly" "resizeStatefulSets") }}
{{- end }}
