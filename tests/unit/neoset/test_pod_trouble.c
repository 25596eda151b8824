/* SPDX-License-Identifier: Apache-2.0
 *
 * Which pod states are trouble, and how often the journal records one. */
#include "control/trouble.h"
#include "neoset/model/cache/object.h"

#include "../../lib/journal_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* In status, ' stands for ". */
static struct cached_pod *pod_with(struct intern *pool, const char *status)
{
    CLEANUP_FREE char *text = xasprintf("{'metadata':{'name':'db-0','generation':2},'spec':{'containers':[{"
                                        "'name':'db'}],'initContainers':[{'name':'init'}]},'status':{%s}}",
                                        status);
    for (char *quote = strchr(text, '\''); quote; quote = strchr(quote, '\''))
        *quote = '"';
    CLEANUP_JSON cJSON *object = NULL;
    assert_int_equal(json_parse(text, strlen(text), &object, NULL), 0);
    return cached_pod_make(pool, object);
}

static void assert_trouble(const char *status, const char *expected)
{
    struct intern *pool = intern_make();
    struct cached_pod *pod = pod_with(pool, status);
    const struct pod_trouble *trouble = pod->trouble;
    CLEANUP_FREE char *found = trouble
                                   ? xasprintf("%s %s %d", trouble->container ? trouble->container : "pod",
                                               trouble->reason, trouble->exit_code)
                                   : xstrdup("");
    assert_string_equal(found, expected);
    cached_pod_free(pod);
    intern_free(pool);
}

#define MAIN(state) "'containerStatuses':[{'name':'db','state':" state "}]"
#define INIT(state) "'initContainerStatuses':[{'name':'init','state':" state "}]"
#define RESTARTED_AFTER(time)                                                                                \
    "'conditions':[{'type':'Ready','status':'False','lastTransitionTime':'2026-01-01T12:00:01Z'}]," MAIN(    \
        "{'running':{}},'lastState':{'terminated':{'reason':'OOMKilled','exitCode':137,'finishedAt':'2026-"  \
        "01-01T" time "Z'}}")

static void failures_are_trouble(void **state)
{
    (void)state;
    assert_trouble(MAIN("{'terminated':{'reason':'Completed','exitCode':0}}"), "db Completed 0");
    assert_trouble(MAIN("{'waiting':{'reason':'CreateContainerConfigError'}}"),
                   "db CreateContainerConfigError 0");
    assert_trouble(INIT("{'terminated':{'exitCode':2,'message':'password=x'}}"), "init Error 2");
    assert_trouble(RESTARTED_AFTER("12:00:00"), "db OOMKilled 137");
    assert_trouble("'reason':'Evicted'", "pod Evicted 0");
    assert_trouble("'conditions':[{'type':'PodScheduled','reason':'Unschedulable'}]", "pod Unschedulable 0");
    assert_trouble(
        "'conditions':[{'type':'DisruptionTarget','status':'True','reason':'PreemptionByScheduler'}]",
        "pod PreemptionByScheduler 0");
}

static void starts_and_old_failures_are_not(void **state)
{
    (void)state;
    assert_trouble(MAIN("{'waiting':{'reason':'ContainerCreating'}}"), "");
    assert_trouble(INIT("{'terminated':{'reason':'Completed','exitCode':0}}"), "");
    assert_trouble(RESTARTED_AFTER("11:00:00"), "");
    assert_trouble("'observedGeneration':1," MAIN("{'waiting':{'reason':'ErrImagePull'}}"), "");
}

#define WAITS_AFTER_EXIT(reason, message)                                                                    \
    MAIN("{'waiting':{'reason':'" reason "','message':'" message "'}},"                                      \
         "'lastState':{'terminated':{'exitCode':3}}")

static void assert_detail(const char *status, const char *expected)
{
    struct intern *pool = intern_make();
    struct cached_pod *pod = pod_with(pool, status);
    assert_string_equal(pod->containers[0].trouble, expected);
    cached_pod_free(pod);
    intern_free(pool);
}

static void a_failed_pull_does_not_quote_the_previous_exit(void **state)
{
    (void)state;
    assert_detail(WAITS_AFTER_EXIT("ErrImagePull", "dial tcp: connection refused"), "connection refused");
    assert_detail(WAITS_AFTER_EXIT("CrashLoopBackOff", "back-off 40s"), "exit code 3; back-off 40s");
}

static void records_are_limited_and_hold_no_free_text(void **state)
{
    (void)state;
    struct journal_fixture files;
    journal_fixture_setup(&files);
    struct journal *journal = NULL;
    const struct journal_options options = {.path = files.path, .identity = "test", .version = "test"};
    assert_int_equal(journal_open(files.env, &options, &journal, NULL), 0);
    struct trouble_log *log = trouble_log_make(journal);
    struct trouble trouble = {
        .object = "Pod", .name = "db-0", .owner = "NeoSet/db", .reason = "password=x", .has_exit_code = true};
    for (int i = 0; i < 100; i++) {
        trouble.exit_code = i / 2;
        trouble_record(log, &trouble);
    }
    trouble.scope = "another update";
    trouble_record(log, &trouble);
    trouble_forget(log, "Pod", NULL, "db-0");
    trouble_record(log, &trouble);
    trouble_log_free(log);
    journal_close(journal, "done");
    assert_string_equal(journal_fixture_sql(files.path,
                                            "SELECT group_concat(detail ->> 'exit_code') FROM entry"
                                            " WHERE reason = 'Unknown' AND detail NOT LIKE '%pass%'"),
                        "0,1,2,3,4,5,6,7,49,49");
    journal_fixture_teardown(&files);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(failures_are_trouble),
        cmocka_unit_test(starts_and_old_failures_are_not),
        cmocka_unit_test(a_failed_pull_does_not_quote_the_previous_exit),
        cmocka_unit_test(records_are_limited_and_hold_no_free_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
