# SPDX-License-Identifier: Apache-2.0
#
# One controller with its journal on a dedicated PVC. Apply crd.yaml and rbac.yaml first.
# It does not survive the loss of its node; the Helm chart does (docs/install.md).
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: neoset-journal
  namespace: neoset-system
spec:
  # The journal has one writer. The controller rejects network file systems.
  # Before Kubernetes 1.32, change this to ReadWriteOnce for a new installation: the kubelet may skip fsGroup otherwise.
  accessModes: [ReadWriteOncePod]
  resources:
    requests:
      storage: 8Gi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: neoset-controller
  namespace: neoset-system
  labels:
    app.kubernetes.io/name: neoset-controller
spec:
  replicas: 1
  # The old pod must release the PVC before the new pod mounts it.
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app.kubernetes.io/name: neoset-controller
  template:
    metadata:
      labels:
        app.kubernetes.io/name: neoset-controller
      annotations:
        # The cluster autoscaler would otherwise keep the node for the sake of the emptyDir.
        cluster-autoscaler.kubernetes.io/safe-to-evict: "true"
    spec:
      serviceAccountName: neoset-controller
      # On SIGTERM the controller waits for in-flight requests, journals their outcomes and releases the Lease.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: controller
          image: neoset-controller:0.14.0 # replace with the image you built
          imagePullPolicy: IfNotPresent
          command: [neoset-controller]
          args:
            - --journal=/var/lib/neoset/journal.db
            - --listen=:9780
            - --lease=neoset-system/neoset
            - --log-format=json
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: NEOSET_HISTORY_PORT, value: "9781"}
            # "off": StatefulSets get no history.
            - {name: NEOSET_DEFAULT_RECORDING, value: "on"}
          ports:
            - name: http
              containerPort: 9780
          # Live: the event loop runs. Ready: caches are synced and the journal is writable.
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 100m
              memory: 64Mi
            limits:
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: journal
              mountPath: /var/lib/neoset
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: journal
          persistentVolumeClaim:
            claimName: neoset-journal
        # For extracts of the history. Without it, each query copies the whole journal.
        - name: tmp
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: neoset-metrics
  namespace: neoset-system
  labels:
    app.kubernetes.io/name: neoset-controller
spec:
  # Each pod is scraped, also while it is not Ready.
  clusterIP: None
  publishNotReadyAddresses: true
  ipFamilyPolicy: PreferDualStack
  selector:
    app.kubernetes.io/name: neoset-controller
  ports:
    - {name: http, port: 9780, targetPort: http}
