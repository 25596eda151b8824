/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads the steps and waits of an operation from all its parts, and gives each wait the end that all
 * journals together show.
 *
 * Example: the first leader begins to wait for db-1 at 100, and loses its Lease. The second takes the
 * rollout over at 130. The first journal has no end of that wait, so it ends at 130, and lasted at most 30
 * seconds. */
#include "audit/join/activities.h"

#include "audit/join/joins.h"
#include "audit/load/filter_values.h"
#include "audit/load/glance.h"
#include "audit/load/records.h"
#include "audit/times.h"
#include "journal/history.h"

struct reading {
    const struct audit *audit;
    struct activities *list;
    const struct audit_journal *journal;
    const char *actor;
    int64_t taken_over_us;
    int64_t handed_over_us;
    int64_t ended_us; /* of an observed operation, whose waits can be closed much later; else 0 */
    /* Only for loose waits. */
    const struct audit_filter *scope;
    int result;
    struct error **err;
};

/* A leader that loses its Lease cannot end its waits, and drops them only when it starts again. They were
 * over once the next leader took the operation (0: none did). Returns whether that ended the wait. */
static bool wait_end_at_takeover(struct journal_wait_record *wait, int64_t taken_over_us)
{
    bool ended_by_itself =
        wait->has_end && (!str_equal(wait->outcome, "dropped") || wait->end.at_us < taken_over_us);
    if (taken_over_us < wait->begin.at_us || ended_by_itself)
        return false;
    wait->has_end = true;
    wait->outcome = "dropped";
    wait->end.at_us = taken_over_us;
    wait->spent_us = MIN(wait->spent_us, taken_over_us - wait->begin.at_us);
    return true;
}

static bool keep_step(void *context, const struct journal_step_record *step)
{
    const struct reading *reading = context;
    struct journal_step_record *copy = record_copy_step(step);
    APPEND(reading->list->items, reading->list->count,
           (struct activity){.journal = reading->journal,
                             .step = copy,
                             .begin = &copy->intent,
                             .end_us = step->last_at_us,
                             .bound = BOUND_EXACT,
                             .actor = reading->actor});
    return true;
}

/* A wait that was handed over can have ended unseen, so its time is an upper bound. */
static bool keep_wait(void *context, const struct journal_wait_record *stored)
{
    const struct reading *reading = context;
    struct journal_wait_record *wait = record_copy_wait(stored);
    enum bound bound = wait->has_end ? BOUND_EXACT : BOUND_AT_LEAST;
    bool was_taken_over = wait_end_at_takeover(wait, reading->taken_over_us);
    bool was_dropped_at_handover = str_equal(wait->outcome, "dropped") && reading->handed_over_us &&
                                   reading->handed_over_us - wait->end.at_us < US_PER_S;
    if (was_taken_over || was_dropped_at_handover)
        bound = BOUND_AT_MOST;
    if (reading->ended_us && wait->has_end && wait->end.at_us > reading->ended_us) {
        wait->end.at_us = MAX(reading->ended_us, wait->begin.at_us);
        wait->spent_us = MIN(wait->spent_us, wait->end.at_us - wait->begin.at_us);
    }
    int64_t end_us = wait->has_end ? wait->end.at_us : audit_known_until_us(reading->audit, reading->journal);
    APPEND(reading->list->items, reading->list->count,
           (struct activity){.journal = reading->journal,
                             .wait = wait,
                             .begin = &wait->begin,
                             .end_us = MAX(end_us, wait->begin.at_us),
                             .bound = bound,
                             .actor = reading->actor});
    return true;
}

int activities_compare(const void *a, const void *b)
{
    const struct activity *left = a, *right = b;
    return COMPARE(left->begin->at_us, right->begin->at_us) ?: COMPARE(left->begin->seq, right->begin->seq);
}

int activities_read(const struct audit *audit, const struct whole_operation *operation, const char *name,
                    struct activities *ret, struct error **err)
{
    *ret = (struct activities){0};
    int r = 0;
    for (size_t i = 0; r == 0 && i < operation->part_count; i++) {
        const struct part_ref *part = &operation->parts[i];
        struct reading reading = {.audit = audit, .list = ret, .journal = part->journal};
        reading.ended_us = operation->observed.is_set ? operation->record.ended_us : 0;
        if (operation->takeovers_us) {
            reading.taken_over_us = operation->takeovers_us[i];
            reading.actor = operation->actors[i];
        }
        if (i + 1 == operation->part_count)
            reading.handed_over_us = operation->handed_over_us;
        struct journal_step_filter steps = {.operation = part->id, .name = name};
        struct journal_wait_filter waits = {.operation = part->id, .name = name};
        r = journal_read_steps(part->journal->reader, &steps, keep_step, &reading, err);
        if (r == 0)
            r = journal_read_waits(part->journal->reader, &waits, keep_wait, &reading, err);
    }
    SORT(ret->items, ret->count, activities_compare);
    return r;
}

