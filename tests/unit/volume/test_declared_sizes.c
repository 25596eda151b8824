/* SPDX-License-Identifier: Apache-2.0
 *
 * The controller expands a StatefulSet's PVCs to the sizes in its annotation. The tests set the annotations
 * that the admission policy would. */
#include "../neoset/cluster_scene.h"
#include "scrape.h"

#include "../audit/postmortem_of.h"
#include "control/step.h"
#include "volume/backup.h"
#include "volume/deploy/reconciler.h"
#include "volume/deploy/sizes.h"
#include "volume/retention.h"

#define SET APPS "/statefulsets/db"
#define CLAIM V1 "/persistentvolumeclaims/data-db-"
#define CLASS "/apis/storage.k8s.io/v1/storageclasses/simulated"
#define QUOTA V1 "/resourcequotas/storage"

static const char *first_uid, *first_pods;

static void start_controller(const char *journal)
{
    struct program *program = &cluster.scene->program;
    make_program(cluster.scene, program, journal, "pod-0");
    sizes_reconciler_add(program->manager, program->abandoned,
                         &(struct sizes_options){.quiet_us = -1, .ignored_label = "ignored"});
    manager_start(program->manager);
}

static void create_statefulset(const char *name, const char *template, const char *size)
{
    request(
        "POST", APPS "/statefulsets?fieldManager=flux", KUBE_JSON,
        TEXT("{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: %s}, spec: {replicas: 2, "
             "serviceName: db, podManagementPolicy: Parallel, selector: {matchLabels: {app: %s}}, template: "
             "{metadata: {labels: {app: %s}}, spec: {containers: [{name: db, image: 'db:1'}]}}, "
             "volumeClaimTemplates: [{metadata: {name: %s}, spec: {accessModes: [ReadWriteOnce], "
             "resources: {requests: {storage: %s}}}}]}}",
             name, name, name, template, size));
}

static const char *pod_uids(void)
{
    return TEXT("%s %s", uid_of(V1 "/pods/db-0"), uid_of(V1 "/pods/db-1"));
}

static int start_set(void **state)
{
    use_memory_for_journals();
    setup(state);
    cluster_begin(*state);
    struct kubesim *sim = sim_server_kubesim(cluster.scene->server);
    sim_server_apply_file(cluster.scene->server, "tools/kubesim/storage-class.yaml");
    kubesim_run_statefulsets(sim);
    kubesim_run_volumes(sim);
    create_statefulset("db", "data", "1Gi");
    start_controller(cluster.scene->files.path);
    run_for(30);
    first_uid = uid_of(SET);
    first_pods = pod_uids();
    return 0;
}

static void annotate(const char *sizes)
{
    edit(SET, TEXT("metadata: {annotations: {" SIZES_ANNOTATION ": '%s'}}", sizes));
}

/* sizes NULL: the deployment withdraws them. */
static void deploy(const char *sizes)
{
    edit(SET, TEXT("metadata: {annotations: {" SIZES_ANNOTATION ": %s, " SIZES_BY_ANNOTATION ": %s}}",
                   sizes ? sizes : "null", sizes ? "flux" : "null"));
}

static void set_resizer(const char *behaviour)
{
    edit(CLASS, TEXT("metadata: {annotations: {kubesim.neo.io/resizer: '%s'}}", behaviour));
}

/* "request of each PVC / size of the template" */
static const char *sizes(void)
{
    const char *text = "";
    for (int i = 0; exists(TEXT(CLAIM "%d", i)); i++)
        text = TEXT("%s%s ", text, field(TEXT(CLAIM "%d", i), "spec.resources.requests.storage"));
    CLEANUP_JSON cJSON *set = sim_server_get(cluster.scene->server, SET);
    const cJSON *template = cJSON_GetArrayItem(json_path(set, "spec", "volumeClaimTemplates", NULL), 0);
    return TEXT("%s/ %s", text,
                json_path_str(template, "spec", "resources", "requests", "storage", NULL) ?: "absent");
}

static bool has_state(const char *state)
{
    return scrape(cluster.scene->program.manager,
                  TEXT("neoset_statefulset_volume_state{namespace=\"default\",name=\"db\",state=\"%s\"}",
                       state)) == 1;
}

static bool has_backup(void)
{
    return strstr(field(APPS "/controllerrevisions", "items"), BACKUP_LABEL) != NULL;
}

static void run_until_deleted(void)
{
    for (int i = 0; i < 100000 && !*field(SET, "metadata.deletionTimestamp") && exists(SET); i++) {
        sim_server_poke(cluster.scene->server);
        pass(cluster.scene, (has_backup() ? 1 : 3) * US_PER_MS);
    }
    assert_true(has_backup());
}

static void assert_resized(const char *expected)
{
    assert_string_equal(sizes(), expected);
    assert_string_equal(pod_uids(), first_pods);
    assert_false(has_backup());
}

SCENARIO(the_volumes_grow_at_once_and_the_template_follows_after_the_quiet_time)
{
    deploy("data=2Gi");
    pass(cluster.scene, 200 * US_PER_MS);
    assert_string_equal(sizes(), "2Gi 1Gi / 1Gi");
    assert_true(has_state("Growing"));
    run_for(25);
    assert_string_equal(sizes(), "2Gi 2Gi / 1Gi");
    assert_contains(events(), "VolumesExpanded");
    edit(SET, "spec: {minReadySeconds: 1}");
    run_for(25);
    assert_string_equal(uid_of(SET), first_uid);
    assert_string_equal(history(), "resize open");
    run_for(10);
    assert_resized("2Gi 2Gi / 2Gi");
    assert_contains(events(), "VolumeSizesApplied");
    assert_null(strstr(events(), "Warning"));
    assert_true(has_state("AsLargeAsDeclared"));
    assert_string_equal(history(), "resize completed");
    assert_int_equal(entries("kind = 'begin' AND detail LIKE '%\"actor\":\"flux\"%'"), 1);
    assert_history_agrees(cluster.scene);
    assert_no_writes_for(600);
}

