#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The leader is the active controller.
# shellcheck disable=SC2034,SC2119,SC2154 # the variables and functions of ../lib.sh

# shellcheck source=../jvm/common.sh
. tests/e2e/presets/jvm/common.sh
set=kafka-controller container=kafka chart=kafka image=bitnami/kafka:4.0.0 old_image=bitnami/kafka:3.9.1
next_image=$image-next
extra_rows=(silent-member)
bench_events+=' bad-release'
[ -z "${CHARTS:-}" ] || skip['password']='Only our own manifest runs without a password.'

# `helm template` would choose new IDs and passwords each time.
prepare() {
    local id ids=()
    for id in 0 1 2; do ids+=("--from-literal=controller-$id-id=testDirectory${id}0000000A"); done
    k create secret generic kraft --from-literal=cluster-id=testCluster0000000000A "${ids[@]}"
    k create secret generic passwords --from-literal={client-passwords,{inter-broker,controller}-password}=test-password
}

manifest() { sed "s|DATABASE_IMAGE|$image|; s|INTERNAL_PASSWORD|${password:+test-password}|; s|IS_BROKEN|$broken|" "$here/manifest.yaml"; }

# The chart's own resources include ephemeral storage, which the test node does not offer.
chart_manifest() {
    render_chart kafka --set "image.tag=${image#*:},existingKraftSecret=kraft,sasl.existingSecret=passwords" \
        --set controller.persistence.size=1Gi,defaultInitContainers.prepareConfig.resourcesPreset=none \
        --set controller.resources.requests.cpu=500m,controller.resources.limits.memory=1Gi \
        ${broken:+--set 'extraEnvVars[0].name=TEST_BROKEN,extraEnvVars[0].value=broken'}
}

initialize() {
    eventually all_are_ready
    eventually in_network python3 "$driver" create "$(address_of "$set-0")"
}

# shellcheck disable=SC2046 # a list of addresses
is_healthy() { in_network python3 "$driver" in-sync $(get_members '.[].status.podIP // "127.0.0.1"'); }

# The voter with the longest log wins an election, and the leader appends a record twice a second.
hold_election_for() { # POD
    local leader third
    leader=$(leaders)
    [ "$leader" != "$1" ] || return 0
    [[ $leader =~ ^$set-[0-9]$ ]] || return 1
    third=$(members | grep -vxe "$1" -e "$leader")
    signal_member "$third" STOP
    sleep 1.5
    signal_member "$leader" STOP
    signal_member "$third" CONT
    wait_for 30 "an election" not prints '' leaders
    signal_member "$leader" CONT
    await_health
    prints "$1" leaders
}
move_leader() { eventually hold_election_for "$1"; }

check_rollout() { expect 0 result .failed; }

# No partition holds the broken release back. The hook must, or the second pod would leave too few replicas for a write.
break_and_roll_back() {
    local before
    before=$(container_ids)
    broken=yes deploy
    eventually a_hook_says '(to catch up with test-.*){3}'
    expect 1 jq "$before - . | length" <(container_ids)
    roll_out
    expect 1 jq "$before - . | length" <(container_ids)
}
row_broken() {
    use_installation
    lose_nothing_during break_and_roll_back
    expect 0 result .failed
    keep_installation
}

# A member is Ready but frozen, so the PodDisruptionBudget alone would let the quorum go.
row_silent_member() {
    use_installation
    # A leader on the highest ordinal would be postponed. The frozen pod would then go first, and may restart.
    lead_from "$set-0"
    signal_member "$set-1" STOP
    # Kafka takes some seconds to notice, and until then the hook would pass.
    eventually not in_network python3 "$driver" in-sync "$(address_of "$set-0")"
    expect_held_release 'Waiting for a majority' . signal_member "$set-1" CONT
    keep_installation
}
