{{- if .Values.enabled }}
apiVersion: batch/v1
kind: Job
{{ include "metadata" (list . (print "migrations-" (include "migrations.suffix" .))) }}
  annotations: {{ toJson .Values.annotations }}
spec:
  backoffLimit: 0
  {{- if not (kindIs "invalid" .Values.ttlSecondsAfterFinished) }}
  ttlSecondsAfterFinished: {{ .Values.ttlSecondsAfterFinished }}
  {{- end }}
  {{ include "pod" . }}
      restartPolicy: Never
      containers:
        - name: migrations
          image: {{ include "image" . }}
          command: {{ toJson .Values.command }}
{{- end }}
