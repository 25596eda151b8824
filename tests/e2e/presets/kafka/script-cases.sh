#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The cases of ../scripts for Kafka. Stubs print what its tools would, for states that are hard to reach.
# shellcheck disable=SC2034,SC2154 # the variables of ../scripts

use_kafka_stubs() {
    local tool
    preset=kafka PATH=$E2E_STATE:$PATH
    for tool in topics metadata-quorum; do
        printf '#!/bin/sh\ncat >"$0.properties"\ncat "$0.out"\n' | install /dev/stdin "$E2E_STATE/kafka-$tool.sh"
    done
}
set_quorum() { # LAST_CAUGHT_UP_MS of nodes 1 and 2. Node 0 leads, at 90000.
    printf '%s\tAAAA\t7\t0\t90000\t%s\t%s\t\n' NodeId LastCaughtUpTimestamp Status 0 90000 Leader 1 "$1" Follower 2 "$2" Follower \
        >"$E2E_STATE/kafka-metadata-quorum.sh.out"
}
set_partition() { printf '\tTopic: orders\tPartition: 4\tLeader: 0\tReplicas: %s\tIsr: %s\tElr: 1\n' "$@" >"$E2E_STATE/kafka-topics.sh.out"; }

case_kafka_members_behind() {
    use_kafka_stubs
    set_quorum 90000 90000
    set_partition 0,1,2 0,1
    waits_for 'the other replicas of orders-4' 1
    waits_for 'db-2 to catch up with orders-4' 2 NEOSET_HOOK=afterUpdate
    ends 0 'can restart' 2
    ends 0 'is in sync' 1 NEOSET_HOOK=afterUpdate
    set_partition 0,1,2 0
    ends 0 'can restart' 1
    set_partition 10,11,12 10,11
    ends 0 'can restart' 1
    set_quorum 90000 -1
    waits_for 'a majority' 1
    waits_for 'db-2 to catch up with the active controller' 2 NEOSET_HOOK=afterUpdate
    ends 0 'can restart' 2
}

case_kafka_cannot_check() {
    use_kafka_stubs
    set_quorum 90000 90000
    waits_for 'a response on port 9095: .*No such file' 1 PRESET_KAFKA_PORT=9095 PRESET_KAFKA_PROPERTIES=security.protocol=SSL
    is "the last property" security.protocol=SSL "$(tail -n 1 "$E2E_STATE/kafka-topics.sh.properties")"
    set_partition unknown unknown
    ends 1 'Cannot read this line' 1
    ends 1 'db-3 is node 3, but the voters are 0 1 2' 3
    ends 1 'both controller and broker' 1 KAFKA_CFG_PROCESS_ROLES=broker
    ends 1 'No such file' 1 KAFKA_INTER_BROKER_PASSWORD_FILE=/not/inherited
}

# The node IDs begin at 1, so db-2 is node 3, which has fallen behind. Node 2 is in sync.
case_kafka_other_ids() {
    use_kafka_stubs
    set_quorum 90000 90000
    sed -i 's/^0/3/' "$E2E_STATE/kafka-metadata-quorum.sh.out"
    set_partition 1,2,3 1,2
    ends 1 'Set PRESET_KAFKA_MIN_ID' 2 NEOSET_HOOK=afterUpdate
    waits_for 'db-2 to catch up with orders-4' 2 NEOSET_HOOK=afterUpdate PRESET_KAFKA_MIN_ID=1
    ends 0 'is in sync' 1 NEOSET_HOOK=afterUpdate PRESET_KAFKA_MIN_ID=1
}

case_kafka_login() {
    use_kafka_stubs
    set_quorum 90000 90000
    set_partition 0,1,2 0,1
    ends 0 'without SASL.*KAFKA_INTER_BROKER_PASSWORD' 2
    ends 0 '^db-2 can restart, and node 0 is the active controller.$' 2 KAFKA_INTER_BROKER_{USER=member,PASSWORD=secret}
    is "the logins in the properties" 1 "$(grep -c 'username="member" password="secret";' "$E2E_STATE/kafka-topics.sh.properties")"
}
