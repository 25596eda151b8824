/* SPDX-License-Identifier: Apache-2.0
 *
 * Begins and ends operations. An operation begins with its first intent, and ends only when none of its steps
 * is open. */
#include "control/gateway/internal.h"

#include "journal/history.h"

#include <utlist.h>

bool gateway_is_elsewhere(const struct gateway *gateway, int64_t operation)
{
    const struct gateway_options *options = &gateway->options;
    const struct journal_open_operation *open =
        options->is_elsewhere ? journal_open_operation_at(options->journal, operation) : NULL;
    return open && options->is_elsewhere(options->context, open);
}

static bool has_flights(const struct workload *workload, int64_t operation)
{
    for (const struct flight *flight = first_flight(workload); flight; flight = flight->workload_next)
        if (flight->operation == operation)
            return true;
    return false;
}

static int64_t append_begin(struct gateway *gateway, const char *kind, const struct kube_ref *object,
                            const cJSON *detail)
{
    CLEANUP_FREE char *text = json_print(detail);
    return journal_append(gateway->options.journal,
                          &(struct journal_entry){.kind = JOURNAL_BEGIN,
                                                  .action = kind,
                                                  .object = kube_resource_id(object->resource),
                                                  .namespace = object->namespace,
                                                  .name = object->name,
                                                  .detail = text});
}

/* NULL if there are none. The caller frees the text. */
static char *take_end_facts(struct gateway *gateway, int64_t operation)
{
    CLEANUP_FREE char *id = xasprintf("%lld", (long long)operation);
    if (!json_get(gateway->end_facts, id))
        return NULL;
    char *text = json_print(json_get(gateway->end_facts, id));
    json_remove(gateway->end_facts, id);
    return text;
}

/* A NULL outcome means that the operation is handed over to another leader. */
static void append_end(struct gateway *gateway, int64_t operation, const char *outcome, const char *reason)
{
    struct journal_entry end = {
        .kind = JOURNAL_END, .operation = operation, .action = outcome, .reason = reason};
    if (!outcome) {
        end.action = "superseded";
        end.reason = "another controller became the leader; its journal has the outcome";
        end.detail = "{\"" HISTORY_HANDED_OVER "\":true}";
    }
    PRE(step_is_operation_outcome(end.action));
    const struct journal_open_operation *open =
        journal_open_operation_at(gateway->options.journal, operation);
    if (open && outcome && gateway->options.finished)
        gateway->options.finished(gateway->options.context, open, outcome, reason);
    CLEANUP_FREE char *facts = take_end_facts(gateway, operation);
    end.detail = end.detail ?: facts;
    journal_append(gateway->options.journal, &end);
    journal_commit_soon(gateway->options.journal);
}

static struct pending_end *find_pending_end(const struct gateway *gateway, int64_t operation)
{
    for (struct pending_end *end = gateway->pending_ends; end; end = end->next)
        if (end->operation == operation)
            return end;
    return NULL;
}

void gateway_drop_pending_end(struct gateway *gateway, struct pending_end *end)
{
    DL_DELETE(gateway->pending_ends, end);
    free(end->outcome);
    free(end->reason);
    free(end);
}

void gateway_follow_carried(void *context, int64_t old_step, int64_t step, int64_t operation)
{
    const struct gateway *gateway = context;
    struct flight *flight = gateway_find_step(gateway, old_step);
    if (!flight)
        return;
    struct pending_end *end = find_pending_end(gateway, flight->operation);
    if (end)
        end->operation = operation;
    flight->step = step;
    flight->operation = operation;
}

static void end_operation(struct gateway *gateway, const struct workload *workload, int64_t operation,
                          const char *outcome, const char *reason)
{
    if (!has_flights(workload, operation)) {
        append_end(gateway, operation, outcome, reason);
        return;
    }
    struct pending_end *end = find_pending_end(gateway, operation);
    if (end && !end->outcome)
        return; /* already handed over: the other leader records the outcome */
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
    PRE(outcome);
    /* A process that was frozen past its Lease would decide from a stale cache and expired timers. */
    if (!gateway_may_write(gateway))
        return;
    const struct workload *workload = gateway_find_workload(gateway, resource, namespace, name);
    /* Look both up first: the arguments may be borrowed from an operation that ends here. */
    const struct journal_open_operation *operation = journal_open_operation_find(
        gateway->options.journal, kind, kube_resource_id(resource), namespace, name);
    const struct journal_open_operation *older =
        find_without_group(gateway, kind, &(struct kube_ref){resource, namespace, name}, workload);
    const int64_t open[] = {operation ? operation->seq : 0, older ? older->seq : 0};
    for (size_t i = 0; i < ARRAY_SIZE(open); i++)
        if (open[i] && !gateway_is_elsewhere(gateway, open[i]))
            end_operation(gateway, workload, open[i], outcome, reason);
}