static bool keep_loose(void *context, const struct journal_entry *begin)
{
    struct reading *reading = context;
    const struct audit_filter *scope = reading->scope;
    struct journal_wait_filter one = {.after_seq = begin->seq - 1, .limit = 1};
    if (begin->operation == 0 &&
        (scope->object_count == 0 || audit_filter_names(scope, begin->object, begin->name)))
        reading->result =
            journal_read_waits(reading->journal->reader, &one, keep_wait, reading, reading->err);
    return reading->result == 0;
}

int activities_read_loose(const struct audit *audit, const struct audit_filter *scope, struct activities *ret,
                          struct error **err)
{
    *ret = (struct activities){0};
    struct reading reading = {.audit = audit, .list = ret, .scope = scope, .err = err};
    struct journal_entry_filter begins = {.kinds = JOURNAL_KIND_BIT(JOURNAL_WAIT_BEGIN),
                                          .object = scope->object,
                                          .namespace = scope->namespace,
                                          .name = scope->name,
                                          .since_us = scope->since_us,
                                          .until_us = scope->until_us};
    int r = 0;
    for (size_t i = 0; r == 0 && reading.result == 0 && i < audit->count; i++) {
        reading.journal = &audit->journals[i];
        r = journal_read_entries(reading.journal->reader, &begins, keep_loose, &reading, err);
    }
    return r < 0 ? r : reading.result;
}

void activities_done(struct activities *activities)
{
    EACH (activity, activities->items, activities->count) {
        free(activity->step);
        free(activity->wait);
    }
    free(activities->items);
    *activities = (struct activities){0};
}

char *activity_writer(const struct activity *activity)
{
    if (!activity->journal->is_neosetctl)
        return xstrdup(ACTOR_CONTROLLER);
    /* Up to 0.6, only the start of an operation named its user. */
    CLEANUP_JSON cJSON *detail = record_detail(activity->begin);
    const char *user = json_str(detail, HISTORY_ACTOR);
    return xstrdup_or_null(user ?: activity->actor);
}

bool entry_has_fingerprint(const struct journal_entry *intent, const char *prefix)
{
    size_t length = 0;
    const char *fingerprint = glance_string(intent->detail, "fingerprint", &length);
    return fingerprint && length >= strlen(prefix) && str_starts_with(fingerprint, prefix);
}

struct wait_search {
    struct joins *joins;
    const struct audit_filter *filter;
    record_each *each;
    void *context;
    int64_t passed;
};

static bool pass_joined_wait(void *context, const struct record *stored)
{
    struct wait_search *search = context;
    struct journal_wait_record wait = *stored->wait;
    const struct part_ref part = {stored->journal, wait.begin.operation};
    if (!str_equal(wait.outcome, "done"))
        wait_end_at_takeover(&wait, joins_taken_over_us(search->joins, part));
    const char *outcome = search->filter->outcome;
    if (outcome && !str_equal(outcome, wait.has_end ? wait.outcome : "open"))
        return true;
    struct record joined = *stored;
    joined.wait = &wait;
    return search->each(search->context, &joined) && ++search->passed != search->filter->limit;
}

/* A takeover changes a wait's outcome, so the outcome and the limit can be applied only after the join. */
int activities_each_wait(struct audit *audit, const struct audit_filter *filter, record_each *each,
                         void *context, struct error **err)
{
    struct wait_search search = {audit->joins, filter, each, context, 0};
    struct audit_filter stored = *filter;
    stored.outcome = NULL;
    stored.limit = 0;
    int r = audit_check_words(audit, RECORD_WAIT, filter, err);
    return r < 0 ? r : records_read(audit, RECORD_WAIT, &stored, false, pass_joined_wait, &search, err);
}

int64_t wait_hold_end_us(const struct whole_operation *rollout, const struct activity *wait)
{
    const struct notes *notes = &rollout->notes;
    bool includes_start = str_equal(wait->begin->action, HISTORY_WAIT_ON_DELETE) &&
                          str_equal(rollout->record.outcome, "completed") &&
                          llabs(wait->end_us - rollout->record.ended_us) < SAME_CHANGE_US;
    if (!includes_start || notes->outage_count == 0)
        return wait->end_us;
    return MIN(wait->end_us, MAX(wait->begin->at_us, notes->outages[notes->outage_count - 1].down_us));
}