SCENARIO(a_helm_release_is_not_recreated_while_helm_may_wait)
{
    edit(SET, "metadata: {annotations: {meta.helm.sh/release-name: db}}");
    deploy("data=2Gi");
    run_for(890);
    assert_string_equal(sizes(), "2Gi 2Gi / 1Gi");
    run_for(20);
    assert_resized("2Gi 2Gi / 2Gi");
}

SCENARIO(an_annotation_alone_expands_present_and_future_pvcs)
{
    annotate(" data = 2048Mi ");
    run_for(120);
    assert_string_equal(history(), "resize completed");
    edit(SET, "spec: {replicas: 3}");
    run_for(120);
    assert_resized("2Gi 2Gi 2Gi / 1Gi");
    delete_object(CLAIM "2");
    delete_object(V1 "/pods/db-2");
    run_for(120);
    assert_resized("2Gi 2Gi 2Gi / 1Gi");
    assert_string_equal(uid_of(SET), first_uid);
    assert_string_equal(history(), "resize completed, resize completed, resize completed");
}

SCENARIO(an_owned_or_ignored_statefulset_is_not_recreated)
{
    edit(SET, "metadata: {labels: {ignored: 'yes'}}");
    deploy("data=2Gi");
    assert_no_writes_for(120);
    create(V1 "/configmaps", "{apiVersion: v1, kind: ConfigMap, metadata: {name: owner}}");
    edit(SET, TEXT("metadata: {labels: {ignored: null}, ownerReferences: [{apiVersion: v1, kind: ConfigMap, "
                   "name: owner, uid: %s}]}",
                   uid_of(V1 "/configmaps/owner")));
    run_for(120);
    assert_resized("2Gi 2Gi / 1Gi");
    assert_string_equal(history(), "resize completed");
}

SCENARIO(expanding_is_enough_without_the_permission_to_delete)
{
    fault(cluster.scene, "403,verb=delete,resource=statefulsets,times=0");
    deploy("data=2Gi");
    run_for(120);
    assert_resized("2Gi 2Gi / 1Gi");
    assert_contains(events(), "VolumeSizesNotApplied");
    assert_string_equal(history(), "resize completed");
    assert_no_writes_for(600);
}

SCENARIO(a_failed_read_fails_no_resize)
{
    deploy("data=2Gi");
    run_for(3);
    fault(cluster.scene, "500,verb=get,resource=statefulsets,times=2");
    run_for(60);
    assert_resized("2Gi 2Gi / 2Gi");
    assert_null(strstr(events(), "Warning"));
    assert_string_equal(history(), "resize completed");
}

SCENARIO(a_delete_that_fails_after_its_dry_run_is_retried_slowly)
{
    fault(cluster.scene, "403,verb=delete,resource=statefulsets,dry=0,times=0");
    deploy("data=2Gi");
    run_for(330);
    assert_string_equal(uid_of(SET), first_uid);
    assert_contains(events(), "cannot delete StatefulSet db");
    assert_in_range(entries("kind = 'intent' AND action = 'orphan-delete'"), 2, 30);
}

SCENARIO(a_garbled_annotation_gets_a_warning_and_no_write)
{
    static const char *const garbled[][2] = {
        {"2Gi", "entry 1 of the annotation " SIZES_ANNOTATION " is not"},
        {"data=2Gi,", "entry 2 of the annotation " SIZES_ANNOTATION " is not"},
        {"data=2Gi,logs=2Gi", "names none"},
        {"data=2Gi,data=3Gi", "names a claim template again"},
        {"data=2GB", "has no valid size"},
        {"data=20", "is below the size of its claim template"},
        {"data=-2Gi", "has no valid size"},
        {"data=", "has no valid size"}};
    for (size_t i = 0; i < ARRAY_SIZE(garbled); i++) {
        annotate("data=1Gi");
        run_for(15);
        assert_true(has_state("AsLargeAsDeclared"));
        annotate(garbled[i][0]);
        run_for(15);
        assert_true(has_state("BadSize"));
        assert_contains(events(), garbled[i][1]);
    }
    assert_int_equal(entries("kind = 'intent'"), 0);
}

SCENARIO(a_size_that_a_quota_stopped_is_not_granted_after_its_withdrawal)
{
    create(V1 "/resourcequotas", "{apiVersion: v1, kind: ResourceQuota, metadata: {name: storage}, "
                                 "spec: {hard: {requests.storage: 10Gi}}}");
    run_for(5);
    deploy("data=8Gi"); /* fits for one PVC */
    run_for(60);
    assert_true(has_state("Refused"));
    assert_contains(events(), "ResourceQuota storage has 8Gi");
    assert_contains(events(), "kubectl annotate sts/db -n default " SIZES_ANNOTATION "-");
    deploy(NULL);
    edit(QUOTA, "spec: {hard: {requests.storage: 100Gi}}");
    run_for(120);
    assert_resized("1Gi 1Gi / 1Gi");
    assert_false(has_state("Refused"));
}

SCENARIO(a_refusal_is_retried)
{
    edit(CLASS, "allowVolumeExpansion: false");
    deploy("data=2Gi");
    run_for(600);
    assert_true(has_state("NotExpandable"));
    assert_contains(events(), "does not set allowVolumeExpansion");
    edit(CLASS, "allowVolumeExpansion: true");
    fault(cluster.scene, "403,verb=patch,resource=persistentvolumeclaims,times=3");
    run_for(31);
    assert_true(has_state("Refused"));
    run_for(60);
    assert_resized("2Gi 2Gi / 2Gi");
}

/* The second and the third PVC are patched from the same snapshot. */
SCENARIO(a_withdrawn_size_reaches_no_further_pvc)
{
    edit(SET, "spec: {replicas: 3}");
    run_for(30);
    fault(cluster.scene, "slow=3s,verb=patch,resource=persistentvolumeclaims,name=data-db-1,dry=0");
    deploy("data=200Gi");
    for (int i = 0; i < 200 && !str_starts_with(sizes(), "200Gi 200Gi"); i++)
        pass(cluster.scene, 100 * US_PER_MS);
    deploy(NULL);
    run_for(120);
    assert_resized("200Gi 200Gi 1Gi / 1Gi");
    assert_string_equal(history(), "resize cancelled");
    assert_contains(events(), "data=200Gi is no longer declared");
}

