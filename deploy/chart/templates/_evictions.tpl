{{/* The value evictionHooks as JSON, in which tlsSecret also names the Secret of cert-manager. --reuse-values leaves out what an earlier chart lacked. */}}
{{- define "neoset.evictionHooks" }}
  {{- $values := deepCopy (.Values.evictionHooks | default dict) }}
  {{- if $values.namespaces }}
    {{- include "neoset.checkEvictionHooks" . }}
  {{- end }}
  {{- if $values.certManagerIssuer }}{{ $_ := set $values "tlsSecret" "neoset-evictions-tls" }}{{ end }}
  {{- $_ := set $values "port" ($values.port | default 10250) }}
  {{- toJson $values }}
{{- end }}

{{- define "neoset.checkEvictionHooks" }}
  {{- $values := .Values.evictionHooks }}
  {{- if .Values.namespacedOnly }}
    {{- fail "namespacedOnly contradicts evictionHooks.namespaces, whose webhook is a cluster-wide object; remove one of them" }}
  {{- end }}
  {{- if not (include "neoset.reconcilesNeoSets" .) }}
    {{- fail "historyOnly and volumesOnly run no hooks; remove evictionHooks.namespaces" }}
  {{- end }}
  {{- range $values.namespaces }}
    {{- if and $.Values.watchNamespace (ne . $.Values.watchNamespace) }}
      {{- fail (printf "evictionHooks.namespaces names %s, but watchNamespace is %s; remove one of them" . $.Values.watchNamespace) }}
    {{- end }}
  {{- end }}
  {{- if and $values.certManagerIssuer (or $values.tlsSecret $values.caBundle) }}
    {{- fail "evictionHooks.certManagerIssuer contradicts tlsSecret and caBundle; remove one of them" }}
  {{- end }}
  {{- if ne (empty $values.tlsSecret) (empty $values.caBundle) }}
    {{- fail "evictionHooks.tlsSecret and evictionHooks.caBundle need each other; set both" }}
  {{- end }}
  {{- if and $values.caBundle (not (contains "-----BEGIN CERTIFICATE-----" $values.caBundle)) }}
    {{- fail "evictionHooks.caBundle holds no certificate in PEM; use --set-file evictionHooks.caBundle=ca.crt" }}
  {{- end }}
  {{- if eq (int $values.port) 9780 }}
    {{- fail "evictionHooks.port must not be 9780, which serves the controller's metrics and probes; choose another port, such as 9443" }}
  {{- end }}
  {{- $version := trimSuffix "-slim" (toString .Values.image.tag) }}
  {{- if and (not .Values.image.digest) (regexMatch `^0\.([1-9]|1[0-3])\.0$` $version) (ne $version .Chart.AppVersion) }}
    {{- fail (printf "version %s does not start with evictionHooks.namespaces; remove that value, or image.tag" $version) }}
  {{- end }}
{{- end }}

{{/* The data of the Secret neoset-evictions, as JSON. What the installed one has is kept. */}}
{{- define "neoset.evictionSecretData" }}
  {{- $values := include "neoset.evictionHooks" . | fromJson }}
  {{- $live := (lookup "v1" "Secret" .Release.Namespace "neoset-evictions").data | default dict }}
  {{- $data := dict "token" ($values.token | default "" | b64enc | default $live.token | default (randAlphaNum 40 | lower | b64enc)) }}
  {{- if $values.tlsSecret }}
  {{- else if and (get $live "ca.crt") (get $live "tls.crt") (get $live "tls.key") }}
    {{- $data = merge $data (pick $live "ca.crt" "tls.crt" "tls.key") }}
  {{- else }}
    {{- /* The wildcard covers any number of replicas. Only this webhook trusts the CA, and the CA's key is not kept. */}}
    {{- $ca := genCA "neoset-evictions-ca" 3650 }}
    {{- $own := genSignedCert "neoset-evictions" nil (list (printf "*.%s.svc" .Release.Namespace)) 3650 $ca }}
    {{- $data = merge $data (dict "ca.crt" (b64enc $ca.Cert) "tls.crt" (b64enc $own.Cert) "tls.key" (b64enc $own.Key)) }}
  {{- end }}
  {{- toJson $data }}
{{- end }}
