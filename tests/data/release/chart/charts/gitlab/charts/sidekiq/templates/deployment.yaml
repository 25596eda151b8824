{{- if .Values.enabled }}
{{ include "rails.deployment" . }}
{{- end }}
