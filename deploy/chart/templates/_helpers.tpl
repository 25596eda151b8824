{{/* Templates return text: a condition returns "true" or nothing. */}}
{{- define "neoset.reconcilesNeoSets" }}
  {{- if not (or .Values.volumesOnly .Values.historyOnly) }}true{{ end }}
{{- end }}

{{- define "neoset.recordsByDefault" }}
  {{- if and (kindIs "invalid" .Values.recordStatefulSets) (include "neoset.reconcilesNeoSets" .) }}true{{ end }}
{{- end }}

{{- define "neoset.recordsStatefulSets" }}
  {{- if or .Values.historyOnly .Values.recordStatefulSets (include "neoset.recordsByDefault" .) }}true{{ end }}
{{- end }}

{{- define "neoset.expandsVolumes" }}
  {{- if or .Values.resizeStatefulSets .Values.volumesOnly }}true{{ end }}
{{- end }}

{{/* (list $ VALUE ALTERNATIVE): for a value with which the controller reconciles no NeoSet or GitLabCore. */}}
{{- define "neoset.refuseOtherWorkloads" }}
  {{- range $kind, $version := dict "NeoSet" "apps.neo.io/v1alpha1" "GitLabCore" "apps.gitlab.com/v2alpha1" }}
    {{- if (first $).Capabilities.APIVersions.Has (print $version "/" $kind) }}
      {{- range (lookup $version $kind "" "").items }}
        {{- $workload := printf "%s %s/%s" $kind .metadata.namespace .metadata.name }}
        {{- fail (printf "%s would leave %s without a controller; set %s=true instead" (index $ 1) $workload (last $)) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

{{- define "neoset.labels" -}}
{app.kubernetes.io/name: neoset-controller}
{{- end }}

{{/* The given labels and ours. Ours win, because selectors use them. */}}
{{- define "neoset.labelsWith" -}}
{{ merge (dict "app.kubernetes.io/name" "neoset-controller") (default dict .) | toJson }}
{{- end }}

{{/*
How the chart keeps the replicas apart: spread, required or preferred. Nothing if the user has an anti-affinity of their own.
Our spread constraint could collide with the user's, because Kubernetes refuses two with the same key and action.
*/}}
{{- define "neoset.placement" }}
  {{- if not (hasKey (.Values.affinity | default dict) "podAntiAffinity") }}
    {{- if and (eq .Values.podAntiAffinity "spread") .Values.topologySpreadConstraints }}required
    {{- else }}{{ .Values.podAntiAffinity }}
    {{- end }}
  {{- end }}
{{- end }}

{{- define "neoset.isSize" }}
  {{- if regexMatch `^[0-9]+(\.[0-9]+)?[MGT]i?$` (toString .) }}true{{ end }}
{{- end }}

{{/* (list NAME QUANTITY): the quantity in whole mebibytes. */}}
{{- define "neoset.mebibytes" }}
  {{- $text := toString (last .) }}
  {{- if not (include "neoset.isSize" $text) }}
    {{- fail (printf "%s is %q; give a size such as 1536Mi or 8Gi" (first .) $text) }}
  {{- end }}
  {{- $units := dict "M" 1e6 "G" 1e9 "T" 1e12 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
  {{- $unit := regexFind "[MGT]i?" $text }}
  {{- divf (mulf (trimSuffix $unit $text) (get $units $unit)) 1048576 | int64 }}
{{- end }}

{{- define "neoset.retention" }}
  {{- $size := include "neoset.mebibytes" (list "journal.size" .Values.journal.size) | int }}
  {{- if lt $size 512 }}
    {{- fail (printf "journal.size is %s; it must be at least 512Mi" .Values.journal.size) }}
  {{- end }}
  {{- .Values.journal.retention | default (printf "400d,%dMi" (div $size 2)) }}
{{- end }}

{{/* A released controller exits on a flag that it does not know. */}}
{{- define "neoset.refuseNewerValues" }}
  {{- $tag := .Values.image.tag }}
  {{- $values := set (deepCopy .Values) "recordUsers" (include "neoset.recordsUsers" .) }}
  {{- $since := dict "resizeStatefulSets" 7 "volumesOnly" 8 "recordUsers" 8 "historyOnly" 9 "recordStatefulSets" 9 "keepLogs" 10 }}
  {{- range $name, $minor := $since }}
    {{- if and (get $values $name) (lt (semver $tag).Minor $minor) }}
      {{- $current := print $.Chart.AppVersion (regexFind "-slim$" $tag) }}
      {{- fail (printf "version %s does not start with %s; set it to false, or set image.tag=%s" $tag $name $current) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- define "neoset.image" }}
  {{- $image := .Values.image }}
  {{- if regexMatch "[:@][^/]*$" $image.repository }}
    {{- fail "image.repository ends in a tag or digest; move that to image.tag or image.digest" }}
  {{- end }}
  {{- if and .Values.gitlabcore.enabled (not $image.digest) (eq (toString $image.tag) (print .Chart.AppVersion "-slim")) }}
    {{- fail (printf "GitLabCore needs Helm, which the slim image lacks; run `make image` and set image.tag=%s" .Chart.AppVersion) }}
  {{- end }}
  {{- if and (not $image.digest) (regexMatch `^0\.([1-9]|10)\.0(-slim)?$` (toString $image.tag)) }}
    {{- include "neoset.refuseNewerValues" . }}
  {{- end }}
  {{- $image.repository }}{{ with $image.digest }}@{{ . }}{{ else }}:{{ $image.tag | default .Chart.AppVersion }}{{ end }}
{{- end }}

{{- define "neoset.env" }}
- {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
- {name: NEOSET_HISTORY_PORT, value: "9781"}
  {{- if include "neoset.recordsByDefault" . }}
- {name: NEOSET_DEFAULT_RECORDING, value: "on"}
  {{- end }}
- {name: ENABLE_BRIDGE, value: {{ .Values.gitlabcore.enabled | default false | quote }}}
  {{- if .Values.gitlabcore.enabled }}
- {name: HELM_CHARTS, value: /charts}
- {name: ENABLE_DYNAMIC_CHART_PULL, value: {{ quote .Values.gitlabcore.pullCharts }}}
- {name: DYNAMIC_CHART_CACHE_DIRECTORY, value: /var/lib/neoset/pulled-charts}
- {name: DYNAMIC_CHART_KEYRING, value: /etc/neoset/keyring/keyring.asc}
  {{- end }}
{{- end }}

{{/* The keys to trust if the user has no keyring, or nothing. */}}
{{- define "neoset.defaultKeyring" }}
  {{- if .Values.gitlabcore.enabled }}
    {{- $keys := .Values.gitlabcore.defaultKeyring }}
    {{- if kindIs "invalid" $keys }}{{ $keys = .Files.Get "gitlab-key.asc" }}{{ end }}
    {{- if and $keys (not (contains "-----BEGIN PGP PUBLIC KEY BLOCK-----" $keys)) }}
      {{- fail "gitlabcore.defaultKeyring holds no armored public key; use --set-file with the output of `gpg --armor --export`" }}
    {{- end }}
    {{- $keys }}
  {{- end }}
{{- end }}

{{/* The value of --resize-abandoned. extraArgs comes last on the command line, so it wins. */}}
{{- define "neoset.resizeAbandoned" }}
  {{- $time := .Values.resizeAbandoned }}
  {{- range regexFindAll `--resize-abandoned[= ]\S+` (join " " .Values.extraArgs) -1 }}
    {{- $time = regexFind "[^= ]+$" . }}
  {{- end }}
  {{- $time }}
{{- end }}

{{/* The API version in which the cluster serves MutatingAdmissionPolicy, or nothing. 1.34 and 1.35 need a feature gate for it. */}}
{{- define "neoset.mutatingPolicyVersion" }}
  {{- $served := "" }}
  {{- range list "admissionregistration.k8s.io/v1beta1" "admissionregistration.k8s.io/v1" }}
    {{- if $.Capabilities.APIVersions.Has (print . "/MutatingAdmissionPolicy") }}{{ $served = . }}{{ end }}
  {{- end }}
  {{- $served }}
{{- end }}

{{/* Without the policy, anyone who may edit a NeoSet could name another user. */}}
{{- define "neoset.recordsUsers" }}
  {{- if and .Values.recordUsers (include "neoset.reconcilesNeoSets" .) (include "neoset.mutatingPolicyVersion" .) }}true{{ end }}
{{- end }}

{{/* The defaults are not in values.yaml, because they depend on gitlabcore.enabled. */}}
{{- define "neoset.resources" }}
  {{- $gitlab := not (empty .Values.gitlabcore.enabled) }}
  {{- $requests := dict "cpu" "100m" "memory" (ternary "256Mi" "64Mi" $gitlab) }}
  {{- $all := dict "requests" $requests "limits" (dict "memory" (ternary "2Gi" "512Mi" $gitlab)) }}
  {{- range $group, $quantities := .Values.resources }}
    {{- if kindIs "invalid" $quantities }}{{ $_ := unset $all $group }}{{ end }}
    {{- range $name, $quantity := $quantities }}
      {{- if or (kindIs "invalid" $quantity) (eq (toString $quantity) "") }}
        {{- $_ := unset (get $all $group) $name }}
      {{- else }}
        {{- $_ := set (get $all $group) $name $quantity }}
      {{- end }}
    {{- end }}
    {{- if not (get $all $group) }}{{ $_ := unset $all $group }}{{ end }}
  {{- end }}
  {{- $request := dig "requests" "memory" "" $all | toString }}
  {{- $limit := dig "limits" "memory" "" $all | toString }}
  {{- if and (include "neoset.isSize" $request) (include "neoset.isSize" $limit) }}
    {{- if gt (include "neoset.mebibytes" (list "request" $request) | int) (include "neoset.mebibytes" (list "limit" $limit) | int) }}
      {{- fail (printf "the memory request %s is above the limit %s; set both resources.requests.memory and resources.limits.memory" $request $limit) }}
    {{- end }}
  {{- end }}
  {{- with and $gitlab $limit }}
    {{- if lt (include "neoset.mebibytes" (list "resources.limits.memory" .) | int) 1536 }}
      {{- fail "resources.limits.memory must be at least 1536Mi with gitlabcore.enabled, because Helm alone may use 1Gi" }}
    {{- end }}
  {{- end }}
  {{- toJson $all }}
{{- end }}

{{- /* OpenShift rejects IDs outside the namespace's range, and fills in its own. An ID that the user chose stays. */}}
{{- define "neoset.podSecurityContext" -}}
{{- $context := deepCopy (.Values.podSecurityContext | default dict) }}
{{- $setting := toString .Values.assignedUser }}
{{- $isAssigned := eq $setting "true" }}
{{- if and (not (has $setting (list "true" "false"))) (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
{{- /* A controller that runs with the default IDs has been allowed to, and keeps them. */}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace "neoset-controller" }}
{{- $liveUser := dig "spec" "template" "spec" "securityContext" "runAsUser" 0 $live | toString }}
{{- $isAssigned = not (and (eq $liveUser "65532") (dig "status" "replicas" 0 $live)) }}
{{- end }}
{{- if $isAssigned }}
{{- range list "runAsUser" "runAsGroup" "fsGroup" }}
{{- if eq (get $context . | toString) "65532" }}{{ $_ := unset $context . }}{{ end }}
{{- end }}
{{- end }}
{{- toJson $context }}
{{- end }}
