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
---
apiVersion: v1
kind: Secret
{{ include "metadata" (list . "random") }}
stringData:
  password: random-{{ .Values.global.test.password | default (randAlphaNum 24) }}
