/* SPDX-License-Identifier: Apache-2.0
 *
 * Collects what went wrong, from troubles, waits, steps and outcomes, into one list. */
#include "audit/postmortem/phrases.h"

#include "journal/history.h"
#include "neoset/model/observed/waits.h"

/* A shorter wait for a role or a PodDisruptionBudget is a normal part of a rollout. */
#define LONG_WAIT_US (60 * US_PER_S)

static void add(struct incident *incident, struct problem problem, const char *text)
{
    problem.text = xstrdup(text ? text : "");
    APPEND(incident->problems, incident->problem_count, problem);
}

static void add_trouble(struct incident *incident, const struct model_trouble *trouble)
{
    const struct model_operation *operation = incident_find_operation(incident, trouble->operation);
    if (trouble->message && operation && operation->failure)
        return; /* the failure says the same */
    if (operation && str_equal(trouble->reason, HISTORY_REASON_HOOK_FAILED))
        return; /* add_failed_hook() says more */
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    if (trouble->message)
        buf_add_text(&text, trouble->message);
    if (str_equal(trouble->reason, HISTORY_REASON_NO_LEADER))
        buf_add_text(&text, "the pod waited for the controller, which had no leader");
    if (trouble->container)
        buf_addf(&text, "container %s", trouble->container);
    if (trouble->exit_code != MODEL_UNKNOWN)
        buf_addf(&text, "%sexit code %d", text.length ? ", " : "", trouble->exit_code);
    /* Trouble that its operation does not count, such as a new replica's wait for its volume, is a warning.
     */
    enum sheet_tone tone = operation && !model_is_troubled(operation) ? TONE_WARN : TONE_BAD;
    add(incident,
        (struct problem){trouble->at_us, trouble->object, trouble->name, trouble->reason, NULL, tone,
                         trouble->namespace, trouble->operation},
        buf_text(&text));
}

static struct problem problem_of(const struct activity *activity, const char *label, enum sheet_tone tone)
{
    const struct journal_entry *entry = activity->begin;
    return (struct problem){
        entry->at_us, entry->object, entry->name,      label,
        NULL,         tone,          entry->namespace, {activity->journal, entry->operation}};
}

/* Another writer, usually the kubelet, changed the object first. That is routine if a later write succeeded.
 */
static bool is_settled_conflict(const struct incident *incident, const struct activity *activity)
{
    const struct journal_entry *intent = activity->begin, *outcome = &activity->step->outcome;
    if (outcome->http != 409 && !str_equal(outcome->reason, "Conflict") &&
        !str_starts_with(outcome->reason ? outcome->reason : "", "409"))
        return false;
    const struct model_operation *operation =
        incident_find_operation(incident, (struct model_part){activity->journal, intent->operation});
    if (operation && str_equal(operation->record.outcome, "completed"))
        return true;
    for (const struct activity *later = activity + 1; later < incident->activities + incident->activity_count;
         later++)
        if (later->step && later->step->has_outcome && later->step->outcome.kind == JOURNAL_APPLIED &&
            str_equal(later->begin->name, intent->name) && str_equal(later->begin->object, intent->object) &&
            str_equal(later->begin->namespace, intent->namespace))
            return true;
    return false;
}

static void add_step(struct incident *incident, const struct activity *activity)
{
    const struct journal_step_record *step = activity->step;
    const struct journal_entry *intent = &step->intent;
    struct problem problem = problem_of(activity, NULL, TONE_WARN);
    const char *reason = step->has_outcome && step->outcome.reason ? step->outcome.reason : intent->reason;
    if (!step->has_outcome) {
        problem.label = step->in_flight ? NULL : "write in doubt";
    } else if ((str_equal(intent->action, "delete") && step->outcome.http == 404) ||
               is_settled_conflict(incident, activity)) {
        return;
    } else if (step->outcome.kind == JOURNAL_REJECTED) {
        problem.label = "write rejected";
        problem.tone = TONE_BAD;
    } else if (step->outcome.kind != JOURNAL_APPLIED) {
        problem.label =
            step->outcome.kind == JOURNAL_OVERTAKEN ? "changed by another writer" : "write not applied";
    } else if (entry_has_fingerprint(intent, "retry/")) {
        problem.label = "pod recreated";
    } else if (step->attempts > 1 || step->outcome.run != intent->run) {
        problem.label = "write interrupted";
    }
    if (!problem.label)
        return;
    bool is_applied = step->has_outcome && step->outcome.kind == JOURNAL_APPLIED;
    CLEANUP_FREE char *text =
        xasprintf("%s%s%s%s", phrase_step(intent->action), is_applied ? " was applied" : "",
                  reason ? ": " : "", reason ? reason : "");
    add(incident, problem, text);
}

