{{- if and .Values.enabled .Values.prioritizeLease (not (include "neoset.isNamespaced" .)) }}
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: {{ if .Values.historyOnly }}{{ include "neoset.recorderClusterName" . }}{{ else }}neoset-leader-election{{ end }}
spec:
  priorityLevelConfiguration: {name: leader-election}
  matchingPrecedence: 200
  distinguisherMethod: {type: ByUser}
  rules:
    - subjects:
        - kind: ServiceAccount
          serviceAccount: {name: neoset-controller, namespace: {{ quote .Release.Namespace }}}
      resourceRules:
        - apiGroups: [coordination.k8s.io]
          resources: [leases]
          namespaces: [{{ quote .Release.Namespace }}]
          verbs: [get, create, patch]
{{- end }}
