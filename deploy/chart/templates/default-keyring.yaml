{{- if and .Values.enabled (include "neoset.defaultKeyring" .) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: neoset-default-keyring
  namespace: {{ quote .Release.Namespace }}
  labels: {{ include "neoset.labels" . }}
data:
  keyring.asc: {{ include "neoset.defaultKeyring" . | toJson }}
{{- end }}
