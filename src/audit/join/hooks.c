/* SPDX-License-Identifier: Apache-2.0
 *
 * Puts the attempts of hooks together from the steps and waits of their operations.
 *
 * No single entry holds an attempt. For example, the step `create-pod` at 100 has the start and the number
 * 2, and the status write at 112 has the result "failed, exit code 1". That is a second attempt which
 * failed after 12 seconds. Up to 0.11, a status write named only one success or failure, so the wait for
 * the pod and the HookFailed note stand in for the others. */
#include "audit/join/hooks.h"

#include "audit/join/operations.h"
#include "audit/load/facts.h"
#include "audit/load/objects.h"
#include "audit/times.h"
#include "journal/history.h"
#include "neoset/model/observed/waits.h"

struct reading {
    struct hook_attempts *hooks;
    const struct audit *audit;
    const struct whole_operation *operation;
};

/* Which hook of a NeoSet an entry is about. */
struct title {
    const char *hook, *pod;
    bool is_for_eviction;
};

/* False unless the item of HISTORY_HOOKS is of a NeoSet. It may be NULL. */
static bool read_title(const cJSON *facts, struct title *ret)
{
    *ret = (struct title){json_str(facts, HISTORY_HOOK), json_str(facts, HISTORY_POD),
                          facts_hook_is_for_eviction(facts)};
    return ret->hook && ret->pod;
}

/* ATTEMPT_UNKNOWN if the entry only starts or awaits the hook. */
static enum attempt_result result_of(const cJSON *facts)
{
    const char *result = json_str(facts, HISTORY_RESULT);
    if (str_equal(result, HISTORY_RESULT_SUCCEEDED))
        return ATTEMPT_SUCCEEDED;
    if (str_equal(result, HISTORY_RESULT_POSTPONED))
        return ATTEMPT_POSTPONED;
    return str_equal(result, HISTORY_RESULT_FAILED) ? ATTEMPT_FAILED : ATTEMPT_UNKNOWN;
}

/* The hook itself has ended, with this result. */
static bool has_own_result(const struct hook_attempt *attempt)
{
    return attempt->result == ATTEMPT_SUCCEEDED || attempt->result == ATTEMPT_POSTPONED ||
           attempt->result == ATTEMPT_FAILED;
}

/* --- one attempt ---------------------------------------------------------------------------------------- */

static struct hook_attempt *begin(const struct reading *reading, const struct activity *activity,
                                  const char *hook, const char *pod)
{
    const struct whole_operation *operation = reading->operation;
    struct arena *arena = &reading->hooks->arena;
    return APPEND(reading->hooks->items, reading->hooks->count,
                  (struct hook_attempt){.namespace = arena_copy_text(arena, operation->record.namespace),
                                        .owner = arena_copy_text(arena, operation->owner),
                                        .hook = arena_copy_text(arena, hook),
                                        .pod = arena_copy_text(arena, pod),
                                        .runner_kind = arena_copy_text(arena, activity->begin->object),
                                        .runner = arena_copy_text(arena, activity->begin->name),
                                        .actor = arena_copy_text(arena, operation->actor),
                                        .cluster = arena_copy_text(arena, operation->cluster),
                                        .number = NOT_KNOWN,
                                        .exit_code = NOT_KNOWN,
                                        .begun_us = activity->begin->at_us,
                                        .ended_us = activity->end_us,
                                        .observer = {activity->journal, activity->begin->run},
                                        .operation = operation->parts[0]});
}

static void finish(const struct reading *reading, struct hook_attempt *attempt, enum attempt_result result,
                   int64_t at_us, const char *failure)
{
    attempt->result = result;
    attempt->ended_us = MAX(at_us, attempt->begun_us);
    /* Without a number, its start is in a journal that was not read. */
    bool lacks_start = attempt->number == NOT_KNOWN;
    bool lacks_end = result == ATTEMPT_UNKNOWN || result == ATTEMPT_RUNNING;
    attempt->bound = bound_at_least_if(lacks_start || lacks_end);
    attempt->failure = arena_copy_text(&reading->hooks->arena, failure);
    attempt->cause = NULL;
    attempt->exit_code = result == ATTEMPT_SUCCEEDED && attempt->pod ? 0 : NOT_KNOWN;
}

