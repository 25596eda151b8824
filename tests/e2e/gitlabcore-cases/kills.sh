#!/bin/bash
# shellcheck disable=SC2154 # ../lib/release.sh sets the variables
# SPDX-License-Identifier: Apache-2.0
# Hooks and staged upgrades while the controller is killed.

EDGES=(intent-commit send answer outcome "done")

crash_at() { # EDGE:STEP[:N]
    NEOSET_CRASH=$1 restart
    eventually not process_pid controller
}

case_hook_outlives_its_ttl() {
    kill_controller
    create 9.9.1 'global: {test: {hookTTLSeconds: 1, hookDeletePolicy: before-hook-creation}}'
    crash_at outcome:create-hook:2 # the first hook is a ConfigMap
    eventually prints true get job/gitlab-shared-secrets '.metadata | has("deletionTimestamp")'
    restart
    eventually is_settled
    eventually prints '' names job/gitlab-shared-secrets
    expect 1 hook_runs
    expect gitlab-shared-secrets names cm/gitlab-shared-secrets
}

case_a_hook_runs_once_whatever_edge_is_killed() {
    local edge runs=1
    install_release 9.9.1 'global: {test: {hookTTLSeconds: 0}}'
    for edge in "${EDGES[@]}"; do
        kill_controller
        set_values "global: {test: {settings: {edge: $edge}}}"
        crash_at "$edge:create-hook:2"
        crash_at "$edge:remove-finalizer"
        restart
        eventually is_settled
        expect $((++runs)) hook_runs
    done
}

# The Jobs' starts and ends and the Deployments' new templates, as the API server stored them.
upgrade_history() {
    watched 'def pod_has($text): .spec.template.spec | tojson | contains($text);
        def state:
            if .kind == "Deployment" then
                .spec.template.spec.containers[0].image + if pod_has("BYPASS_SCHEMA_VERSION") then " bypass" else "" end
            elif any(.status.conditions[]?; .type == "Complete") then "ends"
            elif pod_has("SKIP_POST_DEPLOYMENT_MIGRATIONS") then "starts, skipping"
            else "starts" end;
        .[].object | "\(.metadata.name | ltrimstr("gitlab-")) \(state)"' |
        awk '$0 != last[$1] && !/^shared-secrets|[.-]7[.-]1/ { print } { last[$1] = $0 }'
}

expect_two_staged_hops() {
    local version job expected=()
    for version in 8.4 9.1; do
        job=9-${version/./-}
        expect 1 job_runs "gitlab-migrations-$job-pre"
        expect 1 job_runs "gitlab-migrations-$job"
        expected+=("migrations-$job-pre "{'starts, skipping',ends} {sidekiq,webservice}" app:v18.$version bypass"
            "migrations-$job "{starts,ends} {sidekiq,webservice}" app:v18.$version" "migrations-wait-$job "{starts,ends})
    done
    expect "$(printf '%s\n' "${expected[@]}")" upgrade_history
    expect 3 hook_runs
    expect 18.9.1 core .status.gitlabVersion
    expect gitlab-migrations-9-9-1 names jobs
}

# Every second controller ends itself at a journal edge, which a random moment seldom hits. It has no time limit, so the
# release gets further on a slow machine too.
kill_until_settled() {
    local end=$((SECONDS + 4 * PATIENCE))
    until is_settled; do
        [ "$SECONDS" -lt "$end" ] || fail "not settled after $kills kills"
        if [ $((++kills % 2)) = 0 ]; then
            restart
            sleep "$((RANDOM % 10 + 1))e-1"
        else
            NEOSET_CRASH="${EDGES[RANDOM % 5]}:*:$((RANDOM % (10 + kills) + 1))" restart
            eventually has_died_or_settled
        fi
    done
}
has_died_or_settled() { not process_pid controller || is_settled; }

case_random_kills_during_install_and_upgrade() {
    local kills=0 seed=${SEED:-1}
    say "    SEED=$seed"
    RANDOM=$seed
    create 9.7.1 "global: {test: {gitlabSecrets: true, extraObjects: [$(generated_token)]}}"
    kill_until_settled
    set_version 9.9.1
    kill_until_settled
    restart
    run_passes
    expect_two_staged_hops
    expect 2 count_upgrades
    while [ "$kills" -lt "${KILLS:-20}" ]; do
        set_values "global: {test: {configMaps: $((kills % 5)), settings: {kills: '$kills'}}}"
        kill_until_settled
    done
    restart
    say "    killed $kills times"
}
count_upgrades() { audit list -n "$ns" --kind upgrade -o name | wc -l; }