SCENARIO(an_infeasible_size_stops_at_one_pvc_and_can_be_lowered)
{
    set_resizer("max=5Gi");
    deploy("data=200Gi");
    run_for(120);
    assert_resized("200Gi 1Gi / 1Gi");
    assert_true(has_state("Infeasible"));
    assert_contains(events(), "data-db-0 requests 200Gi: the storage driver cannot provide that size");
    assert_contains(events(), "Deploy a size");
    deploy("data=3Gi");
    run_for(120);
    assert_resized("3Gi 3Gi / 3Gi");
    assert_string_equal(history(), "resize failed, resize completed");
    assert_int_equal(entries("kind = 'begin' AND detail LIKE '%\"from\":\"data=1Gi %'"), 2);
}

SCENARIO(a_pvc_that_someone_expanded_further_keeps_its_request)
{
    set_resizer("never");
    edit(CLAIM "1", "spec: {resources: {requests: {storage: 9Gi}}}");
    deploy("data=2Gi");
    run_for(200);
    assert_resized("2Gi 9Gi / 1Gi");
    assert_true(has_state("Resizing"));
    assert_contains(events(), "external-resizer");
    assert_contains(events(), "neosetctl replace");
}

SCENARIO(a_pending_pvc_and_unready_pods_hold_only_the_recreation)
{
    create(
        "/apis/storage.k8s.io/v1/storageclasses",
        "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: late}, provisioner: example, "
        "allowVolumeExpansion: true, volumeBindingMode: WaitForFirstConsumer}");
    create(
        V1 "/persistentvolumeclaims",
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-db-2, labels: {app: db}}, spec: "
        "{accessModes: [ReadWriteOnce], storageClassName: late, resources: {requests: {storage: 1Gi}}}}");
    deploy("data=2Gi");
    run_for(120);
    assert_resized("2Gi 2Gi 1Gi / 1Gi");
    assert_true(has_state("ClaimNotBound"));
    edit(SET, "spec: {template: {spec: {containers: [{name: db, image: 'db:crash'}]}}}");
    delete_object(CLAIM "2");
    run_for(600);
    assert_true(has_state("AsLargeAsDeclared"));
    assert_string_equal(uid_of(SET), first_uid);
    assert_string_equal(history(), "resize open");
}

SCENARIO(the_recreation_waits_for_an_unready_pod_without_a_limit)
{
    edit(V1 "/pods/db-0", "metadata: {annotations: {kubesim.neo.io/behaviour: never-ready}}");
    deploy("data=2Gi");
    run_for(25);
    assert_no_writes_for(600);
    assert_resized("2Gi 2Gi / 1Gi");
    assert_null(strstr(events(), "Warning"));
    edit(V1 "/pods/db-0", "metadata: {annotations: {kubesim.neo.io/behaviour: ok}}");
    run_for(120);
    assert_resized("2Gi 2Gi / 2Gi");
}

SCENARIO(a_file_system_that_awaits_its_node_is_followed_after_the_recreation)
{
    set_resizer("node-pending");
    deploy("data=2Gi");
    run_for(60);
    assert_resized("2Gi 2Gi / 2Gi");
    deploy(NULL); /* as the policy does once the templates have the sizes */
    run_for(400);
    assert_string_equal(history(), "resize completed");
    assert_true(has_state("Resizing"));
    assert_contains(events(), "restart that pod");
    assert_null(strstr(events(), "VolumesExpanded"));
    request("PATCH", CLAIM "0/status", KUBE_MERGE, "status: {capacity: {storage: 2Gi}}");
    request("PATCH", CLAIM "1/status", KUBE_MERGE, "status: {capacity: {storage: 2Gi}}");
    run_for(40);
    assert_contains(events(), "VolumesExpanded");
}

SCENARIO(a_rollback_keeps_the_volumes_and_the_template)
{
    deploy("data=3Gi");
    run_for(60);
    deploy("data=1Gi");
    assert_no_writes_for(120);
    assert_resized("3Gi 3Gi / 3Gi");
}

SCENARIO(a_pvc_of_another_workload_is_not_expanded)
{
    create(V1 "/configmaps", "{apiVersion: v1, kind: ConfigMap, metadata: {name: owner}}");
    create(
        V1 "/persistentvolumeclaims",
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-db-2, labels: {app: db}}, spec: "
        "{accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}");
    create(V1 "/pods",
           TEXT("{apiVersion: v1, kind: Pod, metadata: {name: other, ownerReferences: [{apiVersion: "
                "v1, kind: ConfigMap, name: owner, uid: %s, controller: true}]}, spec: {containers: [{name: "
                "a, image: 'a:1'}], volumes: [{name: d, persistentVolumeClaim: {claimName: data-db-2}}]}}",
                uid_of(V1 "/configmaps/owner")));
    run_for(30);
    annotate("data=2Gi");
    run_for(60);
    assert_resized("2Gi 2Gi 1Gi / 1Gi");
    assert_contains(events(), "data-db-2 is mounted by pod other of another workload");
}

SCENARIO(a_pvc_without_the_labels_is_expanded_if_its_pod_mounts_it)
{
    edit(CLAIM "1", "metadata: {labels: {app: null}}");
    deploy("data=2Gi");
    run_for(60);
    assert_resized("2Gi 2Gi / 2Gi");
}

SCENARIO(pvc_names_that_two_statefulsets_share_are_refused)
{
    create_statefulset("db-x", "data", "1Gi");
    create_statefulset("x", "data-db", "1Gi");
    run_for(30);
    edit(APPS "/statefulsets/db-x", "metadata: {annotations: {" SIZES_ANNOTATION ": data=2Gi}}");
    run_for(60);
    assert_contains(events(), "may also belong to StatefulSet x");
    assert_int_equal(entries("kind = 'intent'"), 0);
}