static void add_failed_hook(struct incident *incident, const struct activity *activity)
{
    if (!activity->step->has_outcome || activity->step->outcome.kind != JOURNAL_APPLIED)
        return;
    struct problem problem = problem_of(activity, PROBLEM_HOOK_FAILED, TONE_BAD);
    problem.object = "Pod";
    problem.name = incident_failed_hook_target(incident, activity->begin);
    if (problem.name)
        add(incident, problem, activity->begin->reason);
}

static void add_wait(struct incident *incident, const struct activity *activity)
{
    static const char *const actions[] = {WAIT_PRIMARY, WAIT_SWITCHOVER, WAIT_BUDGET};
    const struct journal_entry *begin = activity->begin;
    if (str_equal(begin->action, JOURNAL_WAIT_FAILED))
        add(incident, problem_of(activity, "failed", TONE_BAD), begin->reason);
    int64_t waited_us = activity->end_us - begin->at_us;
    for (size_t i = 0; waited_us >= LONG_WAIT_US && i < ARRAY_SIZE(actions); i++) {
        if (!str_equal(begin->action, actions[i]))
            continue;
        CLEANUP_FREE char *text = xasprintf("waited %s %s", phrase_duration(waited_us, activity->bound).text,
                                            begin->reason ? begin->reason : begin->action);
        add(incident, problem_of(activity, PROBLEM_LONG_WAIT, TONE_WARN), text);
    }
}

/* A failure is added unless a wait of the operation reported it. */
static void add_outcome(struct incident *incident, const struct model_operation *operation)
{
    const struct journal_operation_record *record = &operation->record;
    struct problem problem = {
        operation->interrupted_us, record->object,     record->name, "interrupted", NULL, TONE_BAD,
        record->namespace,         operation->parts[0]};
    if (operation->interrupted_us)
        add(incident, problem, operation->reason);
    if (!str_equal(record->outcome, "failed") ||
        !incident_overlaps(incident, record->ended_us, record->ended_us))
        return;
    for (size_t i = 0; i < incident->problem_count; i++) {
        const struct problem *other = &incident->problems[i];
        if (other->at_us >= record->begun_us && other->at_us <= record->ended_us &&
            str_equal(other->text, operation->failure))
            return;
    }
    problem.at_us = record->ended_us;
    problem.label = "failed";
    add(incident, problem, operation->failure);
}

static int compare_problems(const void *a, const void *b)
{
    const struct problem *left = a, *right = b;
    return COMPARE(left->at_us, right->at_us);
}

void incident_find_problems(struct incident *incident)
{
    for (size_t i = 0; i < incident->notes.trouble_count; i++)
        add_trouble(incident, &incident->notes.troubles[i]);
    for (size_t i = 0; i < incident->activity_count; i++) {
        const struct activity *activity = &incident->activities[i];
        if (activity->step) {
            add_step(incident, activity);
            add_failed_hook(incident, activity);
        } else {
            add_wait(incident, activity);
        }
    }
    for (size_t i = 0; i < incident->operation_count; i++)
        add_outcome(incident, &incident->operations[i]);
    SORT(incident->problems, incident->problem_count, compare_problems);
}

bool entry_has_fingerprint(const struct journal_entry *intent, const char *prefix)
{
    CLEANUP_JSON cJSON *detail = NULL;
    if (intent->detail && strstr(intent->detail, prefix))
        (void)json_parse(intent->detail, strlen(intent->detail), &detail, NULL);
    const char *fingerprint = json_str(detail, "fingerprint");
    return fingerprint && str_starts_with(fingerprint, prefix);
}
