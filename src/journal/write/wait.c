/* SPDX-License-Identifier: Apache-2.0
 *
 * A wait stores its time limit and the time spent, not a deadline (README.md, "Waits"). */
#include "journal/write/internal.h"

#include "base/time_text.h"

/* No wait expires this soon after the run's first observation. Otherwise a long downtime or a jump of the
 * clock would fail a healthy pod before the controller had seen it. */
#define GRACE_US (60 * US_PER_S)

static struct open_wait *must_find(const struct journal *journal, int64_t wait)
{
    struct open_wait *found = open_set_wait(journal->open, wait);
    PRE(found);
    return found;
}

static int64_t spent_at(const struct open_wait *wait, int64_t mono_us)
{
    return wait->spent_us + (wait->held ? 0 : MAX((int64_t)0, mono_us - wait->since_mono_us));
}

/* Appends the `wait_begin` entry. The caller sets all fields of `wait` except seq, spent_us, since_mono_us
 * and held. */
static int64_t append_begin(struct journal *journal, struct open_wait wait, const cJSON *facts)
{
    CLEANUP_JSON cJSON *members = facts ? json_copy(facts) : json_new_object();
    json_add_int64(members, "budget_us", wait.budget_us);
    if (wait.carried_us)
        json_add_int64(members, JOURNAL_DETAIL_CARRIED_US, wait.carried_us);
    CLEANUP_FREE char *detail = json_print(members);
    struct batch_row *row = journal_append_row(journal, &(struct journal_entry){
                                                            .kind = JOURNAL_WAIT_BEGIN,
                                                            .operation = wait.operation,
                                                            .action = wait.action,
                                                            .object = wait.object,
                                                            .namespace = wait.namespace,
                                                            .name = wait.name,
                                                            .reason = wait.reason,
                                                            .detail = detail,
                                                        });
    row->effect.budget_us = wait.budget_us;
    wait.seq = row->entry.seq;
    wait.reason = row->entry.reason;
    wait.since_mono_us = row->entry.mono_us;
    open_set_add_wait(journal->open, &wait);
    journal_append_checkpoint(journal);
    return wait.seq;
}

int64_t journal_wait_begin(struct journal *journal, int64_t operation, const char *action, const char *object,
                           const char *namespace, const char *name, int64_t budget_us, const char *reason)
{
    return journal_wait_begin_with(journal, operation, action, object, namespace, name, budget_us, reason,
                                   NULL);
}

int64_t journal_wait_begin_with(struct journal *journal, int64_t operation, const char *action,
                                const char *object, const char *namespace, const char *name,
                                int64_t budget_us, const char *reason, const cJSON *facts)
{
    PRE(action && object && name && budget_us >= 0);
    const struct open_wait *found = open_set_wait_on(journal->open, action, object, namespace, name);
    if (found)
        return found->seq;
    return append_begin(journal,
                        (struct open_wait){.operation = operation,
                                           .action = action,
                                           .object = object,
                                           .namespace = namespace,
                                           .name = name,
                                           .reason = reason,
                                           .budget_us = budget_us},
                        facts);
}

/* A row about an open wait. detail is the row's own object: {"wait":...,"spent_us":...} and what is added. */
static struct batch_row *append_about(struct journal *journal, enum journal_kind kind,
                                      const struct open_wait *wait, const char *reason, const char *outcome)
{
    int64_t mono_us = journal_mono_us(journal);
    int64_t spent_us = spent_at(wait, mono_us);
    CLEANUP_JSON cJSON *outcome_json = outcome ? json_new_str(outcome) : NULL;
    CLEANUP_FREE char *outcome_text = outcome ? json_print(outcome_json) : NULL;
    CLEANUP_FREE char *detail =
        xasprintf("{\"wait\":%lld,\"spent_us\":%lld%s%s}", (long long)wait->seq, (long long)spent_us,
                  outcome ? ",\"outcome\":" : "", outcome ? outcome_text : "");
    struct journal_entry entry = {
        .kind = kind,
        .operation = wait->operation,
        .action = wait->action,
        .object = wait->object,
        .namespace = wait->namespace,
        .name = wait->name,
        .reason = reason,
        .detail = detail,
    };
    struct batch_row *row = journal_append_row_at(journal, &entry, mono_us);
    row->effect.wait = wait->seq;
    row->effect.spent_us = spent_us;
    return row;
}

