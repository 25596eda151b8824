# shellcheck shell=bash disable=SC2154 # ns and state come from lib/release.sh
# SPDX-License-Identifier: Apache-2.0
# Whoever writes a GitLabCore gains no permission by it.

# Runs the commands of one section of the manual, for this namespace and the user "writer".
follow_the_manual() { # HEADING
    sed -n "/^## $1/,/^## /{s/USER/writer/; s/^kubectl -n gitlab/kubectl -n $ns/p}" deploy/docs/reference/gitlabcore-permissions.md | bash -e
}
# What the writer may do, except with GitLabCores: no shipped role grants those to a release.
may_render() { # VERB RESOURCE NAMESPACE
    if [[ $2 == gitlabcores.* ]]; then echo no; else k auth can-i "$1" "$2" -n "$3" --as writer || true; fi
}
write_as() { # USER OBJECTS [KUBECTL OPTION...]
    k apply --as "$1" "${@:3}" -f - <<<"--- # $ns
{apiVersion: apps.gitlab.com/v2alpha1, kind: GitLabCore, metadata: {name: gitlab},
 spec: {hostname: git.example.com, version: {version: 9.9.1}, chart: {values: {shared-secrets: {enabled: false}, $(extras "$2")}}}}"
}
is_refused() { [[ $(write_as "$1" '' --dry-run=server 2>&1) == *"denied request"*"$2"* ]]; } # USER TEXT

# RESOURCE.GROUP for all that the shipped bindings let the controller write. A manifest cannot name a subresource.
writable_resources() {
    gojq --yaml-input -rs '[.[] | select(any(.subjects[]?; .name == "neoset-controller")).roleRef | [.kind, .name]] as $bound |
        [.[] | select([.kind, .metadata.name] | IN($bound[])).rules[] | select(.verbs - ["get", "list", "watch"] != []) |
            "\(.resources[] | select(contains("/") | not)).\(.apiGroups[])" | rtrimstr(".")] | unique[]' \
        deploy/rbac.yaml deploy/gitlabcore/{rbac,namespace-rbac}.yaml
}

sample() { # RESOURCE NAMESPACE NAME [ANNOTATIONS]
    local pod='containers: [{name: a, image: "app:v1"}]' selector='selector: {matchLabels: {app: sample}}' body
    local template="$selector, template: {metadata: {labels: {app: sample}}, spec: {$pod}}"
    local job="suspend: true, template: {spec: {restartPolicy: Never, $pod}}"
    case ${1%%.*} in
    configmaps) body='v1, kind: ConfigMap' ;;
    controllerrevisions) body='apps/v1, kind: ControllerRevision, revision: 1, data: {}' ;;
    cronjobs) body="batch/v1, kind: CronJob, spec: {schedule: '@yearly', jobTemplate: {spec: {$job}}}" ;;
    daemonsets) body="apps/v1, kind: DaemonSet, spec: {$template}" ;;
    deployments) body="apps/v1, kind: Deployment, spec: {replicas: 0, $template}" ;;
    events) body="v1, kind: Event, involvedObject: {kind: Pod, namespace: $2, name: a}" ;;
    gitlabcores) body='apps.gitlab.com/v2alpha1, kind: GitLabCore, spec: {suspend: true, hostname: a.example.com, version: {version: 9.9.1}}' ;;
    gitlabsecrets) body='apps.gitlab.com/v2alpha1, kind: GitLabSecrets, spec: {}' ;;
    horizontalpodautoscalers) body='autoscaling/v2, kind: HorizontalPodAutoscaler, spec: {maxReplicas: 1, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}}' ;;
    httproutes) body='gateway.networking.k8s.io/v1, kind: HTTPRoute' ;;
    ingresses) body='networking.k8s.io/v1, kind: Ingress, spec: {rules: [{host: a.example.com}]}' ;;
    jobs) body="batch/v1, kind: Job, spec: {$job}" ;;
    leases) body='coordination.k8s.io/v1, kind: Lease' ;;
    neosets) body="apps.neo.io/v1alpha1, kind: NeoSet, spec: {replicas: 0, serviceName: a, $template}" ;;
    networkpolicies) body='networking.k8s.io/v1, kind: NetworkPolicy, spec: {policyTypes: [Ingress]}' ;;
    persistentvolumeclaims) body='v1, kind: PersistentVolumeClaim, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}' ;;
    poddisruptionbudgets) body="policy/v1, kind: PodDisruptionBudget, spec: {$selector}" ;;
    pods) body="v1, kind: Pod, spec: {$pod}" ;;
    secrets) body='v1, kind: Secret' ;;
    serviceaccounts) body='v1, kind: ServiceAccount' ;;
    services) body='v1, kind: Service, spec: {clusterIP: None}' ;;
    statefulsets) body="apps/v1, kind: StatefulSet, spec: {replicas: 0, serviceName: a, $template}" ;;
    *) fail "the controller may now write $1; add a sample of it" ;;
    esac
    echo "{apiVersion: $body, metadata: {namespace: $2, name: $3, annotations: {${4:-}}}}"
}
create_sample() { sample "$@" | sed '1i---' | kubectl create -f -; }
# yes or no, like `kubectl auth can-i`.
is_marked() { kubectl get -n "$2" "$1/$3" --ignore-not-found -o jsonpath='{.metadata.annotations.by}' | grep -q chart && echo yes || echo no; }

