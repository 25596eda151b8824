# Three Redis pods, each with a Sentinel and a Service of its own, whose address outlives the pod.
# As in the chart redis-ha, a pod that finds no Sentinel takes pod 0 for the primary.
{apiVersion: v1, kind: Secret, metadata: {name: redis-ha}, stringData: {auth: test-password}}
---
{apiVersion: v1, kind: Secret, metadata: {name: redis-ha-sentinel}, stringData: {sentinel-password: test-sentinel}}
---
{apiVersion: v1, kind: Service, metadata: {name: db}, spec: {clusterIP: None, selector: {app: db}}}
---
apiVersion: v1
kind: Service
metadata: {name: redis-ha-announce-0}
spec: {selector: {statefulset.kubernetes.io/pod-name: db-0}, publishNotReadyAddresses: true, ports: [{name: redis, port: 6379}, {name: sentinel, port: 26379}]}
---
apiVersion: v1
kind: Service
metadata: {name: redis-ha-announce-1}
spec: {selector: {statefulset.kubernetes.io/pod-name: db-1}, publishNotReadyAddresses: true, ports: [{name: redis, port: 6379}, {name: sentinel, port: 26379}]}
---
apiVersion: v1
kind: Service
metadata: {name: redis-ha-announce-2}
spec: {selector: {statefulset.kubernetes.io/pod-name: db-2}, publishNotReadyAddresses: true, ports: [{name: redis, port: 6379}, {name: sentinel, port: 26379}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 3
  serviceName: db
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, seccompProfile: {type: RuntimeDefault}}
      terminationGracePeriodSeconds: 60
      initContainers:
        - name: configure
          image: &image DATABASE_IMAGE
          securityContext: &restricted {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          env: &passwords
            - {name: AUTH, valueFrom: {secretKeyRef: {name: redis-ha, key: auth}}}
            - {name: SENTINELAUTH, valueFrom: {secretKeyRef: {name: redis-ha-sentinel, key: sentinel-password}}}
          volumeMounts: &mounts [{name: data, mountPath: /data}]
          command: [sh, -ec]
          args:
            - |
              ordinal=$(sed 's/.*-//' /proc/sys/kernel/hostname)
              me=$(printenv "REDIS_HA_ANNOUNCE_${ordinal}_SERVICE_HOST") primary=$REDIS_HA_ANNOUNCE_0_SERVICE_HOST
              for host in $REDIS_HA_ANNOUNCE_0_SERVICE_HOST $REDIS_HA_ANNOUNCE_1_SERVICE_HOST $REDIS_HA_ANNOUNCE_2_SERVICE_HOST; do
                [ "$host" != "$me" ] || continue
                answer=$(REDISCLI_AUTH=$SENTINELAUTH timeout 2 redis-cli -e -h "$host" -p 26379 sentinel get-master-addr-by-name mymaster | head -n 1)
                primary=${answer:-$primary}
              done
              printf '%s\n' 'dir /data' "requirepass '$AUTH'" "masterauth '$AUTH'" "replica-announce-ip $me" \
                'min-replicas-to-write 1' 'protected-mode no' 'repl-diskless-sync-delay 0' >/data/redis.conf
              [ "$primary" = "$me" ] || echo "replicaof $primary 6379" >>/data/redis.conf
              printf 'sentinel %s\n' "myid $(printf %040d "$ordinal")" "announce-ip $me" "monitor mymaster $primary 6379 2" \
                'down-after-milliseconds mymaster 10000' 'parallel-syncs mymaster 5' ${AUTH:+"auth-pass mymaster $AUTH"} >/data/sentinel.conf
              [ -z "$SENTINELAUTH" ] || echo "requirepass $SENTINELAUTH" >>/data/sentinel.conf
      containers:
        - name: redis
          image: *image
          securityContext: *restricted
          env: [{name: AUTH, valueFrom: {secretKeyRef: {name: redis-ha, key: auth}}}]
          volumeMounts: *mounts
          command: [redis-server, /data/redis.conf]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 2}
          lifecycle: {preStop: {exec: {command: [sh, -c, 'REDISCLI_AUTH=$AUTH redis-cli role | head -n 1 >>/data/role-at-stop']}}}
        - name: sentinel
          image: *image
          securityContext: *restricted
          env: *passwords
          volumeMounts: *mounts
          command: [redis-server, /data/sentinel.conf, --sentinel]
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
