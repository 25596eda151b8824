{{- if .Values.enabled }}
{{- $labels := include "neoset.labels" . }}
apiVersion: v1
kind: Service
metadata:
  # The alert rules select this name as the job.
  name: {{ if .Values.historyOnly }}neoset-recorder{{ else }}neoset-metrics{{ end }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{ $labels }}
spec:
  # Each pod is scraped, also while it is not Ready.
  clusterIP: None
  publishNotReadyAddresses: true
  ipFamilyPolicy: PreferDualStack
  selector: {{ $labels }}
  ports:
    - {name: http, port: 9780, targetPort: http}
{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: neoset
  namespace: {{ quote .Release.Namespace }}
  labels: {{ include "neoset.labelsWith" .Values.serviceMonitor.labels }}
spec:
  selector:
    matchLabels: {{ $labels }}
  endpoints:
    - port: http
      interval: {{ .Values.serviceMonitor.interval }}
      # The label `namespace` names the workload's namespace, not the controller's.
      honorLabels: true
{{- end }}
{{- if .Values.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: neoset
  namespace: {{ quote .Release.Namespace }}
  labels: {{ include "neoset.labelsWith" .Values.prometheusRule.labels }}
spec:
  {{- $file := empty .Values.historyOnly | ternary "manifests/alerts.yaml" "manifests/recorder/alerts.yaml" }}
  {{- .Files.Get $file | fromYaml | toYaml | nindent 2 }}
{{- end }}
{{- end }}
