apiVersion: apps/v1
kind: StatefulSet
{{ include "metadata" (list . "gitaly") }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ .Release.Name }}-gitaly
  selector:
    matchLabels:
      {{- include "selector" . | nindent 6 }}
  {{ include "pod" . }}
      containers:
        - name: gitaly
          image: {{ include "image" . }}
          volumeMounts:
            - {name: repo-data, mountPath: /data}
  volumeClaimTemplates:
    - metadata:
        name: repo-data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
