/* SPDX-License-Identifier: Apache-2.0
 *
 * neosetctl adopt: a StatefulSet becomes a NeoSet and a StatefulSet again, with the real programs against the
 * simulated API server, which runs the StatefulSet and its pods. The same pods all the time, none restarted,
 * also when the command is killed at any edge of any of its steps and run again. */
#include "set_stage.h"
#include "side_by_side.h"

#include "control/step.h"

#define NEOSETS "/apis/apps.neo.io/v1alpha1/namespaces/default/neosets"
#define CLAIMS "/api/v1/namespaces/default/persistentvolumeclaims"

/* --- processes ------------------------------------------------------------------------------------------ */

/* faults: NULL: none. */
static void start_server(struct stage *stage, const char *faults)
{
    CLEANUP_FREE char *audit_log = audit_log_of(stage);
    stage_serve(stage,
                (const char *const[]){"--crd", "deploy/crd.yaml", "--statefulsets", "--kubelet", "ok",
                                      "--audit-log", audit_log, faults ? "--faults" : NULL, faults, NULL});
}

static void start_controller(struct stage *stage)
{
    CLEANUP_FREE char *journal = xasprintf("%s/controller.db", stage->folder);
    CLEANUP_FREE char *log = xasprintf("%s/controller.log", stage->folder);
    int fd = open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    stage->controller =
        stage_spawn((const char *const[]){"neoset-controller", "--kubeconfig", stage->kubeconfig, "--journal",
                                          journal, "--no-lease", "--listen", "none", NULL},
                    fd, fd);
    close(fd);
}

static bool neoset_is_complete(const struct stage *stage)
{
    CLEANUP_JSON cJSON *set = stage_get(stage, NEOSETS "/db");
    return str_equal(json_path_str(set, "status", "phase", NULL), "Completed") &&
           json_int64_or(json_get(set, "status"), "updatedAvailableReplicas", -1) == REPLICAS &&
           json_int64_or(json_get(set, "status"), "observedGeneration", -1) ==
               json_int64_or(json_get(set, "metadata"), "generation", -2);
}

/* --- the stage ------------------------------------------------------------------------------------------ */

/* Pods become old enough to be handed over: five seconds. */
static void make_statefulset(struct stage *stage)
{
    stage_write(
        stage, "POST", SETS,
        "{'metadata':{'name':'db','labels':{'app':'db','app.kubernetes.io/instance':'x'}},'spec':{'replicas':"
        "3,'serviceName':'db','podManagementPolicy':'Parallel','selector':{'matchLabels':{'app':'db'}},"
        "'template':{'metadata':{'labels':{'app':'db'}},'spec':{'containers':[{'name':'db','image':"
        "'mysql:8.0','env':[{'name':'A','value':'<1&2>'}]}]}},'volumeClaimTemplates':[{'metadata':{'name':"
        "'data'},'spec':{'accessModes':['ReadWriteOnce'],'resources':{'requests':{'storage':'1Gi'}}}}]}}");
    wait_until(stage, "three ready pods", set_is_ready);
}

static int populate(struct stage *stage)
{
    start_controller(stage);
    stage_write(stage, "POST", "/api/v1/namespaces/default/services",
                "{'metadata':{'name':'db'},'spec':{'clusterIP':'None','selector':{'app':'db'}}}");
    make_statefulset(stage);
    return 0;
}

static int setup_with(void **state, const char *faults)
{
    stage_setup(state);
    start_server(*state, faults);
    return populate(*state);
}

static int setup(void **state)
{
    return setup_with(state, NULL);
}

#define ADOPT "adopt statefulset/db --yes --timeout 60s"
#define UNSEEN "neoset-controller has not seen NeoSet db"
#define BACK "adopt --undo db --yes --timeout 60s"

/* --- there and back ------------------------------------------------------------------------------------- */

static void a_statefulset_becomes_a_neoset_and_back_without_a_restart(void **state)
{
    struct stage *stage = *state;
    wait_for_old_pods();
    CLEANUP_FREE char *before = pods_text(stage, false);
    struct stat status;
    expect_run(stage, "adopt statefulset/db --dry-run", 0, "create NeoSet db, paused", NULL);
    expect_run(stage, "adopt statefulset/db --dry-run -o yaml", 0, "kind: NeoSet\nmetadata:\n  name: db\n",
               NULL);
    expect_run(stage, "adopt statefulset/db", 2, NULL, "--yes skips the prompt");
    assert_int_not_equal(stat(stage->journal, &status), 0);
    expect_run(stage, ADOPT, 0, "the same 3 pods, none restarted", NULL);
    assert_pods(stage, before, "NeoSet");
    CLEANUP_JSON cJSON *neoset = stage_get(stage, NEOSETS "/db");
    assert_false(json_bool_or(json_path(neoset, "spec", "updateStrategy", NULL), "pause", true));
    assert_null(json_path(neoset, "metadata", "annotations", "apps.neo.io/adopts", NULL));
    assert_null(stage_get(stage, SETS "/db"));
    expect_run(stage, "adopt statefulset/db", 0, "adopted already", NULL);
    expect_run(stage, "history db -o csv", 0, "1,", NULL);
    assert_null(strstr(stage->run.output, "-kept-"));
    expect_run(stage, "history db -o short", 0, "same template as 2", NULL);
    expect_run(stage, "adopt --undo db --dry-run", 0, "create StatefulSet db from the manifest backup", NULL);
    expect_run(stage, BACK, 0, "the same 3 pods, none restarted", NULL);
    assert_pods(stage, before, "StatefulSet");
    assert_null(stage_get(stage, NEOSETS "/db"));
    let_pass(1500); /* its controller would restart a pod that carries anything else */
    assert_pods(stage, before, "StatefulSet");
    expect_run(stage, "adopt --undo db", 0,
               "statefulset/db owns its pods and there is no NeoSet db: nothing to undo\n", NULL);
    expect_run(stage, "adopt --undo db --dry-run", 0, "there is no NeoSet db: nothing to undo\n", NULL);
    expect_run(stage, "adopt --undo other", 1, NULL,
               "no NeoSet other in namespace default, and no manifest backup");
    expect_run(stage, "continue", 0, "", "no unfinished operations");
    assert_history(stage);
}

