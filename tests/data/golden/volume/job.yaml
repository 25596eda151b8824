---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: sts-volume-resize-eu
  namespace: prod
  labels:
    team: data
    example.com/env: prod
imagePullSecrets:
- name: registry
- name: other.registry
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sts-volume-resize-eu
  namespace: prod
  labels:
    team: data
    example.com/env: prod
rules:
- apiGroups:
  - apps
  resources:
  - statefulsets
  resourceNames:
  - db
  - queue
  verbs:
  - get
  - delete
- apiGroups:
  - ""
  resources:
  - persistentvolumeclaims
  verbs:
  - get
  - list
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sts-volume-resize-eu
  namespace: prod
  labels:
    team: data
    example.com/env: prod
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: sts-volume-resize-eu
subjects:
- kind: ServiceAccount
  name: sts-volume-resize-eu
  namespace: prod
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: sts-volume-resize-eu
  namespace: prod
  labels:
    team: data
    example.com/env: prod
spec:
  podSelector:
    matchLabels:
      forge.dev/job-name: sts-volume-resize-eu
  policyTypes:
  - Egress
  egress:
  - ports:
    - protocol: UDP
      port: 53
    - protocol: TCP
      port: 53
  - ports:
    - protocol: TCP
      port: 443
    - protocol: TCP
      port: 6443
---
apiVersion: batch/v1
kind: Job
metadata:
  name: sts-volume-resize-eu-HASH
  namespace: prod
  labels:
    forge.dev/job-name: sts-volume-resize-eu
    team: data
    example.com/env: prod
spec:
  backoffLimit: 6
  podFailurePolicy:
    rules:
    - action: FailJob
      onExitCodes:
        containerName: resize
        operator: In
        values:
        - 2
    - action: Ignore
      onPodConditions:
      - type: DisruptionTarget
        status: "True"
  template:
    metadata:
      labels:
        forge.dev/job-name: sts-volume-resize-eu
    spec:
      serviceAccountName: sts-volume-resize-eu
      restartPolicy: Never
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: resize
        image: docker.io/alpine/k8s:1.34.12@sha256:d50424976a0a888d2531f13035dce45c004ec2b6f877f233005ba35c0d61be5d
        command:
        - sh
        - "-c"
        - THE SCRIPT
        env:
        - name: HOME
          value: /tmp
        - name: RESIZE_NAMESPACE
          value: prod
        - name: RESIZE_DECLARED
          value: "[{\"name\":\"db\",\"replicas\":3,\"selector\":{\"matchLabels\":{\"app\":\"db\"}},\"serviceName\":\"db\",\"volumeClaimTemplates\":[{\"metadata\":{\"name\":\"data\"},\"spec\":{\"accessModes\":[\"ReadWriteOnce\"],\"resources\":{\"requests\":{\"storage\":\"2Gi\"}},\"storageClassName\":\"std\"}}]},{\"name\":\"queue\",\"volumeClaimTemplates\":[{\"metadata\":{\"name\":\"log\"},\"spec\":{\"accessModes\":[\"ReadWriteOnce\"],\"resources\":{\"requests\":{\"storage\":\"10G\"}}}}]}]"
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
        readinessProbe:
          exec:
            command:
            - sh
            - "-c"
            - exit 1
          initialDelaySeconds: 31536000
        livenessProbe:
          exec:
            command:
            - sh
            - "-c"
            - exit 0
          initialDelaySeconds: 31536000
        volumeMounts:
        - name: tmp
          mountPath: /tmp
      volumes:
      - name: tmp
        emptyDir: {}
