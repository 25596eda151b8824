#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2034,SC2119,SC2154 # the variables and functions of ../lib.sh

set=vault container=vault chart=vault pod_security=baseline
image=hashicorp/vault:1.21.4 next_image=hashicorp/vault:1.21.4-next old_image=hashicorp/vault:1.21.3
drain=yes # Vault hands over by itself, so all rows have the same pods
extra_rows=(broken-idle)
skip['called-off']='The preset has no beforeUpdate hook.'

image_archives() { tests/e2e/presets/conda-image vault "${1#*:}"; }

# The broken release is unsealed, but the leader cannot reach it.
server_config() { sed "${broken:+s/:8201/:8209/;}s/test-token/${seal_token:-&}/" "$here/server.hcl"; }

manifest() {
    gojq --yaml-input --yaml-output --arg image "$image" --arg config "$(server_config)" 'if .kind == "StatefulSet" then
        .spec.template.spec.containers[0] |= (.image = $image | .env += [{name: "CONFIG", value: $config}]) end' "$here/manifest.yaml"
}

# The chart's StatefulSet rolls only with RollingUpdate.
chart_manifest() {
    local strategy=OnDelete
    [ "$kind" = neoset ] || strategy=RollingUpdate
    server_config >"$state/server.hcl"
    render_chart vault --set "injector.enabled=false,server.image.tag=${image#*:},server.affinity=,server.dataStorage.size=1Gi" \
        --set server.ha.enabled=true,server.ha.raft.enabled=true,server.ha.raft.setNodeId=true,server.readinessProbe.timeoutSeconds=15 \
        --set "server.updateStrategyType=$strategy,server.includeConfigAnnotation=true" --set-file "server.ha.raft.config=$state/server.hcl"
}

prepare() {
    sed "s|DATABASE_IMAGE|$image|" "$here/seal.yaml" | k apply -f -
    k wait pod/seal --for=condition=Ready --timeout "${PATIENCE}s"
    eventually k exec seal -- vault secrets enable transit
}

api() { # POD PATH [CURL_FLAG...]
    in_network curl --silent --show-error --fail --location --noproxy '*' --max-time 60 --connect-timeout 2 \
        --header "X-Vault-Token: $(cat "$state/$ns.token" 2>/dev/null)" "http://$(pod_ip "$1"):8200/v1/$2" "${@:3}"
}

initialize() {
    local token
    eventually prints Running get pod/vault-0 .status.phase
    eventually api vault-0 sys/init
    token=$(api vault-0 sys/init --data '{"recovery_shares": 1, "recovery_threshold": 1}' | jq -er .root_token)
    echo "$token" >"$state/$ns.token"
    k create secret generic root --from-literal=token="$token"
    eventually api vault-0 sys/mounts/kv --data '{"type": "kv"}'
}

# Autopilot calls a member healthy until it is 1,000 entries behind.
is_healthy() {
    [ "$(api vault-0 sys/storage/raft/autopilot/state |
        jq '.data | .healthy and .failure_tolerance == 1 and ([.servers[].last_index] | max - min < 150)')" = true ]
}

# Vault hands over to the member with the longest log, so the third one is frozen during a write.
step_down_for() { # POD
    local third
    is_leader "$1" && return
    third=$(get_members "map(select(.metadata | .name != \"$1\" and .labels[\"vault-active\"] != \"true\"))[0] |
        .status.containerStatuses[0].containerID | ltrimstr(\"containerd://\")")
    node_ctr tasks pause "$third"
    api "$1" kv/moved --data '{"a": 1}' && api "$1" sys/step-down --request PUT && sleep 2
    node_ctr tasks resume "$third"
    sleep 10 # a member that has stepped down does not lead for this long
    is_leader "$1"
}
move_leader() { eventually step_down_for "$1"; }

# Vault always asks for a token, so this release has a wrong one for its seal.
change_token_and_roll_back() {
    seal_token=wrong deploy
    eventually prints true get_members 'any(.[].status.containerStatuses[]?; .lastState.terminated.exitCode == 1)'
    roll_out
}
row_password() {
    use_installation
    lose_nothing_during change_token_and_roll_back
    expect 0 result .leaderChanges
    keep_installation
}

# No partition holds the broken release back. The hook must, or the second pod would take the quorum with it.
hook_waits() { [ "$(k logs --selector apps.neo.io/hook-for | grep -c '^Waiting until')" -ge 5 ]; }
break_and_roll_back() {
    local before
    before=$(container_ids)
    broken=yes deploy
    eventually hook_waits
    expect 1 jq "$before - . | length" <(container_ids)
    roll_out
}

# Without a client, the broken member does not fall behind.
row_broken_idle() {
    use_installation
    break_and_roll_back
    keep_installation
}
