/* SPDX-License-Identifier: Apache-2.0 */
#include "control/change.h"

#include "base/redact.h"
#include "base/sha256.h"
#include "base/time_text.h"
#include "base/utf8.h"
#include "control/cause.h"
#include "journal/history.h"
#include "kube/diff.h"
#include "kube/object.h"
#include "kube/status.h"

#define CHART_LABEL "helm.sh/chart"
enum { TEXT_MAX = 512 };
/* How long before or after an edit its change-cause may have been written. */
#define CAUSE_LEAD_US (60 * US_PER_S)
#define CAUSE_LAG_US (600 * US_PER_S)

static void add_text(cJSON *object, const char *key, const char *text)
{
    if (!text || !*text)
        return;
    CLEANUP_FREE char *cut = utf8_cut(text, TEXT_MAX);
    json_add_str(object, key, cut);
}

/* --- managedFields -------------------------------------------------------------------------------------- */

static const cJSON *entries_of(const cJSON *object)
{
    return json_get(object, "metadata", "managedFields");
}

/* 0 if it has none, as after a write to the scale subresource. */
static int64_t time_of(const cJSON *entry)
{
    int64_t at_us = 0;
    return kube_read_time(entry, "time", &at_us) ? at_us : 0;
}

static bool is_status(const cJSON *entry)
{
    return str_equal(json_str(entry, "subresource"), "status");
}

static int64_t newest_write_us(const cJSON *object)
{
    int64_t newest_us = 0;
    JSON_EACH (entry, entries_of(object))
        if (!is_status(entry))
            newest_us = MAX(newest_us, time_of(entry));
    return newest_us;
}

/* If observedGeneration is behind, the edit came after the write of that status. Returns that time, or 0. */
static int64_t earliest_edit_us(const cJSON *object)
{
    if (kube_status_is_current(object))
        return 0;
    JSON_EACH (entry, entries_of(object))
        if (json_get(entry, "fieldsV1", "f:status", "f:observedGeneration"))
            return time_of(entry);
    return 0;
}

static void take_managers(struct change *change, const cJSON *object, int64_t last_write_us)
{
    int64_t earliest_us = change->seen_us ? 0 : earliest_edit_us(object);
    int writers = 0;
    change->has_managed_fields = entries_of(object) != NULL;
    change->managers = json_new_array();
    JSON_EACH (entry, entries_of(object)) {
        int64_t at_us = time_of(entry);
        if (is_status(entry) || !json_str(entry, "manager") || (at_us && at_us < earliest_us))
            continue;
        cJSON *copy = json_copy(entry);
        json_append_item(change->managers, copy);
        if (change->seen_us && last_write_us && at_us > last_write_us)
            change->writer = writers++ == 0 ? copy : NULL;
    }
}

void change_keep_managers(struct change *change, int64_t since_us, int64_t until_us)
{
    PRE(!change->writer);
    for (int i = cJSON_GetArraySize(change->managers); i-- > 0;) {
        int64_t at_us = time_of(cJSON_GetArrayItem(change->managers, i));
        if (at_us < since_us || at_us > until_us)
            cJSON_DeleteItemFromArray(change->managers, i);
    }
}

bool change_is_by_deployment(const struct change *change, const char *manager)
{
    return JSON_ANY(entry, change->managers,
                    str_equal(json_str(entry, "manager"), manager) &&
                        json_get(entry, "fieldsV1", "f:metadata", "f:labels", "f:" CHART_LABEL));
}

void change_attribute_by_mark(const struct change *change, const char *field, cJSON *detail)
{
    JSON_EACH (entry, change->managers) {
        if (json_get(detail, HISTORY_CHANGED_US) || !time_of(entry) ||
            !json_get(entry, "fieldsV1", "f:metadata", "f:annotations", field))
            continue;
        json_set_str(detail, HISTORY_ACTOR, json_str(entry, "manager"));
        json_add_int64(detail, HISTORY_CHANGED_US, time_of(entry));
    }
}

/* --- change-cause --------------------------------------------------------------------------------------- */

/* Never 0, which means unknown in a change_observer. 1 means that the object has no change-cause. */
static uint32_t hash_cause(const char *cause)
{
    if (!cause)
        return 1;
    uint8_t digest[SHA256_SIZE];
    sha256_once(cause, strlen(cause), digest);
    return 2 + ((uint32_t)digest[0] << 16 | (uint32_t)digest[1] << 8 | digest[2]);
}

static const cJSON *cause_entry(const cJSON *object)
{
    const cJSON *found = NULL;
    int owners = 0;
    JSON_EACH (entry, entries_of(object))
        if (json_get(entry, "fieldsV1", "f:metadata", "f:annotations", "f:" CHANGE_CAUSE_ANNOTATION))
            found = owners++ == 0 ? entry : NULL;
    return found;
}

/* Whether a change-cause that was set shortly before this edit describes it. People annotate before an edit
 * or after it, so the annotation belongs to whichever is closer: this edit, or the previous one if that had
 * no cause. kubectl --record always annotates after its edit. */
