{{- if .Values.enabled }}
{{- $labels := include "neoset.labels" . }}
{{- $placement := include "neoset.placement" . }}
{{- $evictions := include "neoset.evictionHooks" . | fromJson }}
{{- $component := dict }}
{{- if .Values.historyOnly }}{{ $component = dict "app.kubernetes.io/component" "recorder" }}{{ end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: neoset-controller
  namespace: {{ quote .Release.Namespace }}
  labels: {{ include "neoset.labelsWith" $component }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: neoset-metrics
  # A pod on a lost node must not keep the other from being created.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ include "neoset.labelsWith" (merge dict $component (.Values.podLabels | default dict)) }}
      {{- /* The cluster autoscaler would otherwise keep the node for the sake of the emptyDir. */}}
      annotations: {{ mergeOverwrite (dict "cluster-autoscaler.kubernetes.io/safe-to-evict" "true") (.Values.podAnnotations | default dict) | toJson }}
    spec:
      serviceAccountName: neoset-controller
      enableServiceLinks: false
      {{- if $evictions.namespaces }}
      # The leader first finishes the waiting evictions, for up to 25 s.
      terminationGracePeriodSeconds: 55
      {{- end }}
      securityContext: {{ include "neoset.podSecurityContext" . }}
      {{- $nodeSelector := deepCopy (.Values.nodeSelector | default dict) }}
      {{- with .Values.image.architecture }}
      {{- $selected := get $nodeSelector "kubernetes.io/arch" | default . }}
      {{- if ne $selected . }}
      {{- fail (printf "image.architecture is %s, but nodeSelector asks for %s; remove one of them" . $selected) }}
      {{- end }}
      {{- $_ := set $nodeSelector "kubernetes.io/arch" . }}
      {{- end }}
      {{- with $nodeSelector }}
      nodeSelector: {{ toJson . }}
      {{- end }}
      {{- range $field, $value := pick .Values "imagePullSecrets" "tolerations" "priorityClassName" }}
      {{- if $value }}
      {{ $field }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        - {{ set (deepCopy .) "labelSelector" (.labelSelector | default (dict "matchLabels" (fromYaml $labels))) | toJson }}
        {{- end }}
      {{- end }}
      {{- if eq $placement "spread" }}
      {{- /* With nodeTaintsPolicy: Honor, draining one of two nodes would put both replicas on the other for good. */}}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{ $labels }}
      {{- end }}
      affinity:
        {{- range $field, $value := .Values.affinity }}
        {{ $field }}: {{ toJson $value }}
        {{- end }}
        {{- if $placement }}
        podAntiAffinity:
          {{- if eq $placement "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{ $labels }}
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector:
                  matchLabels: {{ $labels }}
            {{- end }}
        {{- end }}
      containers:
        - name: controller
          image: {{ include "neoset.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [neoset-controller]
          args:
            - --journal=/var/lib/neoset/journal.db
            - {{ print "--journal-retention=" (include "neoset.retention" .) | quote }}
            - --listen=:9780
            - --lease={{ .Release.Namespace }}/{{ include "neoset.leaseName" . }}
            - --log-format=json
            - --log-level={{ .Values.logLevel }}
            {{- with .Values.watchNamespace }}
            - --namespace={{ . }}
            {{- end }}
            {{- if .Values.historyOnly }}
            - --history-only
            {{- else }}
            - {{ print "--resize-abandoned=" (include "neoset.resizeAbandoned" .) | quote }}
            {{- if .Values.recordStatefulSets }}
            - --record-statefulsets
            {{- end }}
            {{- end }}
            {{- if .Values.volumesOnly }}
            - --volumes-only
            {{- else if .Values.resizeStatefulSets }}
            - --resize-statefulsets
            {{- end }}
            {{- if include "neoset.recordsUsers" . }}
            - --record-users
            {{- end }}
            {{- if .Values.keepLogs }}
            {{- if and .Values.volumesOnly (not .Values.recordStatefulSets) }}
            {{- fail "volumesOnly records no pods, so keepLogs needs recordStatefulSets=true" }}
            {{- end }}
            - --keep-logs
            {{- end }}
            {{- with $evictions.namespaces }}
            - --eviction-listen=:{{ $evictions.port }}
            {{- range . }}
            - --eviction-namespace={{ . }}
            {{- end }}
            {{- end }}
            {{- range .Values.extraArgs }}
            {{- if and $.Values.watchNamespace (regexMatch "^(-[nA]|--(namespace|all-namespaces)(=|$))" .) }}
            {{- fail (printf "extraArgs contains %s, which contradicts watchNamespace; remove one of them" .) }}
            {{- end }}
            {{- if regexMatch "^--(no-lease|lease|once|journal|listen)(=|$)" . }}
            {{- fail (printf "extraArgs must not contain %s: the chart sets up the Lease, the journal and the probes" .) }}
            {{- end }}
            {{- with get (dict "--history-only" "historyOnly" "--record-statefulsets" "recordStatefulSets" "--keep-logs" "keepLogs") (splitList "=" . | first) }}
            {{- fail (printf "set %s=true instead of its flag in extraArgs, because the roles depend on it" .) }}
            {{- end }}
            - {{ quote . }}
            {{- end }}
          env:
            {{- /* Server-side apply refuses a repeated name, so only the last entry of each name is rendered. */}}
            {{- $env := concat (include "neoset.env" . | fromYamlArray) (.Values.extraEnv | default list) }}
            {{- $last := dict }}
            {{- range $index, $entry := $env }}{{ $_ := set $last $entry.name $index }}{{ end }}
            {{- range $index, $entry := $env }}
            {{- if eq $index (get $last $entry.name) }}
            - {{ toJson $entry }}
            {{- end }}
            {{- end }}
          ports:
            - {name: http, containerPort: 9780}
            {{- if $evictions.namespaces }}
            - {name: evictions, containerPort: {{ $evictions.port }}}
            {{- end }}
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{ include "neoset.resources" . }}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: journal, mountPath: /var/lib/neoset}
            - {name: tmp, mountPath: /tmp}
            {{- if $evictions.namespaces }}
            - {name: evictions, mountPath: /etc/neoset/evictions, readOnly: true}
            {{- end }}
            {{- if .Values.gitlabcore.enabled }}
            - {name: keyring, mountPath: /etc/neoset/keyring, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- if $evictions.namespaces }}
        - name: evictions
          # Optional, so that a missing certificate stops only the webhook, and not the controller.
          projected:
            sources:
              - secret: {name: neoset-evictions, optional: true}
              {{- with $evictions.tlsSecret }}
              - secret: {name: {{ quote . }}, optional: true}
              {{- end }}
        {{- end }}
        {{- if .Values.gitlabcore.enabled }}
        - name: keyring
          {{- if include "neoset.defaultKeyring" . }}
          # Both have keyring.asc, and the kubelet takes the last. So the user's keyring replaces the default, without a restart.
          projected:
            sources:
              - configMap: {name: neoset-default-keyring}
              - configMap: {name: {{ quote .Values.gitlabcore.keyringConfigMap }}, optional: true}
          {{- else }}
          configMap: {name: {{ quote .Values.gitlabcore.keyringConfigMap }}, optional: true}
          {{- end }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: journal
      spec:
        # Kubelets before 1.32 skip fsGroup on ReadWriteOncePod. The journal's lock keeps a second writer out.
        accessModes: [ReadWriteOnce]
        {{- with .Values.journal.storageClassName }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.journal.size }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: neoset-controller
  namespace: {{ quote .Release.Namespace }}
  labels: {{ $labels }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{ $labels }}
{{- end }}
