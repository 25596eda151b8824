# Three members that are both controller and broker. As in the chart, a pod is Ready once its controller's port is open.
apiVersion: v1
kind: Service
metadata: {name: kafka-controller-headless}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: db}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: kafka-controller}
spec: {minAvailable: 2, selector: {matchLabels: {app: db}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kafka-controller}
spec:
  replicas: 3
  serviceName: kafka-controller-headless
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: kafka
          image: DATABASE_IMAGE
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          env:
            - {name: KAFKA_HEAP_OPTS, value: -Xmx300m}
            - {name: KAFKA_KRAFT_CLUSTER_ID, valueFrom: {secretKeyRef: {name: kraft, key: cluster-id}}}
            - {name: KAFKA_INTER_BROKER_USER, value: member}
            - {name: KAFKA_INTER_BROKER_PASSWORD, value: "INTERNAL_PASSWORD"}
            - {name: TEST_BROKEN, value: "IS_BROKEN"}
          command: [bash, -ec]
          args:
            - |
              login='org.apache.kafka.common.security.plain.PlainLoginModule required username="member" password="test-password"'
              login+=' user_member="test-password" user_user1="test-password";'
              voters=$(for id in 0 1 2; do echo "$id@kafka-controller-$id.kafka-controller-headless:9093"; done | paste -sd ,)
              host=$HOSTNAME.kafka-controller-headless
              printf '%s\n' "node.id=${HOSTNAME##*-}" process.roles=controller,broker "controller.quorum.voters=$voters" \
                listeners=CLIENT://:9092,CONTROLLER://:9093,INTERNAL://:9094 "advertised.listeners=CLIENT://$host:9092,INTERNAL://$host:9094" \
                "listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,INTERNAL:${KAFKA_INTER_BROKER_PASSWORD:+SASL_}PLAINTEXT" \
                controller.listener.names=CONTROLLER inter.broker.listener.name=INTERNAL \
                sasl.{enabled.mechanisms,mechanism.{controller,inter.broker}.protocol}=PLAIN \
                listener.name.{client,controller,internal}.plain.sasl.jaas.config="$login" \
                log.dir=/bitnami/kafka/data log.cleaner.enable=false controller.quorum.fetch.timeout.ms=6000 >/tmp/own.properties
              exec /docker-entrypoint.sh /tmp/own.properties
          resources: {requests: {cpu: 300m}}
          readinessProbe: {tcpSocket: {port: 9093}, periodSeconds: 3}
          volumeMounts: [{name: data, mountPath: /bitnami/kafka}, {name: tmp, mountPath: /tmp}]
      volumes: [{name: tmp, emptyDir: {}}]
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
