/* SPDX-License-Identifier: Apache-2.0
 *
 * What is checked before a running pod is taken down. */
#include "fake_set.h"

#include "neoset/model/bodies/body.h"
#include "neoset/model/bodies/prefetch_pod.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct fake *make_running(void)
{
    struct fake *fake = fake_make(2, "db:1");
    fake->node = "node-a";
    fake_edit(fake, "\"Recreate\"", "updateStrategy", "type", NULL);
    fake_run(fake, 15);
    assert_int_equal(fake_number(fake, "availableReplicas"), 2);
    return fake;
}

static const char *prefetch_name(const struct fake *fake)
{
    assert_int_equal(cJSON_GetArraySize(fake->prefetches), 1);
    return json_path_str(fake->prefetches->child, "metadata", "name", NULL);
}

static void a_missing_init_image_deletes_no_pod(void **state)
{
    (void)state;
    CLEANUP_FAKE struct fake *fake = make_running();
    fake_edit(fake, "[{\"name\":\"init\",\"image\":\"init:none\"}]", "template", "spec", "initContainers",
              NULL);
    fake_run(fake, 30);
    CLEANUP_FREE char *first = xstrdup(prefetch_name(fake));
    assert_int_equal(cJSON_GetArraySize(json_path(fake->prefetches->child, "spec", "containers", NULL)), 1);

    /* New credentials are tried at once, on every image. */
    fake_edit(fake, "[{\"name\":\"login\"}]", "template", "spec", "imagePullSecrets", NULL);
    fake_run(fake, 5);
    assert_string_not_equal(prefetch_name(fake), first);
    assert_int_equal(cJSON_GetArraySize(json_path(fake->prefetches->child, "spec", "containers", NULL)), 2);
    assert_int_equal(fake->counts.deletes, 0);
}

static void a_rejection_after_the_canary_deletes_no_more_pods(void **state)
{
    (void)state;
    CLEANUP_FAKE struct fake *fake = make_running();
    fake_set_fence(fake, 1);
    fake_set_image(fake, "db:2");
    fake_run(fake, 40);
    fake->probe_refused = true;
    fake_set_fence(fake, 0);
    for (int i = 0; i < 40; i++) {
        if (i == 20)
            fake_restart(fake);
        fake_run(fake, 1);
        assert_string_equal(fake_text(fake, "phase"), "Failed");
    }
    assert_int_equal(fake->counts.deletes, 1);
    fake->probe_refused = false;
    assert_true(fake_run_until(fake, "Completed", 60));
}

static void assert_json(const cJSON *tree, const char *expected)
{
    CLEANUP_FREE char *text = json_print_sorted(tree);
    assert_string_equal(text, expected);
}

static void the_fallback_prefetch_pod_resembles_the_workload_but_is_not_selected(void **state)
{
    (void)state;
    CLEANUP_FAKE struct fake *fake = fake_make(1, "db:1");
    CLEANUP_JSON cJSON *template = body_parse(
        "{\"metadata\":{\"labels\":{\"app\":\"db\",\"team\":\"a\"}},\"spec\":{\"runtimeClassName\":\"kata\","
        "\"securityContext\":{\"runAsUser\":999},\"containers\":[{\"name\":\"main\","
        "\"resources\":{\"limits\":{\"memory\":\"1Gi\",\"example.com/gpu\":1}}}]}}");
    struct cached_set *set = cached_set_make(fake->pool, fake->set);
    CLEANUP_JSON cJSON *pod =
        prefetch_pod(set, template, "p", &(struct cached_pod){.node = "n"},
                     &(struct prefetch_image){"main", "db:2", PULL_UNSAID}, 1, PREFETCH_FULL);
    cached_set_free(set);
    const cJSON *spec = json_get(pod, "spec");
    assert_json(json_path(pod, "metadata", "labels", NULL),
                "{\"app\":\"neoset-prefetch\",\"apps.neo.io/prefetch-for\":\"db\",\"team\":\"a\"}");
    assert_json(json_get(spec, "securityContext"), "{\"runAsUser\":999}");
    assert_json(json_path(json_get(spec, "containers")->child, "resources", "limits", NULL),
                "{\"memory\":\"1Gi\"}");
    assert_string_equal(json_str(spec, "runtimeClassName"), "kata");
    assert_null(json_get(spec, "tolerations"));
}

