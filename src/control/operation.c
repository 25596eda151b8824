/* SPDX-License-Identifier: Apache-2.0
 *
 * The operations of the gateway's steps: opened by their first intent, ended when no step of them is open any
 * more. */
#include "control/gateway_parts.h"

#include <utlist.h>

static bool has_flights(const struct workload *workload, int64_t operation)
{
    for (const struct flight *flight = workload ? workload->flights : NULL; flight;
         flight = flight->workload_next)
        if (flight->operation == operation)
            return true;
    return false;
}

static void append_end(struct gateway *gateway, int64_t operation, const char *outcome, const char *reason)
{
    PRE(step_is_operation_outcome(outcome));
    journal_append(gateway->options.journal,
                   &(struct journal_entry){
                       .kind = JOURNAL_END, .operation = operation, .action = outcome, .reason = reason});
    journal_commit_soon(gateway->options.journal);
}

static struct pending_end *find_pending_end(const struct gateway *gateway, int64_t operation)
{
    struct pending_end *end = NULL;
    DL_FOREACH (gateway->pending_ends, end) {
        if (end->operation == operation)
            return end;
    }
    return NULL;
}

void gateway_drop_pending_end(struct gateway *gateway, struct pending_end *end)
{
    DL_DELETE(gateway->pending_ends, end);
    free(end->outcome);
    free(end->reason);
    free(end);
}

static void end_operation(struct gateway *gateway, const struct workload *workload, int64_t operation,
                          const char *outcome, const char *reason)
{
    if (!has_flights(workload, operation)) {
        append_end(gateway, operation, outcome, reason);
        return;
    }
    struct pending_end *end = find_pending_end(gateway, operation);
    if (!end) {
        end = xcalloc(1, sizeof(*end));
        end->operation = operation;
        DL_APPEND(gateway->pending_ends, end);
    }
    str_replace(&end->outcome, outcome);
    str_replace(&end->reason, reason);
}

void gateway_end_pending(struct gateway *gateway, const struct workload *workload, int64_t operation)
{
    struct pending_end *end = find_pending_end(gateway, operation);
    if (!end || has_flights(workload, operation))
        return;
    append_end(gateway, operation, end->outcome, end->reason);
    gateway_drop_pending_end(gateway, end);
}

/* Earlier releases stored every kind without its group. Such an operation counts as this object's unless the
 * bare name is the id of another kind, or an open step ties it to another object. */
static const struct journal_open_operation *find_without_group(const struct gateway *gateway,
                                                               const char *kind,
                                                               const struct kube_ref *object,
                                                               const struct workload *workload)
{
    const char *bare = kube_resource_info(object->resource)->kind;
    enum kube_resource named;
    if (kube_resource_by_name(bare, &named) == 0 && str_equal(kube_resource_id(named), bare))
        return NULL;
    const struct journal_open_operation *operation =
        journal_open_operation_find(gateway->options.journal, kind, bare, object->namespace, object->name);
    for (const struct flight *flight = gateway->flights; operation && flight; flight = flight->next)
        if (flight->operation == operation->seq && flight->workload != workload)
            return NULL;
    return operation;
}

void gateway_end_operation(struct gateway *gateway, const char *kind, enum kube_resource resource,
                           const char *namespace, const char *name, const char *outcome, const char *reason)
{
    const struct workload *workload = gateway_find_workload(gateway, resource, namespace, name);
    /* Look both up first: the arguments may be borrowed from an operation that ends here. */
    const struct journal_open_operation *operation = journal_open_operation_find(
        gateway->options.journal, kind, kube_resource_id(resource), namespace, name);
    const struct journal_open_operation *older =
        find_without_group(gateway, kind, &(struct kube_ref){resource, namespace, name}, workload);
    const int64_t open[] = {operation ? operation->seq : 0, older ? older->seq : 0};
    for (size_t i = 0; i < ARRAY_SIZE(open); i++)
        if (open[i])
            end_operation(gateway, workload, open[i], outcome, reason);
}

/* What has no goal in words (a repair, a clean-up) is stored with an empty one. */
static bool has_goal(const struct journal_open_operation *open, const struct step_request *request)
{
    return str_equal(open->go_to ? open->go_to : "", request->go_to ? request->go_to : "");
}

int64_t gateway_take_operation(struct gateway *gateway, const struct step_request *request)
{
    struct journal *journal = gateway->options.journal;
    const char *object = kube_resource_id(request->operation_resource);
    const struct journal_open_operation *open = journal_open_operation_find(
        journal, request->operation_kind, object, request->operation_namespace, request->operation_name);
    if (open && has_goal(open, request)) {
        struct pending_end *end = find_pending_end(gateway, open->seq);
        if (end)
            gateway_drop_pending_end(gateway, end);
        return open->seq;
    }
    if (open) {
        const struct workload *workload = gateway_find_workload(
            gateway, request->operation_resource, request->operation_namespace, request->operation_name);
        if (has_flights(workload, open->seq))
            return 0;
        /* Who looks for failures in history finds it also when something else took its place. */
        const char *failure = journal_operation_failure(journal, open->seq);
        append_end(gateway, open->seq, failure ? "failed" : "superseded", failure);
    }
    CLEANUP_JSON cJSON *detail = json_new_object();
    json_add_str(detail, JOURNAL_DETAIL_FROM, request->come_from ? request->come_from : "");
    json_add_str(detail, JOURNAL_DETAIL_TO, request->go_to ? request->go_to : "");
    CLEANUP_FREE char *detail_text = json_print(detail);
    return journal_append(journal, &(struct journal_entry){.kind = JOURNAL_BEGIN,
                                                           .action = request->operation_kind,
                                                           .object = object,
                                                           .namespace = request->operation_namespace,
                                                           .name = request->operation_name,
                                                           .detail = detail_text});
}
