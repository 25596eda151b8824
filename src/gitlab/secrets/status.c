/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/secrets/status.h"

#include "base/json_make.h"
#include "base/time_text.h"
#include "kube/object.h"

static void add_units(cJSON *record, const cJSON *entries)
{
    JSON_EACH (entry, entries)
        if (json_str(entry, "name") && json_get(entry, "readyUnits"))
            json_set_item(record, json_str(entry, "name"), json_copy(json_get(entry, "readyUnits")));
}

cJSON *secrets_status_recorded(const cJSON *resource)
{
    const char *text = kube_object_annotation(resource, SECRETS_RECORD_ANNOTATION) ?: "";
    CLEANUP_JSON cJSON *annotated = NULL;
    (void)json_parse(text, strlen(text), &annotated, NULL);
    cJSON *record = cJSON_IsObject(annotated) ? STEAL(annotated) : json_new_object();
    add_units(record, json_get(resource, "status", "secrets"));
    return record;
}

char *secrets_status_annotation(const struct secrets_status *status)
{
    CLEANUP_JSON cJSON *record = json_new_object();
    add_units(record, status->secrets);
    return record->child ? json_print_sorted(record) : NULL;
}

void secrets_status_add(struct secrets_status *status, const char *secret, const cJSON *units,
                        const char *reason, const char *message)
{
    cJSON *entry = json_make("{name: %s, ready: %p, message: %p, readyUnits: %p}", secret,
                             cJSON_CreateBool(!reason), reason ? json_new_str(message) : NULL,
                             cJSON_GetArraySize(units) > 0 ? json_copy(units) : NULL);
    json_append_item(status->secrets, entry);
    if (reason && status->not_ready++ == 0) {
        status->reason = reason;
        status->message = xasprintf("Secret %s: %s", secret, message);
    }
}

static cJSON *ready_condition(const struct secrets_status *status, const cJSON *resource, int64_t now_us)
{
    const char *value = status->reason ? "False" : "True";
    const cJSON *old = kube_object_condition(resource, "Ready");
    const char *since =
        str_equal(json_str(old, "status"), value) ? json_str(old, "lastTransitionTime") : NULL;
    char now[TIME_TEXT_SIZE];
    time_format_seconds(now_us, now);
    CLEANUP_FREE char *message = status->not_ready > 1
                                     ? xasprintf("%s %d Secrets are not ready; see status.secrets.",
                                                 status->message, status->not_ready)
                                     : xstrdup(status->message ?: "Every Secret has its keys.");
    return json_make(
        "{type: Ready, status: %s, reason: %s, message: %s, observedGeneration: %jd, lastTransitionTime: %s}",
        value, status->reason ?: "SecretsReady", message, kube_object_generation(resource), since ?: now);
}

cJSON *secrets_status_build(const struct secrets_status *status, const cJSON *resource, int64_t now_us)
{
    const cJSON *secrets = status->secrets ?: json_get(resource, "status", "secrets");
    return json_make("{observedGeneration: %jd, conditions: [%p], secrets: %p}",
                     kube_object_generation(resource), ready_condition(status, resource, now_us),
                     secrets ? json_copy(secrets) : json_new_array());
}

void secrets_status_done(struct secrets_status *status)
{
    json_delete(STEAL(status->secrets));
    free(STEAL(status->message));
}