static void a_prefetch_pod_has_no_class_that_preempts(void **state)
{
    (void)state;
    static const char *const classes[][2] = {
        {"fast", "fast"}, {"system-cluster-critical", NULL}, {"system-node-critical", NULL}};
    CLEANUP_FAKE struct fake *fake = fake_make(1, "db:1");
    struct cached_set *set = cached_set_make(fake->pool, fake->set);
    for (size_t i = 0; i < ARRAY_SIZE(classes); i++) {
        CLEANUP_JSON cJSON *template = json_new_object();
        json_add_str(json_add_object(template, "spec"), "priorityClassName", classes[i][0]);
        for (enum prefetch_form form = 0; form < PREFETCH_FORM_COUNT; form++) {
            CLEANUP_JSON cJSON *pod =
                prefetch_pod(set, template, "p", &(struct cached_pod){.node = "n"},
                             &(struct prefetch_image){"main", "db:2", PULL_UNSAID}, 1, form);
            assert_true(str_equal(json_path_str(pod, "spec", "priorityClassName", NULL), classes[i][1]));
        }
    }
    cached_set_free(set);
}

static void a_failed_prefetch_names_the_way_to_other_nodes(void **state)
{
    (void)state;
    CLEANUP_FAKE struct fake *fake = make_running();
    fake_set_image(fake, "db:none");
    fake_run(fake, 20);
    fake->wait_expired = "prefetch";
    fake_run(fake, 2);
    assert_non_null(strstr(fake_text(fake, "message"), "prefetch to Never"));
    assert_int_equal(fake->counts.deletes, 0);
    fake_edit(fake, "\"Never\"", "updateStrategy", "inPlaceUpdateStrategy", "prefetch", NULL);
    fake_run(fake, 5);
    assert_int_equal(fake->counts.deletes, 1);
}

#define CPU(amount) "{\"requests\":{\"cpu\":\"" amount "\"},\"limits\":{\"cpu\":\"" amount "\"}}"
#define CONTAINERS(cpu) "[{\"name\":\"main\",\"image\":\"db:1\",\"resources\":" CPU(cpu) "}]"

static void a_resize_beyond_a_quota_fails_the_rollout_and_touches_no_pod(void **state)
{
    (void)state;
    CLEANUP_FAKE struct fake *fake = fake_make(1, "db:1");
    fake_edit(fake, "[\"cpu\"]", "updateStrategy", "inPlaceUpdateStrategy", "resize", NULL);
    fake_edit(fake, CONTAINERS("1"), "template", "spec", "containers", NULL);
    fake_run(fake, 15);
    cJSON *pod = fake_pod(fake, "db-0");
    json_set_item(json_path(pod, "status", "containerStatuses", NULL)->child, "resources",
                  body_parse(CPU("1")));
    CLEANUP_JSON cJSON *before = json_copy(pod);
    fake_edit(fake, CONTAINERS("2"), "template", "spec", "containers", NULL);
    for (int turn = 0; turn < 10; turn++) {
        CLEANUP_FREE char *key = xasprintf("resize/%s/%s", json_path_str(before, "metadata", "uid", NULL),
                                           fake_text(fake, "updateRevisionName"));
        neoset_note_admission(fake->memory, key,
                              (struct admission){.state = ADMISSION_REJECTED,
                                                 .detail = "exceeded quota: q",
                                                 .since_boot_us = fake->boot_us});
        fake_turn(fake);
    }
    assert_string_equal(fake_text(fake, "phase"), "Failed");
    assert_non_null(strstr(fake_text(fake, "message"), "db-0 is not resized"));
    assert_true(json_equal(fake_pod(fake, "db-0"), before));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_missing_init_image_deletes_no_pod),
        cmocka_unit_test(a_rejection_after_the_canary_deletes_no_more_pods),
        cmocka_unit_test(the_fallback_prefetch_pod_resembles_the_workload_but_is_not_selected),
        cmocka_unit_test(a_prefetch_pod_has_no_class_that_preempts),
        cmocka_unit_test(a_failed_prefetch_names_the_way_to_other_nodes),
        cmocka_unit_test(a_resize_beyond_a_quota_fails_the_rollout_and_touches_no_pod),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
