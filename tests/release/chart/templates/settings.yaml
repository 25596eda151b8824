apiVersion: v1
kind: ConfigMap
{{ include "metadata" (list . "settings") }}
data:
  host: {{ .Values.global.hosts.gitlab.name }}
  domain: {{ .Values.global.hosts.domain }}
  edition: {{ .Values.global.edition }}
  {{- with .Values.global.test.settings }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- if .Values.global.test.randomSecret }}
---
apiVersion: v1
kind: Secret
{{ include "metadata" (list . "random") }}
stringData:
  password: random-{{ randAlphaNum 24 }}
{{- end }}
