apiVersion: v1
kind: ConfigMap
{{ include "metadata" (list . "chart-info") }}
data:
  gitlabVersion: {{ .Chart.AppVersion | quote }}
  gitlabChartVersion: {{ .Chart.Version | quote }}
