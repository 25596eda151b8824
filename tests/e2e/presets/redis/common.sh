#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What the adapters of Redis and Valkey share.
# shellcheck disable=SC2034,SC2154 # the variables of ../lib.sh

container=redis image=redis:7.4 old_image=redis:6.2.6
[ -z "${CHARTS:-}" ] || { image=redis:8.8.0; skip[broken]="Only our own manifest has a broken release."; }
next_image=$image-next
extra_rows=(wrong-password released)

image_archives() {
    local name=${1%-next}
    if [ "$name" = redis:7.4 ]; then tests/e2e/databases/images redis; else tests/e2e/presets/redis/image "${name%:*}" "${name#*:}"; fi
}

redis() { k exec "$1" -c redis -- env ${password:+REDISCLI_AUTH=test-password} timeout "${seconds:-10}" redis-cli -e "${@:2}"; } # POD COMMAND...

# Prints a manifest with $image, and without passwords unless $password is set.
own_manifest() { # FILE JQ_FILTER for the pod's spec, GOJQ_FLAG...
    sed "s|DATABASE_IMAGE|$image|" "$1" | gojq --yaml-input --yaml-output --arg password "$password" --arg broken "$broken" "${@:3}" \
        'if .kind == "StatefulSet" then .spec.template.spec |= (
            if $password == "" then del(.. | .env?[]? | select(.valueFrom.secretKeyRef)) end | '"$2"') end'
    [ -z "$webhook" ] || printf '%s\n' --- \
        '{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: db}, spec: {maxUnavailable: 1, selector: {matchLabels: {app: db}}}}'
}

# The preStop of our manifests records the role. Every pod must stop once, and as a replica.
role_files() { get pvc ".items[] | \"$state/\\(.spec.volumeName)/role-at-stop\""; }
roles_at_stop() { role_files | xargs -d '\n' cat | uniq -c | xargs; }
before_rollout() { role_files | xargs -d '\n' rm -f; }
check_rollout() { [ -n "${CHARTS:-}" ] || expect "$replicas slave" roles_at_stop; }
check_eviction() { [ -n "${CHARTS:-}" ] || expect slave k exec "$1" -c redis -- tail -n 1 /data/role-at-stop; }

a_hook_says() { [[ $(k logs "$(names pods --field-selector status.phase=Failed)") =~ $1 ]]; } # REGEX
row_wrong_password() {
    local before
    use_installation
    before=$(container_ids)
    other_release
    deploy '.spec.hooks.beforeUpdate.env = [{name: ("AUTH", "REDISCLI_AUTH"), value: "wrong"}]'
    eventually a_hook_says 'refuses the password'
    eventually a_hook_failed
    other_release
    roll_out
    expect "$before" container_ids
    keep_installation
}

# A user's copy of the preset of 0.4, in which only the image is edited.
row_released() {
    git cat-file -e 4d41afe5 || { say "  This needs the git history."; exit 77; }
    preset_flag() {
        git show "4d41afe5:deploy/presets/${db/valkey/redis}.yaml" |
            gojq --yaml-input --arg image "${image%-next}" '.spec.hooks[].template.spec.containers[].image = $image' | patch_flag
    }
    install_statefulset
    adopt
    other_release
    lose_nothing_during roll_out
    check_rollout
}