# The values change an existing object of each kind and add a new one. That must work only where the writer could do it.
try_through_the_values() { # NAMESPACE RESOURCE...
    local resource objects=
    for resource in "${@:2}"; do
        create_sample "$resource" "$1" theirs
        objects+="$(sample "$resource" "$1" theirs 'by: chart'), $(sample "$resource" "$1" new 'by: chart'), "
    done
    write_as writer "${objects%, }"
    eventually has_reason Available ApplyFailed
    for resource in "${@:2}"; do
        expect "$(may_render patch "$resource" "$1")" is_marked "$resource" "$1" theirs
        expect "$(may_render create "$resource" "$1")" is_marked "$resource" "$1" new
    done
}

case_no_writable_kind_gives_a_writer_more() {
    local other=$ns-other resource resources others
    mapfile -t resources < <(writable_resources)
    expect_match 'deployments.apps .*leases.* neosets.apps.neo.io' echo "${resources[*]}"
    k create namespace "$other"
    restart --release-allow-namespace "$other" --release-allow-namespace neoset-system
    follow_the_manual 'Let a user write'
    eventually write_as writer ''
    eventually is_settled

    try_through_the_values "$ns" "${resources[@]}"
    expect yes is_marked statefulsets "$ns" theirs
    expect_match "only the controller's own role" message Available
    # Nothing is applied after a GitLabSecrets that fails, so that kind is tried alone.
    mapfile -t others < <(printf '%s\n' "${resources[@]}" | grep -v ^gitlabsecrets)
    try_through_the_values "$other" "${others[@]}"
    try_through_the_values "$other" gitlabsecrets.apps.gitlab.com

    write_as writer "$(sample leases neoset-system neoset 'by: chart'), $(sample gitlabcores "$ns" gitlab 'by: chart')"
    eventually has_reason Available ApplyFailed
    expect no is_marked leases neoset-system neoset
    expect no is_marked gitlabcores "$ns" gitlab
    write_as writer "$(sample controllerrevisions "$ns" hook 'by: chart, helm.sh/hook: pre-install')"
    eventually has_reason Initialized HooksFailed
    expect no is_marked controllerrevisions "$ns" hook

    write_as writer ''
    eventually is_settled
    k delete gitlabcore gitlab --as writer --cascade=foreground
    for resource in "${resources[@]}"; do
        kubectl get -n "$other" "$resource/theirs"
        [ "$(may_render delete "$resource" "$ns")" = yes ] || k get "$resource/theirs"
    done
    kubectl delete namespace "$other" --wait=false
}

grant_neosets() {
    k create rolebinding neosets --role neosets --user "$ACCOUNT"
    eventually k auth can-i create neosets --as "$ACCOUNT"
}
revoke_neosets() {
    k delete rolebinding neosets
    eventually not k auth can-i create neosets --as "$ACCOUNT"
}
owners() { get "$1" '.metadata | [.ownerReferences[]?.name, (.labels | keys[] | select(endswith("release-uid")))] | join(" ")'; }