static void adopt_and_roll(struct stage *stage)
{
    wait_for_old_pods();
    expect_run(stage, ADOPT, 0, NULL, NULL);
    stage_write(
        stage, "PATCH", NEOSETS "/db",
        "{'spec':{'template':{'spec':{'containers':[{'name':'db','image':'mysql:8.1','env':[{'name':'A',"
        "'value':'<1&2>'}]}]}},'updateStrategy':{'maxUnavailable':3}}}");
    wait_until(stage, "rolled", neoset_is_complete);
}

static void after_a_rollout_it_goes_back_with_the_new_template(void **state)
{
    struct stage *stage = *state;
    adopt_and_roll(stage);
    CLEANUP_FREE char *before = pods_text(stage, false);
    expect_run(stage, "adopt --undo db --dry-run", 0, "spec.updateStrategy.maxUnavailable\n", NULL);
    expect_run(stage, "adopt --undo db --dry-run -o yaml", 0, "mysql:8.1", NULL);
    expect_run(stage, BACK, 0, "the same 3 pods, none restarted", NULL);
    let_pass(1500);
    assert_pods(stage, before, "StatefulSet");
    CLEANUP_JSON cJSON *set = stage_get(stage, SETS "/db");
    assert_string_equal(json_path_str(set, "spec", "updateStrategy", "type", NULL), "RollingUpdate");
    assert_string_equal(
        json_str(json_path(set, "spec", "template", "spec", "containers", NULL)->child, "image"),
        "mysql:8.1");
    expect_run(stage, "continue", 0, "", "no unfinished operations");
}

#define AT_ONCE "{'kind':'DeleteOptions','gracePeriodSeconds':0}"
#define BACK_PLAN "adopt --undo db --dry-run"

static void leave_a_released_lease(const struct stage *stage)
{
    CLEANUP_FREE char *journal = xasprintf("%s/controller.db", stage->folder);
    int fd = open("/dev/null", O_WRONLY | O_CLOEXEC);
    pid_t pid = stage_spawn((const char *const[]){"neoset-controller", "--kubeconfig", stage->kubeconfig,
                                                  "--journal", journal, "--once", "--listen", "none", NULL},
                            fd, fd);
    close(fd);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
}

static void adopt_and_stop_the_controller(struct stage *stage)
{
    wait_for_old_pods();
    expect_run(stage, ADOPT, 0, NULL, NULL);
    stage_end(&stage->controller);
    /* Without a Lease that shows this, each undo would first give the controller five seconds. */
    leave_a_released_lease(stage);
}

static void an_unfinished_rollout_is_refused_and_the_remedy_needs_no_controller(void **state)
{
    struct stage *stage = *state;
    adopt_and_stop_the_controller(stage);
    stage_write(stage, "PATCH", NEOSETS "/db",
                "{'spec':{'template':{'spec':{'containers':[{'name':'db','image':'mysql:8.1'}]}},"
                "'updateStrategy':{'partition':2}}}");
    expect_run(stage, BACK, 2, "", "a rollout is unfinished: db-0 does not run the template");
    assert_non_null(strstr(stage->run.errors, "`neosetctl undo`"));
    expect_run(stage, BACK_PLAN, 0, "the command would refuse", "Warning: a rollout is unfinished");
    expect_run(stage, BACK_PLAN " -o csv", 0, "\"quiet\",", "Warning: a rollout is unfinished");
    expect_run(stage, BACK_PLAN " -o yaml", 0, "mysql:8.1", "Warning: a rollout is unfinished");
    stage_write(stage, "DELETE", PODS "/db-0", AT_ONCE);
    stage_write(stage, "DELETE", PODS "/db-1", AT_ONCE);
    stage_write(stage, "DELETE", PODS "/db-2", AT_ONCE);
    expect_run(stage, BACK, 2, "", "the template that a partition or pause holds back");
    stage_write(stage, "PATCH", NEOSETS "/db", "{'spec':{'replicas':0}}");
    expect_run(stage, BACK, 2, "", "the template that a partition or pause holds back");
    stage_write(stage, "PATCH", NEOSETS "/db", "{'spec':{'replicas':3,'updateStrategy':{'partition':0}}}");
    expect_run(stage, BACK, 0, "statefulset/db owns its pods again", NULL);
    wait_until(stage, "three ready pods", set_is_ready);
}

static void add_helper_pod(const struct stage *stage, const char *name)
{
    CLEANUP_JSON cJSON *neoset = stage_get(stage, NEOSETS "/db");
    CLEANUP_FREE char *pod =
        xasprintf("{'metadata':{'name':'%s','labels':{'apps.neo.io/hook-for':'db'},'ownerReferences':[{"
                  "'apiVersion':'apps.neo.io/v1alpha1','kind':'NeoSet','name':'db','uid':'%s','controller':"
                  "true}]},'spec':{'containers':[{'name':'c','image':'i:1'}]}}",
                  name, json_path_str(neoset, "metadata", "uid", NULL));
    stage_write(stage, "POST", PODS, pod);
}

static bool has_a_fourth_pod(const struct stage *stage)
{
    return status_is(stage, NEOSETS "/db", "updatedAvailableReplicas", REPLICAS + 1);
}

