{{- if and .Values.enabled (.Values.evictionHooks | default dict).namespaces }}
{{- $values := include "neoset.evictionHooks" . | fromJson }}
{{- $labels := include "neoset.labels" . }}
{{- $data := include "neoset.evictionSecretData" . | fromJson }}
{{- $ordinals := until (int .Values.replicas) }}
apiVersion: v1
kind: Secret
metadata:
  name: neoset-evictions
  namespace: {{ quote .Release.Namespace }}
  labels: {{ $labels }}
data: {{ toJson $data }}
{{- if $values.certManagerIssuer }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: neoset-evictions
  namespace: {{ quote .Release.Namespace }}
  labels: {{ $labels }}
spec:
  secretName: {{ $values.tlsSecret }}
  issuerRef: {{ toJson $values.certManagerIssuer }}
  dnsNames:
    {{- range $ordinals | default (list 0) }}
    - neoset-evictions-{{ . }}.{{ $.Release.Namespace }}.svc
    {{- end }}
{{- end }}
{{- range $ordinals }}
---
apiVersion: v1
kind: Service
metadata:
  name: neoset-evictions-{{ . }}
  namespace: {{ quote $.Release.Namespace }}
  # Not the label of the other objects, by which the ServiceMonitor selects Services.
  labels: {app.kubernetes.io/name: neoset-evictions}
spec:
  # A terminating leader still finishes the waiting evictions.
  publishNotReadyAddresses: true
  selector: {{ include "neoset.labelsWith" (dict "statefulset.kubernetes.io/pod-name" (print "neoset-controller-" .)) }}
  ports:
    - {name: https, port: 443, targetPort: evictions}
{{- end }}
---
# Only the leader can run a hook, and any replica may lead. So the API server asks all of them at once, and a standby answers at once.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: neoset-evictions
  labels: {{ $labels }}
  annotations:
    # AKS would otherwise edit each namespaceSelector, and the next upgrade would fail with a conflict.
    admissions.enforcer/disabled: "true"
    {{- if $values.certManagerIssuer }}
    cert-manager.io/inject-ca-from: {{ .Release.Namespace }}/neoset-evictions
    {{- end }}
webhooks:
  {{- range $ordinals }}
  - name: replica-{{ . }}.evictions.apps.neo.io
    admissionReviewVersions: [v1]
    sideEffects: NoneOnDryRun
    failurePolicy: Ignore
    # Cluster API cancels each pass of a drain after 10 s. With a longer timeout, an unreachable webhook would stall it for ever.
    timeoutSeconds: 8
    clientConfig:
      service: {namespace: {{ quote $.Release.Namespace }}, name: neoset-evictions-{{ . }}, port: 443, path: /{{ b64dec $data.token }}}
      {{- with get $data "ca.crt" | default (b64enc ($values.caBundle | default "")) }}
      caBundle: {{ . }}
      {{- end }}
    namespaceSelector:
      matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: {{ toJson $values.namespaces }}}]
    rules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods/eviction], scope: Namespaced}
      # Only for the dry run with which the leader checks that it is reached.
      - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [controllerrevisions], scope: Namespaced}
    matchConditions:
      - name: member-hook-or-check
        expression: >-
          request.resource.resource == 'pods' ? request.name.matches('-([0-9]+|hook-[0-9a-z]+)$') :
          request.dryRun && request.?name.orValue('') == 'neoset-webhook-check'
  {{- else }} []
  {{- end }}
{{- end }}
