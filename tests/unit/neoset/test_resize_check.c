/* SPDX-License-Identifier: Apache-2.0
 *
 * Resizes that a kubelet has finished, although it does not report the values of the spec. */
#include "neoset/model/rules/resize.h"
#include "pool.h"

/* A pod whose container went from 100m and 1Gi to 200m and 1.2Gi. */
static struct resize_progress check(const char *reported_cpu, const char *reported_memory,
                                    const char *conditions)
{
    CLEANUP_FREE char *text = xasprintf(
        "{'metadata':{'name':'db-0','generation':2,'annotations':{'" NEOSET_STATE_ANNOTATION "':"
        "'{\\'target\\':\\'r\\',\\'announced\\':true,\\'resize\\':{\\'db\\':{\\'containerID\\':\\'c\\',"
        "\\'from\\':{\\'limits\\':{\\'cpu\\':\\'100m\\',\\'memory\\':\\'1Gi\\'}},"
        "\\'to\\':{\\'limits\\':{\\'cpu\\':\\'200m\\',\\'memory\\':\\'1.2Gi\\'}}}}}'}},"
        "'spec':{'containers':[{'name':'db','resources':{'requests':{'cpu':'200m','memory':'1288490188800m'},"
        "'limits':{'cpu':'200m','memory':'1288490188800m'}}}]},"
        "'status':{'observedGeneration':2,'conditions':[%s],'containerStatuses':[{'name':'db','containerID':'"
        "c',"
        "'state':{'running':{}},'resources':{'requests':{'cpu':'200m','memory':'1288490188800m'},"
        "'limits':{'cpu':'%s','memory':'%s'}}}]}}",
        conditions, reported_cpu, reported_memory);
    for (char *quote = text; (quote = strchr(quote, '\'')) != NULL;)
        *quote = '"';
    CLEANUP_JSON cJSON *object = NULL;
    assert_int_equal(json_parse(text, strlen(text), &object, NULL), 0);
    struct cached_pod *pod = cached_pod_make(pool, object);
    struct resize_progress progress = resize_check(pod, NULL, 0);
    cached_pod_free(pod);
    return progress;
}

static void memory_is_compared_in_whole_bytes(void **state)
{
    (void)state;
    assert_int_equal(check("200m", "1288490189", "").state, RESIZE_VERIFIED);
    assert_int_equal(check("200m", "1288490190", "").state, RESIZE_PENDING);
    assert_int_equal(check("200m", "1Gi", "").state, RESIZE_PENDING);
}

static void an_old_cpu_limit_is_excused_only_if_nothing_else_is_left(void **state)
{
    (void)state;
    assert_true(check("100m", "1288490189", "").lacks_only_cpu_limit);
    assert_true(
        check("100m", "1288490189", "{'type':'PodResizeInProgress','status':'True'}").lacks_only_cpu_limit);
    assert_false(check("100m", "1Gi", "").lacks_only_cpu_limit);
    assert_false(
        check("100m", "1288490189", "{'type':'PodResizeInProgress','status':'True','reason':'Error'}")
            .lacks_only_cpu_limit);
    assert_false(
        check("100m", "1288490189", "{'type':'PodResizePending','status':'True'}").lacks_only_cpu_limit);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(memory_is_compared_in_whole_bytes),
        cmocka_unit_test(an_old_cpu_limit_is_excused_only_if_nothing_else_is_left),
    };
    return cmocka_run_group_tests_name("resize check", tests, make_pool, free_pool);
}
