/* SPDX-License-Identifier: Apache-2.0 */
#include "release/plan/conditions.h"

#include "base/time_text.h"
#include "base/utf8.h"
#include "kube/object.h"

enum { MESSAGE_MAX = 4096 };

/* The server would replace invalid UTF-8, and the status would then never equal what we sent. */
static char *bounded_message(const char *message)
{
    struct buf text = BUF_INIT(MESSAGE_MAX);
    for (size_t at = 0, end = strlen(message); at < end && !text.overflowed;) {
        size_t length = utf8_sequence_length(message + at, end - at);
        buf_add(&text, length ? message + at : "?", MAX(length, 1));
        at += MAX(length, 1);
    }
    return buf_take(&text);
}

void release_condition_add(cJSON *found, const char *type, bool is_true, const char *reason,
                           const char *message, int64_t generation)
{
    if (json_get(found, type))
        return;
    CLEANUP_FREE char *bounded = bounded_message(message);
    cJSON *condition = json_add_object(found, type);
    json_add_str(condition, "type", type);
    json_add_str(condition, "status", is_true ? "True" : "False");
    json_add_str(condition, "reason", reason);
    json_add_str(condition, "message", bounded);
    json_add_int64(condition, "observedGeneration", generation);
}

cJSON *release_conditions_merge(const cJSON *core, const cJSON *found, int64_t wall_us)
{
    static const char *const types[] = {INITIALIZED, AVAILABLE, PROGRESSING, UPGRADEABLE, VERSIONS_LISTED};
    char now[TIME_TEXT_SIZE];
    time_format_seconds(wall_us, now);
    cJSON *conditions = json_new_array();
    for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
        const cJSON *old = kube_object_condition(core, types[i]), *fresh = json_get(found, types[i]);
        if (!old && !fresh)
            continue;
        cJSON *condition = json_copy(fresh ? fresh : old);
        const char *since = json_str(old, "lastTransitionTime");
        bool is_same = since && str_equal(json_str(old, "status"), json_str(condition, "status"));
        json_set_str(condition, "lastTransitionTime", is_same ? since : now);
        json_append_item(conditions, condition);
    }
    return conditions;
}

bool release_condition_is_failure(const cJSON *condition)
{
    static const char *const reasons[] = {
        "NamespaceRefused", "VersionUnresolved",   "ChartPullFailed",    "RenderFailed",   "HooksFailed",
        "ApplyFailed",      "MigrationsJobFailed", "JournalUnavailable", "DeletionFailed", "TakeoverRefused"};
    /* A release that cannot upgrade still runs. */
    if (str_equal(json_str(condition, "type"), UPGRADEABLE))
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(reasons); i++)
        if (str_equal(json_str(condition, "reason"), reasons[i]))
            return true;
    return false;
}

const char *release_phase(const cJSON *conditions, bool is_upgrading)
{
    int satisfied = 0;
    bool is_pending = false;
    const cJSON *condition = NULL;
    cJSON_ArrayForEach (condition, conditions) {
        const char *type = json_str(condition, "type");
        if (release_condition_is_failure(condition))
            return "Failed";
        if (str_equal(json_str(condition, "reason"), "ApplyPending"))
            is_pending = true;
        if (str_equal(type, INITIALIZED) || str_equal(type, AVAILABLE))
            satisfied += str_equal(json_str(condition, "status"), "True");
    }
    if (is_upgrading)
        return "Upgrading";
    return satisfied == 2 && !is_pending ? "Running" : "Preparing";
}
