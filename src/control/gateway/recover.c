/* SPDX-License-Identifier: Apache-2.0
 *
 * Recovers the steps that earlier runs left open. Each becomes a flight again, built from its intent, and is
 * resolved with a GET. */
#include "control/gateway/internal.h"

#include "env/blame.h"
#include "journal/history.h"
#include "journal/step_key.h"

#include <utlist.h>

/* A copy of an open step, because closing a step changes the journal's list. */
struct open_copy {
    int64_t seq;
    int64_t operation;
    char *key;
    char *action;
    char *object;
    char *namespace;
    char *name;
    char *uid;
    char *version;
    char *detail;
    int unknowns;
    int64_t horizon_us;
};
struct open_list {
    struct gateway *gateway;
    struct open_copy *items;
    size_t count;
};

static void report(const struct gateway *gateway, const char *object, int64_t step, const char *action,
                   const char *result, const char *reason)
{
    if (!gateway->options.report_recovery)
        return;
    bool has_reason = reason && *reason;
    CLEANUP_FREE char *sentence = xasprintf("recovered step %lld (%s): %s%s%s", (long long)step, action,
                                            result, has_reason ? "; " : "", has_reason ? reason : "");
    gateway->options.report_recovery(gateway->options.context, object, sentence);
}

void flight_report_recovery(const struct flight *flight, const char *result, const char *reason)
{
    if (!flight->recovered)
        return;
    CLEANUP_FREE char *gone =
        str_equal(reason, HISTORY_DELETE_UNCONFIRMED)
            ? xasprintf("the %s is " HISTORY_GONE_AS_INTENDED, kube_resource_info(flight->resource)->kind)
            : NULL;
    report(flight->gateway, flight->object_key, flight->step, step_kind_info(flight->kind)->text,
           gone ?: result, gone ? NULL : reason);
}

static void report_copy(const struct gateway *gateway, const struct open_copy *copy, const char *result,
                        const char *reason)
{
    CLEANUP_FREE char *object = xasprintf("%s/%s/%s", copy->object, copy->namespace ?: "", copy->name);
    report(gateway, object, copy->seq, copy->action, result, reason);
}

static void collect(void *context, const struct journal_open_step *step)
{
    struct open_list *list = context;
    /* Only steps without a flight need recovery. A step's run does not show that, because retention may have
     * moved the step of an earlier run into this one. */
    if (gateway_find_step(list->gateway, step->seq) || gateway_is_elsewhere(list->gateway, step->operation))
        return;
    APPEND(list->items, list->count,
           (struct open_copy){
               .seq = step->seq,
               .operation = step->operation,
               .key = journal_step_key(step->nonce, step->seq, step->detail),
               .action = xstrdup(step->action),
               .object = xstrdup(step->object),
               .namespace = step->namespace && *step->namespace ? xstrdup(step->namespace) : NULL,
               .name = xstrdup(step->name),
               .uid = xstrdup_or_null(step->uid),
               .version = xstrdup_or_null(step->version),
               .detail = xstrdup_or_null(step->detail),
               .unknowns = step->unknowns,
               .horizon_us = gateway_journaled_horizon_us(step),
           });
}

static void open_copy_done(struct open_copy *copy)
{
    char *const texts[] = {copy->key,  copy->action, copy->object,  copy->namespace,
                           copy->name, copy->uid,    copy->version, copy->detail};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        free(texts[i]);
}

static void take_operation_object(struct flight *flight, const char *step_object)
{
    const struct journal_open_operation *operation =
        journal_open_operation_at(flight->gateway->options.journal, flight->operation);
    if (!operation)
        return;
    /* Earlier releases stored the operation of an apply without its API group; its step has the group. */
    enum kube_resource resource = flight->resource;
    if (!str_equal(operation->object, step_object) && kube_resource_by_name(operation->object, &resource) < 0)
        return;
    const char *namespace = operation->namespace && *operation->namespace ? operation->namespace : NULL;
    flight_join_workload(flight, resource, namespace, operation->name);
    str_replace(&flight->blame, flight->workload->key);
}

static void take_detail(struct flight *flight, const char *text)
{
    CLEANUP_JSON cJSON *detail = NULL;
    if (!text || json_parse(text, strlen(text), &detail, NULL) < 0)
        return;
    flight->fingerprint = xstrdup_or_null(json_str(detail, "fingerprint"));
    flight->subresource = xstrdup_or_null(json_str(detail, "subresource"));
    flight->owner = xstrdup_or_null(json_str(detail, "owner"));
    flight->field_manager = xstrdup_or_null(json_str(detail, "field_manager"));
    flight->applied_before = xstrdup_or_null(json_str(detail, "applied_before"));
    flight->expires_wall_us = json_int64_or(detail, "sent_us", 0) + flight->horizon_us;
    flight->lowers_availability = json_bool_or(detail, "lowers_availability", false);
    flight->unknowns += (int)json_int64_or(detail, JOURNAL_DETAIL_CARRIED_ATTEMPTS, 0);
}

