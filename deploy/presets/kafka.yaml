# A patch for `neosetctl adopt` and `convert`: Kafka with KRaft, from Bitnami's chart "kafka". See docs/reference/presets.md.
spec:
  updateStrategy:
    podDisruptionBudget: kafka-controller # The chart's default. --preset finds the name by itself.
  hooks:
    beforeUpdate:
      fromContainer: kafka
      postponeExitCode: 75
      resources: &resources {requests: {cpu: 250m, memory: 256Mi}} # Without a request, a JVM takes minutes to start on a busy node.
      command: &script
        - bash
        - -c
        - | # generated from scripts/kafka.sh
          # The hooks only read. A broker hands over its partitions by itself when it is stopped.
          set -eu
          shopt -s lastpipe
          export KAFKA_HEAP_OPTS=${PRESET_KAFKA_HEAP_OPTS:--Xmx256m} # The chart takes 75% of the memory limit, and a hook has none.
          min_id=${PRESET_KAFKA_MIN_ID:-0} port=${PRESET_KAFKA_PORT:-9094}
          id=$((${NEOSET_POD##*-} + min_id))
          password=${KAFKA_INTER_BROKER_PASSWORD:-}
          [ -z "${KAFKA_INTER_BROKER_PASSWORD_FILE:-}" ] || password=$(<"$KAFKA_INTER_BROKER_PASSWORD_FILE")

          fail() { echo "$*"; exit 1; }
          waiting() { echo "Waiting for $*"; return 1; }

          # The password is not escaped, because the chart writes it into the brokers' properties in the same way.
          properties() {
            printf '%s\n' request.timeout.ms=10000 default.api.timeout.ms=20000
            [ -z "$password" ] || printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=PLAIN \
              "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
              username=\"$KAFKA_INTER_BROKER_USER\" password=\"$password\";"
            echo "${PRESET_KAFKA_PROPERTIES:-}"
          }

          ask() { # TOOL ARGUMENT...; sets $output
            output=$(properties | "kafka-$1.sh" --bootstrap-server "${hosts// /:$port,}:$port" --command-config /dev/stdin "${@:2}" 2>&1) ||
              waiting "a response on port $port: $(echo "$output" | sed '/^\t/d' | tail -n 3)"
          }

          # Sets $leader, and the arrays $voters and $current, whose indexes are node IDs. A current voter is at most 5 s behind.
          read_quorum() {
            ask metadata-quorum describe --replication || return 1
            leader='' voters=() current=()
            # A row is "ID ... LAST_CAUGHT_UP_MS STATUS".
            echo "$output" | while read -ra row; do
              [[ ${row[*]} =~ ^[0-9]+\ .*\ (Leader|Follower)$ ]] || continue
              voters[row[0]]=${row[-2]}
              [ "${row[-1]}" != Leader ] || leader=${row[0]}
            done
            [ -n "$leader" ] || waiting "an active controller: $output" || return 1
            # With a small error in $min_id, $id would be another pod's, and the hook would check that pod instead.
            [[ "${!voters[*]} " = "$min_id "* ]] || fail "The voters are ${!voters[*]}, but the first should be $min_id. Set PRESET_KAFKA_MIN_ID."
            [ -n "${voters[id]:-}" ] || fail "$NEOSET_POD is node $id, but the voters are ${!voters[*]}. Add it to the controllers' quorum."
            for node in "${!voters[@]}"; do ((voters[leader] - voters[node] > 5000)) || current[node]=yes; done
          }

          # Calls a function for each partition that lacks a replica, with $replicas and $in_sync in the form ",0,1,".
          check_partitions() {
            local pattern=$'Topic: ([^\t]+)\tPartition: ([0-9]+)\t.*\tReplicas: ([0-9,]*)\tIsr: ([0-9,]*)'
            ask topics --describe --under-replicated-partitions || return 1
            echo "$output" | while IFS= read -r line; do
              [[ $line = *Partition:* ]] || continue
              [[ $line =~ $pattern ]] || fail "Cannot read this line of kafka-topics.sh: $line"
              partition=${BASH_REMATCH[1]}-${BASH_REMATCH[2]} replicas=,${BASH_REMATCH[3]}, in_sync=,${BASH_REMATCH[4]},
              "$1" || return 1
            done
          }
          is_not_needed() { [[ $in_sync != *,$id,* ]] || waiting "the other replicas of $partition. In sync: ${in_sync:1:-1}."; }
          is_in_sync() { [[ $replicas != *,$id,* || $in_sync = *,$id,* ]] || waiting "$NEOSET_POD to catch up with $partition"; }

          # Nothing depends on a member that has fallen behind, so a rollback can repair it.
          may_stop() {
            read_quorum || return 1
            [ "$leader/$NEOSET_MAY_POSTPONE" != "$id/true" ] || exit 75
            if [ -n "${current[id]:-}" ] && ((${#voters[@]} > 2 && 2 * (${#current[@]} - 1) <= ${#voters[@]})); then
              waiting "a majority of the controllers without node $id. Caught up: ${!current[*]}." || return 1
            fi
            check_partitions is_not_needed
          }

          # Only this member counts: a wait for the whole cluster would block the rollback of another member.
          has_caught_up() {
            check_partitions is_in_sync && read_quorum || return 1
            [ -n "${current[id]:-}" ] || waiting "$NEOSET_POD to catch up with the active controller"
          }

          [[ ${KAFKA_CFG_PROCESS_ROLES:-,} = *,* ]] ||
            fail "$NEOSET_POD is only a $KAFKA_CFG_PROCESS_ROLES. This preset needs pods that are both controller and broker."
          [ -n "$NEOSET_POD_HOST" ] || fail "The hooks cannot find the members. Set spec.serviceName."
          [ -n "$password${PRESET_KAFKA_PROPERTIES:-}" ] ||
            echo "Connecting without SASL. To log in, set KAFKA_INTER_BROKER_USER and KAFKA_INTER_BROKER_PASSWORD in the hooks' env."
          if [ "$NEOSET_HOOK" = afterUpdate ]; then
            # For some seconds after a crash, the others still list a broker as in sync. It responds only once it has registered again.
            hosts=$NEOSET_POD_HOST
            until has_caught_up; do sleep 5; done
            echo "$NEOSET_POD is in sync."
          elif [ -z "$NEOSET_PEERS" ]; then
            echo "$NEOSET_POD has no other member to ask."
          else
            hosts=$NEOSET_PEERS
            until may_stop; do
              # A running hook holds back drains and an undo.
              ((SECONDS < 120)) || fail "Giving up until the next attempt."
              sleep 5
            done
            echo "$NEOSET_POD can restart, and node $leader is the active controller."
          fi
    afterUpdate:
      fromContainer: kafka
      afterReplacement: true
      timeoutSeconds: 1800
      resources: *resources
      command: *script
