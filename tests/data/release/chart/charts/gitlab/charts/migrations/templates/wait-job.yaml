{{- if and .Values.enabled .Values.batchedBackgroundMigrationsCheck.enabled .Values.global.test.checksBatchedMigrations }}
apiVersion: batch/v1
kind: Job
{{ include "metadata" (list . (print "migrations-wait-" (include "migrations.suffix" .))) }}
    gitlab.com/batched-background-migrations-check: "true"
spec:
  backoffLimit: 0
  {{ include "pod" . }}
      restartPolicy: Never
      containers:
        - name: wait
          image: {{ include "image" . }}
          command: [sh, -c, "true"]
{{- end }}
