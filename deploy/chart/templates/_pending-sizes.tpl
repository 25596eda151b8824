{{/* (list DECLARED LIVE): whether a declared size asks for an expansion. A size in a rare unit does, if it differs. */}}
{{- define "neoset.isRaise" }}
  {{- if eq (first .) (last .) }}
  {{- else if not (and (include "neoset.isSize" (first .)) (include "neoset.isSize" (last .))) }}true
  {{- else if ge (include "neoset.mebibytes" (list "size" (first .)) | int) (include "neoset.mebibytes" (list "size" (last .)) | int) }}true
  {{- end }}
{{- end }}

{{/* STATEFULSET: whether a deployment has declared a size above its claim template's. */}}
{{- define "neoset.hasPendingSize" }}
  {{- $annotations := .metadata.annotations | default dict }}
  {{- if hasKey $annotations "apps.neo.io/volume-sizes-by" }}
    {{- range $template := .spec.volumeClaimTemplates }}
      {{- range get $annotations "apps.neo.io/volume-sizes" | nospace | splitList "," }}
        {{- if hasPrefix (print $template.metadata.name "=") . }}
          {{- include "neoset.isRaise" (list (splitList "=" . | last) (dig "spec" "resources" "requests" "storage" "" $template)) }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

{{/*
Only the admission policy sees a deployment take a size back. So a size that is pending where the policy has been off may no longer
be wanted, and an expansion cannot be undone. The controller cannot tell, because it does not know when the policy was off.
*/}}
{{- define "neoset.refuseUnconfirmedSizes" }}
  {{- $binding := lookup (include "neoset.mutatingPolicyVersion" .) "MutatingAdmissionPolicyBinding" "" "neoset-volume-sizes" }}
  {{- $confinedTo := dig "spec" "matchResources" "namespaceSelector" "matchLabels" "kubernetes.io/metadata.name" "" $binding }}
  {{- $pending := list }}
  {{- if or (not $binding) $confinedTo }}
    {{- range (lookup "apps/v1" "StatefulSet" (.Values.watchNamespace | default "") "").items }}
      {{- if and (ne .metadata.namespace $confinedTo) (include "neoset.hasPendingSize" .) }}
        {{- $sizes := get .metadata.annotations "apps.neo.io/volume-sizes" }}
        {{- $pending = append $pending (printf "%s/%s (%s)" .metadata.namespace .metadata.name $sizes) }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- if $pending }}
    {{- list
      (printf "resizeStatefulSets would expand the volumes of %s." (join ", " $pending))
      "These sizes were deployed before it was turned off, and may no longer be wanted. For each StatefulSet, run one of these, then try again:"
      "  kubectl annotate statefulset NAME -n NAMESPACE apps.neo.io/volume-sizes-      # withdraw the size"
      "  kubectl annotate statefulset NAME -n NAMESPACE apps.neo.io/volume-sizes-by-   # keep it"
      | join "\n" | fail }}
  {{- end }}
{{- end }}
