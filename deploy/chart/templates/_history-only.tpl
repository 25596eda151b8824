{{/*
A historyOnly release has the StatefulSet and the ServiceAccount of any other, so that switching the value keeps the journals.
Its Lease, Service and cluster-scoped objects have other names, so that it can run beside a controller in another namespace.
*/}}
{{- define "neoset.leaseName" }}
  {{- if .Values.historyOnly }}neoset-recorder{{ else }}neoset{{ end }}
{{- end }}

{{- define "neoset.recorderClusterName" -}}
neoset-recorder-{{ .Release.Namespace }}
{{- end }}

{{/* Whether the StatefulSet that is installed now is a recorder. */}}
{{- define "neoset.wasHistoryOnly" }}
  {{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace "neoset-controller" }}
  {{- range dig "spec" "template" "spec" "containers" list $live }}
    {{- if has "--history-only" (.args | default list) }}true{{ end }}
  {{- end }}
{{- end }}

{{- define "neoset.checkHistoryOnly" }}
  {{- $writers := set (pick .Values "volumesOnly" "resizeStatefulSets") "gitlabcore.enabled" .Values.gitlabcore.enabled }}
  {{- range $name, $isSet := $writers }}
    {{- if $isSet }}
      {{- fail (printf "historyOnly contradicts %s; to have both, set historyOnly=false,recordStatefulSets=true" $name) }}
    {{- end }}
  {{- end }}
  {{- $namespace := .Release.Namespace }}
  {{- $live := lookup "apps/v1" "StatefulSet" $namespace "neoset-controller" }}
  {{- $owner := dig "metadata" "annotations" "meta.helm.sh/release-name" .Release.Name $live }}
  {{- if ne $owner .Release.Name }}
    {{- fail (printf "the release %s already runs neoset in %s; set recordStatefulSets=true there, or install historyOnly in another namespace" $owner $namespace) }}
  {{- end }}
  {{- /* A controller's Lease outlasts an uninstall. Without either sign, the workloads belong to a controller elsewhere. */}}
  {{- if and (or $live (lookup "coordination.k8s.io/v1" "Lease" $namespace "neoset")) (not (include "neoset.wasHistoryOnly" .)) }}
    {{- include "neoset.refuseOtherWorkloads" (list . "historyOnly" "recordStatefulSets") }}
  {{- end }}
{{- end }}
