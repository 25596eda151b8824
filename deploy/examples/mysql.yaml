# MySQL Group Replication: one primary and two secondaries. See docs/reference/database-examples.md.
# It needs a root password of at most 32 characters:
#   kubectl create secret generic mysql --from-literal=password="$(openssl rand -hex 16)"
apiVersion: v1
kind: Service
metadata: {name: mysql}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # a member needs its name to join the group
  selector: {app: mysql}
  ports: [{name: mysql, port: 3306}]
---
# The group's port asks for no password, so only the members may reach it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: mysql}
spec:
  podSelector: {matchLabels: {app: mysql}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 33061}]
      from: [{podSelector: {matchLabels: {app: mysql}}}]
    - ports: [{port: 3306}] # from anywhere. If you add `from`, admit the members and the hooks' pods too.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: mysql}
spec:
  minAvailable: 2 # replicas minus 1
  selector: {matchLabels: {app: mysql}}
---
apiVersion: apps.neo.io/v1alpha1
kind: NeoSet
metadata: {name: mysql}
spec:
  updateStrategy:
    podDisruptionBudget: mysql
  hooks:
    beforeUpdate:
      fromContainer: mysql
      command: [bash, /scripts/before-update]
      postponeExitCode: 75
    afterUpdate:
      fromContainer: mysql
      command: [bash, /scripts/after-update]
      afterReplacement: true
  # The rest is what a StatefulSet would have.
  replicas: 3
  serviceName: mysql
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: mysql}}
  template:
    metadata: {labels: {app: mysql}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 120
      securityContext: {runAsNonRoot: true, runAsUser: 999, runAsGroup: 999, fsGroup: 999, seccompProfile: {type: RuntimeDefault}}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: mysql}}}
      containers:
        - name: mysql
          image: mysql:8.4.0
          command: [bash, /scripts/start] # args go to mysqld
          env: [{name: MYSQL_PWD, valueFrom: {secretKeyRef: {name: mysql, key: password}}}]
          ports: [{name: mysql, containerPort: 3306}]
          readinessProbe: {exec: {command: [bash, /scripts/ready]}, periodSeconds: 5, timeoutSeconds: 10}
          lifecycle: {preStop: {exec: {command: [timeout, "45", bash, /scripts/pre-stop]}}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: data, mountPath: /var/lib/mysql}, {name: scripts, mountPath: /scripts}]
      volumes: [{name: scripts, configMap: {name: mysql}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: mysql}
data:
  common: |
    set -eu
    sql() { mysql --user=root --host="$1" --connect-timeout=3 --skip-column-names --raw performance_schema <<<"$2"; }
    # Prints a column of the host's own row in the group.
    own() { sql "$1" "SELECT $2 FROM replication_group_members WHERE member_id = @@server_uuid"; }

    # A switchover refuses new writes until the running statements have ended, so it must not begin behind a long one.
    long_statements() { sql "$1" "SELECT id FROM processlist WHERE command IN ('Query', 'Execute') AND time > 1 AND user != 'system user'"; }
    await_statements() { # HOST SECONDS
      until ids=$(long_statements "$1") && [ -z "$ids" ]; do
        for id in $ids; do echo "Waiting for the statement of connection $id"; done
        ((SECONDS < $2)) || return 1
        sleep 1
      done
    }

    # Prints the secondary with the least to apply. MySQL promotes only a member that has the group's lowest version.
    successor() {
      sql "$1" "SELECT member_id FROM replication_group_members JOIN replication_group_member_stats USING (member_id)
        WHERE member_role = 'SECONDARY' AND member_state = 'ONLINE'
        AND inet_aton(member_version) = (SELECT min(inet_aton(member_version)) FROM replication_group_members)
        ORDER BY count_transactions_remote_in_applier_queue LIMIT 1"
    }

    # Transactions that are still open after 5 s are rolled back.
    promote() { sql "$1" "SELECT group_replication_set_as_primary('$2', 5)"; }

  before-update: |
    . /scripts/common
    [ -n "$NEOSET_PEERS" ] || exit 0
    # Ask the other members, because this update may be the repair of a pod that does not answer.
    for peer in $NEOSET_PEERS; do
      # A NetworkPolicy or a mesh can admit a new pod late.
      until state=$(own "$peer" member_state); do
        ((SECONDS < 30)) || exit 1
        sleep 1
      done
      [ "$state" = ONLINE ] || { echo "$peer is not ONLINE, so the group cannot spare $NEOSET_POD."; exit 1; }
    done
    primary=$(sql "$peer" "SELECT member_host FROM replication_group_members WHERE member_role = 'PRIMARY'")
    [ -n "$primary" ] || { echo "The group has no primary."; exit 1; }
    [ "${primary%%.*}" = "$NEOSET_POD" ] || exit 0
    [ "$NEOSET_MAY_POSTPONE" = false ] || exit 75

    await_statements "$primary" 120
    next=$(successor "$peer")
    if [ -n "$next" ]; then
      promote "$peer" "$next"
    else
      # Leaving the group here would strand the member if the update were called off.
      echo "The other members are newer, so $NEOSET_POD stays the primary until its preStop leaves the group."
    fi

  after-update: |
    . /scripts/common
    until sql "$NEOSET_POD_IP" "SELECT 'Caught up' FROM replication_group_members JOIN replication_group_member_stats USING (member_id)
      WHERE member_id = @@server_uuid AND member_state = 'ONLINE' AND count_transactions_remote_in_applier_queue < 100" | grep .; do
      echo "Waiting until $NEOSET_POD is ONLINE and has caught up"
      sleep 2
    done

  # An eviction runs no hook, so the primary also switches over when it is stopped.
  pre-stop: |
    . /scripts/common
    [ "$(own localhost member_role)" = PRIMARY ] || exit 0
    # The shutdown would end them anyway.
    await_statements localhost 20 || for id in $(long_statements localhost); do sql localhost "KILL $id" || true; done
    next=$(successor localhost)
    if [ -z "$next" ] || ! promote localhost "$next"; then
      # The others then elect a primary at once. A shutdown would leave the group only seconds after it closed the connections.
      sql localhost 'STOP GROUP_REPLICATION'
    fi

  ready: |
    . /scripts/common
    [ "$(own localhost member_state)" = ONLINE ]

  start: |
    . /scripts/common
    members=(mysql-{0,1,2}.mysql) me=$HOSTNAME.mysql data=/var/lib/mysql/data
    [[ " ${members[*]} " == *" $me "* ]] || { echo "Add $me to the members in the script start."; exit 1; }
    [[ $MYSQL_PWD =~ ^[[:print:]]{1,32}$ ]] || { echo "Give the Secret a password of 1 to 32 ASCII characters, without a newline."; exit 1; }
    password=$(sed -e 's/\\/&&/g' -e "s/'/&&/g" <<<"$MYSQL_PWD") # escaped for SQL

    # The image's entry point would log transactions of its own on each member, and the group refuses such members.
    if [ ! -d $data ]; then
      rm -rf $data.new
      echo "ALTER USER root@localhost IDENTIFIED BY '$password';
        CREATE USER root@'%' IDENTIFIED BY '$password';
        GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;" >/tmp/init.sql
      mysqld --initialize-insecure --datadir=$data.new --init-file=/tmp/init.sql "$@"
      rm /tmp/init.sql
      mv $data.new $data
    fi

    # True only if all members answer, none is in a group, and this is the first that has every transaction.
    may_start_group() {
      local member mine all="(SELECT concat_ws(',', @@gtid_executed, max(received_transaction_set))
        FROM replication_connection_status WHERE channel_name = 'group_replication_applier')"
      mine=$(sql localhost "SELECT $all") || return
      for member in "${members[@]}"; do
        [ "$(sql "$member" "SELECT NOT EXISTS (SELECT 1 FROM replication_group_members WHERE member_state != 'OFFLINE')
          AND gtid_subset($all, '$mine') AND ('$member' >= '$me' OR NOT gtid_subset('$mine', $all))")" = 1 ] || return
      done
    }
    join_group() {
      local member start="START GROUP_REPLICATION USER = 'root', PASSWORD = '$password'"
      sql localhost 'SET GLOBAL group_replication_bootstrap_group = OFF' || return
      for member in "${members[@]}"; do
        [ "$(own "$member" member_state)" != ONLINE ] || { sql localhost "$start"; return; }
      done
      may_start_group &&
        sql localhost "SET GLOBAL group_replication_bootstrap_group = ON; $start; SET GLOBAL group_replication_bootstrap_group = OFF"
    }
    until sleep 2 && join_group; do echo "Not in the group yet"; done &

    # A member that loses the group exits, so that its next container joins again.
    exec mysqld --datadir=$data --server-id=$((${HOSTNAME##*-} + 1)) --report-host="$me" --super-read-only=ON \
      --gtid-mode=ON --enforce-gtid-consistency=ON --plugin-load-add=group_replication.so \
      --group-replication-group-name=5ee0c2a4-6b1d-4c55-9d0e-3f7a1b2c4d5e --group-replication-start-on-boot=OFF \
      --group-replication-local-address="$me:33061" --group-replication-group-seeds="$(IFS=,; echo "${members[*]/%/:33061}")" \
      --group-replication-ip-allowlist=10.0.0.0/8,100.64.0.0/10,172.16.0.0/12,192.168.0.0/16 \
      --group-replication-recovery-use-ssl=ON --group-replication-unreachable-majority-timeout=30 \
      --group-replication-autorejoin-tries=0 --group-replication-exit-state-action=ABORT_SERVER "$@"
