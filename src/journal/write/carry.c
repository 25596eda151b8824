/* SPDX-License-Identifier: Apache-2.0 */
#include "journal/write/carry.h"

#include "base/time_text.h"
#include "journal/step_key.h"
#include "journal/write/internal.h"

/* A step without a response is in doubt long before this. */
#define IN_FLIGHT_US (300 * US_PER_S)

void journal_on_step_carried(struct journal *journal, journal_step_carried *carried, void *context)
{
    journal->retention.on_step_carried = carried;
    journal->retention.on_step_carried_context = context;
}

void journal_on_pruning(struct journal *journal, journal_pruning *pruning, void *context)
{
    EACH_MUTABLE (listener, journal->retention.listeners, PRUNING_LISTENERS_MAX) {
        if (pruning ? !listener->pruning : listener->context == context) {
            *listener = (struct pruning_listener){pruning, pruning ? context : NULL};
            return;
        }
    }
    UNREACHABLE();
}

/* A step that is still waiting for its first response cannot be moved. Its copy would get an `unknown` entry,
 * and so be reported as in doubt although it is not. */
static bool is_in_flight(const struct journal *journal, const struct journal_open_step *step)
{
    return step->seq > journal->durable_seq ||
           (step->run == journal->run && step->unknowns == 0 &&
            llabs(env_wall_us(journal->env) - step->last_at_us) < IN_FLIGHT_US);
}

struct fixed_search {
    const struct journal *journal;
    int64_t seq;
};

static void take_if_fixed(void *context, const struct journal_open_step *step)
{
    struct fixed_search *search = context;
    int64_t seq = open_set_operation(search->journal->open, step->operation) ? step->operation : step->seq;
    if (is_in_flight(search->journal, step))
        search->seq = MIN(search->seq, seq);
}

int64_t carry_lowest_fixed(const struct journal *journal)
{
    struct fixed_search search = {.journal = journal, .seq = INT64_MAX};
    open_set_each_step(journal->open, take_if_fixed, &search);
    return search.seq;
}

/* The copy gets one `unknown` entry, so that it is in doubt for every reader. The detail counts the others.
 */
static char *detail_of_step_copy(const struct journal_open_step *step)
{
    CLEANUP_JSON cJSON *detail = detail_parse(step->detail);
    CLEANUP_FREE char *key = journal_step_key(step->nonce, step->seq, step->detail);
    int64_t attempts = json_int64_or(detail, JOURNAL_DETAIL_CARRIED_ATTEMPTS, 0) + MAX(step->unknowns, 1) - 1;
    json_set_str(detail, JOURNAL_DETAIL_FIRST_KEY, key);
    json_set_item(detail, JOURNAL_DETAIL_CONTINUES, json_new_int64(step->seq));
    json_set_item(detail, JOURNAL_DETAIL_CARRIED_ATTEMPTS, json_new_int64(attempts));
    return json_print(detail);
}

static int64_t append_step_copy(struct journal *journal, const struct journal_entry *intent,
                                const struct stored_intent *stored)
{
    struct batch_row *row = journal_append_step_row(journal, intent);
    row->has_salt = stored->has_salt;
    memcpy(row->salt, stored->salt, CHAIN_SALT_SIZE);
    row->keep_body = stored->has_salt && stored->body;
    if (row->keep_body) {
        row->body = batch_copy(journal->pending, stored->body, stored->body_length);
        row->body_length = stored->body_length;
    }
    return row->entry.seq;
}

