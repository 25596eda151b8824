{{- if .Values.global.test.gitlabSecrets }}
apiVersion: apps.gitlab.com/v2alpha1
kind: GitLabSecrets
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "labels" . | nindent 4 }}
spec:
  secrets:
    - name: {{ .Release.Name }}-gitaly-secret
      generators:
        - {type: random, key: token, charset: alphanumeric, length: 64}
    - name: {{ .Release.Name }}-rails-secret
      generators:
        - type: railsSecrets
          key: secrets.yml
          env: production
          fields:
            - {path: db_key_base, shape: scalar, charset: hex, length: 128}
{{- end }}
