/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/plan/hook.h"

#include "base/time_text.h"
#include "gitlab/release/names.h"
#include "gitlab/release/plan/spec.h"
#include "kube/status.h"

#include <inttypes.h>
#include <strings.h>

#define HOOK_TIMEOUT_US (600 * US_PER_S)
#define RETRY_FIRST_US (30 * US_PER_S)
#define RETRY_LAST_US (600 * US_PER_S)

bool hook_list_has(const char *list, const char *word)
{
    static const char separators[] = ", \t\r\n";
    while (list && *list) {
        list += strspn(list, separators);
        size_t length = strcspn(list, separators);
        if (length == strlen(word) && strncasecmp(list, word, length) == 0)
            return true;
        list += length;
    }
    return false;
}

struct ranked_hook {
    struct release_object *hook;
    long weight;
    size_t position;
};

static long weight_of(const struct release_object *hook)
{
    CLEANUP_JSON cJSON *tree = release_object_tree(hook);
    char *end = NULL;
    long weight = strtol(kube_object_annotation(tree, "helm.sh/hook-weight") ?: "", &end, 10);
    return *end ? 0 : weight;
}

static int compare_hooks(const void *one, const void *other)
{
    const struct ranked_hook *a = one, *b = other;
    return COMPARE(a->weight, b->weight) ?: strcmp(a->hook->name, b->hook->name) ?: COMPARE(a->position, b->position);
}

void hook_sort(struct release_object **hooks, size_t count)
{
    CLEANUP_FREE struct ranked_hook *ranked = xcalloc(count + 1, sizeof(*ranked));
    for (size_t i = 0; i < count; i++)
        ranked[i] = (struct ranked_hook){hooks[i], weight_of(hooks[i]), i};
    qsort(ranked, count, sizeof(*ranked), compare_hooks);
    for (size_t i = 0; i < count; i++)
        hooks[i] = ranked[i].hook;
}

bool hook_has_delete_policy(const struct release_object *hook, const char *policy)
{
    CLEANUP_JSON cJSON *tree = release_object_tree(hook);
    const char *list = kube_object_annotation(tree, "helm.sh/hook-delete-policy");
    return hook_list_has(list ?: "before-hook-creation", policy);
}

bool hook_is_awaited(enum kube_resource resource)
{
    return resource == KUBE_JOB || resource == KUBE_POD;
}

/* Success comes first: a hook that finished while the controller was down has not timed out. */
enum hook_result hook_result(enum kube_resource resource, const cJSON *live, int64_t wall_us)
{
    const char *phase = json_str(live, "status", "phase");
    if (!hook_is_awaited(resource) || kube_object_condition_is_true(live, "Complete") ||
        str_equal(phase, "Succeeded"))
        return HOOK_SUCCEEDED;
    if (kube_object_condition_is_true(live, "Failed") || str_equal(phase, "Failed"))
        return HOOK_FAILED;
    if (kube_object_is_deleting(live))
        return HOOK_DELETED;
    return wall_us - kube_object_created_us(live) >= HOOK_TIMEOUT_US ? HOOK_TIMED_OUT : HOOK_RUNNING;
}

static int64_t retry_time(const cJSON *hooks, int64_t attempt)
{
    int64_t failed_us = 0;
    if (!kube_read_time(hooks, "failedAt", &failed_us))
        return 0;
    int64_t delay_us = RETRY_FIRST_US;
    for (int64_t i = 1; i < attempt && delay_us < RETRY_LAST_US; i++)
        delay_us *= 2;
    return failed_us + MIN(delay_us, RETRY_LAST_US);
}

struct hook_run hook_run_read(const cJSON *core, const char *version)
{
    const cJSON *hooks = json_get(core, "status", "hooks");
    struct hook_run run = {.state = HOOK_RUN_DUE};
    if (json_int64_or(hooks, "generation", -1) != spec_generation(core) ||
        !str_equal(json_str(hooks, "version"), version))
        return run;
    const char *state = json_str(hooks, "state");
    run.attempt = json_int64_or(hooks, "attempt", 1);
    run.completed = (size_t)MAX(json_int64_or(hooks, "completed", 0), 0);
    run.state = str_equal(state, "Succeeded") ? HOOK_RUN_SUCCEEDED : HOOK_RUN_RUNNING;
    if (str_equal(state, "Failed")) {
        run.state = HOOK_RUN_FAILED;
        run.retry_wall_us = retry_time(hooks, run.attempt);
    }
    return run;
}

char *hook_run_mark(const cJSON *core, size_t index)
{
    const cJSON *hooks = json_get(core, "status", "hooks");
    const char *version = json_str(hooks, "version");
    return xasprintf("uid=%s,generation=%" PRId64 ",version=%s,attempt=%" PRId64 ",hook=%zu",
                     kube_object_uid(core), json_int64_or(hooks, "generation", 0), version ?: "",
                     json_int64_or(hooks, "attempt", 1), index);
}

cJSON *hook_body(const struct release_object *hook, const char *mark)
{
    cJSON *body = release_object_tree(hook);
    cJSON *metadata = json_get(body, "metadata");
    json_set_str(json_ensure_object(metadata, "annotations"), RELEASE_HOOK_RUN_ANNOTATION, mark);
    if (hook_is_awaited(hook->ref.resource)) {
        if (!cJSON_IsArray(json_get(metadata, "finalizers")))
            json_set_item(metadata, "finalizers", json_new_array());
        strings_add_once(json_get(metadata, "finalizers"), RELEASE_HOOK_FINALIZER);
    }
    return body;
}