void gateway_set_end_facts(struct gateway *gateway, const char *kind, const struct kube_ref *object,
                           cJSON *facts)
{
    const struct journal_open_operation *open = journal_open_operation_find(
        gateway->options.journal, kind, kube_resource_id(object->resource), object->namespace, object->name);
    if (!open) {
        json_delete(facts);
        return;
    }
    CLEANUP_FREE char *id = xasprintf("%lld", (long long)open->seq);
    gateway->end_facts = gateway->end_facts ?: json_new_object();
    json_set_item(gateway->end_facts, id, facts);
}

/* An operation without a target, such as a repair or a cleanup, is stored with "" as its target. */
static bool has_goal(const struct journal_open_operation *open, const struct step_request *request)
{
    return str_equal(open->go_to ?: "", request->go_to ?: "");
}

int64_t gateway_take_operation(struct gateway *gateway, const struct step_request *request)
{
    struct journal *journal = gateway->options.journal;
    const char *object = kube_resource_id(request->operation_resource);
    const struct journal_open_operation *open = journal_open_operation_find(
        journal, request->operation_kind, object, request->operation_namespace, request->operation_name);
    if (open && gateway_is_elsewhere(gateway, open->seq))
        return 0;
    /* The operation has work again, so an end that was waiting for its open steps no longer applies. */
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
        /* A failing operation ends as failed even when it is replaced, so that a search for failures finds
         * it. */
        const char *failure = journal_operation_failure(journal, open->seq);
        const char *reason =
            json_bool_or(request->operation_detail, HISTORY_UNDO, false) ? "undone" : "replaced";
        append_end(gateway, open->seq, failure ? "failed" : "superseded", failure ?: reason);
    }
    CLEANUP_JSON cJSON *detail = json_new_object();
    json_add_str(detail, JOURNAL_DETAIL_FROM, request->come_from ?: "");
    json_add_str(detail, JOURNAL_DETAIL_TO, request->go_to ?: "");
    JSON_EACH (member, request->operation_detail)
        if (!json_get(detail, member->string))
            json_add_item(detail, member->string, json_copy(member));
    if (gateway->options.cluster)
        json_set_item(detail, HISTORY_CLUSTER, json_copy(gateway->options.cluster));
    if (gateway->options.actor)
        json_set_str(detail, HISTORY_ACTOR, gateway->options.actor);
    struct kube_ref ref = {request->operation_resource, request->operation_namespace,
                           request->operation_name};
    return append_begin(gateway, request->operation_kind, &ref, detail);
}

static bool may_record(const struct gateway *gateway)
{
    enum journal_health health = journal_health(gateway->options.journal);
    return gateway_may_write(gateway) && health != JOURNAL_FULL && health != JOURNAL_DEAD;
}

void gateway_begin_operation(struct gateway *gateway, const struct step_request *request)
{
    if (may_record(gateway) && gateway_take_operation(gateway, request))
        journal_commit_soon(gateway->options.journal);
}

void gateway_record_operation(struct gateway *gateway, const char *kind, const struct kube_ref *object,
                              const cJSON *detail)
{
    PRE(step_is_operation_kind(kind));
    struct journal *journal = gateway->options.journal;
    if (!may_record(gateway) || journal_open_operation_find(journal, kind, kube_resource_id(object->resource),
                                                            object->namespace, object->name))
        return;
    append_end(gateway, append_begin(gateway, kind, object, detail), "completed", NULL);
}

static void hand_over(void *context, const struct journal_open_operation *operation)
{
    struct gateway *gateway = context;
    const struct flight *flight = gateway->flights;
    while (flight && flight->operation != operation->seq)
        flight = flight->next;
    const struct workload *workload = flight ? flight->workload : NULL;
    if (workload || !journal_operation_has_open_step(gateway->options.journal, operation->seq))
        end_operation(gateway, workload, operation->seq, NULL, NULL);
}

void gateway_hand_over_operations(struct gateway *gateway)
{
    gateway->has_seen_other_leader = true;
    journal_open_operations_each(gateway->options.journal, hand_over, gateway);
}

bool gateway_has_seen_other_leader(const struct gateway *gateway)
{
    return gateway->has_seen_other_leader;
}
