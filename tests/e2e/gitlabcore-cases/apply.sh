#!/bin/bash
# shellcheck disable=SC2154 # ../lib/release.sh sets the variables
# SPDX-License-Identifier: Apache-2.0
# Applying, repairing and removing the objects of a release.

case_install_and_drift_repair() {
    local rows runs password
    install_release 9.7.1 'global: {test: {gitlabSecrets: true}}'
    expect '["9.7.1","18.7.1",["9.9.1","9.8.4"]]' core '.status | [.version, .gitlabVersion, .upgradeVersions]'
    expect '["True","True","True"]' core '[condition("Initialized", "Available", "UpgradeVersionsListed").status]'
    expect '{"domain":"example.com","edition":"ee","host":"git.example.com"}' get cm/gitlab-settings .data
    expect_match 'create secrets/gitlab-rails-secret.*create jobs/gitlab-shared-secrets.*patch deployments/' written
    expect '' requests '.responseStatus.code == 403 or .objectRef.name == "gitlab-upgrade-check"'
    expect_match 'Skipped 4 CRD and RBAC' events ObjectsSkipped

    run_passes
    mark
    rows=$(journal_rows) runs=$(helm_runs)
    run_passes 3
    expect '' requests write
    expect "$rows" journal_rows
    expect "$runs" helm_runs

    # Nothing touches the GitLabCore, so only the periodic pass can repair these.
    password=$(get secret/gitlab-random .data.password)
    k patch secret gitlab-random -p '{"stringData":{"password":"edited"}}'
    k patch cm gitlab-settings --field-manager intruder -p '{"data":{"host":"edited"}}'
    k delete service gitlab-webservice
    k scale deployment gitlab-webservice --replicas 3
    eventually prints 4 metric neoset_release_repairs_total
    expect "$password" get secret/gitlab-random .data.password
    expect 'git.example.com gitlabcore-controller' get cm/gitlab-settings '[.data.host, .metadata.managedFields[].manager] | join(" ")'
    expect gitlab-webservice names service/gitlab-webservice
    expect 2 get deployment/gitlab-webservice .spec.replicas
    expect 1 hook_runs
    expect_match 'ConfigMap gitlab-settings: intruder changed data.host' audit export -o jsonl

    k get events,gitlabcores,gitlabsecrets -o json >"$state/public.json"
    get secrets '.items[].data[] | ., (@base64d | scan("[A-Za-z0-9]{24,}"))' >"$state/secret-values"
    not grep -lFf "$state/secret-values" "$state"/{public.json,log/controller.log,journal.db,journal.db-wal} >&2
}

data_objects() { # NAME
    echo "{apiVersion: v1, kind: Secret, metadata: {name: $1}},
        {apiVersion: v1, kind: ConfigMap, metadata: {name: $1, annotations: {helm.sh/resource-policy: keep}}},
        {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: $1},
         spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}"
}

case_dropped_fields_cleanup_and_deletion() {
    local secret='apiVersion: v1, kind: Secret, metadata: {name: keys}' kept before
    # The manager that created an object shares its fields, which would keep them in place.
    k create configmap gitlab-settings --field-manager some-operator --from-literal dropped=a --from-literal foreign=b
    install_release 9.9.1 "global: {test: {settings: {dropped: a}, extraObjects: [$(data_objects early), $(data_objects late),
        {$secret, stringData: {a: a, b: b}},
        {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: last-of-its-kind}, spec: {podSelector: {}}}]}}"
    get cm/gitlab-settings '{apiVersion, kind, metadata: {name: "same-labels", labels: .metadata.labels}}' | k create -f -
    kept=({secret,cm,pvc}/{early,late} cm/same-labels secret/gitlab-random pvc/repo-data-gitlab-gitaly-0
        -o 'jsonpath={..metadata.uid} {..deletionTimestamp} {..ownerReferences}')
    before=$(k get "${kept[@]}")

    set_values "gitlab: {sidekiq: {enabled: false}},
        global: {test: {settings: null, extraObjects: [$(data_objects late), {$secret, stringData: {a: a}}]}}"
    eventually is_settled
    expect 2 hook_runs
    expect '["domain","edition","foreign","host"]' get cm/gitlab-settings '.data | keys'
    expect '["a"]' get secret/keys '.data | keys'
    expect gitlab-webservice names deployments,networkpolicies
    expect_match 'Delete Deployment gitlab-sidekiq' audit export -o jsonl

    k delete gitlabcore gitlab --timeout "${PATIENCE}s"
    eventually prints '' names deployments,statefulsets,jobs,services,pdb,pods
    expect "$before" k get "${kept[@]}"
}

case_other_changes_are_left_alone() {
    install_release 9.9.1 'gitlab: {webservice: {autoscaler: true, replicas: null}}'
    mark
    k rollout restart deployment gitlab-sidekiq
    k set env deployment gitlab-webservice --field-manager some-operator FOREIGN=1
    k scale deployment gitlab-webservice --replicas 3
    k patch cm gitlab-settings --field-manager some-operator -p '{"data":{"foreign":"1"}}'
    k patch cm gitlab-settings -p '{"metadata":{"finalizers":["example.com/hold"],"annotations":{"helm.sh/resource-policy":"keep"}}}'
    k patch secret gitlab-random -p '{"stringData":{"foreign":"1"}}'
    k patch hpa gitlab-webservice --subresource status -p '{"status":{"desiredReplicas":3}}'
    run_passes 10
    expect '' written
}

