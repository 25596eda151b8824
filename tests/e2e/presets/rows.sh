#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What every preset must survive.
# shellcheck disable=SC2034,SC2119

# shellcheck source=lib.sh
. tests/e2e/presets/lib.sh

ROWS=(adoption late-network rollout broken restart called-off eviction delete-all upgrade password)

# A row that passes leaves its NeoSet to the next row.
keep_installation() { echo "ns=$ns image=$image next_image=$next_image release=$release drain=$drain # $db ${CHARTS:-}." >"$state/installed"; }
use_installation() {
    if grep -qsF "drain=$drain # $db ${CHARTS:-}." "$state/installed"; then
        # shellcheck source=/dev/null
        . "$state/installed"
        rm "$state/installed"
        roll_out
    else
        install_statefulset
        adopt
    fi
}

lose_nothing_during() { write_during "$@"; expect 0 result .lost; }
expect_good_rollout() {
    local before
    before=$(container_ids)
    before_rollout
    lose_nothing_during roll_out
    has_restarted "$replicas" "$before" || fail "a member was not updated"
    expect "$shards" result .leaderChanges
    check_rollout
    nothing_is_switched_off
}

# The StatefulSet is adopted with the preset. No container restarts.
row_adoption() {
    local before
    install_statefulset
    before=$(container_ids)
    lose_nothing_during adopt
    expect "$before" container_ids
    keep_installation
}

# Each hook runs for a replica, and its first connections are refused. The same attempt passes.
row_late_network() {
    local hook replica
    use_installation
    replica=$(members | grep -vxFf <(leaders) | tail -n 1)
    for hook in $(get "neoset/$set" '.spec.hooks | keys[]'); do run_hook_with_late_network "$set" "$hook" "$replica"; done
    keep_installation
}

# A rollout starts from each position of the leader. The leader changes once.
row_rollout() {
    local ordinal
    use_installation
    for ordinal in ${POSITIONS:-$(seq $((replicas - 1)) "-$shards" 0)}; do
        lead_from "$set-$ordinal"
        other_release
        expect_good_rollout
    done
    keep_installation
}

# A rollout starts from an older version. The leader changes once.
row_upgrade() {
    local new_image=$image
    image=$old_image
    install_statefulset
    adopt
    lead_from "$set-$((replicas - 1))"
    image=$new_image
    expect_good_rollout
    keep_installation
}

break_and_roll_back() {
    local before
    before=$(container_ids)
    broken=yes deploy ".spec.updateStrategy.rollingUpdate.partition = $((replicas - 1))"
    eventually has_restarted 1 "$before"
    eventually not is_healthy
    deploy '.spec.updateStrategy.rollingUpdate.partition = 0'
    await_rollout
}
# A canary is Ready but broken. The rollback passes.
row_broken() {
    use_installation
    lose_nothing_during break_and_roll_back
    nothing_is_switched_off
    keep_installation
}

a_hook_failed() { prints true get "neoset/$set" 'any(.status.hooks[]?; .failure)'; }
has_ended() { a_hook_failed || has_restarted "$replicas" "$1"; } # OLD_CONTAINER_IDS
has_begun() { a_hook_failed || not prints "$1" container_ids; }  # OLD_CONTAINER_IDS
set_password_and_roll_back() {
    local before
    before=$(container_ids)
    password=yes deploy
    eventually has_begun "$before"
    wait_for 45 "the end of the release, which may stop," has_ended "$before" || true
    roll_out
}
# A release turns the password on. In the other rows it is on from the start. The release may stop, but its rollback passes.
row_password() {
    password=''
    install_statefulset
    adopt
    lose_nothing_during set_password_and_roll_back
    nothing_is_switched_off
}

# Runs beforeUpdate to its end for the first pod of a rollout, but reports a failure, and then takes the release back.
call_off_after_hook() {
    local before
    before=$(container_ids)
    other_release
    deploy '(.spec.hooks.beforeUpdate | (.template.spec.containers[0] // .)).command |=
        ["sh", "-c", "NEOSET_MAY_POSTPONE=false \"$@\" && exit 99", "sh"] + .'
    eventually prints true get pods 'any(.items[].status.containerStatuses[]?; .state.terminated.exitCode == 99)'
    other_release
    roll_out
    eventually prints 0 get "neoset/$set" '.status.hooks | length'
    expect "$before" container_ids
}
# A rollout is reverted after the leader's beforeUpdate. No container restarts, and nothing stays switched off.
row_called_off() {
    use_installation
    lead_from "$set-$((replicas - 1))"
    lose_nothing_during call_off_after_hook
    nothing_is_switched_off
    keep_installation
}

# After a switchover, the former leader's container is killed. It comes back as a replica.
row_restart() {
    local former=$set-$((replicas - 1))
    use_installation
    lead_from "$former"
    [ "$(get "neoset/$set" .spec.hooks.beforeUpdate)" = null ] || call_off_after_hook
    # Some databases have no switchover, and elect another leader when this one stops.
    lead_from_another_than "$former"
    lose_nothing_during kill_container "$former"
    expect 0 result .leaderChanges
    keep_installation
}
lead_from_another_than() { not is_leader "$1" || lead_from "$set-0"; }

# The leader is evicted with the drain's preStop, while the controller is stopped. The leader changes once.
row_eviction() {
    drain=yes
    use_installation
    lead_from "$set-0"
    before_eviction
    lose_nothing_during evict "$set-0"
    expect 1 result .leaderChanges
    check_eviction "$set-0"
    nothing_is_switched_off
    keep_installation
}

# All pods are deleted at once, with the same preStop. The database comes back.
row_delete_all() {
    local ordinal
    drain=yes
    use_installation
    for ordinal in ${POSITIONS:-0 $((replicas - 1))}; do
        lead_from "$set-$ordinal"
        lose_nothing_during delete_all
    done
    nothing_is_switched_off
    keep_installation
}