/* db-3 is the one pod with a readiness gate. */
static void without_a_controller_it_goes_back_and_does_what_was_left(void **state)
{
    struct stage *stage = *state;
    wait_for_old_pods();
    expect_run(stage, ADOPT, 0, NULL, NULL);
    stage_write(stage, "PATCH", NEOSETS "/db", "{'spec':{'replicas':4}}");
    wait_until(stage, "scaled up", has_a_fourth_pod);
    stage_end(&stage->controller);
    stage_write(stage, "PATCH", NEOSETS "/db", "{'spec':{'revisionHistoryLimit':4}}");
    stage_write(stage, "DELETE", PODS "/db-1", AT_ONCE);
    stage_write(stage, "PATCH", PODS "/db-3/status",
                "{'status':{'conditions':[{'type':'Ready','status':'False'},{'type':'" STEP_GATE_CONDITION
                "','status':'False'}]}}");
    add_helper_pod(stage, "db-hook-x");
    add_helper_pod(stage, "a-users-copy");
    expect_run(stage, BACK, 0, "the same 3 pods, none restarted", NULL);
    expect_said(stage, "db-3: set readiness gate True");
    expect_said(stage, "helper pod db-hook-x of the NeoSet deleted");
    assert_null(strstr(stage->run.output, "a-users-copy"));
    CLEANUP_JSON cJSON *created = stage_get(stage, PODS "/db-1");
    assert_non_null(created);
    assert_history(stage);
}

static bool neoset_is_gone(const struct stage *stage)
{
    CLEANUP_JSON cJSON *neoset = stage_get(stage, NEOSETS "/db");
    return neoset == NULL;
}

static void a_backup_from_before_a_rollout_is_not_restored(void **state)
{
    struct stage *stage = *state;
    adopt_and_roll(stage);
    stage_write(stage, "DELETE", NEOSETS "/db", "{'kind':'DeleteOptions','propagationPolicy':'Orphan'}");
    wait_until(stage, "the NeoSet is gone", neoset_is_gone);
    expect_run(stage, BACK, 2, NULL, "db-0 does not run the template of the manifest backup");
    assert_null(stage_get(stage, SETS "/db"));
    expect_run(stage, ADOPT, 2, NULL, "db-0 does not run the template of the manifest backup");
    assert_true(neoset_is_gone(stage));
}

static int setup_with_server_an_hour_ahead(void **state)
{
    stage_setup(state);
    stage_serve(*state, (const char *const[]){"--crd", "deploy/crd.yaml", "--statefulsets", "--kubelet", "ok",
                                              "--clock-ahead", "3600", NULL});
    return populate(*state);
}

/* By this machine's clock, the pods would be too young for another hour. */
static void a_resumed_undo_uses_the_clock_of_the_api_server(void **state)
{
    struct stage *stage = *state;
    wait_for_old_pods();
    CLEANUP_FREE char *before = pods_text(stage, false);
    expect_run(stage, ADOPT, 0, NULL, NULL);
    stage_write(stage, "DELETE", NEOSETS "/db", "{'kind':'DeleteOptions','propagationPolicy':'Orphan'}");
    wait_until(stage, "the NeoSet is gone", neoset_is_gone);
    expect_run(stage, BACK, 0, "StatefulSet db owns the pods again", NULL);
    assert_pods(stage, before, "StatefulSet");
}

static bool first_pod_runs_9(const struct stage *stage)
{
    CLEANUP_JSON cJSON *pod = stage_get(stage, PODS "/db-0");
    const cJSON *container = cJSON_GetArrayItem(json_path(pod, "spec", "containers", NULL), 0);
    return str_equal(json_str(container, "image"), "mysql:9");
}

static void a_template_that_is_deployed_during_the_undo_is_rolled_out(void **state)
{
    struct stage *stage = *state;
    CLEANUP_FREE char *program = crash_program();
    if (!program)
        skip();
    adopt_and_roll(stage);
    stage->run.environment[3] = "NEOSET_CRASH=done:create-statefulset";
    stage_run(stage, program, BACK);
    assert_int_equal(stage->run.exit_code, -1);
    stage->run.environment[3] = NULL;
    expect_run(stage, "continue", 1, "has the strategy OnDelete until its pods are labelled",
               "`adopt --undo` is unfinished");
    expect_said(stage, "  resume     neosetctl adopt --undo db -n default\n");
    expect_run(stage, ADOPT, 2, "", "an undo is unfinished");
    stage_write(stage, "PATCH", SETS "/db",
                "{'spec':{'template':{'spec':{'containers':[{'name':'db','image':'mysql:9'}]}}}}");
    expect_run(stage, BACK, 0, "another client changed the template", NULL);
    wait_until(stage, "the StatefulSet's rollout", first_pod_runs_9);
}

static bool has_two_pods(const struct stage *stage)
{
    return count_owned(stage, "StatefulSet") == 2;
}

static void what_changed_since_goes_back_with_it(void **state)
{
    struct stage *stage = *state;
    adopt_and_stop_the_controller(stage);
    CLEANUP_FREE char *before = pods_text(stage, false);
    stage_write(stage, "PATCH", NEOSETS "/db", "{'spec':{'replicas':2}}");
    expect_run(stage, BACK, 0, "statefulset/db owns its pods again", NULL);
    wait_until(stage, "the StatefulSet's scale-down", has_two_pods);
    CLEANUP_FREE char *after = pods_text(stage, false);
    assert_true(str_starts_with(before, after));
    CLEANUP_JSON cJSON *set = stage_get(stage, SETS "/db");
    assert_int_equal(json_int64_or(json_get(set, "spec"), "replicas", -1), 2);
    assert_string_equal(json_path_str(set, "metadata", "labels", "app.kubernetes.io/instance", NULL), "x");
}

static bool cache_is_seen(const struct stage *stage)
{
    return status_is(stage, SETS "/cache", "observedGeneration", 1);
}

static void a_statefulset_without_volumes_goes_there_and_back(void **state)
{
    struct stage *stage = *state;
    stage_write(stage, "POST", SETS,
                "{'metadata':{'name':'cache'},'spec':{'replicas':0,'serviceName':'cache','selector':{"
                "'matchLabels':{'app':'cache'}},'template':{'metadata':{'labels':{'app':'cache'}},'spec':{"
                "'containers':[{'name':'cache','image':'valkey:8'}]}}}}");
    wait_until(stage, "its controller has seen it", cache_is_seen);
    expect_run(stage, "adopt statefulset/cache --yes --timeout 60s", 0, "neoset/cache", NULL);
    expect_run(stage, "adopt --undo cache --yes --timeout 60s", 0, "statefulset/cache owns its pods again",
               NULL);
}