SCENARIO(a_restarted_controller_continues_the_same_operation)
{
    deploy("data=2Gi");
    run_for(1);
    kill_program(&cluster.scene->program);
    start_controller(cluster.scene->files.path);
    run_until_deleted();
    kill_program(&cluster.scene->program);
    run_for(5);
    assert_string_equal(sizes(), "2Gi 2Gi / absent");
    start_controller(cluster.scene->files.path);
    run_for(5);
    assert_resized("2Gi 2Gi / 2Gi");
    assert_string_equal(history(), "resize completed");
    assert_history_agrees(cluster.scene);
}

SCENARIO(a_leader_with_another_journal_recreates_the_set_at_once)
{
    deploy("data=2Gi");
    run_until_deleted();
    kill_program(&cluster.scene->program);
    run_for(5);
    fault(cluster.scene, "slow=60s,verb=list,resource=statefulsets"); /* it does not wait for its watch */
    start_controller(TEXT("%s.other", cluster.scene->files.path));
    run_for(5);
    assert_resized("2Gi 2Gi / 2Gi");
}

/* Each wait is then timed by a leader that saw nothing of its start, and no event comes. */
static void hand_over_after(int seconds)
{
    run_for(seconds);
    stop_program(cluster.scene, &cluster.scene->program);
    start_controller(TEXT("%s.other", cluster.scene->files.path));
}

SCENARIO(the_quiet_time_ends_under_a_new_leader)
{
    edit(SET, "metadata: {annotations: {meta.helm.sh/release-name: db}}");
    deploy("data=2Gi");
    hand_over_after(300);
    assert_string_equal(sizes(), "2Gi 2Gi / 1Gi");
    run_for(910);
    assert_resized("2Gi 2Gi / 2Gi");
}

SCENARIO(a_new_leader_reports_a_silent_storage_driver)
{
    set_resizer("never");
    deploy("data=2Gi");
    hand_over_after(1);
    assert_null(strstr(events(), "Warning"));
    run_for(200);
    assert_contains(events(), "Warning");
}

SCENARIO(a_new_leader_reports_a_statefulset_that_stays_terminating)
{
    kubesim_set_gc(sim_server_kubesim(cluster.scene->server), false, 0, 0);
    deploy("data=2Gi");
    hand_over_after(60);
    assert_null(strstr(events(), "Warning"));
    run_for(340);
    assert_contains(events(), "is terminating (finalizers: orphan)");
}

SCENARIO(slow_admission_only_delays_a_resize)
{
    fault(cluster.scene, "admission=33s,resource=[!l]*,times=0"); /* all but the Lease */
    deploy("data=2Gi");
    run_for(1800);
    assert_resized("2Gi 2Gi / 2Gi");
}

SCENARIO(a_leader_with_another_journal_blocks_a_delete_that_may_still_arrive)
{
    fault(cluster.scene, "late=10s,verb=delete,resource=statefulsets,nth=3"); /* after two dry runs */
    deploy("data=2Gi");
    for (int i = 0; i < 600 && !has_backup(); i++)
        pass(cluster.scene, 100 * US_PER_MS);
    pass(cluster.scene, 100 * US_PER_MS);
    kill_program(&cluster.scene->program);
    const char *journal = TEXT("%s.other", cluster.scene->files.path);
    start_controller(journal);
    run_for(20);
    assert_string_equal(uid_of(SET), first_uid);
    run_for(20);
    assert_resized("2Gi 2Gi / 2Gi");
    assert_string_equal(journal_fixture_sql(journal, "SELECT group_concat(outcome) FROM operation"),
                        "completed");
}

SCENARIO(a_statefulset_that_was_deployed_in_the_gap_is_left_alone)
{
    deploy("data=2Gi");
    run_until_deleted();
    kill_program(&cluster.scene->program);
    run_for(5);
    create_statefulset("db", "data", "1Gi");
    const char *uid = uid_of(SET);
    start_controller(cluster.scene->files.path);
    run_for(300);
    assert_resized("2Gi 2Gi / 1Gi");
    assert_string_equal(uid_of(SET), uid);
    assert_string_equal(history(), "resize cancelled");
}

SCENARIO(a_deleted_statefulset_cancels_its_resize)
{
    deploy("data=2Gi");
    run_for(15);
    kill_program(&cluster.scene->program);
    delete_object(SET);
    start_controller(cluster.scene->files.path);
    run_for(300);
    assert_false(exists(SET));
    assert_string_equal(history(), "resize cancelled");
}

SCENARIO(a_reinstalled_statefulset_gets_an_operation_of_its_own)
{
    deploy("data=2Gi");
    run_for(15);
    kill_program(&cluster.scene->program);
    delete_object(SET);
    run_for(60);
    create_statefulset("db", "data", "1Gi");
    deploy("data=2Gi");
    start_controller(cluster.scene->files.path);
    run_for(120);
    assert_string_equal(sizes(), "2Gi 2Gi / 2Gi");
    assert_string_equal(history(), "resize cancelled, resize completed");
}

SCENARIO(a_resize_that_neosetctl_began_is_left_to_it)
{
    CLEANUP_JSON cJSON *set = sim_server_get(cluster.scene->server, SET);
    CLEANUP_JSON cJSON *backup = backup_object(set);
    create(APPS "/controllerrevisions", keep_text(json_print(backup)));
    deploy("data=2Gi");
    run_for(400);
    assert_string_equal(sizes(), "1Gi 1Gi / 1Gi");
    assert_true(has_backup());
    assert_contains(events(), "neosetctl continue -n default");
}

SCENARIO(a_scaled_statefulset_is_recreated_only_once_its_manifest_has_the_replicas)
{
    edit_as("kubectl", SET "/scale", "spec: {replicas: 3}");
    deploy("data=2Gi");
    run_for(120);
    assert_resized("2Gi 2Gi 2Gi / 1Gi");
    assert_contains(events(), "StatefulSet db may be scaled outside its manifest");
    assert_contains(events(), "OutOfSync");
    assert_string_equal(history(), "resize completed");
    assert_no_writes_for(600);
    request("PATCH", SET "?fieldManager=flux", KUBE_APPLY,
            "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {replicas: 3, selector: "
            "{matchLabels: {app: db}}}}");
    run_for(60);
    assert_resized("2Gi 2Gi 2Gi / 2Gi");
}