static bool was_announced(const struct change_observer *observer, const char *cause, int64_t wall_us)
{
    int64_t lead_us = wall_us - observer->annotated_us;
    return observer->annotated_us && lead_us <= CAUSE_LEAD_US && !strstr(cause, "--record") &&
           lead_us < observer->annotated_us - observer->unexplained_us;
}

bool change_cause_differs(const struct change_observer *before, const struct change_observer *after)
{
    return before->cause_hash ? before->cause_hash != after->cause_hash
                              : before->redacted_hash && before->redacted_hash != after->redacted_hash;
}

struct change *change_observe(struct change_observer *observer, const cJSON *object, bool is_next,
                              int64_t wall_us)
{
    const struct change_observer last = *observer;
    const char *cause = kube_object_annotation(object, CHANGE_CAUSE_ANNOTATION);
    observer->generation = kube_object_generation(object);
    CLEANUP_FREE char *redacted = cause ? cause_redact(cause) : NULL;
    observer->cause_hash = hash_cause(cause);
    observer->redacted_hash = hash_cause(redacted);
    if (entries_of(object))
        observer->written_us = newest_write_us(object);
    bool is_new_cause = cause && change_cause_differs(&last, observer);
    if (observer->generation == last.generation) {
        if (is_new_cause)
            observer->annotated_us = is_next ? wall_us : time_of(cause_entry(object));
        return NULL;
    }
    struct change *change = xcalloc(1, sizeof(*change));
    change->generation = observer->generation;
    change->spec = json_get(object, "spec") ? json_copy(json_get(object, "spec")) : json_new_object();
    change->seen_us = is_next && change->generation == last.generation + 1 ? wall_us : 0;
    change->chart = xstrdup_or_null(kube_object_label(object, CHART_LABEL));
    take_managers(change, object, last.written_us);
    if (is_new_cause && !change->seen_us)
        change->cause_us = time_of(cause_entry(object));
    if (is_new_cause ? change->seen_us || change->cause_us
                     : cause && (change->generation == 1 || was_announced(&last, cause, wall_us)))
        change->cause = STEAL(redacted);
    observer->annotated_us = 0;
    observer->unexplained_us = change->cause || !last.generation ? 0 : wall_us;
    return change;
}

/* The annotation has a line "GENERATION USER" for each edit. It is read from the last line backwards, because
 * the admission policy appends to it, and earlier lines may have been written by a client before the policy
 * existed. */
void change_take_user(struct change *change, const cJSON *object, int64_t known)
{
    CLEANUP_FREE char *lines =
        xasprintf("\n%s", kube_object_annotation(object, HISTORY_USERS_ANNOTATION) ?: "");
    const char *user = NULL;
    for (int64_t generation = change->generation; generation > known; generation--) {
        char *line = strrchr(lines, '\n'), *name = NULL;
        if (!line || strtoll(line + 1, &name, 10) != generation || *name != ' ' ||
            (user && !str_equal(user, name + 1)))
            return;
        user = name + 1;
        *line = '\0';
    }
    str_replace(&change->user, user);
}

bool change_cause_follows_edit(const struct change_observer *observer)
{
    return observer->unexplained_us && observer->annotated_us - observer->unexplained_us <= CAUSE_LAG_US;
}

void change_free(struct change *change)
{
    if (!change)
        return;
    json_delete(change->spec);
    json_delete(change->managers);
    free(change->cause);
    free(change->user);
    free(change->chart);
    free(change->replaces);
    free(change);
}

/* --- descriptions --------------------------------------------------------------------------------------- */

static bool is_cpu_or_memory(const char *pattern)
{
    static const char *const owners[] = {"spec.template.spec.containers[]",
                                         "spec.template.spec.initContainers[]"};
    static const char *const amounts[] = {".resources.requests.cpu", ".resources.requests.memory",
                                          ".resources.limits.cpu", ".resources.limits.memory"};
    for (size_t i = 0; i < ARRAY_SIZE(owners); i++)
        for (size_t j = 0; str_starts_with(pattern, owners[i]) && j < ARRAY_SIZE(amounts); j++)
            if (str_equal(pattern + strlen(owners[i]), amounts[j]))
                return true;
    return false;
}

/* A number or a boolean in a probe or a grace period is no secret. A probe's command, path or header may be.
 */
static bool is_timing(const char *pattern, const cJSON *value)
{
    return (cJSON_IsNumber(value) || cJSON_IsBool(value)) &&
           str_starts_with(pattern, "spec.template.spec.") &&
           (strstr(pattern, "Probe.") || str_ends_with(pattern, ".terminationGracePeriodSeconds"));
}

/* Apart from timings, only these fields and everything below them have their values recorded. Any other value
 * may be a secret, so only its path is. */
static bool shows_value(const char *pattern)
{
    static const char *const fields[] = {
        "spec.template.spec.containers[].image",
        "spec.template.spec.initContainers[].image",
        "spec.template.spec.priorityClassName",
        "spec.volumeClaimTemplates[].spec.resources.requests.storage",
        "spec.volumeClaimTemplates[].spec.storageClassName",
        "spec.newVolumesMayBeSmaller",
        "spec.replicas",
        "spec.ordinals",
        "spec.updateStrategy",
        "spec.minReadySeconds",
        "spec.podManagementPolicy",
        "spec.revisionHistoryLimit",
        "spec.persistentVolumeClaimRetentionPolicy",
        "spec.version.type",
        "spec.version.version",
        "spec.upgrade.skipBatchedMigrationCheck",
    };
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
        if (str_starts_with(pattern, fields[i]) && strchr(".", pattern[strlen(fields[i])]))
            return true;
    return is_cpu_or_memory(pattern);
}

