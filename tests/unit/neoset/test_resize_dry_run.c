/* SPDX-License-Identifier: Apache-2.0
 *
 * What the response to the dry run of a resize means for the pod. */
#include "neoset/controller/dry_runs.h"
#include "pool.h"

/* JSON is written with single quotes here. */
#define DB(limits) "{'name':'db','resources':{'requests':{'cpu':'1','memory':'1Gi'},'limits':{" limits "}}}"
#define OTHER(name, resources) "{'name':'" name "','resources':{" resources "}}"
#define POD(db, exporter, init)                                                                              \
    "{'metadata':{'name':'db-0'},'spec':{'containers':[" DB(db) "," OTHER(                                   \
        "exporter", exporter) "],"                                                                           \
                              "'initContainers':[" OTHER("chown", init) "]}}"
#define DEFAULTS "'requests':{'cpu':'100m'}"
#define FORBIDDEN "pods \"db-0\" is forbidden: "

static cJSON *parse(const char *text)
{
    CLEANUP_FREE char *json = xstrdup(text);
    for (char *quote = json; (quote = strchr(quote, '\'')) != NULL;)
        *quote = '"';
    cJSON *tree = NULL;
    assert_int_equal(json_parse(json, strlen(json), &tree, NULL), 0);
    return tree;
}

/* The memory limit of db is to rise from 1Gi to 2Gi. */
static enum admission_state result_of(const struct kube_answer *response)
{
    CLEANUP_JSON cJSON *object = parse(POD("'memory':'1Gi'", "", "")), *responses = json_new_array();
    struct cached_pod *pod = cached_pod_make(pool, object);
    struct admission_check check = {
        .kind = ADMISSION_RESIZE,
        .bodies = parse("[{'spec':{'containers':[{'name':'db','resources':{'limits':{'memory':'2Gi'}}}]}}]"),
        .resources = xstrdup(pod->resources)};
    enum admission_state result = dry_run_note_check(NULL, &check, responses, response, 0);
    admission_check_done(&check);
    cached_pod_free(pod);
    return result;
}

static enum admission_state admitted_as(const char *pod)
{
    CLEANUP_JSON cJSON *body = parse(pod);
    return result_of(&(struct kube_answer){.outcome = KUBE_OK, .http = 200, .body = body, .message = ""});
}

static enum admission_state forbidden_with(const char *message)
{
    return result_of(&(struct kube_answer){.outcome = KUBE_REFUSED, .http = 403, .message = message});
}

static void every_container_is_compared(void **state)
{
    (void)state;
    assert_int_equal(admitted_as(POD("'memory':'2Gi'", "", "")), ADMISSION_SAME);
    assert_int_equal(admitted_as(POD("'memory':'3Gi'", "", "")), ADMISSION_DIFFERS);
    assert_int_equal(admitted_as(POD("'memory':'2Gi','cpu':'2'", "", "")), ADMISSION_DIFFERS);
    assert_int_equal(admitted_as(POD("'memory':'2Gi'", DEFAULTS, "")), ADMISSION_DIFFERS);
    assert_int_equal(admitted_as(POD("'memory':'2Gi'", "", DEFAULTS)), ADMISSION_DIFFERS);
}

static void a_plugin_that_is_not_ready_is_asked_again(void **state)
{
    (void)state;
    assert_int_equal(forbidden_with(FORBIDDEN "node \"node-1\" not found"), ADMISSION_FAILING);
    assert_int_equal(forbidden_with(FORBIDDEN "failed to get node \"node-1\": timeout"), ADMISSION_FAILING);
    assert_int_equal(forbidden_with(FORBIDDEN "not yet ready to handle request"), ADMISSION_FAILING);
}

static void a_lasting_rejection_is_final(void **state)
{
    (void)state;
    assert_int_equal(forbidden_with(FORBIDDEN "node didn't have enough allocatable resources: memory"),
                     ADMISSION_INVALID);
    assert_int_equal(forbidden_with(FORBIDDEN "User \"c\" cannot patch resource \"pods/resize\""),
                     ADMISSION_INVALID);
    assert_int_equal(forbidden_with(FORBIDDEN "exceeded quota: q"), ADMISSION_REJECTED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_container_is_compared),
        cmocka_unit_test(a_plugin_that_is_not_ready_is_asked_again),
        cmocka_unit_test(a_lasting_rejection_is_final),
    };
    return cmocka_run_group_tests_name("resize dry run", tests, make_pool, free_pool);
}