SCENARIO(a_scale_just_before_the_delete_prevents_it)
{
    fault(cluster.scene, "slow=1s,verb=create,resource=controllerrevisions,dry=0");
    deploy("data=2Gi");
    for (int i = 0; i < 600 && !has_backup(); i++)
        pass(cluster.scene, 100 * US_PER_MS);
    edit_as("autoscaler", SET "/scale", "spec: {replicas: 3}");
    run_for(300);
    assert_resized("2Gi 2Gi 2Gi / 1Gi");
    assert_string_equal(uid_of(SET), first_uid);
}

SCENARIO(a_pod_that_a_deployment_in_the_gap_costs_is_a_warning)
{
    edit_as("flux", SET, "spec: {replicas: 3}");
    deploy("data=2Gi");
    run_until_deleted();
    kill_program(&cluster.scene->program);
    run_for(5);
    create_statefulset("db", "data", "2Gi");
    start_controller(cluster.scene->files.path);
    run_for(60);
    assert_contains(events(), "PodsLostInResize");
    assert_null(strstr(events(), "VolumeSizesApplied"));
    assert_contains(events(), "Warning");
    assert_int_equal(entries("kind = 'end' AND reason LIKE '%lost 1 of 3 pods (db-2)%'"), 1);
}

static void start_for_pvcs_alone(void)
{
    struct program *program = &cluster.scene->program;
    kill_program(program);
    make_program(cluster.scene, program, cluster.scene->files.path, "pod-0");
    sizes_reconciler_add(program->manager, NULL,
                         &(struct sizes_options){.ignored_label = "ignored", .only_claims = true});
    manager_start(program->manager);
}

SCENARIO(a_controller_for_pvcs_alone_writes_nothing_else)
{
    start_for_pvcs_alone();
    deploy("data=2Gi");
    run_for(120);
    assert_resized("2Gi 2Gi / 1Gi");
    assert_int_equal(entries("kind = 'intent'"), 2);
    assert_contains(events(), "this controller writes only PVCs");
    assert_string_equal(history(), "resize completed");
    assert_no_writes_for(600);
}

SCENARIO(it_names_that_limit_only_if_a_template_is_too_small)
{
    start_for_pvcs_alone();
    request("DELETE", SET, KUBE_JSON, "{propagationPolicy: Orphan}");
    run_for(5);
    create_statefulset("db", "data", "2Gi");
    deploy("data=2Gi");
    run_for(120);
    assert_resized("2Gi 2Gi / 2Gi");
    assert_null(strstr(events(), "this controller writes only PVCs"));
}

SCENARIO(a_new_statefulset_over_smaller_pvcs_gets_one_warning)
{
    create_statefulset("fresh", "data", "2Gi");
    delete_object(SET);
    run_for(60);
    assert_null(strstr(events(), "Warning"));
    create_statefulset("db", "data", "2Gi");
    run_for(30);
    assert_contains(events(), "kubectl annotate --overwrite sts/db -n default " SIZES_ANNOTATION "=data=2Gi");
    assert_string_equal(sizes(), "1Gi 1Gi / 2Gi");
    assert_no_writes_for(600);
    annotate("data=2Gi");
    run_for(60);
    assert_string_equal(sizes(), "2Gi 2Gi / 2Gi");
}

SCENARIO(a_typo_in_a_reinstall_needs_resize_recover)
{
    set_resizer("max=5Gi");
    delete_object(SET);
    run_for(60);
    create_statefulset("db", "data", "200Gi");
    annotate("data=200Gi");
    run_for(120);
    assert_true(has_state("Infeasible"));
    assert_contains(events(), "neosetctl resize recover");
    assert_null(strstr(events(), "Deploy a size"));
}

/* A recreated StatefulSet has the step annotation. With the patch that removes it, the policy drops the
 * sizes. */
SCENARIO(a_recreation_is_no_withdrawal_of_the_sizes)
{
    const char *withdrawals = "SELECT count(*) FROM entry WHERE detail LIKE '%no longer declares%'";
    deploy("data=1Gi");
    run_for(5);
    edit(SET, "metadata: {annotations: {" STEP_ANNOTATION ": a-step}}");
    run_for(5);
    edit(SET, "metadata: {annotations: {" STEP_ANNOTATION ": null, " SIZES_ANNOTATION ": null}}");
    run_for(60);
    assert_string_equal(sql(cluster.scene, withdrawals), "0");

    deploy("data=1Gi");
    run_for(5);
    deploy(NULL);
    run_for(60);
    assert_string_equal(sql(cluster.scene, withdrawals), "1");
}

SCENARIO(the_history_has_the_deployment_and_what_held_it)
{
    create(V1 "/resourcequotas", "{apiVersion: v1, kind: ResourceQuota, metadata: {name: storage}, "
                                 "spec: {hard: {requests.storage: 10Gi}}}");
    run_for(5);
    edit(SET, "metadata: {annotations: {" SIZES_ANNOTATION ": data=8Gi, " SIZES_BY_ANNOTATION
              ": flux, kubernetes.io/change-cause: disks are full}}");
    run_for(60);
    edit(QUOTA, "spec: {hard: {requests.storage: 100Gi}}");
    run_for(120);
    CLEANUP_FREE char *report = postmortem_of(cluster.scene->files.path, env_wall_us(cluster.scene->world),
                                              (struct audit_filter){.namespace = "default"});
    assert_contains(report, "## db had a problem for 1m");
    assert_contains(report, "◆ | flux requested the resize");
    assert_contains(report, "The resize began: data 1Gi → 8Gi. Change cause: disks are full");
    assert_contains(report, "ResourceQuota storage has 8Gi");
    assert_contains(report, "PVC data-db-1 reached 8Gi");
    const char *lane = strstr(report, "| StatefulSet/db\n");
    assert_true(lane && !strstr(lane + 1, "| StatefulSet/db\n"));
    assert_string_equal(
        sql(cluster.scene,
            "SELECT group_concat(action) FROM entry WHERE action IN ('edit', 'problem', 'problem-end')"),
        "edit,problem,problem-end");
}

