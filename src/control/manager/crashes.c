/* SPDX-License-Identifier: Apache-2.0 */
#include "control/manager/crashes.h"

#include "control/manager/internal.h"

enum { FILE_BYTES_MAX = 4 << 20, CRASHES_MAX = 1000000 };
/* Crashes that are further apart are no crash loop. */
#define IN_A_ROW_US (3600 * US_PER_S)

struct suspect *crashes_find(const struct manager *manager, const struct kube_ref *object)
{
    for (struct suspect *each = manager->suspects; each; each = each->next)
        if (each->resource == object->resource && str_equal(each->name, object->name) &&
            str_equal(each->namespace, object->namespace))
            return each;
    return NULL;
}

/* blame begins with "Kind/namespace/name". NULL if it does not, or if another namespace is reconciled. */
static struct suspect *find_or_add(struct manager *manager, const char *blame)
{
    CLEANUP_FREE char *text = xstrndup(blame, strcspn(blame, " "));
    char *rest = text;
    const char *kind = strsep(&rest, "/"), *namespace = strsep(&rest, "/");
    struct kube_ref object = {.namespace = namespace, .name = rest};
    if (!rest || !*rest || !*namespace || kube_resource_by_name(kind, &object.resource) < 0 ||
        !str_equal(manager->options.namespace ?: namespace, namespace))
        return NULL;
    struct suspect *suspect = crashes_find(manager, &object);
    if (!suspect) {
        suspect = xmalloc(sizeof(*suspect));
        *suspect = (struct suspect){.resource = object.resource,
                                    .namespace = xstrdup(namespace),
                                    .name = xstrdup(object.name),
                                    .manager = manager,
                                    .dependents = json_new_object()};
        LL_PREPEND(manager->suspects, suspect);
    }
    str_replace(&suspect->blame, blame);
    return suspect;
}

void crashes_free(struct manager *manager)
{
    while (manager->suspects) {
        struct suspect *suspect = manager->suspects;
        manager->suspects = suspect->next;
        kube_call_cancel(manager->services.client, &suspect->call);
        json_delete(suspect->object);
        json_delete(suspect->dependents);
        free(suspect->namespace);
        free(suspect->name);
        free(suspect->blame);
        free(suspect->fingerprint);
        free(suspect);
    }
}

void crashes_save(const struct manager *manager)
{
    CLEANUP_JSON cJSON *entries = json_new_array();
    for (const struct suspect *each = manager->suspects; each; each = each->next) {
        cJSON *entry = json_new_object();
        json_add_str(entry, "object", each->blame);
        json_add_str(entry, "version", manager->options.version);
        json_add_bool(entry, "skipped", each->state == SUSPECT_SKIPPED);
        json_add_int64(entry, "crashes", each->crashes);
        json_add_int64(entry, "retries", each->retries);
        json_add_int64(entry, "since_us", each->since_us);
        if (each->fingerprint)
            json_add_str(entry, "fingerprint", each->fingerprint);
        json_append_item(entries, entry);
    }
    struct env *env = manager->services.env;
    CLEANUP_FREE char *path = xasprintf("%s" CRASHES_COUNTS_SUFFIX, manager->options.journal_path);
    CLEANUP_FREE char *text = json_print(entries);
    CLEANUP_ERROR struct error *err = NULL;
    int result = manager->suspects ? env_write_file(env, path, 0600, text, strlen(text), &err)
                                   : env_remove_file(env, path, &err);
    if (result < 0)
        manager_report(manager, REPORT_WARNING, NULL, "crashes are not counted: %s", error_text(err));
}

/* The object that the previous run blamed, if that was of this version; or NULL. The caller frees it. */
static char *take_last_crash(const struct manager *manager)
{
    CLEANUP_FREE char *path = xasprintf("%s" CRASHES_LAST_SUFFIX, manager->options.journal_path);
    CLEANUP_FREE char *first_line = xasprintf("%s\n", manager->options.version);
    CLEANUP_BUF struct buf text = BUF_INIT(FILE_BYTES_MAX);
    int result = env_read_file(manager->services.env, path, &text, NULL);
    if (env_remove_file(manager->services.env, path, NULL) < 0 || result < 0 ||
        !str_starts_with(buf_text(&text), first_line))
        return NULL;
    return xstrdup(buf_text(&text) + strlen(first_line));
}

/* Restores an object's count of crashes. A count that has not led to skipping is forgotten after a run that
 * blamed no object. It survives a crash on another object, or two objects could crash the controller
 * alternately and neither would ever be skipped. */
static void restore(struct manager *manager, const cJSON *entry, bool has_crashed)
{
    int64_t now_us = env_wall_us(manager->services.env);
    int64_t since_us = MAX(0, MIN(json_int64_or(entry, "since_us", 0), now_us));
    bool is_skipped = json_bool_or(entry, "skipped", false);
    if (!is_skipped && (!has_crashed || now_us - since_us > IN_A_ROW_US))
        return;
    struct suspect *suspect = find_or_add(manager, json_str(entry, "object") ?: "");
    if (!suspect)
        return;
    bool is_same_version = str_equal(json_str(entry, "version"), manager->options.version);
    if (is_skipped)
        suspect->state = is_same_version ? SUSPECT_SKIPPED : SUSPECT_RETURNING;
    suspect->crashes = MAX(1, MIN(json_int64_or(entry, "crashes", 1), CRASHES_MAX));
    suspect->retries = is_same_version ? MAX(0, json_int64_or(entry, "retries", 0)) : 0;
    suspect->since_us = is_same_version ? since_us : now_us;
    str_replace(&suspect->fingerprint, json_str(entry, "fingerprint"));
}

void crashes_load(struct manager *manager)
{
    CLEANUP_FREE char *blame = take_last_crash(manager);
    CLEANUP_FREE char *path = xasprintf("%s" CRASHES_COUNTS_SUFFIX, manager->options.journal_path);
    CLEANUP_BUF struct buf text = BUF_INIT(FILE_BYTES_MAX);
    CLEANUP_JSON cJSON *entries = NULL;
    if (env_read_file(manager->services.env, path, &text, NULL) != -ERROR_NOT_FOUND &&
        json_parse(buf_text(&text), text.length, &entries, NULL) < 0)
        manager_report(manager, REPORT_WARNING, NULL, "%s cannot be read, so no object is skipped", path);
    JSON_EACH (entry, entries)
        restore(manager, entry, blame != NULL);
    struct suspect *suspect = blame ? find_or_add(manager, blame) : NULL;
    if (suspect) {
        suspect->since_us = env_wall_us(manager->services.env);
        suspect->state = ++suspect->crashes > 1 ? SUSPECT_SKIPPED : SUSPECT_SERVED;
        manager_report(manager, REPORT_ERROR, NULL, "the previous run crashed while working on %s", blame);
    }
    crashes_save(manager);
}
