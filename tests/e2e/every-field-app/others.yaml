# What set.yaml refers to, and a second workload that shares its PodDisruptionBudget.
{apiVersion: v1, kind: Service, metadata: {name: db}, spec: {clusterIP: None, selector: {tier: data}}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: db}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: config}, data: {A: "1"}}
---
{apiVersion: v1, kind: Secret, metadata: {name: password}, data: {B: Mg==}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: shared}
spec: {maxUnavailable: 1, selector: {matchLabels: {tier: data}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: witness}
spec:
  selector: {matchLabels: {app: witness}}
  template:
    metadata: {labels: {app: witness, tier: data}}
    spec:
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: witness
          image: witness:1
          resources: {limits: {cpu: 100m, memory: 64Mi}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
---
apiVersion: apps.neo.io/v1alpha1
kind: NeoSet
metadata: {name: arbiter}
spec:
  replicas: 0
  updateStrategy: {order: [arbiter, db]}
  selector: {matchLabels: {app: arbiter}}
  template:
    metadata: {labels: {app: arbiter}}
    spec:
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: arbiter
          image: arbiter:1
          resources: {limits: {cpu: 100m, memory: 64Mi}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
