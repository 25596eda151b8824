/* SPDX-License-Identifier: Apache-2.0
 *
 * Rejections by the admission plugins that are off in tests/e2e/plan-prerequisites, and the objects that may
 * lift them. */
#include "ctl/plan/internal.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define NO_ACCOUNT "error looking up service account shop/db: serviceaccount \"db\" not found"
#define NO_SECRET "is not allowed because service account db does not reference that secret"
#define OTHER_NODES "pod node label selector conflicts with its namespace node label selector"
#define WEBHOOK "admission webhook \"pods.example.com\" denied the request"

static const struct {
    const char *message, *kind, *namespace, *name;
    enum apply_result result;
    bool may_lift;
} rows[] = {
    {NO_ACCOUNT, "ServiceAccount", "shop", "db", APPLY_CREATED, true},
    {NO_ACCOUNT, "ServiceAccount", "shop", "d", APPLY_CREATED, false},
    {NO_ACCOUNT, "ServiceAccount", "test", "db", APPLY_CREATED, false},
    {NO_ACCOUNT, "ServiceAccount", "shop", "db", APPLY_REFUSED, false},
    {NO_ACCOUNT, "Service", "shop", "db", APPLY_CREATED, false},
    {NO_SECRET, "ServiceAccount", "shop", "db", APPLY_CHANGED, true},
    {NO_SECRET, "ServiceAccount", "shop", "db", APPLY_UNCHANGED, false},
    {OTHER_NODES, "Namespace", NULL, "shop", APPLY_CHANGED, true},
    {OTHER_NODES, "Namespace", NULL, "test", APPLY_CHANGED, false},
    {WEBHOOK, "Namespace", NULL, "shop", APPLY_CHANGED, true},
    {WEBHOOK, "ValidatingWebhookConfiguration", NULL, "pods", APPLY_CHANGED, true},
    {WEBHOOK, "ValidatingWebhookConfiguration", NULL, "pods", APPLY_CREATED, false},
};

static cJSON *make_object(const char *kind, const char *name)
{
    cJSON *object = json_new_object();
    json_add_str(object, "apiVersion", "v1");
    json_add_str(object, "kind", kind);
    json_add_str(json_add_object(object, "metadata"), "name", name);
    return object;
}

static void only_a_related_change_may_lift_a_rejection(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_JSON cJSON *pod = make_object("Pod", "db"), *other = make_object(rows[i].kind, rows[i].name);
        struct manifest manifests[] = {{.object = pod}, {.object = other}};
        struct apply_item items[] = {{.manifest = &manifests[0], .namespace = "shop", .name = "db"},
                                     {.manifest = &manifests[1],
                                      .namespace = rows[i].namespace,
                                      .name = rows[i].name,
                                      .result = rows[i].result}};
        struct apply apply = {.items = items, .count = ARRAY_SIZE(items)};
        struct plan_shared shared = {.apply = &apply};
        struct rejection rejection = {.item = &items[0], .resource = KUBE_POD, .message = rows[i].message};
        bool may_lift = plan_awaits_prerequisite(&shared, &rejection);
        other_tools_done(&shared.tools);
        if (may_lift != rows[i].may_lift)
            fail_msg("row %zu: %d", i, may_lift);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_related_change_may_lift_a_rejection)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
