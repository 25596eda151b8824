{{- /* Renders a version that no cluster serves, unless Helm is given the cluster's kinds. */}}
apiVersion: policy/{{ .Capabilities.APIVersions.Has "policy/v1/PodDisruptionBudget" | ternary "v1" "v1beta1" }}
kind: PodDisruptionBudget
{{ include "metadata" (list . "webservice") }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "selector" . | nindent 6 }}
