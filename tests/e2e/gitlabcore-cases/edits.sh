#!/bin/bash
# shellcheck disable=SC2154 # ../lib/release.sh sets the variables
# SPDX-License-Identifier: Apache-2.0
# Live objects that a plain server-side apply would not turn into the rendered ones.

deployment() { # [SPEC_FIELDS]
    echo "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {${1:-} replicas: 0, selector: {matchLabels: {app: web}},
        template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: web, env: [{name: A, value: a}],
        livenessProbe: {httpGet: {port: 80}}}]}}}}"
}
node_port_service() { # NAME [SPEC_FIELDS]
    echo "{apiVersion: v1, kind: Service, metadata: {name: $1}, spec: {${2:-} type: NodePort, ports: [{port: 22, nodePort: 30022}]}}"
}
rendered_specs() { k get deployment/web service/gitlab-webservice -o json | gojq -c '[.items[].spec]'; }

# kubectl's additions go before the apply. Another tool's go once the server refuses the merged object.
case_hand_edits_are_taken_back() {
    local before manager container=/spec/template/spec/containers/0
    install_release 9.9.1 "$(extras "$(deployment)")"
    before=$(rendered_specs)
    k patch deployment web --type json -p "[{op: add, path: $container/command, value: [sleep]}, {op: add, path: /spec/paused, value: true}]"
    k set env deployment web DEBUG=1
    for manager in kubectl-patch dashboard; do
        k patch service gitlab-webservice --field-manager "$manager" --type json -p '[{op: replace, path: /spec/ports/0/port, value: 81}]'
        k patch deployment web --field-manager "$manager" --type json -p "[
            {op: replace, path: $container/livenessProbe, value: {exec: {command: [a]}}},
            {op: replace, path: $container/env/0, value: {name: A, valueFrom: {fieldRef: {fieldPath: metadata.name}}}}]"
        run_passes
        expect "$before" rendered_specs
    done
    expect '' events ApplyFailed
    mark
    run_passes
    expect '' written
}

case_order_and_service_account_follow_the_chart() {
    local pod=/spec/template/spec
    local lists='initContainers: [{name: a, image: a}, {name: b, image: b, env: [{name: X}, {name: Z}]}],'
    local summary='.spec.template.spec | [.serviceAccountName, (.initContainers[] | .name, .env[]?.name)]'
    install_release 9.9.1 "$(extras "$(deployment | sed "s/containers:/serviceAccountName: old, $lists &/")")"
    k patch deployment web --type json -p "[
        {op: move, from: $pod/initContainers/1/env/0, path: $pod/initContainers/1/env/1},
        {op: move, from: $pod/initContainers/0, path: $pod/initContainers/1}]"
    run_passes
    expect '["old","a","b","X","Z"]' get deployment/web "$summary"
    set_values "$(extras "$(deployment | sed "s/containers:/$lists &/")")"
    eventually is_settled
    expect '[null,"a","b","X","Z"]' get deployment/web "$summary"
    k set serviceaccount deployment web manual
    run_passes
    expect '[null,"a","b","X","Z"]' get deployment/web "$summary"
    mark
    run_passes
    expect '' written
}

# 0.2 left a reordered list alone, and an upgrade of the controller must restart no pod.
case_a_controller_start_reorders_nothing() {
    local generation lists='initContainers: [{name: a, image: a}, {name: b, image: b}],'
    install_release 9.9.1 "$(extras "$(deployment | sed "s/containers:/$lists &/")")"
    end_process controller
    k patch deployment web --type json -p '[{op: move, from: /spec/template/spec/initContainers/0, path: /spec/template/spec/initContainers/1}]'
    generation=$(get deployment/web .metadata.generation)
    for _ in 1 2; do
        restart
        run_passes
        expect "$generation" get deployment/web .metadata.generation
    done
    set_values "$(extras "$(deployment 'minReadySeconds: 1,' | sed "s/containers:/$lists &/")")"
    eventually is_settled
    expect '["a","b"]' get deployment/web '[.spec.template.spec.initContainers[].name]'
}

case_an_immutable_edit_is_not_blamed_on_the_values() {
    install_release 9.9.1
    k patch configmap gitlab-settings -p '{"immutable": true, "data": {"edition": "ce"}}'
    eventually has_reason Available ApplyFailed
    expect true get gitlabcore/gitlab 'any(.status.conditions[]; .message | contains("edited in the cluster"))'
    k delete configmap gitlab-settings
    eventually is_settled
}