static void add_claim(const struct stage *stage, const char *name, const char *size)
{
    CLEANUP_FREE char *body = xasprintf("{'metadata':{'name':'%s','labels':{'app':'db'}},"
                                        "'spec':{'accessModes':['ReadWriteOnce'],"
                                        "'resources':{'requests':{'storage':'%s'}}}}",
                                        name, size);
    stage_write(stage, "POST", CLAIMS, body);
}

static void assert_sync_options(const struct stage *stage, const char *claim, const char *options)
{
    CLEANUP_FREE char *path = xasprintf(CLAIMS "/%s", claim);
    CLEANUP_JSON cJSON *object = stage_get(stage, path);
    const char *found =
        json_path_str(object, "metadata", "annotations", "argocd.argoproj.io/sync-options", NULL);
    assert_string_equal(found ? found : "", options);
}

static void let_argo_cd_manage(struct stage *stage, const char *path)
{
    stage_write(stage, "PATCH", path, "{'metadata':{'labels':{'argocd.argoproj.io/instance':'shop'}}}");
}

/* No controller runs, so the command alone has written them. */
static void the_pvcs_are_protected_from_argo_cd_while_the_statefulset_exists(void **state)
{
    struct stage *stage = *state;
    stage_end(&stage->controller);
    add_claim(stage, "data-db-7", "1Gi");
    add_claim(stage, "data-db-2-0", "1Gi");
    wait_for_old_pods();
    expect_timeout(stage, "adopt statefulset/db --yes", UNSEEN, UNSEEN);
    assert_null(strstr(stage->run.output, "Argo CD"));
    assert_sync_options(stage, "data-db-0", "Prune=false,Delete=false");
    assert_sync_options(stage, "data-db-7", "Prune=false,Delete=false");
    assert_sync_options(stage, "data-db-2-0", "");
}

static void assert_annotated_before_the_delete(const struct stage *stage)
{
    const char *annotated = strstr(stage->run.output, "pod db-1 annotated");
    assert_true(annotated && strstr(annotated, "deleted, its pods orphaned"));
    CLEANUP_JSON cJSON *pod = stage_get(stage, PODS "/db-1");
    assert_string_equal(
        json_path_str(pod, "metadata", "annotations", "argocd.argoproj.io/sync-options", NULL),
        "Prune=false");
}

static void orphans_are_protected_from_argo_cd_in_both_directions(void **state)
{
    struct stage *stage = *state;
    wait_for_old_pods();
    let_argo_cd_manage(stage, SETS "/db");
    expect_run(stage, ADOPT, 0, "prune it\nrevision db-", NULL);
    assert_annotated_before_the_delete(stage);
    stage_write(stage, "PATCH", PODS "/db-1",
                "{'metadata':{'annotations':{'argocd.argoproj.io/sync-options':null}}}");
    let_argo_cd_manage(stage, NEOSETS "/db");
    expect_run(stage, "adopt --undo db --yes", 0, NULL, NULL);
    assert_annotated_before_the_delete(stage);
}

static int setup_with_a_rejected_pod(void **state)
{
    return setup_with(state, "422,verb=patch,resource=pods,name=db-0,dry=0,times=1");
}

static void a_rejected_annotation_warns_and_the_other_pods_are_protected(void **state)
{
    struct stage *stage = *state;
    wait_for_old_pods();
    let_argo_cd_manage(stage, SETS "/db");
    expect_run(stage, ADOPT, 0, "prune it\nrevision db-", "Argo CD could prune pods");
    assert_annotated_before_the_delete(stage);
}

static void only_the_sets_of_a_helm_release_are_protected_from_helm(void **state)
{
    struct stage *stage = *state;
    expect_run(stage, "adopt statefulset/db --dry-run -o yaml", 0, "kind: NeoSet", NULL);
    assert_null(strstr(stage->run.output, "helm.sh/resource-policy"));
    stage_write(stage, "PATCH", SETS "/db", "{'metadata':{'annotations':{'meta.helm.sh/release-name':'x'}}}");
    expect_run(stage, ADOPT, 2, NULL, "without server-side apply");
    stage_write(stage, "PATCH", SETS "/db",
                "{'metadata':{'managedFields':[{'manager':'helm','operation':'Apply','apiVersion':'apps/v1',"
                "'fieldsType':'FieldsV1','fieldsV1':{'f:spec':{'f:selector':{}}}}]}}");
    expect_run(stage, ADOPT, 0, "helm.sh/resource-policy", NULL);
    CLEANUP_JSON cJSON *neoset = stage_get(stage, NEOSETS "/db");
    assert_string_equal(json_path_str(neoset, "metadata", "annotations", "helm.sh/resource-policy", NULL),
                        "keep");
    expect_run(stage, BACK, 0, "next: upgrade once", NULL);
    CLEANUP_JSON cJSON *set = stage_get(stage, SETS "/db");
    assert_string_equal(json_path_str(set, "metadata", "annotations", "helm.sh/resource-policy", NULL),
                        "keep");
}

/* --- refusals ------------------------------------------------------------------------------------------- */

static void what_cannot_be_carried_over_is_named_and_nothing_is_written(void **state)
{
    struct stage *stage = *state;
    static const struct {
        const char *patch, *words[3];
    } table[] = {
        {"{'spec':{'template':{'metadata':{'finalizers':['a.b/d']}}},'metadata':{'finalizers':['a.b/"
         "c'],"
         "'ownerReferences':[{'apiVersion':'v1','kind':'Operator','name':'boss','uid':'1'}]}}",
         {"spec.template.metadata.finalizers", "metadata.finalizers: a.b/c", "is owned by Operator boss"}},
    };
    CLEANUP_FREE char *before = pods_text(stage, true);
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        stage_write(stage, "PATCH", SETS "/db", table[i].patch);
        for (size_t k = 0; k < ARRAY_SIZE(table[i].words); k++)
            expect_run(stage, ADOPT, 2, "", table[i].words[k]);
    }
    struct stat status;
    assert_int_not_equal(stat(stage->journal, &status), 0);
    assert_null(stage_get(stage, NEOSETS "/db"));
    CLEANUP_FREE char *after = pods_text(stage, true);
    assert_string_equal(after, before);
}

