#!/bin/bash
# shellcheck disable=SC2154 # ../lib/release.sh sets the variables
# SPDX-License-Identifier: Apache-2.0
# A larger Gitaly volume in the values, and a StatefulSet that must be recreated on its PVCs.

install_gitaly() {
    make_class "$ns" true
    make_volumes "$ns" 2
    end_process resizer
    start_simulated_resizer "$ns"
    install_release 9.9.1 "gitlab: {gitaly: {replicas: 2, persistence: {storageClass: $ns}}}, shared-secrets: {enabled: false}"
    eventually prints '["Bound","Bound"]' get pvc '[.items[].status.phase]'
}

expect_gitaly_size() {
    eventually is_settled
    expect "$1" get statefulset/gitlab-gitaly '.spec.volumeClaimTemplates[0].spec.resources.requests.storage'
    eventually prints "$1 $1" get pvc '[.items[].status.capacity.storage] | join(" ")'
    expect "$(get statefulset/gitlab-gitaly .metadata.uid)" get pod/gitlab-gitaly-1 '.metadata.ownerReferences[].uid'
    end_process resizer
}

case_gitaly_volumes_expand() {
    local pods
    install_gitaly
    pods=$(pod_uids)
    set_values 'gitlab: {gitaly: {persistence: {size: 2Gi}}}'
    expect_gitaly_size 2Gi
    expect "$pods" pod_uids
    expect '' requests '.responseStatus.code == 403'
    expect 0 metric neoset_release_repairs_total
    expect 'curl spec.chart.values.gitlab.gitaly.persistence.size' newest_edit apply
    expect_match '^curl spec.volumeClaimTemplates.*storage 1Gi 2Gi$' newest_edit resize

    mark
    set_values 'gitlab: {gitaly: {persistence: {size: 1Gi}}}' # an earlier size
    eventually is_settled
    eventually not prints '' events VolumesKept
    expect 2Gi get statefulset/gitlab-gitaly '.spec.volumeClaimTemplates[0].spec.resources.requests.storage'
    set_values 'gitlab: {gitaly: {persistence: {size: 1536Mi}}}'
    eventually has_reason Available ApplyFailed
    expect_match 'gitlab-gitaly.*previous size' message Available
    expect '' requests '.verb == "delete" and .objectRef.resource == "statefulsets"'
}

case_gitaly_volumes_expand_through_kills() {
    local pods point
    install_gitaly
    pods=$(pod_uids)
    kill_controller
    set_values 'gitlab: {gitaly: {persistence: {size: 2Gi}}}'
    for point in outcome:grow-claim send:orphan-delete outcome:orphan-delete send:create-statefulset outcome:create-statefulset; do
        crash_at "$point"
    done
    restart
    expect_gitaly_size 2Gi
    expect "$pods" pod_uids
}

# The test plays a driver that responds only after the StatefulSet was recreated.
case_a_late_expansion_failure_is_reported_and_undone() {
    install_gitaly
    end_process resizer
    set_values 'gitlab: {gitaly: {persistence: {size: 9Gi}}}'
    eventually has_reason Progressing ExpandingVolumes
    k patch pvc repo-data-gitlab-gitaly-0 --subresource=status --type merge -p '{"status": {"allocatedResources": {"storage": "9Gi"},
        "conditions": [{"type": "ControllerResizeError", "status": "True", "message": "no such disk"}]}}' >/dev/null
    run_passes
    expect_match 'gitlab-gitaly-0: .*no such disk' message VolumesConverged
    expect '' events VolumesExpanded
    set_values 'gitlab: {gitaly: {persistence: {size: 1Gi}}}'
    eventually is_settled
    expect 1Gi get statefulset/gitlab-gitaly '.spec.volumeClaimTemplates[0].spec.resources.requests.storage'
    expect_match 'still requests 9Gi' message VolumesConverged
}

case_a_pvc_that_was_expanded_directly_is_left_alone() {
    make_class "$ns" true
    make_volumes "$ns" 1
    install_release 9.8.4 "$(extras "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: objects},
        spec: {storageClassName: $ns, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}")"
    eventually prints Bound get pvc/objects .status.phase
    k patch pvc objects -p '{"spec": {"resources": {"requests": {"storage": "2Gi"}}}}' >/dev/null
    k patch pvc objects --subresource=status -p '{"status": {"capacity": {"storage": "2Gi"}}}' >/dev/null
    run_passes
    expect Running core .status.phase
    set_version 9.9.1
    eventually is_settled
    expect 9.9.1 core .status.version
    expect 2Gi get pvc/objects .spec.resources.requests.storage
    expect '' events DriftRepaired
    expect '' core 'condition("AdditionsKept")'
}

# Drift repair would recreate the first object before the second is deleted.
case_the_steps_for_several_changed_selectors_need_one_round() {
    local labels="version: v{{ .Chart.Version }} }" name step objects=()
    local pod="spec: {terminationGracePeriodSeconds: 1, containers: [{name: db, image: app}]}"
    for name in db cache; do
        objects+=("\"{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: $name}, spec: {replicas: 1, serviceName: $name,
            selector: {matchLabels: {app: $name, $labels}, template: {metadata: {labels: {app: $name, $labels}, $pod}}}\",")
    done
    install_release 9.8.4 "$(extras "${objects[*]} \"{apiVersion: apps/v1, kind: Deployment, metadata: {name: proxy}, spec: {
        selector: {matchLabels: {app: proxy, $labels}, template: {metadata: {labels: {app: proxy, $labels}, $pod}}}\"")"
    set_version 9.9.1
    eventually has_reason Upgradeable CandidateRejected
    while read -r step; do
        must in_network bash -c "$step"
    done < <(printed_steps Upgradeable)
    eventually is_settled
    for name in pod/db-0 pod/cache-0; do expect v9.9.1 get "$name" .metadata.labels.version; done
    expect v9.9.1 get deployment/proxy .spec.selector.matchLabels.version
}

# The label in its selector differs in each chart version, and a cascading deletion would take its PVCs along.
case_the_steps_for_a_changed_selector_keep_the_pvcs() {
    local labels="{app: db, version: v{{ .Chart.Version }} }" claims step
    make_class "$ns" true
    make_volumes "$ns" 2
    install_release 9.8.4 "$(extras "\"{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {replicas: 2, serviceName: db,
        persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Delete}, selector: {matchLabels: $labels},
        template: {metadata: {labels: $labels}, spec: {terminationGracePeriodSeconds: 1, containers: [{name: db, image: app}]}},
        volumeClaimTemplates: [{metadata: {name: data}, spec: {storageClassName: $ns, accessModes: [ReadWriteOnce],
        resources: {requests: {storage: 1Gi}}}}]}}\"")"
    becomes pvc/data-db-1 '.metadata.ownerReferences[0].kind == "StatefulSet"'
    claims=$(get pvc '[.items[].metadata | .uid, .deletionTimestamp]')
    set_version 9.9.1
    eventually has_reason Upgradeable CandidateRejected
    while read -r step; do
        must in_network bash -c "$step"
    done < <(printed_steps Upgradeable)
    eventually is_settled
    expect v9.9.1 get pod/db-1 .metadata.labels.version
    expect "$claims" get pvc '[.items[].metadata | .uid, .deletionTimestamp]'
}
