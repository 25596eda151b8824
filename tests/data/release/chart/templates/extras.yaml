{{- $test := .Values.global.test }}
{{- if $test.fail }}{{ fail $test.fail }}{{ end }}
{{- if $test.endless }}
{{- $many := until 100000 }}{{ range $many }}{{ range $many }}{{ range $many }}{{ end }}{{ end }}{{ end }}
{{- end }}
{{- range until (int $test.configMaps) }}
---
apiVersion: v1
kind: ConfigMap
{{ include "metadata" (list $ (printf "extra-%d" .)) }}
data:
  index: {{ quote . }}
{{- end }}
{{- range $test.extraObjects }}
---
{{ if kindIs "string" . }}{{ tpl . $ }}{{ else }}{{ toYaml . }}{{ end }}
{{- end }}