static void wrong_words_name_the_right_ones(void **state)
{
    struct stage *stage = *state;
    expect_run(stage, "adopt db", 64, NULL, "neosetctl adopt statefulset/NAME");
    expect_run(stage, "adopt --undo", 64, NULL, "--undo NAME");
    expect_run(stage, "adopt pod/db-0", 64, NULL, "adopt takes a StatefulSet");
    expect_run(stage, "adopt statefulset/db -o yaml", 64, NULL, "requires --dry-run");
    expect_run(stage, "adopt statefulset/db --timeout soon", 64, NULL, "--timeout");
    expect_run(stage, "adopt statefulset/nobody --dry-run", 1, NULL, "no StatefulSet nobody");
    expect_run(stage, "adopt --undo nobody --yes", 1, NULL, "no NeoSet nobody");
}

/* Without anybody who would take them over, the pods stay where they are. */
/* Not the option that bounds a single request. */
static void who_gives_too_little_time_is_told_which_option_it_was(void **state)
{
    struct stage *stage = *state;
    expect_run(stage, "adopt statefulset/db --yes --timeout 1ms", 1, NULL,
               "nothing was written (--timeout sets how long to wait)");
}

static void without_a_controller_the_statefulset_keeps_its_pods(void **state)
{
    struct stage *stage = *state;
    stage_end(&stage->controller);
    wait_for_old_pods();
    CLEANUP_FREE char *before = pods_text(stage, false);
    expect_timeout(stage, "adopt statefulset/db --yes", UNSEEN, UNSEEN);
    assert_non_null(strstr(stage->run.errors,
                           "`neosetctl adopt statefulset/db -n default` resumes, `neosetctl continue "
                           "-n default` shows the progress and how to undo"));
    assert_pods(stage, before, "StatefulSet");
    expect_run(stage, "continue", 1, "db in namespace default: the adoption of StatefulSet is not finished\n",
               "1 adoption is unfinished: resume or undo with the commands above");
    expect_said(stage,
                "  state      NeoSet db exists and is paused; the StatefulSet still owns its pods (3)\n");
    expect_said(
        stage,
        "  resume     neosetctl adopt statefulset/db -n default\n             waits for neoset-controller to "
        "observe the NeoSet (check that it is running), then backs up the StatefulSet's manifest");
    expect_said(stage, "  undo       neosetctl adopt --undo db -n default\n             deletes NeoSet db; "
                       "the StatefulSet and its pods are not touched\n");
    expect_run(stage, "status db", 0, "db-2  other  not taken over", NULL);
    assert_non_null(strstr(stage->run.output, "  still owned by StatefulSet db\n"));
    expect_run(stage, "continue --dry-run", 0, "db in namespace default: the adoption of StatefulSet", NULL);
    expect_run(stage, "continue -A -o csv", 0,
               "\"neosetctl adopt statefulset/db -n default\",\"neosetctl adopt --undo db -n default\"",
               NULL);
    /* The way back from there: the NeoSet goes, with what it made. */
    start_controller(stage);
    let_pass(1000);
    expect_run(stage, BACK, 0, "it had no pods yet", NULL);
    let_pass(1500);
    assert_pods(stage, before, "StatefulSet");
}

/* What keeps a StatefulSet that is gone; adopted: of which NeoSet that was to be, as an annotation. */
static void keep(const struct stage *stage, const char *name, const char *adopted, const char *annotations)
{
    CLEANUP_FREE char *body = xasprintf(
        "{'metadata':{'name':'%s-kept','labels':{'apps.neo.io/resize-of':'uid-of-%s'},'annotations':{%s}},"
        "'revision':1,'data':{'apiVersion':'apps/"
        "v1','kind':'StatefulSet','metadata':{'name':'%s','namespace':"
        "'default','uid':'uid-of-%s','annotations':{%s}},'spec':{'replicas':0,'serviceName':'db','selector':{"
        "'matchLabels':{'"
        "app':"
        "'%s'}},'template':{'metadata':{'labels':{'app':'%s'}},'spec':{'containers':[{'name':'db','image':"
        "'mysql:8.0'}]}}}}}",
        name, name, adopted, name, name, annotations, name, name);
    stage_write(stage, "POST", REVISIONS, body);
}

static void the_undo_of_an_unfinished_adoption_protects_from_helm_too(void **state)
{
    struct stage *stage = *state;
    keep(stage, "gap", "'apps.neo.io/adopted-by':'gap'", "'meta.helm.sh/release-name':'x'");
    expect_run(stage, "adopt --undo gap --dry-run -o yaml", 0, "helm.sh/resource-policy: keep", NULL);
    expect_run(stage, "adopt --undo gap --yes", 0, "next: upgrade once", NULL);
    CLEANUP_JSON cJSON *set = stage_get(stage, SETS "/gap");
    assert_string_equal(json_path_str(set, "metadata", "annotations", "helm.sh/resource-policy", NULL),
                        "keep");
}

static void an_unfinished_undo_is_resumed_as_an_undo(void **state)
{
    struct stage *stage = *state;
    keep(stage, "gap", "'apps.neo.io/adopted-by':'gap','apps.neo.io/neoset-version':'7'", "");
    expect_run(stage, "continue", 1,
               "gap in namespace default: the return to a StatefulSet is not finished\n",
               "`adopt --undo` is unfinished");
    expect_said(stage, "  resume     neosetctl adopt --undo gap -n default\n");
    assert_null(strstr(stage->run.output, "adopt statefulset/"));
    expect_run(stage, "continue --cancel gap", 1, "  resume     neosetctl adopt --undo gap",
               "cannot be cancelled");
    expect_run(stage, "adopt --undo gap --yes", 0, "statefulset/gap owns its pods again", NULL);
    expect_run(stage, "continue", 0, "", "no unfinished operations");
}