SCENARIO(so_does_one_whose_other_pvc_is_still_expanding)
{
    set_resizer("node-pending");
    edit(CLAIM "0", "spec: {resources: {requests: {storage: 2Gi}}}");
    delete_object(SET);
    run_for(60);
    create_statefulset("db", "data", "2Gi");
    run_for(30);
    assert_contains(events(), "PVC data-db-1 requests 1Gi, its claim template has 2Gi");
}

SCENARIO(the_unmet_request_of_another_client_is_named)
{
    set_resizer("in-use");
    edit_as("neosetctl", CLAIM "0", "spec: {resources: {requests: {storage: 200Gi}}}");
    run_for(10);
    deploy("data=20Gi");
    run_for(60);
    assert_string_equal(sizes(), "200Gi 1Gi / 1Gi");
    assert_contains(events(), "PVC data-db-0 still requests 200Gi");
    assert_contains(events(), "neosetctl resize recover -n default");
}

#define SYNC_OPTIONS "\"argocd.argoproj.io/sync-options\":\"Prune=false\""

static void die_while_it_is_absent(void)
{
    deploy("data=2Gi");
    run_until_deleted();
    kill_program(&cluster.scene->program);
    run_for(5);
    assert_false(exists(SET));
}

static void delete_pvcs_when_scaled(void)
{
    edit_as("flux", SET, "spec: {persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}}");
}

static bool is_retained(int ordinal)
{
    return strstr(field(TEXT(CLAIM "%d", ordinal), "metadata.ownerReferences"), "Namespace") != NULL;
}

SCENARIO(orphaned_pods_and_revisions_are_protected_from_argo_cd)
{
    const char *revision = field(SET, "status.updateRevision");
    die_while_it_is_absent();
    assert_contains(field(V1 "/pods/db-0", "metadata.annotations"), SYNC_OPTIONS);
    assert_contains(field(V1 "/pods/db-1", "metadata.annotations"), SYNC_OPTIONS);
    assert_contains(field(TEXT(APPS "/controllerrevisions/%s", revision), "metadata.annotations"),
                    SYNC_OPTIONS);
    assert_false(is_retained(0));
}

static void lose_a_replica_while_it_is_absent(void)
{
    delete_pvcs_when_scaled();
    edit(V1 "/pods/db-1", "metadata: {finalizers: [example.com/slow]}");
    die_while_it_is_absent();
    create_statefulset("db", "data", "2Gi");
    delete_pvcs_when_scaled();
    edit(SET, "spec: {replicas: 1}");
    start_controller(cluster.scene->files.path);
}

SCENARIO(a_deployment_with_too_few_replicas_costs_no_pvc)
{
    const char *uid = uid_of(CLAIM "1");
    lose_a_replica_while_it_is_absent();
    run_for(60);
    assert_false(is_retained(0));
    assert_true(is_retained(1));
    edit(V1 "/pods/db-1", "metadata: {finalizers: null}");
    run_for(60);
    assert_string_equal(uid_of(CLAIM "1"), uid);
    assert_false(is_retained(1));
    assert_false(has_backup());
    assert_contains(events(), "lost 1 of 2 pods (db-1). It now has replicas: 1");
}

SCENARIO(a_scale_down_that_stalls_leaves_the_owner_with_a_warning)
{
    lose_a_replica_while_it_is_absent();
    run_for(240);
    assert_true(is_retained(1));
    assert_false(has_backup());
    assert_contains(events(), "keeps the Namespace as an owner");
}

SCENARIO(a_new_leader_ends_the_wait_for_a_scale_down)
{
    lose_a_replica_while_it_is_absent();
    hand_over_after(30);
    assert_null(strstr(events(), "keeps the Namespace as an owner"));
    run_for(400);
    assert_true(is_retained(1));
    assert_contains(events(), "keeps the Namespace as an owner");
}

SCENARIO(after_the_resize_a_scale_down_deletes_pvcs_again)
{
    delete_pvcs_when_scaled();
    edit(CLAIM "0",
         TEXT("metadata: {ownerReferences: [{apiVersion: v1, kind: Namespace, name: default, uid: %s}]}",
              uid_of(V1)));
    deploy("data=2Gi");
    run_for(60);
    assert_resized("2Gi 2Gi / 2Gi");
    assert_null(strstr(events(), "Warning"));
    assert_true(is_retained(0)); /* by its user */
    edit(SET, "spec: {replicas: 1}");
    run_for(120);
    assert_false(exists(CLAIM "1"));
}

static void die_before_the_backup(void)
{
    delete_pvcs_when_scaled();
    deploy("data=2Gi");
    fault(cluster.scene, "500,verb=create,resource=controllerrevisions,dry=0,times=0");
    run_for(40);
    kill_program(&cluster.scene->program);
    assert_true(is_retained(0) && !has_backup());
}

SCENARIO(a_withdrawal_before_the_backup_ends_the_retention)
{
    die_before_the_backup();
    deploy(NULL);
    start_controller(cluster.scene->files.path);
    run_for(120);
    assert_false(is_retained(0) || is_retained(1));
    assert_string_equal(history(), "resize cancelled");
}

static void assert_retention_is_cancelled(const char *journal)
{
    run_for(60);
    assert_false(is_retained(0) || is_retained(1));
    assert_contains(events(), "data=2Gi is no longer declared");
    assert_string_equal(journal_fixture_sql(journal, "SELECT group_concat(outcome) FROM operation"),
                        "cancelled");
    assert_no_writes_for(120);
}

SCENARIO(also_for_a_leader_with_another_journal)
{
    const char *journal = TEXT("%s.other", cluster.scene->files.path);
    die_before_the_backup();
    start_controller(journal);
    run_for(10);
    assert_true(is_retained(0));
    deploy(NULL);
    assert_retention_is_cancelled(journal);
}

SCENARIO(even_if_that_leader_never_saw_the_size)
{
    const char *journal = TEXT("%s.other", cluster.scene->files.path);
    die_before_the_backup();
    deploy(NULL);
    start_controller(journal);
    assert_retention_is_cancelled(journal);
}

