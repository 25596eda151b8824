{{- $values := index .Values "shared-secrets" }}
{{- $test := .Values.global.test }}
{{- $account := $values.serviceAccount.name | default (printf "%s-hook" .Release.Name) }}
{{- if $values.enabled }}
{{- if $values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  {{ include "hook" (list . -5) }}
---
{{- end }}
{{- /* Rendered whatever rbac.create says, so that every install shows that RBAC hooks are skipped. */}}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "metadata" (list . "hook") }}
  {{ include "hook" (list . -5) }}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [get, create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "metadata" (list . "hook") }}
  {{ include "hook" (list . -5) }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }}-hook}
subjects:
  - {kind: ServiceAccount, name: {{ $account }}}
---
apiVersion: v1
kind: ConfigMap
{{ include "metadata" (list . "shared-secrets") }}
  {{ include "hook" (list . -3) }}
data:
  RELEASE: {{ .Release.Name }}
---
apiVersion: batch/v1
kind: Job
{{ include "metadata" (list . "shared-secrets") }}
  {{ include "hook" (list . 0) }}
    {{- with $test.hookAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  backoffLimit: 0
  {{- if not (kindIs "invalid" $test.hookTTLSeconds) }}
  ttlSecondsAfterFinished: {{ $test.hookTTLSeconds }}
  {{- end }}
  {{ include "pod" . }}
      restartPolicy: Never
      serviceAccountName: {{ $account }}
      containers:
        - name: shared-secrets
          image: {{ include "image" . }}
          command: {{ toJson $test.hookCommand }}
          envFrom:
            - configMapRef: {name: {{ .Release.Name }}-shared-secrets}
{{- end }}