static void who_asks_again_in_a_gap_is_told_where_it_stands_and_how_to_go_on(void **state)
{
    struct stage *stage = *state;
    keep(stage, "gap", "'apps.neo.io/adopted-by':'gap'", "");
    expect_run(stage, "continue", 1,
               "gap in namespace default: the adoption of StatefulSet is not finished\n", "is unfinished");
    expect_said(stage, "  state      the pods are orphaned: neither the StatefulSet nor the NeoSet exists; a "
                       "manifest backup exists (ControllerRevision gap-kept)\n");
    expect_said(
        stage,
        "             creates NeoSet gap from the manifest backup; neoset-controller then adopts the pods\n");
    expect_said(stage,
                "             recreates StatefulSet gap from the manifest backup; it then adopts the pods\n");
    expect_run(
        stage, "adopt statefulset/gap --dry-run", 0,
        "is unfinished and can be resumed\n  the StatefulSet is gone and its orphaned pods keep running",
        NULL);
    expect_said(stage, "  resume: neosetctl adopt statefulset/gap -n default\n");
    expect_said(stage, "  undo: neosetctl adopt --undo gap -n default\n");
    expect_run(stage, "adopt statefulset/gap", 2, "undo: ", "--yes skips the prompt");
    /* Gone for another reason. */
    keep(stage, "grown", "", "");
    expect_run(stage, "adopt statefulset/grown --yes", 2, "",
               "by an unfinished resize: run `neosetctl continue -n default`, then");
    expect_run(stage, "continue --dry-run", 0,
               "grown in namespace default: the resize of StatefulSet is not finished\n", NULL);
    expect_said(stage, "  state      unfinished volume expansion: the PVC requests were raised; the "
                       "StatefulSet is deleted and its pods are orphaned\n");
    expect_said(stage, "  resume     neosetctl continue -n default\n             recreates the StatefulSet "
                       "from its manifest backup with the larger sizes; it then adopts the pods\n");
    expect_said(stage, "  undo       not possible: a volume cannot shrink");
}

/* --- other people in the middle of it ------------------------------------------------------------------- */

static bool set_is_gone(const struct stage *stage)
{
    CLEANUP_JSON cJSON *set = stage_get(stage, SETS "/db");
    return set == NULL;
}

static bool pods_are_the_neosets(const struct stage *stage)
{
    CLEANUP_FREE char *pods = pods_text(stage, true);
    return strstr(pods, "db-0 ") && !strstr(pods, "StatefulSet") && !strstr(pods, "nobody");
}

/* The NeoSet is there and waits. */
static void begin(struct stage *stage)
{
    stage_end(&stage->controller);
    wait_for_old_pods();
    expect_timeout(stage, "adopt statefulset/db --yes", UNSEEN, UNSEEN);
}

static void what_still_names_the_statefulset_that_is_gone_names_it_no_more(void **state)
{
    struct stage *stage = *state;
    CLEANUP_FREE char *before = pods_text(stage, false);
    begin(stage);
    CLEANUP_JSON cJSON *set = stage_get(stage, SETS "/db");
    CLEANUP_JSON cJSON *neoset = stage_get(stage, NEOSETS "/db");
    stage_write(stage, "DELETE", SETS "/db", "{'kind':'DeleteOptions','propagationPolicy':'Orphan'}");
    wait_until(stage, "the StatefulSet is gone", set_is_gone);
    start_controller(stage);
    wait_until(stage, "its pods are the NeoSet's", pods_are_the_neosets);
    CLEANUP_FREE char *patch = xasprintf(
        "{'metadata':{'ownerReferences':[{'apiVersion':'apps.neo.io/v1alpha1','kind':'NeoSet','name':'db',"
        "'uid':'%s','controller':true},{'apiVersion':'apps/"
        "v1','kind':'StatefulSet','name':'db','uid':'%s'}]}}",
        json_path_str(neoset, "metadata", "uid", NULL), json_path_str(set, "metadata", "uid", NULL));
    stage_write(stage, "PATCH", PODS "/db-1", patch);
    expect_run(stage, ADOPT, 0, "db-1: removed the owner reference to the deleted StatefulSet", NULL);
    assert_pods(stage, before, "NeoSet");
    /* Another client deleted the StatefulSet, so it has no manifest backup. */
    expect_run(stage, BACK, 0, "the same 3 pods, none restarted", NULL);
    assert_pods(stage, before, "StatefulSet");
}

static void a_statefulset_that_goes_with_its_pods_is_an_alarm(void **state)
{
    struct stage *stage = *state;
    begin(stage);
    stage_write(stage, "PATCH", SETS "/db", "{'metadata':{'finalizers':['a.b/c']}}");
    stage_write(stage, "DELETE", SETS "/db", "{'kind':'DeleteOptions','propagationPolicy':'Background'}");
    expect_run(stage, ADOPT, 1, NULL, "ALARM: StatefulSet db is being deleted together");
    /* Nothing was kept: nobody says that there is a way back. */
    expect_run(stage, "continue", 1,
               "  state      ALARM: the StatefulSet is being deleted together with its pods: pods that it "
               "still owns may be deleted; there is no manifest backup\n",
               "is unfinished");
    expect_said(stage, "             once the StatefulSet is gone, neoset-controller adopts the remaining "
                       "pods and creates the missing ones\n");
    expect_said(stage, "  undo       only after resuming: the StatefulSet has no manifest backup\n");
    expect_run(stage, "adopt statefulset/db --dry-run", 0,
               "  ALARM: the StatefulSet is being deleted together", NULL);
    assert_null(strstr(stage->run.output, "undo:"));
    stage_write(stage, "PATCH", SETS "/db", "{'metadata':{'finalizers':null}}");
    wait_until(stage, "the StatefulSet is gone", set_is_gone);
    expect_run(stage, "continue", 1, "  state      the StatefulSet is gone and ", "is unfinished");
    expect_said(stage, "  undo       only after resuming: the StatefulSet has no manifest backup\n");
    expect_run(stage, "adopt statefulset/db --dry-run", 0, "the StatefulSet is gone, NeoSet db is adopting",
               NULL);
    assert_null(strstr(stage->run.output, "undo:"));
    expect_run(stage, "adopt statefulset/db --dry-run -o yaml", 0, "kind: NeoSet\nmetadata:\n  name: db\n",
               NULL);
}

