#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# OPENSEARCH_SHARDS is the number of shards, half of which are replicas.
# shellcheck disable=SC2034,SC2154 # the variables of ../lib.sh

# shellcheck source=../jvm/common.sh
. tests/e2e/presets/jvm/common.sh
set=opensearch-cluster-master container=opensearch chart=opensearch
image=opensearchproject/opensearch:2.19.1
next_image=$image-next
extra_rows=(allocation only-copy credentials)
[ -z "${CHARTS:-}" ] || pod_security=baseline

# TLS comes and goes with the password. The broken release cannot join, because it offers the others a wrong port.
variables() {
    jq -nc --arg password "$password" --arg broken "$broken" '[
        if $password == "" then {name: "DISABLE_SECURITY_PLUGIN", value: "true"}
        else {name: "OPENSEARCH_INITIAL_ADMIN_PASSWORD", valueFrom: {secretKeyRef: {name: "admin", key: "password"}}} end,
        (select($broken != "") | {name: "transport.port", value: "9399"})]'
}
prepare() { k create secret generic admin --from-literal "password=$ADMIN_PASSWORD"; }
ADMIN_PASSWORD='test "pass" word'

manifest() {
    # shellcheck disable=SC2016 # jq's variables
    gojq --yaml-input --yaml-output --arg image "$image" --argjson variables "$(variables)" \
        'if .kind == "StatefulSet" then .spec.template.spec.containers[0] |= (.image = $image | .env += $variables) end' \
        "$here/manifest.yaml"
}

chart_manifest() {
    render_chart opensearch --set "image.tag=${image#*:},persistence.size=1Gi,persistence.enableInitChown=false" \
        --set resources.requests.cpu=200m --set-json "extraEnvs=$(variables)"
}

api() { # PATH CURL_FLAG...
    in_network curl -sSk --fail-with-body --noproxy '*' --max-time 90 --user "admin:$ADMIN_PASSWORD" "${@:2}" \
        "http${password:+s}://$(address_of "$set-0"):9200/$1"
}

is_healthy() { api '_cluster/health?wait_for_status=green&wait_for_nodes=3&wait_for_no_relocating_shards=true&timeout=10s' >/dev/null; }

initialize() {
    await_health
    api test -X PUT --json "{\"settings\": {\"number_of_shards\": $((${OPENSEARCH_SHARDS:-90} / 2)), \"refresh_interval\": \"30s\"}}"
}

voters() { api '_cluster/state/metadata?filter_path=**.last_committed_config' | jq '.metadata.cluster_coordination[] | length'; }
move_leader() {
    api "_cluster/voting_config_exclusions?timeout=80s&node_names=$(members | grep -vx "$1" | paste -sd ,)" -X POST
    eventually is_leader "$1"
    api '_cluster/voting_config_exclusions?wait_for_removal=false' -X DELETE
    eventually prints "$replicas" voters
}

check_rollout() {
    expect true result '.failedSearches * 4 < .searches and .healthChecks > 0'
    expect '[0,0]' result '[.redChecks, .partialSearches]'
}
nothing_is_switched_off() { expect '{"persistent":{},"transient":{}}' api _cluster/settings; }

# The image of the newer version has no security plugin.
row_upgrade() {
    password=''
    install_statefulset
    adopt
    lead_from "$set-2"
    image=${image%:*}:3.5.0
    expect_good_rollout
}

set_allocation() { api _cluster/settings -X PUT --json "{\"$1\": {\"cluster.routing.allocation.enable\": $2}}" >/dev/null; } # SCOPE JSON

# The hook names the user's setting, and leaves it alone.
row_allocation() {
    use_installation
    set_allocation persistent '"all"'
    set_allocation transient '"primaries"'
    expect_held_release 'allocation.enable is primaries' . true
    expect '["all","primaries"]' jq -c '[.. | strings]' <<<"$(api _cluster/settings)"
    set_allocation persistent null
    set_allocation transient null
    keep_installation
}

# A shard's replica has no node to go to. That holds back the pod with its primary, but a yellow cluster holds back no other.
row_only_copy() {
    local before
    use_installation
    lead_from "$set-0"
    api lonely -X PUT --json "{\"settings\": {\"routing.allocation.require._name\": \"$set-1\"}}" >/dev/null
    before=$(container_ids)
    other_release
    deploy
    eventually a_hook_says 'another copy of the shard lonely/0'
    has_restarted 1 "$before" || fail "the pod without that shard was not updated"
    not has_restarted 2 "$before" || fail "the pod with the only copy was updated"
    api lonely/_settings -X PUT --json '{"routing.allocation.require._name": null}' >/dev/null
    await_rollout
    api lonely -X DELETE >/dev/null
    keep_installation
}

# The certificate names only localhost. The second release gets as far as the password, so it has verified the certificate.
row_credentials() {
    local trust='.spec.hooks.beforeUpdate.env = [{name: "OPENSEARCH_CA_FILE", value: "/usr/share/opensearch/config/node.pem"}]'
    use_installation
    expect_held_release 'Cannot verify' "$trust" true
    expect_held_release 'refuses the user admin' \
        "$trust"' + [{name: "OPENSEARCH_TLS_NAME", value: "localhost"}, {name: "OPENSEARCH_PASSWORD", value: "wrong"}]' true
    keep_installation
}
