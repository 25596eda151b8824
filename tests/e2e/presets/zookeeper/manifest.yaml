# Three ZooKeeper members. As in the chart, a pod is Ready once its port is open. The adapter fills in the words in capitals.
apiVersion: v1
kind: Secret
metadata: {name: zookeeper}
stringData:
  jaas.conf: |
    Server { org.apache.zookeeper.server.auth.DigestLoginModule required; };
    QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_member="test-password"; };
    QuorumLearner { org.apache.zookeeper.server.auth.DigestLoginModule required username="member" password="test-password"; };
---
apiVersion: v1
kind: ConfigMap
metadata: {name: zookeeper-HAS_PASSWORD-ELECTION_PORT}
data:
  zoo.cfg: |
    dataDir=/data
    clientPort=2181
    tickTime=2000
    initLimit=10
    syncLimit=5
    quorumListenOnAllIPs=true
    quorum.auth.enableSasl=HAS_PASSWORD
    quorum.auth.learnerRequireSasl=HAS_PASSWORD
    quorum.auth.serverRequireSasl=HAS_PASSWORD
    enforce.auth.enabled=HAS_PASSWORD
    enforce.auth.schemes=digest
    server.0=zookeeper-0.zookeeper-headless:2888:ELECTION_PORT
    server.1=zookeeper-1.zookeeper-headless:2888:ELECTION_PORT
    server.2=zookeeper-2.zookeeper-headless:2888:ELECTION_PORT
---
{apiVersion: v1, kind: Service, metadata: {name: zookeeper}, spec: {selector: {app: db}, ports: [{port: 2181}]}}
---
apiVersion: v1
kind: Service
metadata: {name: zookeeper-headless}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: db}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: zookeeper}
spec: {minAvailable: 2, selector: {matchLabels: {app: db}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: zookeeper}
spec:
  replicas: 3
  serviceName: zookeeper-headless
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: zookeeper
          image: DATABASE_IMAGE
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          env:
            - {name: ZOO_MY_ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            - name: SERVER_JVMFLAGS # FIPS mode forbids the digest of a password
              value: -Djava.security.auth.login.config=/secret/jaas.conf -Dzookeeper.fips-mode=false
          readinessProbe: {tcpSocket: {port: 2181}, periodSeconds: 3}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /conf/zoo.cfg, subPath: zoo.cfg}
            - {name: secret, mountPath: /secret}
      volumes:
        - {name: config, configMap: {name: zookeeper-HAS_PASSWORD-ELECTION_PORT}}
        - {name: secret, secret: {secretName: zookeeper}}
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
