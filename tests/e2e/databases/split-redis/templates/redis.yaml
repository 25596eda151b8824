# SPDX-License-Identifier: Apache-2.0
{{- range $role, $replicas := dict "primary" 1 "replicas" 2 }}
---
apiVersion: v1
kind: Service
metadata: {name: {{ $.Release.Name }}-{{ $role }}}
spec:
  selector: {component: {{ $role }}}
  ports: [{port: 6379}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $.Release.Name }}-{{ $role }}}
spec:
  replicas: {{ $replicas }}
  serviceName: {{ $.Release.Name }}-{{ $role }}
  podManagementPolicy: Parallel
  selector: {matchLabels: {component: {{ $role }}}}
  template:
    metadata: {labels: {app: redis, component: {{ $role }}}}
    spec:
      containers:
        - name: redis
          image: {{ $.Values.image }}
          command:
            - sh
            - -c
            - exec redis-server --dir /data --appendonly yes --repl-diskless-sync-delay 0 --protected-mode no
              --maxmemory {{ $.Values.maxmemory }}
              {{- if eq $role "replicas" }} --replicaof {{ $.Release.Name }}-primary 6379{{ end }}
          readinessProbe:
            exec: {command: [sh, -c, "case `redis-cli role` in master* | *connected*) ;; *) exit 1 ;; esac"]}
            periodSeconds: 2
            timeoutSeconds: 20
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: {{ $.Values.size }}}}}}]
{{- end }}