static bool has_no_pods(const struct stage *stage)
{
    CLEANUP_JSON cJSON *pods = stage_get(stage, PODS);
    return cJSON_GetArraySize(json_get(pods, "items")) == 0;
}

static void a_resume_starts_a_deleted_statefulset_only_on_request(void **state)
{
    struct stage *stage = *state;
    begin(stage);
    stage_write(stage, "DELETE", SETS "/db", "{'kind':'DeleteOptions','propagationPolicy':'Background'}");
    wait_until(stage, "the pods are gone", has_no_pods);
    start_controller(stage);
    expect_run(stage, ADOPT, 2, NULL, "may have been deleted on purpose");
    assert_true(has_no_pods(stage));
    const char *value = strstr(stage->run.errors, "adopts=") + strlen("adopts=");
    CLEANUP_FREE char *remedy = xasprintf("{'metadata':{'annotations':{'apps.neo.io/adopts':'%.*s'}}}",
                                          (int)strcspn(value, "`"), value);
    stage_write(stage, "PATCH", NEOSETS "/db", remedy);
    expect_run(stage, ADOPT, 0, "neoset/db adopted", NULL);
}

static void a_statefulset_that_changes_meanwhile_is_followed(void **state)
{
    struct stage *stage = *state;
    begin(stage);
    stage_write(stage, "PATCH", SETS "/db", "{'spec':{'minReadySeconds':1,'revisionHistoryLimit':4}}");
    start_controller(stage);
    expect_run(stage, ADOPT, 0, "NeoSet db updated to match a change of StatefulSet db", NULL);
    CLEANUP_JSON cJSON *neoset = stage_get(stage, NEOSETS "/db");
    assert_int_equal(json_int64_or(json_get(neoset, "spec"), "minReadySeconds", -1), 1);
    assert_int_equal(json_int64_or(json_get(neoset, "spec"), "revisionHistoryLimit", -1), 4);
}

/* --- patches -------------------------------------------------------------------------------------------- */

#define WITH_HOOK                                                                                            \
    " -p {\"spec\":{\"hooks\":{\"beforeUpdate\":{\"template\":{\"spec\":{\"containers\":[{\"name\":"         \
    "\"hook\",\"image\":\"hook:done\",\"args\":[\"hunter2\"]}]}}}}}}"
#define WITH_ANNOTATION " -p {\"spec\":{\"template\":{\"metadata\":{\"annotations\":{\"a\":\"b\"}}}}}"
#define WITH_TYPE(type) " -p {\"spec\":{\"updateStrategy\":{\"type\":\"" type "\"}}}"
#define PLAN "adopt statefulset/db --dry-run"

static void the_plan_says_whether_a_patch_starts_a_rollout(void **state)
{
    struct stage *stage = *state;
    expect_run(stage, PLAN WITH_HOOK, 0, "changes spec.hooks; starts no rollout\n", NULL);
    expect_run(stage, PLAN WITH_ANNOTATION, 0, "starts a rollout that recreates the pods: ", NULL);
    expect_run(stage, PLAN WITH_ANNOTATION WITH_TYPE("InPlace"), 0, "starts a rollout in place\n", NULL);
    expect_run(stage, PLAN WITH_ANNOTATION WITH_TYPE("OnDelete") WITH_HOOK, 0, "when you delete it\n",
               "has the update strategy OnDelete");
    expect_run(stage, PLAN WITH_HOOK " -o yaml", 0, "beforeUpdate:", NULL);
    expect_run(stage, ADOPT " -p {\"spec\":{\"replicas\":1}}", 2, "", "the patch changes spec.replicas");
    expect_run(stage, ADOPT " -p {\"spec\":{\"podManagementPolicy\":\"OrderedReady\"}}", 2, "",
               "the patch changes spec.podManagementPolicy");
    expect_run(stage, ADOPT " -p {\"spec\":{\"hoks\":{\"a\":1}}}", 2, "", "spec.hoks");
    expect_run(stage, ADOPT WITH_TYPE("Soon"), 2, "", "updateStrategy.type");
    expect_run(stage, BACK WITH_HOOK, 64, "", "--undo takes no patch");
    assert_null(stage_get(stage, NEOSETS "/db"));
}

static void a_patch_survives_an_interruption_and_stays_out_of_the_journal(void **state)
{
    struct stage *stage = *state;
    stage_end(&stage->controller);
    wait_for_old_pods();
    CLEANUP_FREE char *before = pods_text(stage, false);
    expect_timeout(stage, "adopt statefulset/db --yes" WITH_HOOK, UNSEEN, UNSEEN);
    expect_run(stage, ADOPT WITH_ANNOTATION, 2, "", "was begun without this patch");
    start_controller(stage);
    expect_run(stage, ADOPT, 0, "the same 3 pods, none restarted", NULL);
    CLEANUP_JSON cJSON *neoset = stage_get(stage, NEOSETS "/db");
    assert_non_null(json_path(neoset, "spec", "hooks", "beforeUpdate", "template", NULL));
    assert_null(json_path(neoset, "metadata", "annotations", "apps.neo.io/adoption-patches", NULL));
    expect_run(stage, ADOPT WITH_HOOK, 0, "adopted already", NULL);
    expect_run(stage, ADOPT WITH_ANNOTATION, 2, "", "kubectl patch neoset db");
    assert_pods(stage, before, "NeoSet");
    CLEANUP_FREE char *search = xasprintf("grep -q hunter2 '%s'*", stage->journal);
    assert_int_not_equal(system(search), 0);
}

