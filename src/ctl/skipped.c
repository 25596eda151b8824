/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/skipped.h"

#include "cli/hint.h"
#include "control/manager/skipped.h"
#include "ctl/status/report.h"
#include "kube/object.h"
#include "volume/expansion.h"

/* An older Event is from a replica that no longer leads. */
#define EVENT_HOLDS_US (2 * SKIPPED_REPEAT_US)
/* The report itself must not wait twice for a server that does not respond. */
#define READ_TIMEOUT_US (3 * US_PER_S)

char *ctl_read_skipped(struct ctl_server *server, const struct kube_ref *object)
{
    CLEANUP_FREE char *path = kube_path(KUBE_EVENT, object->namespace, NULL, NULL);
    CLEANUP_FREE char *selector = xasprintf("involvedObject.kind=%s,involvedObject.name=%s",
                                            kube_resource_id(object->resource), object->name);
    kube_path_add_query(&path, "fieldSelector", selector);
    CLEANUP_JSON cJSON *events = NULL;
    int64_t timeout_us = server->timeout_us;
    server->timeout_us = MIN(timeout_us, READ_TIMEOUT_US);
    (void)ctl_get(server, path, "Events", &events, NULL);
    server->timeout_us = timeout_us;
    int64_t newest_us = kube_client_server_us(server->client) - EVENT_HOLDS_US;
    const char *message = NULL;
    const cJSON *event = NULL;
    cJSON_ArrayForEach (event, json_get(events, "items")) {
        const char *reason = json_str(event, "reason");
        bool is_end = str_equal(reason, SKIPPED_END_REASON);
        if ((is_end || str_equal(reason, SKIPPED_REASON)) && growth_event_us(event) > newest_us) {
            newest_us = growth_event_us(event);
            message = is_end ? NULL : json_str(event, "message");
        }
    }
    return xstrdup_or_null(message);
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