/* A result that a status write records. If another run saw the hook last, it may have ended much earlier. */
static void finish_by(const struct reading *reading, struct hook_attempt *attempt,
                      const struct activity *write, const cJSON *facts)
{
    finish(reading, attempt, result_of(facts), write->begin->at_us, json_str(facts, HISTORY_MESSAGE));
    attempt->cause = record_keep(&reading->hooks->arena, facts, HISTORY_FAILURE);
    attempt->exit_code = (int)json_int64_or(facts, HISTORY_EXIT_CODE, attempt->exit_code);
    if (!run_ref_equals(attempt->observer, (struct run_ref){write->journal, write->begin->run}))
        bound_add(&attempt->bound, BOUND_AT_MOST);
}

static void leave_open(const struct reading *reading, struct hook_attempt *attempt)
{
    const struct whole_operation *operation = reading->operation;
    const struct journal_meta *meta = operation->parts[operation->part_count - 1].journal->meta;
    /* A controller resumes a hook after a restart, but another run of neosetctl does not. */
    bool is_watched = meta->lives && (!attempt->is_manual || meta->newest_run == attempt->observer.id);
    if (!operation->record.outcome && is_watched)
        finish(reading, attempt, ATTEMPT_RUNNING, reading->audit->now_us, NULL);
    else
        finish(reading, attempt, ATTEMPT_UNKNOWN, attempt->ended_us, NULL);
}

/* The newest attempt of this hook that had begun by then, or NULL. */
static struct hook_attempt *find(const struct reading *reading, const struct title *title, int64_t at_us)
{
    for (size_t i = reading->hooks->count; i-- > reading->hooks->first_recent;) {
        struct hook_attempt *attempt = &reading->hooks->items[i];
        if (attempt->is_manual || attempt->begun_us > at_us)
            continue;
        if (str_equal(attempt->pod, title->pod) && str_equal(attempt->hook, title->hook) &&
            str_equal(attempt->namespace, reading->operation->record.namespace))
            return attempt;
    }
    return NULL;
}

static struct hook_attempt *find_or_begin(const struct reading *reading, const struct activity *activity,
                                          const struct title *title)
{
    struct hook_attempt *attempt = find(reading, title, activity->end_us);
    if (!attempt || !str_equal(attempt->runner, activity->begin->name))
        attempt = begin(reading, activity, title->hook, title->pod);
    attempt->is_for_eviction |= title->is_for_eviction;
    return attempt;
}

/* --- what each step and wait says ----------------------------------------------------------------------- */

/* run-hook has one attempt, and the result is that of its operation. */
static void add_manual(const struct reading *reading, const struct activity *create,
                       const struct title *title)
{
    const struct journal_operation_record *record = &reading->operation->record;
    struct hook_attempt *attempt = begin(reading, create, title->hook, title->pod);
    attempt->is_manual = true;
    attempt->number = 1;
    if (str_equal(record->outcome, "completed"))
        finish(reading, attempt, ATTEMPT_SUCCEEDED, record->ended_us, NULL);
    else if (str_equal(record->outcome, "failed"))
        finish(reading, attempt, ATTEMPT_FAILED, record->ended_us, reading->operation->failure);
    else if (str_equal(record->outcome, "cancelled"))
        finish(reading, attempt, ATTEMPT_ABANDONED, record->ended_us, NULL);
    else
        leave_open(reading, attempt);
    if (attempt->result == ATTEMPT_FAILED)
        attempt->exit_code = reading->operation->exit_code;
}

/* A chart's hooks run one after the other. */
static void add_of_chart(const struct reading *reading, const struct activity *create,
                         const struct activity *end)
{
    CLEANUP_FREE char *hook = xasprintf("%s/%s", create->begin->object, create->begin->name);
    struct hook_attempt *attempt = begin(reading, create, hook, NULL);
    attempt->number = facts_chart_attempt(create->begin);
    for (const struct activity *later = create + 1; later < end; later++) {
        CLEANUP_JSON cJSON *hooks = activity_is_applied(later) ? facts_of_hooks(later->begin) : NULL;
        if (hooks && str_equal(json_str(hooks->child, HISTORY_HOOK), hook)) {
            finish_by(reading, attempt, later, hooks->child);
            return;
        }
    }
    leave_open(reading, attempt);
}

