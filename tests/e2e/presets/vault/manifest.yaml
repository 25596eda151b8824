# Three Vault members with Raft storage. As in the chart, a pod is Ready once it is unsealed.
{apiVersion: v1, kind: Service, metadata: {name: vault-internal}, spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: vault}}}
---
apiVersion: v1
kind: Service
metadata: {name: vault-active}
spec: {publishNotReadyAddresses: true, selector: {app: vault, vault-active: "true"}, ports: [{port: 8200}]}
---
{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: vault}, spec: {maxUnavailable: 1, selector: {matchLabels: {app: vault}}}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: vault}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: vault}, rules: [{apiGroups: [""], resources: [pods], verbs: [get, patch]}]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: vault}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: vault}
subjects: [{kind: ServiceAccount, name: vault}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: vault}
spec:
  replicas: 3
  serviceName: vault-internal
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector: {matchLabels: {app: vault}}
  template:
    metadata: {labels: {app: vault}}
    spec:
      serviceAccountName: vault
      terminationGracePeriodSeconds: 10
      securityContext: {runAsNonRoot: true, runAsUser: 100, fsGroup: 1000}
      containers:
        - name: vault
          image: DATABASE_IMAGE
          command: [sh, -c, 'echo "$CONFIG" >/tmp/server.hcl && exec vault server -config=/tmp/server.hcl']
          env:
            - {name: HOME, value: /tmp}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: VAULT_K8S_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: VAULT_K8S_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: VAULT_RAFT_NODE_ID, value: $(VAULT_K8S_POD_NAME)}
            - {name: VAULT_ADDR, value: "http://127.0.0.1:8200"}
            - {name: VAULT_API_ADDR, value: "http://$(POD_IP):8200"}
            - {name: VAULT_CLUSTER_ADDR, value: "https://$(VAULT_K8S_POD_NAME).vault-internal:8201"}
          readinessProbe: {httpGet: {port: 8200, path: "/v1/sys/health?standbyok=true&haunhealthycode=200"}, periodSeconds: 3, timeoutSeconds: 5}
          volumeMounts: [{name: data, mountPath: /vault/data}]
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
