#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Splits deploy/examples/mysql.yaml into a StatefulSet and a patch, which together are the example again.
# shellcheck disable=SC2034,SC2119,SC2154 # the variables and functions of ../lib.sh

example=deploy/examples/mysql.yaml
set=mysql container=mysql image=mysql:8.4.2 next_image=mysql:8.4.2-next old_image=mysql:8.4.0 drain=yes
extra_rows=(long-statement crash)

image_archives() { tests/e2e/presets/conda-image mysql "${1#*:}"; }
preset_flag() { gojq --yaml-input 'select(.kind == "NeoSet") | {spec: (.spec | {updateStrategy, hooks})}' $example | patch_flag; }
prepare() { k create secret generic mysql --from-literal=password="it's a \\ \$test" --from-literal=wrong=wrong; }

# The broken release joins the group, but accepts no connection from another pod.
manifest() {
    gojq --yaml-input --yaml-output --arg image "$image" --arg broken "$broken" --arg drain "$drain" --arg password "$password" '
        if .kind == "NeoSet" then
            .apiVersion = "apps/v1" | .kind = "StatefulSet" | del(.spec.updateStrategy, .spec.hooks) |
            .spec.template.spec.containers[0] |= (.image = $image |
                if $broken != "" then .args = ["--bind-address=127.0.0.1"] end |
                if $password == "" then .env[0].valueFrom.secretKeyRef.key = "wrong" end |
                if $drain == "" then del(.lifecycle) end)
        end' $example
}

sql() { k exec "$1" -- mysql -uroot -h "$1.mysql" -NB performance_schema -e "$2"; } # POD STATEMENT
move_leader() { sql "$1" 'SELECT group_replication_set_as_primary(@@server_uuid)'; }
is_healthy() {
    local pod
    for pod in $(members); do
        prints 3 sql "$pod" "SELECT count(*) FROM replication_group_members WHERE member_state = 'ONLINE'" || return 1
    done
}

# Starts from the unchanged file. The last old member cannot switch over, so this tries each position, and goes back in between.
row_upgrade() {
    local ordinal new_image=$image
    image=$old_image
    import_image
    uninstall
    ns=mysql-$((EPOCHSECONDS % 100000))
    {
        k create namespace "$ns"
        k label namespace "$ns" presets=mysql pod-security.kubernetes.io/enforce=restricted
        create_volumes ''
        prepare
        k apply -f $example
    } >/dev/null
    await_rollout
    for ordinal in ${POSITIONS:-2 1 0}; do
        [ "$image" = "$old_image" ] || { image=$old_image; expect_good_rollout; }
        lead_from "mysql-$ordinal"
        expect 8.4.0 sql mysql-0 'SELECT DISTINCT member_version FROM replication_group_members'
        image=$new_image
        expect_good_rollout
        expect 8.4.2 sql mysql-0 'SELECT DISTINCT member_version FROM replication_group_members'
    done
    keep_installation
}

# The example always has a password, so this release has one that the database does not know.
change_password_and_roll_back() {
    password='' deploy
    eventually a_hook_failed
    eventually a_hook_says 'Access denied'
    roll_out
}
a_hook_says() { [[ $(k logs --selector apps.neo.io/hook-for --ignore-errors) == *"$1"* ]]; }
row_password() {
    local before
    use_installation
    before=$(container_ids)
    lose_nothing_during change_password_and_roll_back
    expect "$before" container_ids
    keep_installation
}

long_statement() { sql "$1" "SELECT id FROM processlist WHERE info = 'DO sleep(3600)' AND time > 1"; } # POD
start_long_statement() { # POD
    sql "$1" 'DO sleep(3600)' &>/dev/null &
    eventually not prints '' long_statement "$1"
}

# Without preStop the primary would change too, but by an election. A statement that never ends must not prevent the switchover.
switchovers() { k logs mysql-1 | awk '/Primary server switched to/ { count++ } END { print count + 0 }'; }
row_eviction() {
    local before
    use_installation
    lead_from mysql-0
    before=$(switchovers)
    start_long_statement mysql-0
    lose_nothing_during evict mysql-0
    expect 1 result .leaderChanges
    expect $((before + 1)) switchovers
    keep_installation
}

switch_over_behind_long_statement() {
    local hook
    start_long_statement mysql-2
    call_off_after_hook &
    hook=$!
    eventually a_hook_says 'Waiting for the statement'
    expect mysql-2 leaders
    sql mysql-2 "KILL $(long_statement mysql-2)"
    wait "$hook"
}
# The switchover waits for a running statement.
row_long_statement() {
    use_installation
    lead_from mysql-2
    lose_nothing_during switch_over_behind_long_statement
    expect 1 result .leaderChanges
    keep_installation
}

# No preStop runs. First the primary dies, and then the majority, which must start the group again.
kill_majority() {
    local before id
    before=$(container_ids)
    for id in $(jq -r '.[1:][] | ltrimstr("containerd://")' <<<"$before"); do node_ctr tasks kill --signal KILL "$id"; done
    eventually has_restarted 2 "$before"
    await_health
}
# The group returns after its primary is killed, and after two members are.
row_crash() {
    use_installation
    lose_nothing_during kill_container "$(leaders)"
    lead_from mysql-2
    lose_nothing_during kill_majority
    keep_installation
}