SCENARIO(garbled_marks_of_a_retention_expand_nothing)
{
    const char *const marks[][2] = {
        {"db", ""}, {"db", TEXT("data=%0200000d", 9)}, {"../no such set", "data=2Gi"}};
    for (size_t i = 0; i < ARRAY_SIZE(marks); i++) {
        edit(CLAIM "0",
             TEXT("metadata: {annotations: {" RETENTION_ANNOTATION ": '%s', " BACKUP_FOR_SIZES ": '%s'}}",
                  marks[i][0], marks[i][1]));
        run_for(10);
        assert_no_writes_for(60);
        assert_resized("1Gi 1Gi / 1Gi");
        assert_int_equal(cluster.scene->program.ended, 0);
        assert_nothing_is_open(cluster.scene);
    }
}

SCENARIO(an_owner_that_a_command_has_left_is_removed_later)
{
    for (int i = 0; i < 2; i++)
        edit(TEXT(CLAIM "%d", i),
             TEXT("metadata: {annotations: {" RETENTION_ANNOTATION
                  ": db}, ownerReferences: [{apiVersion: v1, kind: Namespace, name: default, uid: %s}]}",
                  uid_of(V1)));
    assert_no_writes_for(110);
    edit(CLAIM "0", "metadata: {labels: {unrelated: change}}");
    fault(cluster.scene, "500,verb=patch,resource=persistentvolumeclaims,times=1");
    run_for(60);
    assert_false(is_retained(0) || is_retained(1));
    assert_string_equal(history(), "cleanup completed");
    assert_null(strstr(events(), "Warning"));
    assert_history_agrees(cluster.scene);
    assert_no_writes_for(600);
}

SCENARIO(a_rule_that_rejects_pod_updates_keeps_the_template)
{
    fault(cluster.scene, "422,verb=patch,resource=pods,dry=1,times=0");
    deploy("data=2Gi");
    run_for(120);
    assert_resized("2Gi 2Gi / 1Gi");
    assert_contains(events(), "updates the owner of pod db-0");
    assert_null(strstr(events(), "resize converge"));
    assert_string_equal(history(), "resize completed");
    assert_no_writes_for(600);
}

SCENARIO(another_tools_finalizer_keeps_the_template_until_it_is_removed)
{
    edit(SET, "metadata: {finalizers: [example.com/hold]}");
    deploy("data=2Gi");
    run_for(120);
    assert_resized("2Gi 2Gi / 1Gi");
    assert_contains(events(), "another tool's finalizer (example.com/hold)");
    assert_contains(events(), "resize converge");
    assert_string_equal(history(), "resize completed");
    assert_no_writes_for(600);
    edit(SET, "metadata: {finalizers: null}");
    run_for(60);
    assert_resized("2Gi 2Gi / 2Gi");
}

SCENARIO(a_statefulset_that_stays_terminating_is_reported)
{
    kubesim_set_gc(sim_server_kubesim(cluster.scene->server), false, 0, 0);
    deploy("data=2Gi");
    run_for(60);
    assert_true(has_state("Terminating"));
    assert_null(strstr(events(), "Warning"));
    run_for(290);
    assert_contains(events(), "is terminating (finalizers: orphan)");
    kubesim_set_gc(sim_server_kubesim(cluster.scene->server), true, 0, 0);
    run_for(60);
    assert_resized("2Gi 2Gi / 2Gi");
    assert_true(has_state("AsLargeAsDeclared"));
}

SCENARIO(a_rejected_backup_ends_the_retention)
{
    delete_pvcs_when_scaled();
    fault(cluster.scene, "403,verb=create,resource=controllerrevisions,dry=0,times=0");
    deploy("data=2Gi");
    run_for(33);
    assert_contains(events(), "request rejected while backing up");
    assert_false(is_retained(0) || is_retained(1));
}

SCENARIO(a_role_without_the_safeguards_resizes_with_warnings)
{
    delete_pvcs_when_scaled();
    fault(cluster.scene, "403,verb=get,resource=namespaces,times=0");
    fault(cluster.scene, "403,verb=patch,resource=pods,dry=0,times=0");
    deploy("data=2Gi");
    run_for(60);
    assert_resized("2Gi 2Gi / 2Gi");
    assert_contains(events(), "pod db-0 cannot be patched, so Argo CD could prune it");
    assert_contains(events(), "`get namespaces`");
}

SCENARIO(losing_all_pods_and_a_pvc_is_a_warning)
{
    die_while_it_is_absent();
    delete_object(V1 "/pods/db-0");
    delete_object(V1 "/pods/db-1");
    delete_object(CLAIM "1");
    run_for(60);
    create_statefulset("db", "data", "1Gi");
    start_controller(cluster.scene->files.path);
    run_for(60);
    assert_contains(events(), "PodsLostInResize");
    assert_int_equal(
        entries("kind = 'end' AND reason LIKE '%lost 2 of 2 pods (db-0, db-1) and 1 of 2 PVCs (data-db-1)%'"),
        1);
    CLEANUP_FREE char *report = postmortem_of(cluster.scene->files.path, env_wall_us(cluster.scene->world),
                                              (struct audit_filter){.namespace = "default"});
    assert_contains(report, "lost 2 of 2 pods");
}

SCENARIO(so_is_a_pod_that_is_gone_when_the_controller_recreates_the_set)
{
    die_while_it_is_absent();
    delete_object(V1 "/pods/db-1");
    start_controller(cluster.scene->files.path);
    run_for(60);
    assert_contains(events(), "was absent during its resize, and it lost 1 of 2 pods (db-1)");
}

SCENARIO(a_size_below_the_volumes_is_a_warning)
{
    start_for_pvcs_alone();
    deploy("data=32Gi");
    run_for(60);
    assert_null(strstr(events(), "Warning"));
    deploy("data=3Gi");
    run_for(60);
    assert_contains(events(), "has 32Gi and cannot shrink, but a new pod gets a smaller volume of 3Gi");
    deploy("data=4Gi");
    run_for(60);
    assert_null(strstr(events(), "a smaller volume of 4Gi"));
    edit(SET, "metadata: {annotations: {" SIZES_EARLIER_ANNOTATION ": 'data=32Gi,data=3Gi,data=4Gi'}}");
    start_for_pvcs_alone();
    run_for(60);
    assert_null(strstr(events(), "a smaller volume of 4Gi"));
    deploy("data=2Gi");
    start_for_pvcs_alone();
    run_for(60);
    assert_contains(events(), "a smaller volume of 2Gi");
    deploy(NULL);
    run_for(60);
    assert_contains(events(), "a smaller volume of 1Gi");
    assert_no_writes_for(600);
}