static void take_create(const struct reading *reading, const struct activity *create,
                        const struct activity *end)
{
    struct title title;
    if (!create->step || (create->step->has_outcome && !activity_is_applied(create)))
        return;
    if (str_equal(create->begin->action, "create-hook"))
        add_of_chart(reading, create, end);
    CLEANUP_JSON cJSON *hooks =
        str_equal(create->begin->action, "create-pod") ? facts_of_hooks(create->begin) : NULL;
    if (!hooks || !read_title(hooks->child, &title))
        return;
    if (entry_has_fingerprint(create->begin, "run-hook/")) {
        add_manual(reading, create, &title);
        return;
    }
    struct hook_attempt *attempt = find_or_begin(reading, create, &title);
    attempt->number = (int)json_int64_or(hooks->child, HISTORY_ATTEMPT, NOT_KNOWN);
    finish(reading, attempt, attempt->result, attempt->ended_us, NULL);
}

static void take_wait(const struct reading *reading, const struct activity *wait)
{
    struct title title;
    CLEANUP_JSON cJSON *hooks =
        str_equal(wait->begin->action, WAIT_HOOK) ? facts_of_hooks(wait->begin) : NULL;
    if (!hooks || !read_title(hooks->child, &title))
        return;
    struct hook_attempt *attempt = find_or_begin(reading, wait, &title);
    if (has_own_result(attempt))
        return;
    if (wait->end_us - wait->begin->at_us >= HOOK_CATCH_UP_US)
        attempt->observer = (struct run_ref){wait->journal, wait->begin->run};
    if (wait->bound != BOUND_EXACT)
        leave_open(reading, attempt);
    else
        finish(reading, attempt,
               str_equal(wait->wait->outcome, "done") ? ATTEMPT_SUCCEEDED : ATTEMPT_ABANDONED, wait->end_us,
               NULL);
}

static void take_result(const struct reading *reading, const struct activity *write, const cJSON *facts)
{
    struct title title;
    if (!read_title(facts, &title) || result_of(facts) == ATTEMPT_UNKNOWN)
        return;
    struct hook_attempt *attempt = find(reading, &title, write->end_us);
    if (!attempt) { /* its pod was never created, or another leader created it */
        attempt = begin(reading, write, title.hook, title.pod);
        attempt->runner = NULL;
    }
    finish_by(reading, attempt, write, facts);
    attempt->is_for_eviction |= title.is_for_eviction;
    attempt->waited_us = json_int64_or(facts, HISTORY_WAITED_US, 0);
    if (attempt->result == ATTEMPT_FAILED)
        attempt->number = (int)json_int64_or(facts, HISTORY_ATTEMPT, NOT_KNOWN);
}

static void take_results(const struct reading *reading, const struct activity *write)
{
    if (!activity_is_applied(write) || !str_equal(write->begin->action, "advance"))
        return;
    CLEANUP_JSON cJSON *hooks = facts_of_hooks(write->begin);
    JSON_EACH (facts, hooks)
        take_result(reading, write, facts);
}

/* --- all attempts --------------------------------------------------------------------------------------- */

void hooks_add(struct hook_attempts *hooks, const struct audit *audit,
               const struct whole_operation *operation, const struct activities *activities)
{
    const struct reading reading = {hooks, audit, operation};
    while (hooks->first_recent < hooks->count &&
           hooks->items[hooks->first_recent].ended_us + HOOK_CONTINUE_US < operation->record.begun_us)
        hooks->first_recent++;
    EACH (activity, activities->items, activities->count) {
        take_create(&reading, activity, activities->items + activities->count);
        take_wait(&reading, activity);
    }
    EACH (activity, activities->items, activities->count)
        take_results(&reading, activity);
    EACH (trouble, operation->notes.troubles, operation->notes.trouble_count) {
        if (!str_equal(trouble->reason, HISTORY_REASON_HOOK_FAILED))
            continue;
        struct hook_attempt *attempt = hooks_find_runner(hooks, trouble->namespace, trouble->name);
        if (attempt && attempt->result != ATTEMPT_FAILED)
            finish(&reading, attempt, ATTEMPT_FAILED, trouble->at_us, NULL);
    }
}