void journal_wait_hold(struct journal *journal, int64_t seq, const char *reason)
{
    struct open_wait *wait = must_find(journal, seq);
    if (wait->held)
        return;
    const struct batch_row *row = append_about(journal, JOURNAL_WAIT_HOLD, wait, reason, NULL);
    wait->spent_us = row->effect.spent_us;
    wait->held = true;
    journal_append_checkpoint(journal);
}

void journal_wait_go(struct journal *journal, int64_t seq)
{
    struct open_wait *wait = must_find(journal, seq);
    if (!wait->held)
        return;
    const struct batch_row *row = append_about(journal, JOURNAL_WAIT_GO, wait, NULL, NULL);
    wait->since_mono_us = row->entry.mono_us;
    wait->held = false;
    journal_append_checkpoint(journal);
}

void journal_wait_end(struct journal *journal, int64_t seq, const char *outcome)
{
    PRE(outcome);
    const struct open_wait *wait = must_find(journal, seq);
    append_about(journal, JOURNAL_WAIT_END, wait, NULL, outcome);
    open_set_remove_wait(journal->open, seq);
    journal_append_checkpoint(journal);
}

void journal_waits_end(struct journal *journal, int64_t operation, const char *action, const char *outcome)
{
    for (const struct open_wait *wait;
         operation && (wait = open_set_wait_of(journal->open, action, operation));)
        journal_wait_end(journal, wait->seq, outcome);
}

void wait_carry(struct journal *journal, int64_t seq, int64_t operation)
{
    const struct open_wait *wait = must_find(journal, seq);
    CLEANUP_FREE char *action = xstrdup(wait->action);
    CLEANUP_FREE char *object = xstrdup(wait->object);
    CLEANUP_FREE char *namespace = xstrdup_or_null(wait->namespace);
    CLEANUP_FREE char *name = xstrdup(wait->name);
    CLEANUP_FREE char *reason = xstrdup_or_null(wait->reason);
    const struct open_wait copy = {.operation = operation,
                                   .action = action,
                                   .object = object,
                                   .namespace = namespace,
                                   .name = name,
                                   .reason = reason,
                                   .budget_us = wait->budget_us,
                                   .carried_us = journal_wait_spent_us(journal, seq)};
    bool was_held = wait->held;
    journal_wait_end(journal, seq, "carried");
    int64_t next = append_begin(journal, copy, NULL);
    if (was_held)
        journal_wait_hold(journal, next, NULL);
}

int64_t journal_wait_find(const struct journal *journal, const char *action, const char *object,
                          const char *namespace, const char *name)
{
    const struct open_wait *wait = open_set_wait_on(journal->open, action, object, namespace, name);
    return wait ? wait->seq : 0;
}

int64_t journal_wait_spent_us(const struct journal *journal, int64_t wait)
{
    const struct open_wait *found = must_find(journal, wait);
    return found->carried_us + spent_at(found, journal_mono_us(journal));
}

bool journal_wait_is_held(const struct journal *journal, int64_t wait)
{
    return must_find(journal, wait)->held;
}

bool journal_wait_has_spent(const struct journal *journal, int64_t seq, int64_t budget_us,
                            int64_t first_seen_boot_us)
{
    const struct open_wait *wait = must_find(journal, seq);
    if (wait->held || env_boot_us(journal->env) - first_seen_boot_us < GRACE_US)
        return false;
    return journal_wait_spent_us(journal, seq) >= budget_us;
}

const char *journal_operation_failure(const struct journal *journal, int64_t operation)
{
    const struct open_wait *failed = open_set_wait_of(journal->open, JOURNAL_WAIT_FAILED, operation);
    return failed ? failed->reason ?: "" : NULL;
}

struct wait_visit {
    void (*each)(void *context, int64_t wait, const char *action, const char *object, const char *namespace,
                 const char *name);
    void *context;
};

static void visit_wait(void *context, const struct open_wait *wait)
{
    const struct wait_visit *visit = context;
    visit->each(visit->context, wait->seq, wait->action, wait->object, wait->namespace, wait->name);
}

void journal_open_waits_each(const struct journal *journal,
                             void (*each)(void *context, int64_t wait, const char *action, const char *object,
                                          const char *namespace, const char *name),
                             void *context)
{
    struct wait_visit visit = {.each = each, .context = context};
    open_set_each_wait(journal->open, visit_wait, &visit);
}
