# For test_hook_inherit.c: a NeoSet, one of its pods, and the spec of that pod's hook without the NEOSET_ variables.
set:
  metadata: {name: db, namespace: shop, uid: u, resourceVersion: "7"}
  spec:
    replicas: 3
    serviceName: members
    selector: {matchLabels: {app: db}}
    volumeClaimTemplates: [{metadata: {name: data}}]
    hooks:
      afterUpdate:
        fromContainer: db
        command: [check]
        labels: {client: db}
        annotations: {mesh: enabled}
        env: [{name: OWN, value: $(NAME)}, {name: HEAP, value: small}]
    template:
      metadata: {labels: {app: db}, annotations: {note: $(NAME)}}
      spec:
        serviceAccountName: db
        automountServiceAccountToken: false
        imagePullSecrets: [{name: pull}]
        securityContext: {runAsUser: 999}
        dnsConfig: {searches: [shop]}
        tolerations: [{key: db, operator: Exists}]
        nodeSelector: {pool: db}
        runtimeClassName: sandbox
        priorityClassName: system-cluster-critical
        hostNetwork: true
        terminationGracePeriodSeconds: 600
        topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone}]
        affinity:
          nodeAffinity: &nodes {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1}]}
          podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone}]}
        initContainers: [{name: init, image: "init:1"}]
        containers:
          - {name: exporter, image: "exporter:1", volumeMounts: [{name: other, mountPath: /other}]}
          - name: db
            image: db:1
            imagePullPolicy: Always
            args: [--serve]
            workingDir: /home
            securityContext: {readOnlyRootFilesystem: true}
            ports: [{containerPort: 1}]
            readinessProbe: {tcpSocket: {port: 1}}
            lifecycle: {preStop: {exec: {command: [leave]}}}
            resources: {requests: {cpu: 1500m}, limits: {memory: 2Gi}}
            envFrom: [{secretRef: {name: all}}]
            env:
              - {name: HEAP, value: large}
              - &password {name: PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
              - &namespace {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
              - {name: NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
              - {name: UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
              - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
              - {name: HOST, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
              - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
              - {name: INDEX, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
              - {name: ROLE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['role']"}}}
              - {name: NOTE, valueFrom: {fieldRef: {fieldPath: "metadata.annotations['note']"}}}
              - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: requests.memory, divisor: 1Mi}}}
              - {name: CPU, valueFrom: {resourceFieldRef: {containerName: db, resource: requests.cpu}}}
              - {name: CORES, valueFrom: {resourceFieldRef: {containerName: db, resource: limits.cpu}}}
            volumeMounts:
              - {name: data, mountPath: /data}
              - {name: shared, mountPath: /shared}
              - {name: host, mountPath: /host}
              - {name: scratch, mountPath: /etc/db.conf, subPath: db.conf}
              - &tmp {name: scratch, mountPath: /tmp, subPath: tmp}
              - &run {name: scratch, mountPath: /run}
              - &tls {name: tls, mountPath: /tls}
              - &script {name: scripts, mountPath: /check.sh, subPath: check.sh}
              - &info {name: info, mountPath: /info}
        volumes:
          - {name: data, emptyDir: {}}
          - {name: shared, persistentVolumeClaim: {claimName: shared}}
          - {name: host, hostPath: {path: /data}}
          - {name: other, secret: {secretName: other}}
          - &scratch {name: scratch, emptyDir: {medium: Memory}}
          - &secret {name: tls, secret: {secretName: tls}}
          - &scripts {name: scripts, configMap: {name: scripts}}
          - name: info
            projected: {sources: [{downwardAPI: {items: [{path: cpu, resourceFieldRef: {containerName: db, resource: limits.cpu}}]}}]}
pod:
  metadata: {name: db-1, uid: p, labels: {app: db, db-role: other, role: primary}}
  spec: {nodeName: node-2}
  status: {podIP: 10.0.0.5, hostIP: 10.1.0.2}
hook:
  serviceAccountName: db
  automountServiceAccountToken: false
  imagePullSecrets: [{name: pull}]
  securityContext: {runAsUser: 999}
  dnsConfig: {searches: [shop]}
  tolerations: [{key: db, operator: Exists}]
  nodeSelector: {pool: db}
  runtimeClassName: sandbox
  affinity: {nodeAffinity: *nodes}
  terminationGracePeriodSeconds: 5
  restartPolicy: Never
  readinessGates: [{conditionType: apps.neo.io/never-ready}]
  containers:
    - name: hook
      image: db:1
      imagePullPolicy: Always
      command: [check]
      workingDir: /home
      securityContext: {readOnlyRootFilesystem: true}
      envFrom: [{secretRef: {name: all}}]
      env:
        - {name: HEAP, value: small}
        - *password
        - *namespace
        - {name: NAME, value: db-1}
        - {name: UID, value: p}
        - {name: IP, value: 10.0.0.5}
        - {name: HOST, value: 10.1.0.2}
        - {name: NODE, value: node-2}
        - {name: INDEX, value: "1"}
        - {name: ROLE, value: primary}
        - {name: NOTE, value: $$(NAME)}
        - {name: MEMORY, value: "2048"}
        - {name: CPU, value: "2"}
        - {name: CORES, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}
        - {name: OWN, value: $(NAME)}
      volumeMounts: [*tmp, *run, *tls, *script, *info]
  volumes:
    - *scratch
    - *secret
    - *scripts
    - name: info
      projected: {sources: [{downwardAPI: {items: [{path: cpu, resourceFieldRef: {containerName: hook, resource: limits.cpu}}]}}]}