static char *scalar_text(const cJSON *value)
{
    if (!value || cJSON_IsObject(value) || cJSON_IsArray(value))
        return NULL;
    return cJSON_IsString(value) ? xstrdup(value->valuestring) : json_print(value);
}

void change_add_path(cJSON *detail, const char *path, const char *from, const char *to)
{
    cJSON *changes = json_get(detail, HISTORY_CHANGES) ?: json_add_array(detail, HISTORY_CHANGES);
    if (cJSON_GetArraySize(changes) == HISTORY_CHANGES_MAX) {
        json_set_item(detail, HISTORY_MORE_CHANGES,
                      json_new_int64(json_int64_or(detail, HISTORY_MORE_CHANGES, 0) + 1));
        return;
    }
    cJSON *item = json_new_object();
    add_text(item, HISTORY_PATH, path);
    CLEANUP_FREE char *safe_from = redact_image(from);
    CLEANUP_FREE char *safe_to = redact_image(to);
    add_text(item, HISTORY_FROM, safe_from);
    add_text(item, HISTORY_TO, safe_to);
    json_append_item(changes, item);
}

struct description {
    const struct change *change;
    cJSON *detail;
    cJSON *actors;
    int64_t changed_us;
};

static void add_actor(struct description *description, const cJSON *entry)
{
    const char *manager = json_str(entry, "manager");
    if (!manager)
        return;
    if (!json_has_str(description->actors, manager))
        json_append_str(description->actors, manager);
    description->changed_us = MAX(description->changed_us, time_of(entry));
}

static void add_difference(void *context, const struct kube_difference *difference)
{
    struct description *description = context;
    bool is_shown = shows_value(difference->pattern);
    CLEANUP_FREE char *from = is_shown || is_timing(difference->pattern, difference->before)
                                  ? scalar_text(difference->before)
                                  : NULL;
    CLEANUP_FREE char *to =
        is_shown || is_timing(difference->pattern, difference->after) ? scalar_text(difference->after) : NULL;
    change_add_path(description->detail, difference->path, from, to);
    if (!description->change->writer && !json_get(description->detail, HISTORY_MORE_CHANGES))
        add_actor(description, kube_difference_owner(difference, description->change->managers));
}

static cJSON *finish(struct description *description)
{
    const struct change *change = description->change;
    add_actor(description, change->writer);
    CLEANUP_BUF struct buf names = BUF_INIT(SIZE_MAX);
    JSON_EACH (actor, description->actors)
        buf_addf(&names, "%s%s", names.length ? ", " : "", actor->valuestring);
    json_delete(description->actors);
    add_text(description->detail, HISTORY_ACTOR, buf_text(&names));
    add_text(description->detail, HISTORY_USER, change->user);
    add_text(description->detail, HISTORY_CHART, change->chart);
    int64_t at_us = description->changed_us ?: change->seen_us / US_PER_S * US_PER_S;
    if (at_us)
        json_add_int64(description->detail, HISTORY_CHANGED_US, at_us);
    if (change->seen_us)
        json_add_int64(description->detail, HISTORY_SEEN_US, change->seen_us);
    if (!change->cause_us || (at_us >= change->cause_us && at_us - change->cause_us <= CAUSE_LEAD_US))
        add_text(description->detail, HISTORY_CAUSE, change->cause);
    return description->detail;
}

static struct description begin(const struct change *change)
{
    return (struct description){.change = change, .detail = json_new_object(), .actors = json_new_array()};
}

cJSON *change_describe(const struct change *change, const cJSON *before, const cJSON *after)
{
    struct description description = begin(change);
    kube_diff_specs(before, after, add_difference, &description);
    CLEANUP_JSON cJSON *detail = finish(&description);
    return json_get(detail, HISTORY_CHANGES) ? STEAL(detail) : NULL;
}

cJSON *change_describe_whole(const struct change *change)
{
    struct description description = begin(change);
    const cJSON *only = NULL;
    int owners = 0;
    JSON_EACH (entry, change->managers)
        if (json_get(entry, "fieldsV1", "f:spec"))
            only = owners++ == 0 ? entry : NULL;
    if (!change->writer)
        add_actor(&description, only);
    return finish(&description);
}

cJSON *change_describe_cause(const cJSON *object)
{
    const char *annotation = kube_object_annotation(object, CHANGE_CAUSE_ANNOTATION);
    if (!annotation)
        return NULL;
    CLEANUP_FREE char *cause = cause_redact(annotation);
    const struct change change = {.writer = cause_entry(object), .cause = cause};
    struct description description = begin(&change);
    change_add_path(description.detail, HISTORY_CAUSE_PATH, NULL, NULL);
    return finish(&description);
}
