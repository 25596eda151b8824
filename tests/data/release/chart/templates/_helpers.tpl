{{- define "selector" -}}
app: {{ .Chart.Name }}
release: {{ .Release.Name }}
{{- end }}

{{- define "labels" -}}
{{ include "selector" . }}
chart: {{ .Chart.Name }}-{{ .Chart.Version | replace "+" "_" }}
{{- end }}

{{/* The metadata of an object. Takes (list CONTEXT NAME_SUFFIX). Ends inside the labels. */}}
{{- define "metadata" -}}
metadata:
  name: {{ (first .).Release.Name }}-{{ last . }}
  namespace: {{ (first .).Release.Namespace }}
  labels:
    {{- include "labels" (first .) | nindent 4 }}
{{- end }}

{{- define "image" -}}
{{ .Values.global.test.image | default (printf "app:%s" (.Chart.AppVersion | replace "+" "_")) }}
{{- end }}

{{/* The start of a pod template. Ends inside the pod spec. */}}
{{- define "pod" -}}
template:
    metadata:
      labels:
        {{- include "selector" . | nindent 8 }}
    spec:
      terminationGracePeriodSeconds: 1
      {{- with .Values.global.test.podSpec }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
{{- end }}

{{- define "rails.deployment" -}}
apiVersion: apps/v1
kind: Deployment
{{ include "metadata" (list . .Chart.Name) }}
  annotations:{{/* null, as in many real charts */}}
spec:
  {{- if not (kindIs "invalid" .Values.replicas) }}
  replicas: {{ .Values.replicas }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "selector" . | nindent 6 }}
  {{ include "pod" . }}
      initContainers:
        - name: dependencies
          image: {{ include "image" . }}
          command: [sh, -c, "true"]
      containers:
        - name: {{ .Chart.Name }}
          image: {{ include "image" . }}
          env:
            - {name: GITLAB_VERSION, value: {{ .Chart.AppVersion }}}
{{- end }}

{{- define "service" -}}
apiVersion: v1
kind: Service
{{ include "metadata" (list . .Chart.Name) }}
spec:
  selector:
    {{- include "selector" . | nindent 4 }}
  ports:
    - {name: http, port: 8080}
{{- end }}

{{/* The annotations of a pre-install hook. Takes (list CONTEXT WEIGHT). */}}
{{- define "hook" -}}
annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: {{ last . | quote }}
    helm.sh/hook-delete-policy: {{ (first .).Values.global.test.hookDeletePolicy }}
{{- end }}
