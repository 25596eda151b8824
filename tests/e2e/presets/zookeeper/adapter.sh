#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2034,SC2154 # the variables of ../lib.sh

# shellcheck source=../jvm/common.sh
. tests/e2e/presets/jvm/common.sh
set=zookeeper container=zookeeper chart=zookeeper image=zookeeper:3.9.5 old_image=zookeeper:3.8.4
next_image=$image-next
extra_rows=(silent-member no-quorum)
[ -z "${CHARTS:-}" ] || skip['password']='The chart has no value for a password.'

# The broken release looks for the other members on a wrong port.
election_port() { if [ -n "$broken" ]; then echo 3999; else echo 3888; fi; }

manifest() {
    local has_password=${password:+true}
    sed "s|DATABASE_IMAGE|$image|; s|HAS_PASSWORD|${has_password:-false}|; s|ELECTION_PORT|$(election_port)|" "$here/manifest.yaml"
}

chart_manifest() {
    # Helm 3.22 finds that the chart's default for secureClient breaks the chart's own schema.
    render_chart zookeeper --skip-schema-validation --set "image.tag=${image#*:},image.imagePullPolicy=IfNotPresent,persistence.size=1Gi" \
        --set "metrics.enabled=false,resources.requests.cpu=200m,service.ports.leaderElection=$(election_port)"
}

is_healthy() {
    local address modes
    modes=$(for address in $(get_members '.[].status.podIP | values'); do
        in_network timeout 5 bash -c "exec 3<>/dev/tcp/$address/2181 && echo srvr >&3 && sed -n 's/^Mode: //p' <&3"
    done | sort | xargs)
    [ "$modes" = 'follower follower leader' ]
}

# The member with the newest data wins an election. So the third member misses a write, and then the leader falls silent.
move_leader() {
    local leader third
    leader=$(leaders)
    third=$(members | grep -vxe "$1" -e "$leader")
    signal_member "$third" STOP
    in_network python3 "$driver" "$(address_of "$1")"
    signal_member "$leader" STOP
    k delete pod "$third" --grace-period=1
    eventually is_leader "$1"
    signal_member "$leader" CONT
}

check_rollout() { expect 1 result .elections; }

# A member is Ready but does not serve, so the PodDisruptionBudget alone would let the quorum go.
row_silent_member() {
    use_installation
    lead_from "$set-2"
    signal_member "$set-0" STOP
    expect_held_release "Waiting for $set-0 to serve.*Giving up" . signal_member "$set-0" CONT
    keep_installation
}

# A second member fails beside a broken release. Only the rollback can restore the quorum.
row_no_quorum() {
    local before
    use_installation
    lead_from "$set-2"
    before=$(container_ids)
    broken=yes deploy
    eventually has_restarted 1 "$before"
    signal_member "$set-0" STOP
    before=$(container_ids)
    deploy
    eventually has_restarted 1 "$before"
    signal_member "$set-0" CONT
    await_rollout
    keep_installation
}
