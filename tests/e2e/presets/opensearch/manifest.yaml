# Three OpenSearch nodes. As in the chart, a pod is Ready once its port is open. The adapter adds the image and more variables.
{apiVersion: v1, kind: Service, metadata: {name: opensearch-cluster-master}, spec: {selector: {app: db}, ports: [{port: 9200}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: db}, spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: db}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: opensearch-cluster-master-pdb}
spec: {minAvailable: 2, selector: {matchLabels: {app: db}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: opensearch-cluster-master}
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
      containers:
        - name: opensearch
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          env:
            - {name: node.name, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: network.host, value: 0.0.0.0}
            - {name: discovery.seed_hosts, value: db}
            - name: cluster.initial_cluster_manager_nodes
              value: opensearch-cluster-master-0,opensearch-cluster-master-1,opensearch-cluster-master-2
            - {name: OPENSEARCH_JAVA_OPTS, value: -Xms512m -Xmx512m}
          resources: {requests: {cpu: 200m}}
          readinessProbe: {tcpSocket: {port: 9200}, periodSeconds: 5}
          volumeMounts: [{name: data, mountPath: /usr/share/opensearch/data}]
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
