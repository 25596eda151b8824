# Six Redis Cluster pods. The test joins them into three shards.
{apiVersion: v1, kind: Secret, metadata: {name: redis}, stringData: {redis-password: test-password}}
---
{apiVersion: v1, kind: Service, metadata: {name: db}, spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: db}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 6
  serviceName: db
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 999, fsGroup: 999, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: redis
          image: DATABASE_IMAGE
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          env: [{name: REDISCLI_AUTH, valueFrom: {secretKeyRef: {name: redis, key: redis-password}}}]
          volumeMounts: [{name: data, mountPath: /data}]
          command: [sh, -c, 'exec redis-server --requirepass "$REDISCLI_AUTH" --masterauth "$REDISCLI_AUTH" "$@"', sh]
          args: [--dir, /data, --cluster-enabled, "yes", --protected-mode, "no", --repl-diskless-sync-delay, "0"]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 2}
          lifecycle: {preStop: {exec: {command: [sh, -c, 'redis-cli role | head -n 1 >>/data/role-at-stop']}}}
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
