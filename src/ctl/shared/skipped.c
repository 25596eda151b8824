/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/skipped.h"

#include "cli/hint.h"
#include "ctl/status/report.h"
#include "kube/object.h"
#include "neoset/client/skip_events.h"

/* The Events only add to a report. If the API server does not respond, reading them must not add a second
 * full timeout. */
#define READ_TIMEOUT_US (3 * US_PER_S)

/* An EventList, or NULL. */
static cJSON *list_events(struct ctl_server *server, const char *namespace, const char *selector)
{
    CLEANUP_FREE char *path = kube_path(KUBE_EVENT, namespace, NULL, NULL);
    kube_path_add_query(&path, "fieldSelector", selector);
    cJSON *events = NULL;
    int64_t timeout_us = server->timeout_us;
    server->timeout_us = MIN(timeout_us, READ_TIMEOUT_US);
    (void)ctl_get(server, path, "Events", &events, NULL);
    server->timeout_us = timeout_us;
    return events;
}

char *ctl_read_skipped(struct ctl_server *server, const struct kube_ref *object)
{
    CLEANUP_FREE char *selector = xasprintf("involvedObject.kind=%s,involvedObject.name=%s",
                                            kube_resource_id(object->resource), object->name);
    CLEANUP_JSON cJSON *list = list_events(server, object->namespace, selector);
    const cJSON *events = json_get(list, "items");
    return xstrdup_or_null(
        skip_events_message(events, events, object, kube_client_server_us(server->client)));
}

cJSON *ctl_read_skipped_sets(struct ctl_server *server, const cJSON *sets)
{
    const char *namespace = server->all_namespaces ? NULL : server->namespace;
    CLEANUP_JSON cJSON *skips = sets->child ? list_events(server, namespace, SKIP_EVENTS_SKIPS) : NULL;
    if (cJSON_GetArraySize(json_get(skips, "items")) == 0)
        return NULL;
    CLEANUP_JSON cJSON *retries = list_events(server, namespace, SKIP_EVENTS_RETRIES);
    cJSON *messages = json_new_object();
    JSON_EACH (set, sets) {
        struct kube_ref object = {KUBE_NEOSET, kube_object_namespace(set), kube_object_name(set)};
        const char *message = skip_events_message(json_get(skips, "items"), json_get(retries, "items"),
                                                  &object, kube_client_server_us(server->client));
        if (message && kube_object_uid(set))
            json_set_str(messages, kube_object_uid(set), message);
    }
    return messages;
}

void ctl_report_skipped(struct out *out, const struct sheet_look *look, const struct kube_ref *object,
                        const char *message)
{
    static const char next[] =
        "kubectl get pods -A -l app.kubernetes.io/name=neoset-controller   (`kubectl logs "
        "--previous` shows the crash)";
    CLEANUP_FREE char *cause = xasprintf("%s %s in %s is skipped: %s", kube_resource_id(object->resource),
                                         object->name, object->namespace, message);
    if (!sheet_is_table(look)) {
        ctl_add_why_rows(out, look, &(struct findings){0}, cause, next);
        return;
    }
    ctl_add_wrapped(&out->text, look, 0, cause);
    ctl_add_next(&out->text, look, next);
}

void ctl_warn_of_skipped(const char *message)
{
    hint_print_message("warning: this status may be out of date", message);
}