int hooks_read_operation(struct hook_attempts *hooks, const struct audit *audit,
                         const struct whole_operation *operation, struct error **err)
{
    if (!operation->has_hooks)
        return 0;
    struct activities activities;
    int r = activities_read(audit, operation, NULL, &activities, err);
    hooks_add(hooks, audit, operation, &activities);
    activities_done(&activities);
    return r;
}

struct search {
    struct audit *audit;
    struct hook_attempts *hooks;
    int result;
    struct error **err;
};

static bool take_operation(void *context, struct whole_operation *operation)
{
    struct search *search = context;
    search->result = hooks_read_operation(search->hooks, search->audit, operation, search->err);
    return search->result == 0;
}

int hooks_read(struct audit *audit, const struct audit_filter *filter, struct hook_attempts *ret,
               struct error **err)
{
    *ret = (struct hook_attempts){0};
    struct audit_filter operations = filter_operations_in(filter);
    struct search search = {.audit = audit, .hooks = ret, .err = err};
    int r = operations_each(audit, &operations, false, take_operation, &search, err);
    return r < 0 ? r : search.result;
}

void hooks_done(struct hook_attempts *hooks)
{
    free(hooks->items);
    arena_done(&hooks->arena);
    *hooks = (struct hook_attempts){0};
}

struct hook_attempt *hooks_find_runner(const struct hook_attempts *hooks, const char *namespace,
                                       const char *runner)
{
    for (size_t i = hooks->count; i-- > 0;)
        if (str_equal(hooks->items[i].runner, runner) && str_equal(hooks->items[i].namespace, namespace))
            return &hooks->items[i];
    return NULL;
}

/* --- hooks that move the primary ------------------------------------------------------------------------ */

struct label_move label_move_of_failover(const struct failover *failover)
{
    return (struct label_move){.namespace = failover->namespace,
                               .owner = failover->owner,
                               .from = failover->from,
                               .at_us = failover->down_us,
                               .went_down = failover_went_down(failover),
                               .is_in_rollout = failover->operation.id != 0};
}

struct label_move label_move_of_overlap(const struct overlap *overlap)
{
    return (struct label_move){.namespace = overlap->namespace,
                               .owner = overlap->owner,
                               .at_us = overlap->since_us,
                               .is_in_rollout = overlap->operation.id != 0};
}

bool label_move_of_event(const struct whole_operation *event, struct label_move *ret)
{
    if (operation_failover(event))
        *ret = label_move_of_failover(operation_failover(event));
    else if (operation_overlap(event))
        *ret = label_move_of_overlap(operation_overlap(event));
    else
        return false;
    return true;
}

bool hook_moved_primary(const struct hook_attempt *attempt, const struct label_move *change)
{
    if (change->went_down)
        return false;
    bool is_switchover = str_equal(attempt->pod, change->from) && !str_equal(attempt->hook, "afterUpdate");
    if (attempt->ended_us >= change->at_us)
        return is_switchover || attempt->is_manual;
    /* Once a rollout has updated the pod, its changes of role no longer count towards the rollout. */
    bool is_for_rollout =
        str_equal(attempt->hook, "beforeUpdate") && !attempt->is_manual && !attempt->is_for_eviction;
    bool is_awaited = !is_for_rollout || change->is_in_rollout;
    return is_switchover && is_awaited && attempt->result == ATTEMPT_SUCCEEDED;
}

const struct hook_attempt *hooks_find_cause(const struct hook_attempts *hooks,
                                            const struct label_move *change)
{
    const struct hook_attempt *found = NULL;
    EACH (attempt, hooks->items, hooks->count) {
        bool is_near =
            attempt->begun_us <= change->at_us && change->at_us <= attempt->ended_us + HOOK_SWITCHOVER_US;
        if (!is_near || !str_equal(attempt->owner, change->owner) ||
            !str_equal(attempt->namespace, change->namespace))
            continue;
        bool was_running = attempt->ended_us >= change->at_us;
        if (hook_moved_primary(attempt, change) || (!found && was_running))
            found = attempt;
    }
    return found;
}
