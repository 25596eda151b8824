#!/bin/bash
# shellcheck disable=SC2154 # ../lib/release.sh sets the variables
# SPDX-License-Identifier: Apache-2.0
# Bad input and a cluster that refuses: the condition names the cause, and nothing that runs is touched.

case_missing_permission() {
    create 9.9.1 "$(extras '{apiVersion: v1, kind: LimitRange, metadata: {name: limits}, spec: {limits: [{type: Container}]}}')"
    eventually has_reason Available ApplyFailed
    expect_match 'cannot get resource "limitranges".*Role' message Available
    expect Failed core .status.phase
    expect 'gitlab-sidekiq gitlab-webservice' names deployments
    k create role limits --verb get,create,patch,delete --resource limitranges
    k create rolebinding limits --role limits --user "$ACCOUNT"
    eventually is_settled
    expect limits names limitranges
    expect 1 hook_runs
}

case_missing_role_binding() {
    k delete rolebinding neoset-gitlabcore-base
    eventually not k auth can-i list secrets --as "$ACCOUNT"
    create 9.9.1
    eventually core_is '.status.phase == "Failed"'
    expect_match 'cannot list resource "configmaps".*namespace-rbac.yaml' message Initialized
    k apply -f deploy/gitlabcore/namespace-rbac.yaml
    eventually is_settled
    expect 1 core .status.hooks.attempt
}

expect_render_failure() { # VALUES REGEX
    set_values "$1"
    eventually has_reason Initialized RenderFailed
    expect_match "$2" message Initialized
    core_is '.status.phase == "Failed" and (condition("Initialized").message | utf8bytelength) <= 4096'
}

case_a_failed_render_changes_nothing() {
    local map='apiVersion: v1, kind: ConfigMap'
    install_release 9.9.1
    mark
    expect_render_failure "$(extras "{$map, metadata: {name: gitlab-settings}}")" 'templates/extras.yaml'
    expect_render_failure "$(extras "{$map, metadata: {generateName: a-}}")" 'templates/extras.yaml'
    expect_render_failure "$(extras '{apiVersion: v1, metadata: {name: a}}')" 'templates/extras.yaml'
    expect_render_failure "$(extras "{$map, metadata: {name: a, namespace: kube-system}}")" --release-allow-namespace
    expect_render_failure "$(extras '{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: a}}')" \
        '--release-allow-cluster-kind'
    expect_render_failure "$(extras "'{{ define \"a\" }}{{ include \"a\" . }}{{ end }}{{ include \"a\" . }}'")" 'extras.yaml'
    expect_render_failure 'global: {test: {extraObjects: null, fail: broken}}' 'execution error at .*extras.yaml'
    expect '' written
    set_values 'global: null'
    eventually is_settled
}

case_a_version_that_is_not_bundled() {
    create 9.6.0
    eventually core_is '.status.phase == "Failed"'
    expect_match '9\.6\.0.*9\.8\.4' message Initialized
    expect null core .status.upgradeVersions
    expect '' written
}

case_a_failed_hook_blocks_the_install() {
    create 9.9.1 'global: {test: {image: "app:crash"}}'
    eventually has_reason Initialized HooksFailed
    expect_match 'gitlab-shared-secrets.*kubectl logs' message Initialized
    expect '' names deployments
    eventually prints 2 hook_runs
    set_values 'global: null'
    eventually is_settled
}

monitoring_crd() { # KIND
    echo "--- # $1
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: ${1,,}s.monitoring.coreos.com},
 spec: {group: monitoring.coreos.com, scope: Namespaced, names: {kind: $1, plural: ${1,,}s},
        versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}"
}
has_stale_group() {
    "${curl[@]}" -H 'Accept: application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList' "$E2E_SERVER/apis" | grep Stale
}

case_unserved_kinds_and_a_stale_group() {
    local api=monitoring.coreos.com/v1 uid
    k apply -f deploy/gitlabcore/addons-rbac.yaml
    create 9.9.1 "$(extras "{apiVersion: $api, kind: PrometheusRule, metadata: {name: a}},
        {apiVersion: $api, kind: ServiceMonitor, metadata: {name: a}},
        '{{ if .Capabilities.APIVersions.Has \"$api/ServiceMonitor\" }} {apiVersion: v1, kind: ConfigMap, metadata: {name: monitored}} {{ end }}'")"
    eventually has_reason Available ApplyFailed
    expect_match 'PrometheusRule.*ServiceMonitor' message Available
    expect_match "$api" message Available
    expect 'gitlab-sidekiq gitlab-webservice' names deployments
    { monitoring_crd PrometheusRule && monitoring_crd ServiceMonitor; } | k create -f -
    eventually is_settled
    expect 'a a' names prometheusrules,servicemonitors
    expect 1 hook_runs

    # An APIService whose Service does not exist makes its group stale.
    uid=$(get cm/monitored .metadata.uid)
    mark
    k patch apiservice v1.monitoring.coreos.com --type merge \
        -p '{"metadata":{"labels":null},"spec":{"service":{"namespace":"default","name":"missing","port":443}}}'
    eventually has_stale_group
    run_passes
    expect '' written
    restart # now it does not remember the group's kinds
    run_passes
    kubectl delete apiservice v1.monitoring.coreos.com
    eventually not has_stale_group
    run_passes
    eventually is_settled
    expect '' requests '.verb == "delete"'
    expect "$uid" get cm/monitored .metadata.uid
}

case_a_changed_job_is_replaced_only_by_a_valid_one() {
    local job=gitlab-migrations-9-9-1
    install_release 9.9.1 'shared-secrets: {enabled: false}'
    set_values 'gitlab: {migrations: {command: [changed]}}'
    eventually is_settled
    expect 2 job_runs "$job"
    mark
    set_values 'global: {test: {podSpec: {dnsPolicy: Invalid}}}'
    eventually has_reason Available ApplyFailed
    expect_match "Job $job.*dnsPolicy" message Available
    # The server responds to a field of the wrong type with a 500.
    set_values 'global: {test: {podSpec: null, settings: {number: 1}}}'
    eventually has_reason Available ApplyFailed
    expect_match 'ConfigMap gitlab-settings.*data.number' message Available
    expect '' requests '.verb == "delete"'
}

case_an_admission_denial_deletes_nothing() {
    install_gitaly
    k create -f - <<END
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: frozen}
spec:
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: $ns}}
    resourceRules: [{apiGroups: [apps, batch], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [statefulsets, jobs]}]
  validations: [{expression: "false", message: change freeze}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: frozen}
spec: {policyName: frozen, validationActions: [Deny]}
END
    eventually not k create job a --image a --dry-run=server
    mark
    set_values 'gitlab: {migrations: {command: [changed]}, gitaly: {persistence: {size: 2Gi}}}'
    eventually core_is 'condition("Available").message | test("gitlab-gitaly.*frozen.*gitlab-migrations.*frozen")'
    expect '' written
    end_process resizer
}