case_invalid_values_remove_no_addition_of_another_tool() {
    install_release 9.9.1 "$(extras "$(deployment)")"
    k set env deployment web --field-manager some-operator FOREIGN=1
    set_values "$(extras "$(deployment | sed 's/name: A,/name: A=,/')")"
    eventually has_reason Available ApplyFailed
    run_passes
    set_values "$(extras "$(deployment)")"
    eventually is_settled
    expect '["A","FOREIGN"]' get deployment/web '[.spec.template.spec.containers[0].env[].name]'
}

case_a_server_default_gives_way() {
    local set='apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}'
    local spec='replicas: 0, serviceName: db, selector: {matchLabels: {app: db}},
        template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: db}]}}'
    install_release 9.9.1 "$(extras "$(deployment), {$set, spec: {$spec}}")"
    set_values "$(extras "$(deployment 'strategy: {type: Recreate},'), {$set, spec: {$spec, updateStrategy: {type: OnDelete}}}")"
    eventually is_settled
    expect '{"type":"Recreate"}' get deployment/web .spec.strategy
    expect '{"type":"OnDelete"}' get statefulset/db .spec.updateStrategy
    expect '' events ApplyFailed
}

case_a_renamed_service_gets_its_node_port_if_it_is_valid() {
    install_release 9.9.1 "$(extras "$(node_port_service old)")"
    set_values "$(extras "$(node_port_service new 'sessionAffinity: Wrong,')")"
    eventually has_reason Available ApplyFailed
    expect_match 'Service new: spec.sessionAffinity has an unsupported value' message Available
    expect old names service/{old,new}
    set_values "$(extras "$(node_port_service new)")"
    eventually is_settled
    expect new names service/{old,new}
}

case_a_helm_release_is_taken_over() {
    local values='shared-secrets: {enabled: false}' pods
    "$helm" install gitlab "$state/charts/gitlab-9.9.1.tgz" -n "$ns" --no-hooks -f - \
        <<<"{$values, global: {test: {settings: {first: a, second: b},
            extraObjects: [{apiVersion: v1, kind: Secret, metadata: {name: only-helms}}]}}}"
    eventually k rollout status deployment/gitlab-webservice deployment/gitlab-sidekiq statefulset/gitlab-gitaly
    pods=$(pod_uids)
    install_release 9.9.1 "$values, global: {test: {settings: {second: b}}}"
    expect '["domain","edition","host","second"]' get cm/gitlab-settings '.data | keys'
    set_values 'global: {test: {settings: null}}'
    eventually is_settled
    expect '["domain","edition","host"]' get cm/gitlab-settings '.data | keys'
    expect "$pods" pod_uids
    refuses 'not found' "$helm" uninstall gitlab -n "$ns"

    # The manual's return to Helm. A second takeover finds objects that the first has labelled.
    k delete gitlabcore gitlab --cascade=orphan --timeout "${PATIENCE}s"
    k delete secret,configmap -l owner=neoset,name=gitlab
    "$(tools/helm 4)" install gitlab "$state/charts/gitlab-9.9.1.tgz" -n "$ns" --no-hooks -f - --take-ownership --server-side=false <<<"{$values}"
    expect only-helms names secret/only-helms
    "$(tools/helm 4)" upgrade gitlab "$state/charts/gitlab-9.9.1.tgz" -n "$ns" --no-hooks --reuse-values --set global.hosts.domain=example.org
    expect example.org get cm/gitlab-settings .data.domain
    expect gitlab "$helm" list -q -n "$ns"
    install_release 9.9.1 "$values"
    expect '' "$helm" list -q -n "$ns"
    expect "$pods" pod_uids
}

case_an_ingress_class_that_does_not_exist_is_named() {
    install_release 9.9.1 "$(extras "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web},
        spec: {ingressClassName: $ns, defaultBackend: {service: {name: web, port: {number: 80}}}}}")"
    expect_match "no IngressClass $ns .for Ingress web" message ReferencesResolved
    k create -f - <<<"--- # $ns
{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: $ns}, spec: {controller: example.com/a}}"
    run_passes
    has_reason ReferencesResolved Resolved
}
