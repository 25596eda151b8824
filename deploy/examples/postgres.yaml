# PostgreSQL with Patroni: one primary and two replicas. See docs/reference/database-examples.md.
# It needs the image of postgres.Dockerfile, and three passwords:
#   kubectl create secret generic postgres --from-literal=superuser="$(openssl rand -hex 16)" \
#     --from-literal=replication="$(openssl rand -hex 16)" --from-literal=patroni="$(openssl rand -hex 16)"
apiVersion: v1
kind: Service
metadata: {name: postgres}
spec:
  clusterIP: None
  selector: {app: postgres}
  ports: [{name: postgres, port: 5432}]
---
# Writers connect here. Patroni sets the role label.
apiVersion: v1
kind: Service
metadata: {name: postgres-primary}
spec:
  selector: {app: postgres, role: master}
  ports: [{name: postgres, port: 5432}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: postgres}
spec:
  minAvailable: 2 # replicas minus 1
  selector: {matchLabels: {app: postgres}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: postgres}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: postgres}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [list, watch]}
  # Add names here before you add replicas.
  - {apiGroups: [""], resources: [pods], resourceNames: [postgres-0, postgres-1, postgres-2], verbs: [patch]}
  # Patroni keeps its leader lock and its state in ConfigMaps. RBAC cannot limit "create" to names.
  - {apiGroups: [""], resources: [configmaps], verbs: [list, watch, create]}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [postgres-config, postgres-leader, postgres-failover, postgres-sync]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: postgres}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: postgres}
subjects: [{kind: ServiceAccount, name: postgres}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: postgres-patroni}
data:
  patroni.yaml: |
    scope: postgres
    kubernetes:
      labels: {app: postgres}
      scope_label: cluster-name
      leader_label_value: master # Patroni 4 would write "primary"
    restapi:
      listen: 0.0.0.0:8008
    postgresql:
      listen: 0.0.0.0:5432
      bin_dir: /usr/lib/postgresql/15/bin
      data_dir: /data/postgres
      pgpass: /tmp/pgpass
      parameters: {unix_socket_directories: /tmp}
      pg_hba:
        - local all all peer
        - host all all all scram-sha-256
        - host replication replicator all scram-sha-256
    # Read once, for a new cluster. Change it later with `patronictl edit-config`.
    bootstrap:
      initdb: [data-checksums, {encoding: UTF8}, {locale: C.UTF-8}]
      dcs:
        loop_wait: 2
        synchronous_mode: true
        postgresql: {use_pg_rewind: true}

  step-down: |
    [ "$NEOSET_HOOK/$NEOSET_REPLICAS" != beforeUpdate/1 ] || exit 0
    # A pod on a dead node looks Ready for a while, so ask the primary whether a standby would remain.
    standbys() {
      for i in $(seq "$NEOSET_REPLICAS"); do
        curl -fsS -m 2 "$NEOSET_NAME-$((i - 1)).postgres:8008/primary" || true
      done | tr , '\n' | sed -n '/"state": "streaming"/p' | wc -l
    }
    while [ "$NEOSET_HOOK" = beforeUpdate ] && [ "$(standbys)" -lt $((NEOSET_REPLICAS > 2 ? 2 : 1)) ]; do
      echo "waiting for the primary and its standbys" && sleep 1
    done
    [ "$NEOSET_ROLE" = primary ] || exit 0
    # Patroni refuses until it has a synchronous standby, which may have just restarted.
    until curl -fs -o /dev/null "$NEOSET_POD_IP:8008/replica" ||
      curl -sS --fail-with-body -u "patroni:$PATRONI_RESTAPI_PASSWORD" "$NEOSET_POD_IP:8008/switchover" \
        -d "{\"leader\":\"$NEOSET_POD\"}"; do sleep 2; done

  after-update: |
    until curl -fs -o /dev/null "$NEOSET_POD_IP:8008/primary" ||
      curl -fsS -o /dev/null "$NEOSET_POD_IP:8008/replica?lag=1MB"; do sleep 1; done
---
apiVersion: apps.neo.io/v1alpha1
kind: NeoSet
metadata: {name: postgres}
spec:
  replicas: 3
  serviceName: postgres
  podManagementPolicy: Parallel # after a full stop, the pod with the newest data can have any ordinal
  selector: {matchLabels: {app: postgres}}
  updateStrategy:
    primary:
      selector: {matchLabels: {role: master}}
      count: 1
      update: AfterSwitchover
    podDisruptionBudget: postgres
  hooks:
    beforeUpdate: &step-down
      fromContainer: postgres
      command: [sh, -e, /config/step-down]
      timeoutSeconds: 120
    beforeScaleDown: *step-down
    afterUpdate:
      fromContainer: postgres
      command: [sh, -e, /config/after-update]
      afterReplacement: true # a drain waits for it too
  template:
    metadata: {labels: {app: postgres, cluster-name: postgres}}
    spec:
      serviceAccountName: postgres
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch # PostgreSQL refuses a data directory that its group can write
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: postgres}}}
      containers:
        - name: postgres
          image: postgres-patroni:15
          command: [tini, --, patroni, /config/patroni.yaml] # as PID 1, Patroni 3.0 can deadlock when a child process exits
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: PATRONI_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: PATRONI_KUBERNETES_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: PATRONI_POSTGRESQL_CONNECT_ADDRESS, value: "$(POD_IP):5432"}
            - {name: PATRONI_RESTAPI_CONNECT_ADDRESS, value: "$(POD_IP):8008"}
            - {name: PATRONI_RESTAPI_USERNAME, value: patroni}
            - {name: PATRONI_RESTAPI_PASSWORD, valueFrom: {secretKeyRef: {name: postgres, key: patroni}}}
            - {name: PATRONI_SUPERUSER_USERNAME, value: postgres}
            - {name: PATRONI_SUPERUSER_PASSWORD, valueFrom: {secretKeyRef: {name: postgres, key: superuser}}}
            - {name: PATRONI_REPLICATION_USERNAME, value: replicator}
            - {name: PATRONI_REPLICATION_PASSWORD, valueFrom: {secretKeyRef: {name: postgres, key: replication}}}
            - {name: PATRONICTL_CONFIG_FILE, value: /config/patroni.yaml}
            - {name: PGHOST, value: /tmp}
          ports: [{name: postgres, containerPort: 5432}, {name: patroni, containerPort: 8008}]
          readinessProbe: {httpGet: {path: /readiness, port: patroni}, periodSeconds: 2, timeoutSeconds: 5}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: config, mountPath: /config}, {name: data, mountPath: /data}]
      volumes: [{name: config, configMap: {name: postgres-patroni}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
