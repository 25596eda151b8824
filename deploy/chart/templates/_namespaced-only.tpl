{{/* Whether the release has no cluster-wide object. The recorder of one namespace needs none. */}}
{{- define "neoset.isNamespaced" }}
  {{- if or .Values.namespacedOnly (and .Values.historyOnly .Values.watchNamespace) }}true{{ end }}
{{- end }}

{{- define "neoset.checkNamespacedOnly" }}
  {{- if not .Values.watchNamespace }}
    {{- fail "namespacedOnly needs watchNamespace; set that to the namespace of the workloads" }}
  {{- end }}
  {{- $clusterWide := set (pick .Values "volumesOnly" "resizeStatefulSets" "recordUsers") "gitlabcore.enabled" .Values.gitlabcore.enabled }}
  {{- range $name, $isSet := $clusterWide }}
    {{- if $isSet }}
      {{- fail (printf "namespacedOnly contradicts %s, which needs cluster-wide objects; set one of them to false" $name) }}
    {{- end }}
  {{- end }}
{{- end }}