SCENARIO(each_raise_is_in_the_history_in_the_units_of_the_manifest)
{
    deploy("data=1181116006400m");
    run_for(20);
    deploy("data=5Gi");
    run_for(90);
    CLEANUP_FREE char *report = postmortem_of(cluster.scene->files.path, env_wall_us(cluster.scene->world),
                                              (struct audit_filter){.namespace = "default"});
    assert_contains(report, "The resize began: data 1Gi → 1.1Gi");
    assert_contains(report, "The resize began: data 1.1Gi → 5Gi");
    assert_null(strstr(report, "400m"));
    assert_null(strstr(events(), "400m"));
}

int main(void)
{
#define sizes_test(name) cmocka_unit_test_setup_teardown(name, start_set, cluster_teardown)
    const struct CMUnitTest tests[] = {
        sizes_test(the_history_has_the_deployment_and_what_held_it),
        sizes_test(a_recreation_is_no_withdrawal_of_the_sizes),
        sizes_test(the_volumes_grow_at_once_and_the_template_follows_after_the_quiet_time),
        sizes_test(a_helm_release_is_not_recreated_while_helm_may_wait),
        sizes_test(an_annotation_alone_expands_present_and_future_pvcs),
        sizes_test(an_owned_or_ignored_statefulset_is_not_recreated),
        sizes_test(expanding_is_enough_without_the_permission_to_delete),
        sizes_test(a_failed_read_fails_no_resize),
        sizes_test(a_delete_that_fails_after_its_dry_run_is_retried_slowly),
        sizes_test(a_garbled_annotation_gets_a_warning_and_no_write),
        sizes_test(a_size_that_a_quota_stopped_is_not_granted_after_its_withdrawal),
        sizes_test(a_refusal_is_retried),
        sizes_test(a_withdrawn_size_reaches_no_further_pvc),
        sizes_test(an_infeasible_size_stops_at_one_pvc_and_can_be_lowered),
        sizes_test(a_pvc_that_someone_expanded_further_keeps_its_request),
        sizes_test(a_pending_pvc_and_unready_pods_hold_only_the_recreation),
        sizes_test(the_recreation_waits_for_an_unready_pod_without_a_limit),
        sizes_test(a_file_system_that_awaits_its_node_is_followed_after_the_recreation),
        sizes_test(a_rollback_keeps_the_volumes_and_the_template),
        sizes_test(a_pvc_of_another_workload_is_not_expanded),
        sizes_test(a_pvc_without_the_labels_is_expanded_if_its_pod_mounts_it),
        sizes_test(pvc_names_that_two_statefulsets_share_are_refused),
        sizes_test(a_restarted_controller_continues_the_same_operation),
        sizes_test(a_leader_with_another_journal_recreates_the_set_at_once),
        sizes_test(the_quiet_time_ends_under_a_new_leader),
        sizes_test(a_new_leader_reports_a_silent_storage_driver),
        sizes_test(a_new_leader_reports_a_statefulset_that_stays_terminating),
        sizes_test(a_new_leader_ends_the_wait_for_a_scale_down),
        sizes_test(slow_admission_only_delays_a_resize),
        sizes_test(a_leader_with_another_journal_blocks_a_delete_that_may_still_arrive),
        sizes_test(a_statefulset_that_was_deployed_in_the_gap_is_left_alone),
        sizes_test(a_deleted_statefulset_cancels_its_resize),
        sizes_test(a_reinstalled_statefulset_gets_an_operation_of_its_own),
        sizes_test(a_resize_that_neosetctl_began_is_left_to_it),
        sizes_test(a_scaled_statefulset_is_recreated_only_once_its_manifest_has_the_replicas),
        sizes_test(a_scale_just_before_the_delete_prevents_it),
        sizes_test(a_pod_that_a_deployment_in_the_gap_costs_is_a_warning),
        sizes_test(a_controller_for_pvcs_alone_writes_nothing_else),
        sizes_test(it_names_that_limit_only_if_a_template_is_too_small),
        sizes_test(a_new_statefulset_over_smaller_pvcs_gets_one_warning),
        sizes_test(a_typo_in_a_reinstall_needs_resize_recover),
        sizes_test(so_does_one_whose_other_pvc_is_still_expanding),
        sizes_test(the_unmet_request_of_another_client_is_named),
        sizes_test(orphaned_pods_and_revisions_are_protected_from_argo_cd),
        sizes_test(a_deployment_with_too_few_replicas_costs_no_pvc),
        sizes_test(a_scale_down_that_stalls_leaves_the_owner_with_a_warning),
        sizes_test(after_the_resize_a_scale_down_deletes_pvcs_again),
        sizes_test(a_withdrawal_before_the_backup_ends_the_retention),
        sizes_test(also_for_a_leader_with_another_journal),
        sizes_test(even_if_that_leader_never_saw_the_size),
        sizes_test(garbled_marks_of_a_retention_expand_nothing),
        sizes_test(an_owner_that_a_command_has_left_is_removed_later),
        sizes_test(a_rule_that_rejects_pod_updates_keeps_the_template),
        sizes_test(another_tools_finalizer_keeps_the_template_until_it_is_removed),
        sizes_test(a_statefulset_that_stays_terminating_is_reported),
        sizes_test(a_rejected_backup_ends_the_retention),
        sizes_test(a_role_without_the_safeguards_resizes_with_warnings),
        sizes_test(losing_all_pods_and_a_pvc_is_a_warning),
        sizes_test(so_is_a_pod_that_is_gone_when_the_controller_recreates_the_set),
        sizes_test(a_size_below_the_volumes_is_a_warning),
        sizes_test(each_raise_is_in_the_history_in_the_units_of_the_manifest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