case_lost_field_ownership_is_repaired_once() {
    install_release 9.9.1
    kill -STOP "$(process_pid controller)"
    k patch cm gitlab-settings --type merge -p '{"metadata":{"managedFields":[{}]},"data":{"host":"edited"}}'
    k delete cm gitlab-chart-info
    k create cm gitlab-chart-info --from-literal gitlabVersion=edited
    k patch service gitlab-gitaly --type merge -p '{"metadata":{"labels":null,"ownerReferences":null}}'
    kill -CONT "$(process_pid controller)"
    run_passes
    expect git.example.com get cm/gitlab-settings .data.host
    expect v18.9.1 get cm/gitlab-chart-info .data.gitlabVersion
    expect GitLabCore get service/gitlab-gitaly '.metadata.ownerReferences[].kind'
    mark
    run_passes 3
    expect '' written
    expect 3 metric neoset_release_repairs_total
}

case_an_autoscaler_takes_over_the_replicas() {
    install_release 9.9.1 'gitlab: {webservice: {replicas: 3}}'
    set_values 'gitlab: {webservice: {autoscaler: true}}'
    eventually is_settled
    k scale deployment gitlab-webservice --replicas 6
    restart
    run_passes
    expect '[3,6]' watched 'map(.object | select(.metadata.name == "gitlab-webservice") | .spec.replicas) | unique'
    expect 6 get deployment/gitlab-webservice .spec.replicas
}

case_restarts_keep_random_values() {
    local password pods
    install_release 9.9.1 'global: {test: {password: ""}}'
    password=$(get secret/gitlab-random .data) pods=$(pod_uids)
    expect_match gitlab-random events UnstableRender
    for _ in 1 2 3; do
        restart
        run_passes
        expect 0 metric neoset_release_repairs_total
    done
    expect "$password" get secret/gitlab-random .data
    expect "$pods" pod_uids
    expect 1 hook_runs

    set_values 'global: {test: {settings: {level: debug}}}'
    eventually has_reason Initialized ApplyFailed
    expect_match 'new values for password in Secret gitlab-random' message Initialized
    set_values "global: {test: {password: '$(get secret/gitlab-random '.data.password | @base64d | ltrimstr("random-")')'}}"
    eventually is_settled
    expect debug get cm/gitlab-settings .data.level
    expect "$password" get secret/gitlab-random .data
}

case_rbac_in_a_list_and_a_crd_hook_are_skipped() {
    install_release 9.9.1 "$(extras '{apiVersion: v1, kind: List, items: [
        {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: listed}},
        {apiVersion: v1, kind: ConfigMap, metadata: {name: listed}}]},
        {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
         metadata: {name: hooks.example.com, annotations: {helm.sh/hook: pre-install}}}')"
    expect listed names cm/listed
    expect '' names clusterrole/listed crd/hooks.example.com
    expect_match 'Skipped 6 CRD and RBAC' events ObjectsSkipped
}

case_a_patch_upgrade_replaces_the_migrations_job() {
    install_release 9.9.0
    set_version 9.9.1
    eventually is_settled
    eventually prints gitlab-migrations-9-9-1 get pods '.items[].metadata.labels["job-name"] // empty'
    expect gitlab-migrations-9-9-1 names jobs
    expect 1 job_runs gitlab-migrations-9-9-1
    expect 2 hook_runs
    expect 'curl spec.version.version 9.9.0 9.9.1' newest_edit upgrade
    expect 'curl spec.version.version 9.9.0 9.9.1' newest_edit hooks
    expect '' requests '.objectRef.name == "gitlab-upgrade-check"'
}

case_a_job_removed_by_its_ttl_does_not_run_again() {
    install_release 9.9.1 'gitlab: {migrations: {ttlSecondsAfterFinished: 0}}'
    eventually prints '' names jobs
    restart
    run_passes
    expect 1 job_runs gitlab-migrations-9-9-1
}

expect_no_gitlabcore_watch() {
    create 9.9.1
    eventually in_network curl -fs --noproxy '*' "http://127.0.0.1:$port/readyz"
    mark
    stop_controller # ends its watches, so the audit log lists them
    eventually prints 'watch neosets/' requests '.verb == "watch" and .objectRef.resource == "neosets" and .stage == "ResponseComplete"'
    expect '' requests '.objectRef.apiGroup == "apps.gitlab.com"'
    expect '{"observedGeneration":0}' core .status
}

case_nothing_is_watched_without_enable_bridge() {
    bridge=false restart
    expect_no_gitlabcore_watch
}

case_nothing_is_watched_by_a_build_without_bridge() {
    make -s -j2 BRIDGE=0 BUILD=build/no-bridge CFLAGS='-O0 -g1' build/no-bridge/neoset-controller
    build=build/no-bridge restart
    expect_no_gitlabcore_watch
    grep -q 'ENABLE_BRIDGE is ignored' "$state/log/controller.log"
}

case_deletion_follows_the_cascade_policy() {
    local pods
    install_release 9.9.1
    pods=$(pod_uids)
    k delete gitlabcore gitlab --cascade=orphan --timeout "${PATIENCE}s"
    install_release 9.9.1
    expect "$pods" pod_uids
    k delete gitlabcore gitlab --cascade=foreground --timeout "${PATIENCE}s"
    eventually prints '' names pods
    expect 'gitlab-random repo-data-gitlab-gitaly-0' names secrets,pvc
}

# The namespace's RoleBinding goes at the same time as the release, whose hook Job has a finalizer.
case_a_namespace_is_deleted_during_a_hook() {
    create 9.9.1 'global: {test: {image: "app:none"}}'
    eventually k get job gitlab-shared-secrets
    stop_controller
    kubectl delete namespace "$ns" --wait=false
    eventually not k auth can-i list secrets --as "$ACCOUNT"
    restart
    eventually prints '' names "namespace/$ns"
}
