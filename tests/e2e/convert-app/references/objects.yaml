# Every reference that Kustomize follows from or to a StatefulSet, and autoscalers that must stay as they are.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: all
  annotations: {argocd.argoproj.io/sync-options: ServerSideApply=true}
spec:
  serviceName: all
  updateStrategy: {type: OnDelete}
  template:
    spec:
      serviceAccountName: all
      priorityClassName: all
      imagePullSecrets: [{name: secret}]
      containers:
        - &container
          name: main
          command: [$(SERVICE)]
          args: [$(SERVICE)]
          env:
            - {name: A, valueFrom: {configMapKeyRef: {name: map, key: A}}}
            - {name: B, valueFrom: {secretKeyRef: {name: secret, key: A}}}
            - {name: C, value: $(SERVICE)}
          envFrom: [{configMapRef: {name: map}}, {secretRef: {name: secret}}]
          volumeMounts: [{name: a, mountPath: /$(SERVICE)}]
      initContainers: [*container]
      volumes:
        - {name: a, configMap: {name: map}}
        - {name: b, secret: {secretName: secret}}
        - {name: c, projected: {sources: [{configMap: {name: map}}, {secret: {name: secret}}]}}
        - {name: d, persistentVolumeClaim: {claimName: all}}
  volumeClaimTemplates: [{metadata: {name: data}, spec: {storageClassName: all}}]
---
apiVersion: v1
kind: List
items:
  - {apiVersion: v1, kind: Service, metadata: {name: all}}
  - {apiVersion: v1, kind: ServiceAccount, metadata: {name: all}}
  - {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: all}}
  - {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: all}}
  - {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: all}}
  - {apiVersion: apps/v1, kind: Deployment, metadata: {name: web}}
  - {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: stays, annotations: {apps.neo.io/convert: "false"}}}
  - apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    metadata: {name: stays, annotations: {apps.neo.io/convert: "false"}}
    spec: {scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: stays}}
  - apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    metadata: {name: web}
    spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
  # Kustomize does not follow the names in these two kinds.
  - apiVersion: autoscaling.k8s.io/v1
    kind: VerticalPodAutoscaler
    metadata: {name: all}
    spec: {targetRef: {apiVersion: apps/v1, kind: StatefulSet, name: all-eu}}
  - apiVersion: keda.sh/v1alpha1
    kind: ScaledObject
    metadata: {name: all}
    spec: {scaleTargetRef: {kind: StatefulSet, name: all-eu}}
  - {apiVersion: keda.sh/v1alpha1, kind: ScaledObject, metadata: {name: web}, spec: {scaleTargetRef: {name: web-eu}}}
