/* SPDX-License-Identifier: Apache-2.0
 *
 * Collects what went wrong, from troubles, waits, steps and outcomes, into one list. */
#include "audit/postmortem/incident.h"

static void add(struct incident *incident, struct problem problem, const char *text)
{
    problem.text = xstrdup(text ? text : "");
    APPEND(incident->problems, incident->problem_count, problem);
}

/* Trouble that its operation does not count, such as a new replica's wait for its volume, is a warning. */
static enum sheet_tone tone_of_trouble(const struct incident *incident, const struct model_trouble *trouble)
{
    for (size_t i = 0; i < incident->operation_count; i++) {
        const struct model_operation *operation = &incident->operations[i];
        if (operation->journal == trouble->operation.journal && operation->record.id == trouble->operation.id)
            return model_is_troubled(operation) ? TONE_BAD : TONE_WARN;
    }
    return TONE_BAD;
}

static void add_trouble(struct incident *incident, const struct model_trouble *trouble)
{
    CLEANUP_BUF struct buf text = BUF_INIT(1024);
    if (trouble->container)
        buf_addf(&text, "container %s", trouble->container);
    if (trouble->exit_code != MODEL_UNKNOWN)
        buf_addf(&text, "%sexit code %d", text.length ? ", " : "", trouble->exit_code);
    add(incident,
        (struct problem){trouble->at_us, trouble->object, trouble->name,
                         trouble->reason ? trouble->reason : "trouble", NULL,
                         tone_of_trouble(incident, trouble)},
        buf_text(&text));
}

static void add_step(struct incident *incident, const struct journal_step_record *step)
{
    const struct journal_entry *intent = &step->intent;
    struct problem problem = {intent->at_us, intent->object, intent->name, NULL, NULL, TONE_WARN};
    const char *reason = step->has_outcome && step->outcome.reason ? step->outcome.reason : intent->reason;
    if (!step->has_outcome) {
        problem.label = step->in_flight ? NULL : "write in doubt";
    } else if ((str_equal(intent->action, "delete") && step->outcome.http == 404) ||
               (str_equal(intent->action, "gate") && step->outcome.http == 409)) {
        return; /* already gone, as intended; or the usual race with the kubelet's status updates */
    } else if (step->outcome.kind == JOURNAL_REJECTED) {
        problem.label = "write rejected";
        problem.tone = TONE_BAD;
    } else if (step->outcome.kind != JOURNAL_APPLIED) {
        problem.label = step->outcome.kind == JOURNAL_OVERTAKEN ? "write overtaken" : "write not applied";
    } else if (entry_has_fingerprint(intent, "retry/")) {
        problem.label = "pod recreated";
    } else if (step->attempts > 1 || step->outcome.run != intent->run) {
        problem.label = "write interrupted";
    }
    if (!problem.label)
        return;
    bool is_applied = step->has_outcome && step->outcome.kind == JOURNAL_APPLIED;
    CLEANUP_FREE char *text = xasprintf("%s%s%s%s", intent->action, is_applied ? " was applied" : "",
                                        reason ? ": " : "", reason ? reason : "");
    add(incident, problem, text);
}

/* Unless a wait of the operation reported the same failure. */
static void add_outcome(struct incident *incident, const struct model_operation *operation)
{
    const struct journal_operation_record *record = &operation->record;
    if (!str_equal(record->outcome, "failed") ||
        !incident_overlaps(incident, record->ended_us, record->ended_us))
        return;
    for (size_t i = 0; i < incident->problem_count; i++) {
        const struct problem *problem = &incident->problems[i];
        if (problem->at_us >= record->begun_us && problem->at_us <= record->ended_us &&
            str_equal(problem->text, operation->failure))
            return;
    }
    add(incident, (struct problem){record->ended_us, record->object, record->name, "failed", NULL, TONE_BAD},
        operation->failure);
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
        const struct journal_entry *begin = incident->activities[i].begin;
        if (incident->activities[i].step)
            add_step(incident, incident->activities[i].step);
        else if (str_equal(begin->action, JOURNAL_WAIT_FAILED))
            add(incident,
                (struct problem){begin->at_us, begin->object, begin->name, "failed", NULL, TONE_BAD},
                begin->reason);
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