# Revoking the grant leaves what 0.3 could leave: a release that owns objects which it may no longer write.
case_a_granted_kind_works_and_a_refused_one_is_never_deleted() {
    local objects
    objects="$(sample neosets "$ns" db), $(sample controllerrevisions "$ns" db)"
    k create role neosets --verb get,list,create,patch,delete --resource neosets,controllerrevisions
    grant_neosets
    install_release 9.9.1 "$(extras "$objects, $(sample neosets "$ns" pruned)")"
    expect 'gitlab operator.gitlab.com/release-uid' owners neoset/db
    expect 'db pruned db' names neosets,gitlabcores,controllerrevisions -A -l operator.gitlab.com/release-uid
    set_values "$(extras "$objects")"
    eventually prints db names neosets
    eventually is_settled

    mark
    revoke_neosets
    restart
    eventually has_reason Available ApplyFailed
    expect_match 'NeoSet db.*grant the controller.*neosets' message Available
    expect '' owners neoset/db
    expect '' owners controllerrevision/db

    grant_neosets
    eventually is_settled
    expect 'gitlab operator.gitlab.com/release-uid' owners neoset/db
    revoke_neosets
    set_values "$(extras '')"
    eventually is_settled
    expect '' owners neoset/db
    expect '' owners controllerrevision/db

    grant_neosets
    set_values "$(extras "$objects")"
    eventually is_settled
    expect 'gitlab operator.gitlab.com/release-uid' owners controllerrevision/db
    revoke_neosets
    k delete gitlabcore gitlab
    expect '' owners neoset/db
    expect '' owners controllerrevision/db
    expect '' requests '.verb == "delete" and (.objectRef.resource | IN("neosets", "controllerrevisions"))'
    expect '' names deployments
}

create_route_crd() {
    k apply -f - <<<'--- # a stand-in
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
 metadata: {name: httproutes.gateway.networking.k8s.io, annotations: {api-approved.kubernetes.io: unapproved}},
 spec: {group: gateway.networking.k8s.io, scope: Namespaced, names: {kind: HTTPRoute, plural: httproutes},
        versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}'
    eventually k get httproutes
}

case_routes_need_the_addons_role_and_a_writer_who_has_it() {
    local route
    route=$(sample httproutes "$ns" login 'by: chart')
    create_route_crd
    create_sample httproutes "$ns" login
    k create rolebinding owner --clusterrole admin --user owner
    eventually write_as owner "$route"
    eventually has_reason Available ApplyFailed
    expect_match 'httproutes.*addons-rbac.yaml' message Available
    write_as owner ''
    eventually is_settled
    expect_match HTTPRoute events CleanupSkipped
    expect no is_marked httproutes "$ns" login

    k delete gitlabcore gitlab
    k apply -f deploy/gitlabcore/addons-rbac.yaml
    follow_the_manual 'Let a user write'
    eventually is_refused owner 'because the controller has it'
    eventually is_refused writer 'because the controller has it'
    follow_the_manual 'Gateway API'
    eventually write_as writer "$route"
    eventually is_settled
    expect yes is_marked httproutes "$ns" login
}

case_an_instance_that_loses_the_addons_role_keeps_its_objects() {
    local objects
    create_route_crd
    k apply -f deploy/gitlabcore/addons-rbac.yaml
    install_release 9.9.1 "$(extras "$(sample httproutes "$ns" web)")"
    objects=$(names httproutes,deployments,statefulsets,services)
    expect web names httproutes

    k delete -f deploy/gitlabcore/addons-rbac.yaml
    set_values "$(extras "$(sample httproutes "$ns" web 'changed: "yes"')")"
    eventually has_reason Available ApplyFailed
    expect_match 'httproutes.*gitlabcore.addonNamespaces' message Available
    expect "$objects" names httproutes,deployments,statefulsets,services
    k apply -f deploy/gitlabcore/addons-rbac.yaml
    eventually is_settled
}
