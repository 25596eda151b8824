/* SPDX-License-Identifier: Apache-2.0
 *
 * `neosetctl replace` with the real programs. ../ctl/test_replace.c has the tables of what it deletes. */
#include "set_stage.h"

#define NEOSETS "/apis/apps.neo.io/v1alpha1/namespaces/default/neosets"
#define CLAIMS "/api/v1/namespaces/default/persistentvolumeclaims"
#define CLASSES "/apis/storage.k8s.io/v1/storageclasses"
#define TEMPLATE(name)                                                                                       \
    "{'metadata':{'name':'" name "'},'spec':{'storageClassName':'std','accessModes':['ReadWriteOnce'],"      \
    "'resources':{'requests':{'storage':'1Gi'}}}}"
#define REPLACE "replace db-1 --yes --timeout 5m"
#define ALL_OF_IT "db-1 data-db-1 log-db-1 "

static bool is_available(const struct stage *stage)
{
    return status_is(stage, NEOSETS "/db", "availableReplicas", 2);
}

static void start_controller(struct stage *stage)
{
    CLEANUP_FREE char *journal = xasprintf("%s/controller.db", stage->folder);
    CLEANUP_CLOSE int log = open("/dev/null", O_WRONLY | O_CLOEXEC);
    stage->controller =
        stage_spawn((const char *const[]){"neoset-controller", "--kubeconfig", stage->kubeconfig, "--journal",
                                          journal, "--no-lease", "--listen", "none", NULL},
                    log, log);
}

/* "UID" or "UID terminating" by the name of each pod and PVC. */
static cJSON *identities(const struct stage *stage)
{
    static const char *const paths[] = {PODS, CLAIMS};
    cJSON *all = json_new_object();
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
        CLEANUP_JSON cJSON *list = stage_get(stage, paths[i]);
        const cJSON *object = NULL;
        cJSON_ArrayForEach (object, json_get(list, "items")) {
            const cJSON *metadata = json_get(object, "metadata");
            CLEANUP_FREE char *text =
                xasprintf("%s%s", json_str(metadata, "uid"),
                          json_str(metadata, "deletionTimestamp") ? " terminating" : "");
            json_add_str(all, json_str(metadata, "name"), text);
        }
    }
    return all;
}

static void assert_deleted(const struct stage *stage, const cJSON *before, const char *names)
{
    CLEANUP_JSON cJSON *now = identities(stage);
    CLEANUP_BUF struct buf deleted = BUF_INIT(SIZE_MAX);
    const cJSON *object = NULL;
    cJSON_ArrayForEach (object, before)
        if (!str_equal(object->valuestring, json_str(now, object->string)))
            buf_addf(&deleted, "%s ", object->string);
    assert_string_equal(buf_text(&deleted), names);
}

static void create_class(const struct stage *stage, const char *provisioner)
{
    CLEANUP_FREE char *body = xasprintf("{'metadata':{'name':'std'},'provisioner':'%s'}", provisioner);
    stage_write(stage, "POST", CLASSES, body);
}

/* Two available pods with two PVCs each. Returns their identities. */
static cJSON *start(struct stage *stage, const char *faults)
{
    stage_serve(stage, (const char *const[]){"--crd", "deploy/crd.yaml", "--kubelet", "ok", "--volumes",
                                             faults ? "--faults" : NULL, faults, NULL});
    create_class(stage, "x");
    stage_write(stage, "POST", NEOSETS,
                "{'apiVersion':'apps.neo.io/v1alpha1','kind':'NeoSet','metadata':{'name':'db'},'spec':{"
                "'replicas':2,'podManagementPolicy':'Parallel','selector':{'matchLabels':{'app':'db'}},"
                "'template':{'metadata':{'labels':{'app':'db'}},'spec':{'containers':[{'name':'db',"
                "'image':'db:1'}]}},'volumeClaimTemplates':[" TEMPLATE("data") "," TEMPLATE("log") "]}}");
    start_controller(stage);
    wait_until(stage, "both pods are available", is_available);
    return identities(stage);
}

static void only_the_pod_and_its_pvcs_are_deleted(void **state)
{
    struct stage *stage = *state;
    CLEANUP_JSON cJSON *before = start(stage, NULL);
    expect_run(stage, REPLACE, 0, "db-1 is available with new PVCs", NULL);
    expect_said(stage, "persistentvolumeclaim/log-db-1 deleted\npod/db-1 evicted\n");
    assert_deleted(stage, before, ALL_OF_IT);
    expect_run(stage, "continue", 0, "", "no unfinished operations");
}

/* The command stops between the two PVCs. */
static cJSON *start_half_done(struct stage *stage)
{
    cJSON *before = start(stage, "403,verb=delete,resource=persistentvolumeclaims,name=log-db-1");
    expect_run(stage, REPLACE, 1, "data-db-1 deleted", "A PVC of db-1 is already deleted");
    assert_deleted(stage, before, "data-db-1 ");
    return before;
}

static void a_rerun_checks_again_and_finishes(void **state)
{
    struct stage *stage = *state;
    CLEANUP_JSON cJSON *before = start_half_done(stage);
    expect_run(stage, "continue --dry-run", 0, "neosetctl replace db-1 -n default", NULL);
    stage_write(stage, "PATCH", CLAIMS "/log-db-1", "{'metadata':{'labels':{'app':'web'}}}");
    expect_run(stage, REPLACE, 2, NULL, "lacks the NeoSet's labels");
    assert_deleted(stage, before, "data-db-1 ");
    stage_write(stage, "PATCH", CLAIMS "/log-db-1", "{'metadata':{'labels':{'app':'db'}}}");
    expect_run(stage, REPLACE, 0, "which is terminating already", NULL);
    assert_deleted(stage, before, ALL_OF_IT);
}

#define stage_test(function) cmocka_unit_test_setup_teardown(function, stage_setup, stage_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        stage_test(only_the_pod_and_its_pvcs_are_deleted),
        stage_test(a_rerun_checks_again_and_finishes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
