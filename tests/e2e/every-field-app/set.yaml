# Every field of the CRD, and where possible not with its default. tests/unit/neoset/every_field.sh fails if one is missing.
apiVersion: apps.neo.io/v1alpha1
kind: NeoSet
metadata: {name: db}
spec:
  replicas: 3
  ordinals: {start: 1}
  serviceName: db
  podManagementPolicy: Parallel
  minReadySeconds: 1
  revisionHistoryLimit: 5
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Delete}
  newVolumesMayBeSmaller: true
  selector:
    matchLabels: {app: db}
    matchExpressions: [{key: tier, operator: In, values: [data]}]
  template:
    metadata:
      labels: {app: db, tier: data}
      annotations: {checksum/config: "1"}
    spec:
      <<: &pod
        terminationGracePeriodSeconds: 1
        serviceAccountName: db
        imagePullSecrets: [{name: password}]
        securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
        volumes: [{name: config, configMap: {name: config}}, {name: password, secret: {secretName: password}}]
      restartPolicy: Always
      initContainers:
        - <<: &container
            securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
            resources: {limits: {cpu: 100m, memory: 64Mi}}
            envFrom: [{configMapRef: {name: config}}, {secretRef: {name: password}}]
          name: init
          image: init:1
      containers:
        - {<<: *container, name: db, image: "db:1", volumeMounts: [{name: data, mountPath: /data}]}
  hooks:
    beforeScaleDown: &hook
      timeoutSeconds: 300
      template:
        metadata: {labels: {job: hook}}
        spec:
          <<: *pod
          restartPolicy: Never
          containers: [{<<: *container, name: hook, image: "tools:done"}]
    afterUpdate: {<<: *hook, afterReplacement: true}
    beforeUpdate: {<<: *hook, primaryOnly: false, postponeExitCode: 75}
  updateStrategy:
    type: RollingUpdate
    pause: false
    partition: 1
    maxUnavailable: 2
    rollingUpdate: {partition: 0, maxUnavailable: 70%}
    podDisruptionBudget: shared
    order: [arbiter, db]
    primary:
      selector:
        matchLabels: {role: primary}
        matchExpressions: [{key: tier, operator: In, values: [data]}]
      update: AfterSwitchover
      optional: true
      count: 2
    inPlaceUpdateStrategy:
      readiness: Ready
      readinessTimeoutSeconds: 400
      gracePeriodSeconds: 1
      readinessGate: Always
      prefetch: Required
      keepInitResults: [init]
      onChecksumChange: RestartWithImage
      resize: [cpu, memory]
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels: {backup: daily}
        annotations: {owner: shop}
        finalizers: [kubernetes.io/pvc-protection]
        ownerReferences: []
        # A chart may hold an exported PVC.
        namespace: elsewhere
        generateName: data-
        selfLink: /data
        uid: 11111111-1111-1111-1111-111111111111
        resourceVersion: "1"
        generation: 1
        creationTimestamp: "2020-01-01T00:00:00Z"
        deletionTimestamp: "2020-01-02T00:00:00Z"
        deletionGracePeriodSeconds: 1
        managedFields: [{manager: kubectl}]
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: manual
        volumeAttributesClassName: fast
        volumeMode: Filesystem
        resources: {requests: {storage: 1Gi}, limits: {storage: 2Gi}}
        dataSource: {apiGroup: snapshot.storage.k8s.io, kind: VolumeSnapshot, name: seed}
      status: {phase: Pending}
    - metadata: {name: log}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
        volumeName: log
        selector:
          matchLabels: {disk: ssd}
          matchExpressions: [{key: zone, operator: In, values: [a]}]
        dataSourceRef: {apiGroup: example.com, kind: Backup, name: seed, namespace: backups}