static void a_patch_of_the_template_is_rolled_out_after_the_adoption(void **state)
{
    struct stage *stage = *state;
    wait_for_old_pods();
    CLEANUP_FREE char *before = pods_text(stage, false);
    expect_run(stage, ADOPT WITH_ANNOTATION WITH_TYPE("InPlace"), 0, "the same 3 pods, none restarted", NULL);
    wait_until(stage, "rolled", neoset_is_complete);
    CLEANUP_JSON cJSON *pod = stage_get(stage, PODS "/db-0");
    assert_string_equal(json_path_str(pod, "metadata", "annotations", "a", NULL), "b");
    assert_pods(stage, before, "NeoSet");
}

/* --- killed at each edge -------------------------------------------------------------------------------- */

struct edge_count {
    int died, lived;
};

/* Killed there, if it comes by; then run again, to the end. */
static void kill_and_go_on(struct stage *stage, const char *program, const char *words, const char *edge,
                           const char *kind, struct edge_count *count)
{
    CLEANUP_FREE char *crash = xasprintf("NEOSET_CRASH=%s:%s", edge, kind);
    stage->run.environment[3] = crash;
    stage_run(stage, program, words);
    bool died = stage->run.exit_code == -1;
    if (!died && stage->run.exit_code != 0)
        fail_msg("%s %s: exit %d: %s %s", edge, kind, stage->run.exit_code, stage->run.output,
                 stage->run.errors);
    if (died) {
        /* And once more, as soon as it looks at what it left. */
        CLEANUP_FREE char *again = xasprintf("NEOSET_CRASH=recover:%s", kind);
        stage->run.environment[3] = again;
        stage_run(stage, program, words);
    }
    stage->run.environment[3] = NULL;
    count->died += died;
    count->lived += !died;
    if (died && stage->run.exit_code != 0) {
        stage_run(stage, "neosetctl", words);
        if (stage->run.exit_code != 0)
            fail_msg("after %s %s: exit %d: %s %s", edge, kind, stage->run.exit_code, stage->run.output,
                     stage->run.errors);
    }
}

static void killed_at_any_edge_it_is_gone_on_with(void **state)
{
    static const char *const edges[] = {"intent-commit", "send", "answer", "outcome", "done"};
    static const char *const there[] = {"create-neoset", "create-revision", "orphan-delete", "patch"};
    static const char *const back[] = {"orphan-delete", "delete", "patch", "create-statefulset"};
    struct stage *stage = *state;
    CLEANUP_FREE char *program = crash_program();
    if (!program)
        skip();
    struct edge_count count = {0};
    wait_for_old_pods();
    CLEANUP_FREE char *before = pods_text(stage, false);
    for (size_t i = 0; i < ARRAY_SIZE(edges); i++) {
        for (size_t k = 0; k < ARRAY_SIZE(there); k++) {
            print_message("    %s: %s, %s\n", edges[i], there[k], back[k]);
            kill_and_go_on(stage, program, ADOPT, edges[i], there[k], &count);
            assert_pods(stage, before, "NeoSet");
            kill_and_go_on(stage, program, BACK, edges[i], back[k], &count);
            assert_pods(stage, before, "StatefulSet");
            assert_history(stage);
        }
    }
    print_message("    killed %d times, %d ran through\n", count.died, count.lived);
    assert_true(count.died >= (int)(ARRAY_SIZE(edges) * ARRAY_SIZE(there) * 2 * 9 / 10));
}

#define stage_test(function) cmocka_unit_test_setup_teardown(function, setup, stage_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        stage_test(orphans_are_protected_from_argo_cd_in_both_directions),
        cmocka_unit_test_setup_teardown(a_rejected_annotation_warns_and_the_other_pods_are_protected,
                                        setup_with_a_rejected_pod, stage_teardown),
        stage_test(a_statefulset_becomes_a_neoset_and_back_without_a_restart),
        stage_test(after_a_rollout_it_goes_back_with_the_new_template),
        stage_test(an_unfinished_rollout_is_refused_and_the_remedy_needs_no_controller),
        stage_test(without_a_controller_it_goes_back_and_does_what_was_left),
        stage_test(a_backup_from_before_a_rollout_is_not_restored),
        cmocka_unit_test_setup_teardown(a_resumed_undo_uses_the_clock_of_the_api_server,
                                        setup_with_server_an_hour_ahead, stage_teardown),
        stage_test(a_template_that_is_deployed_during_the_undo_is_rolled_out),
        stage_test(what_changed_since_goes_back_with_it),
        stage_test(a_statefulset_without_volumes_goes_there_and_back),
        stage_test(the_pvcs_are_protected_from_argo_cd_while_the_statefulset_exists),
        stage_test(only_the_sets_of_a_helm_release_are_protected_from_helm),
        stage_test(the_undo_of_an_unfinished_adoption_protects_from_helm_too),
        stage_test(what_cannot_be_carried_over_is_named_and_nothing_is_written),
        stage_test(wrong_words_name_the_right_ones),
        stage_test(who_gives_too_little_time_is_told_which_option_it_was),
        stage_test(without_a_controller_the_statefulset_keeps_its_pods),
        stage_test(an_unfinished_undo_is_resumed_as_an_undo),
        stage_test(who_asks_again_in_a_gap_is_told_where_it_stands_and_how_to_go_on),
        stage_test(what_still_names_the_statefulset_that_is_gone_names_it_no_more),
        stage_test(a_statefulset_that_goes_with_its_pods_is_an_alarm),
        stage_test(a_statefulset_that_changes_meanwhile_is_followed),
        stage_test(a_resume_starts_a_deleted_statefulset_only_on_request),
        stage_test(the_plan_says_whether_a_patch_starts_a_rollout),
        stage_test(a_patch_survives_an_interruption_and_stays_out_of_the_journal),
        stage_test(a_patch_of_the_template_is_rolled_out_after_the_adoption),
        stage_test(killed_at_any_edge_it_is_gone_on_with),
    };
    return run_side_by_side("adopt", tests, ARRAY_SIZE(tests));
}
