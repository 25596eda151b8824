#!/bin/bash
# shellcheck disable=SC2154 # ../lib/release.sh sets the variables
# SPDX-License-Identifier: Apache-2.0
# A scrape of a controller that runs a NeoSet and a release.

gauge() { metric "neoset_$1{namespace=\"$ns\",name=\"$2\"${3:+,$3}}"; } # METRIC OBJECT [LABEL]

case_metrics() {
    local name
    tools/deps alerts
    make_class "$ns" true
    make_volumes "$ns" 3
    gojq --yaml-input --arg class "$ns" '.spec.replicas = 3 | del(.spec.template.spec.containers[].readinessProbe) |
        .spec.updateStrategy.primary = {selector: {matchLabels: {role: "primary"}}, optional: true, count: 1} |
        .spec.updateStrategy.order = ["mysql-read", "mysql"] |
        .spec.volumeClaimTemplates[].spec |= (.storageClassName = $class | .resources.requests.storage = "1Gi")' \
        deploy/example.yaml | k create -f -
    install_release 9.9.1 'global: {test: {extraObjects: [{apiVersion: batch/v1, kind: CronJob, metadata: {name: backup},
        spec: {schedule: "@yearly", jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}}}}]}}'
    eventually prints 0 gauge release_cronjob_failed gitlab 'cronjob="backup"'
    eventually prints 3 gauge set_replicas_ready mysql
    eventually prints 1 gauge set_volume_state mysql 'state="AsLargeAsDeclared"'
    expect "$(get deployments,statefulsets '[.items[].spec.replicas] | add')" gauge release_replicas_ready gitlab
    expect 0 metric neoset_watch_errors_total

    in_network curl -fsS --noproxy '*' "http://127.0.0.1:$port/metrics" >"$state/metrics"
    # The alerts for StatefulSets need --resize-statefulsets, so tests/e2e/resize-policy looks for their metric.
    gojq --yaml-input '.groups[].rules[] | select(.alert // "" | test("^(NeoSet|GitLabCore)"))' deploy/alerts.yaml |
        grep -ho 'neoset_[a-z_]*' - tests/data/golden/released-metrics.txt | while read -r name; do
        [ "$name" != neoset_eviction_webhook_reachable ] || continue # it needs the webhook, as in tests/e2e/evictions
        # It has a series only after two crashes, which tests/e2e/resume/crashing.py checks.
        [ "$name" != neoset_object_skipped ] || name="# TYPE $name"
        expect_match . grep "^${name}[ {]" "$state/metrics"
    done
    promtool check metrics <"$state/metrics"
    k delete neoset mysql --cascade=foreground
}
