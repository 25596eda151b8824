{{- $version := include "neoset.mutatingPolicyVersion" . }}
{{- if and .Values.enabled (include "neoset.expandsVolumes" .) $version }}
{{- include "neoset.refuseUnconfirmedSizes" . }}
{{- /* An uninstall removes these policies. Without a controller they would accept sizes that nothing applies. */}}
{{- range regexSplit `(?m)^---\s*$` (.Files.Get "manifests/resize/policy.yaml") -1 }}
  {{- $object := fromYaml . }}
  {{- if hasPrefix "Mutating" $object.kind }}{{ $_ := set $object "apiVersion" $version }}{{ end }}
  {{- if and $.Values.watchNamespace (hasSuffix "Binding" $object.kind) }}
    {{- $selector := dict "matchLabels" (dict "kubernetes.io/metadata.name" $.Values.watchNamespace) }}
    {{- $_ := set $object.spec "matchResources" (dict "namespaceSelector" $selector) }}
  {{- end }}
---
{{ toYaml $object }}
{{- end }}
{{- end }}
