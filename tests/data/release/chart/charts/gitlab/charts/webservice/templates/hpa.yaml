{{- if .Values.autoscaler }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
{{ include "metadata" (list . "webservice") }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ .Release.Name }}-webservice}
  minReplicas: 1
  maxReplicas: 10
{{- end }}