static void carry_step(struct journal *journal, int64_t seq, int64_t operation)
{
    const struct journal_open_step *step = open_set_step(journal->open, seq);
    struct stored_intent stored;
    (void)stored_intent_read(journal, seq, &stored); /* after a failure, nothing is committed any more */
    CLEANUP_FREE char *action = xstrdup(step->action);
    CLEANUP_FREE char *object = xstrdup(step->object);
    CLEANUP_FREE char *namespace = xstrdup_or_null(step->namespace);
    CLEANUP_FREE char *name = xstrdup(step->name);
    CLEANUP_FREE char *uid = xstrdup_or_null(step->uid);
    CLEANUP_FREE char *version = xstrdup_or_null(step->version);
    CLEANUP_FREE char *detail = detail_of_step_copy(step);
    CLEANUP_FREE char *reason = xasprintf("continues step %lld, which was in doubt", (long long)seq);
    journal_append(journal,
                   &(struct journal_entry){
                       .kind = JOURNAL_OVERTAKEN,
                       .step = seq,
                       .reason = "unconfirmed: retention removes its start; the next step continues it",
                       .detail = JOURNAL_CARRIED_DETAIL});
    int64_t copy = append_step_copy(journal,
                                    &(struct journal_entry){.kind = JOURNAL_INTENT,
                                                            .operation = operation,
                                                            .attempt = 1,
                                                            .action = action,
                                                            .object = object,
                                                            .namespace = namespace,
                                                            .name = name,
                                                            .uid = uid,
                                                            .version = version,
                                                            .audit_id = stored.audit_id,
                                                            .digest = stored.has_salt ? stored.digest : NULL,
                                                            .reason = stored.reason,
                                                            .detail = detail},
                                    &stored);
    journal_append(journal, &(struct journal_entry){.kind = JOURNAL_UNKNOWN, .step = copy, .reason = reason});
    stored_intent_done(&stored);
    const struct retention *retention = &journal->retention;
    if (retention->on_step_carried)
        retention->on_step_carried(retention->on_step_carried_context, seq, copy, operation);
}

/* The open steps or waits of an operation. */
struct members {
    int64_t operation;
    int64_t *items;
    size_t count;
};

static void collect_step(void *context, const struct journal_open_step *step)
{
    struct members *members = context;
    if (step->operation == members->operation)
        APPEND(members->items, members->count, step->seq);
}

static void collect_wait(void *context, const struct open_wait *wait)
{
    struct members *members = context;
    if (wait->operation == members->operation)
        APPEND(members->items, members->count, wait->seq);
}

static char *detail_of_copy(const struct journal_open_operation *operation)
{
    CLEANUP_JSON cJSON *detail = detail_parse(operation->detail);
    json_set_item(detail, JOURNAL_DETAIL_FIRST_BEGUN_US, json_new_int64(operation->begun_us));
    return json_print(detail);
}

/* The operation's open steps and waits refer to it by its id. So they move with it, even those that began
 * after the range that is being removed. */
static void carry_operation(struct journal *journal, const struct journal_open_operation *operation)
{
    int64_t seq = operation->seq;
    CLEANUP_FREE char *action = xstrdup(operation->action);
    CLEANUP_FREE char *object = xstrdup(operation->object);
    CLEANUP_FREE char *namespace = xstrdup_or_null(operation->namespace);
    CLEANUP_FREE char *name = xstrdup(operation->name);
    CLEANUP_FREE char *detail = detail_of_copy(operation);
    CLEANUP_FREE char *reason =
        xasprintf("continues operation %lld, whose start retention removed", (long long)seq);
    journal_append(journal, &(struct journal_entry){
                                .kind = JOURNAL_END,
                                .operation = seq,
                                .action = "superseded",
                                .reason = "retention removes its start; the next operation continues it"});
    int64_t copy = journal_append(journal, &(struct journal_entry){.kind = JOURNAL_BEGIN,
                                                                   .action = action,
                                                                   .object = object,
                                                                   .namespace = namespace,
                                                                   .name = name,
                                                                   .reason = reason,
                                                                   .detail = detail});
    struct members steps = {.operation = seq};
    open_set_each_step(journal->open, collect_step, &steps);
    EACH (step, steps.items, steps.count)
        carry_step(journal, *step, copy);
    free(steps.items);
    struct members waits = {.operation = seq};
    open_set_each_wait(journal->open, collect_wait, &waits);
    EACH (wait, waits.items, waits.count)
        wait_carry(journal, *wait, copy);
    free(waits.items);
}

void carry_forward(struct journal *journal, int64_t through_seq)
{
    PRE(through_seq <= journal->last_seq && through_seq < carry_lowest_fixed(journal));
    for (int64_t seq; (seq = open_set_lowest(journal->open)) <= through_seq;) {
        const struct journal_open_operation *operation = open_set_operation(journal->open, seq);
        const struct journal_open_step *step = open_set_step(journal->open, seq);
        if (operation)
            carry_operation(journal, operation);
        else if (step)
            carry_step(journal, seq, step->operation);
        else
            wait_carry(journal, seq, open_set_wait(journal->open, seq)->operation);
    }
    EACH (listener, journal->retention.listeners, PRUNING_LISTENERS_MAX)
        if (listener->pruning)
            listener->pruning(listener->context, through_seq);
}
