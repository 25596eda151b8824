/* SPDX-License-Identifier: Apache-2.0 */
#include "secrets/status.h"

#include "base/time_text.h"
#include "kube/object.h"

const cJSON *secrets_status_units(const cJSON *resource, const char *secret)
{
    const cJSON *entry = NULL;
    cJSON_ArrayForEach (entry, json_path(resource, "status", "secrets", NULL))
        if (str_equal(json_str(entry, "name"), secret))
            return json_get(entry, "readyUnits");
    return NULL;
}

void secrets_status_add(struct secrets_status *status, const char *secret, const cJSON *units,
                        const char *reason, const char *message)
{
    cJSON *entry = json_new_object();
    json_add_str(entry, "name", secret);
    json_add_bool(entry, "ready", !reason);
    if (reason)
        json_add_str(entry, "message", message);
    if (cJSON_GetArraySize(units) > 0)
        json_add_item(entry, "readyUnits", json_copy(units));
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
    cJSON *condition = json_new_object();
    json_add_str(condition, "type", "Ready");
    json_add_str(condition, "status", value);
    json_add_str(condition, "reason", status->reason ?: "SecretsReady");
    json_add_str(condition, "message", message);
    json_add_int64(condition, "observedGeneration", kube_object_generation(resource));
    json_add_str(condition, "lastTransitionTime", since ?: now);
    return condition;
}

cJSON *secrets_status_build(const struct secrets_status *status, const cJSON *resource, int64_t now_us)
{
    const cJSON *secrets = status->secrets ?: json_path(resource, "status", "secrets", NULL);
    cJSON *result = json_new_object();
    json_add_int64(result, "observedGeneration", kube_object_generation(resource));
    json_append_item(json_add_array(result, "conditions"), ready_condition(status, resource, now_us));
    json_add_item(result, "secrets", secrets ? json_copy(secrets) : json_new_array());
    return result;
}

void secrets_status_done(struct secrets_status *status)
{
    json_delete(STEAL(status->secrets));
    free(STEAL(status->message));
}