static struct flight *flight_of_copy(struct gateway *gateway, const struct open_copy *copy,
                                     enum step_kind kind, enum kube_resource resource)
{
    struct flight *flight = flight_make(gateway, kind, resource, copy->namespace, copy->name);
    flight->step = copy->seq;
    flight->operation = copy->operation;
    flight->key = xstrdup(copy->key);
    flight->uid = xstrdup_or_null(copy->uid);
    flight->version = xstrdup_or_null(copy->version);
    flight->unknowns = copy->unknowns;
    flight->attempt_is_open = true;
    flight->newest_seq = copy->seq;
    flight->recovered = true;
    flight->unanswered = true;
    flight->horizon_us = copy->horizon_us;
    flight->expires_boot_us = gateway->made_boot_us + copy->horizon_us;
    flight->unanswered_expires_boot_us = flight->expires_boot_us;
    flight->in_doubt = true;
    flight->undecided = true;
    flight_set_state(flight, FLIGHT_PAUSE);
    take_detail(flight, copy->detail);
    take_operation_object(flight, copy->object);
    size_t length = 0;
    if (step_kind_info(kind)->keep_body)
        flight->body = journal_step_body(gateway->options.journal, copy->seq, &length);
    return flight;
}

/* Links a recovered block to the step that it blocks, whose seq is in the block's detail. */
static void link_blocks(struct gateway *gateway, struct flight *block, const char *detail_text)
{
    CLEANUP_JSON cJSON *detail = NULL;
    int64_t seq = 0;
    if (!detail_text || json_parse(detail_text, strlen(detail_text), &detail, NULL) < 0 ||
        !json_int64(detail, "blocks", &seq))
        return;
    /* If retention has moved that step to a new id since, it is not found here. flight_give_up() then links
     * the two again. */
    block->blocks = gateway_find_step(gateway, seq);
    if (block->blocks)
        block->blocks->block = block;
}

/* The journal is an older or forked copy, so its open steps say nothing about the cluster's state. */
static void close_overtaken(struct gateway *gateway, const struct open_copy *copy)
{
    const char *reason = "the journal went back or forked";
    report_copy(gateway, copy, journal_kind_text(JOURNAL_OVERTAKEN), reason);
    journal_append(gateway->options.journal, &(struct journal_entry){.kind = JOURNAL_OVERTAKEN,
                                                                     .operation = copy->operation,
                                                                     .step = copy->seq,
                                                                     .attempt = copy->unknowns + 1,
                                                                     .reason = reason});
    journal_commit_soon(gateway->options.journal);
}

/* An apply may write any kind. For a kind outside the built-in table, the intent's detail names the API
 * resource. */
static bool find_resource(const struct open_copy *copy, enum kube_resource *ret)
{
    CLEANUP_JSON cJSON *detail = NULL;
    if (copy->detail && json_parse(copy->detail, strlen(copy->detail), &detail, NULL) == 0) {
        const char *text = json_str(detail, "resource");
        if (text)
            return kube_resource_of_text(text, copy->object, ret) == 0;
    }
    return kube_resource_by_name(copy->object, ret) == 0;
}

static void take_over(struct gateway *gateway, const struct open_copy *copy)
{
    int kind = step_kind_of_text(copy->action);
    enum kube_resource resource;
    if (kind < 0 || !find_resource(copy, &resource)) {
        /* A newer release wrote this step and must resolve it. It stays open and is counted in the
         * metrics. */
        gateway->metrics.unreadable++;
        report_copy(gateway, copy, "still in doubt", "only the newer release that wrote it can resolve it");
        return;
    }
    struct flight *flight = flight_of_copy(gateway, copy, (enum step_kind)kind, resource);
    if (kind == STEP_BLOCK)
        link_blocks(gateway, flight, copy->detail);
    CRASH_POINT(gateway->options.env, "recover", copy->action, copy->name);
    gateway->metrics.recovered++;
}

static void take_over_all(struct gateway *gateway, const struct open_list *list)
{
    /* A block refers to the step that it blocks, so blocks are recovered last. */
    for (int blocks = 0; blocks <= 1; blocks++)
        EACH (copy, list->items, list->count)
            if ((step_kind_of_text(copy->action) == STEP_BLOCK) == (blocks == 1))
                take_over(gateway, copy);
}

static void tell_recovered(void *context)
{
    struct gateway *gateway = context;
    BLAME_SCOPE(NULL);
    gateway->recover_timer = NULL;
    env_callback *recovered = STEAL(gateway->recovered);
    recovered(gateway->recovered_context);
}

void gateway_note_decided(struct gateway *gateway, struct flight *decided)
{
    if (decided)
        decided->undecided = false;
    if (!gateway->recovered || gateway->recover_timer)
        return;
    for (const struct flight *flight = gateway->flights; flight; flight = flight->next)
        if (flight->undecided)
            return;
    gateway->recover_timer = env_timer_start(gateway->options.env, 0, tell_recovered, gateway);
}

/* Runs from a timer, so that no callback is called inside gateway_recover(). */
static void start_reading(void *context)
{
    struct gateway *gateway = context;
    gateway->recover_timer = NULL;
    struct flight *flight = NULL, *next = NULL;
    DL_FOREACH_SAFE (gateway->flights, flight, next)
        if (flight->undecided)
            flight_read(flight, 0);
    gateway_note_decided(gateway, NULL);
}

void gateway_recover(struct gateway *gateway, bool went_back, env_callback *done, void *context)
{
    PRE(!gateway->recovered && done);
    gateway->recovered = done;
    gateway->recovered_context = context;
    struct open_list list = {.gateway = gateway};
    journal_open_steps_each(gateway->options.journal, collect, &list);
    if (went_back)
        EACH (copy, list.items, list.count)
            close_overtaken(gateway, copy);
    else
        take_over_all(gateway, &list);
    EACH_MUTABLE (copy, list.items, list.count)
        open_copy_done(copy);
    free(list.items);
    gateway->recover_timer = env_timer_start(gateway->options.env, 0, start_reading, gateway);
}
