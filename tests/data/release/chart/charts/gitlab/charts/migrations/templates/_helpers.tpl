{{- define "migrations.suffix" -}}
{{ .Values.nameSuffix | default (regexReplaceAll "[^a-z0-9]" (lower .Chart.Version) "-") }}
{{- end }}
