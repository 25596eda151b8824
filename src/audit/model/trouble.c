/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/model/trouble.h"

#include "audit/model/hooks.h"
#include "audit/model/notes.h"
#include "audit/model/resize.h"
#include "audit/model/verdict.h"
#include "audit/model/wording.h"
#include "journal/history.h"
#include "kube/kubelet_reason.h"

/* A pod or an afterUpdate hook that had less time when its rollout was replaced may just have been starting.
 */
#define STARTING_US (10 * US_PER_S)

/* A new leader records the trouble that it inherits once more. */
static bool is_inherited(const struct events *events, const struct event *event)
{
    for (size_t i = 0; i < events->count; i++) {
        const struct event *other = &events->items[i];
        if (other->journal != event->journal && str_equal(other->name, event->name) &&
            str_equal(other->label, event->label) && str_equal(other->detail, event->detail))
            return true;
    }
    return false;
}

static bool has_failure(const struct events *events, const char *detail)
{
    for (size_t i = 0; i < events->count; i++)
        if (events->items[i].type == EVENT_FAILED && str_equal(events->items[i].detail, detail))
            return true;
    return false;
}

void trouble_add_entry(struct model_operation *operation, const struct audit_journal *journal,
                       const struct journal_entry *entry)
{
    struct event event = event_of_entry(operation, EVENT_FAILED, entry);
    event.is_trouble = true;
    event.journal = journal;
    if (entry->kind == JOURNAL_INTENT) {
        event.type = EVENT_POD_DELETED;
        event.actor = MODEL_CONTROLLER;
        event_set_problem(&event, EVENT_WARNING, "pod recreated");
        CLEANUP_FREE char *reason = phrase_reason(entry);
        events_tell(&operation->events, event, NULL, "was deleted after a failure%s", reason);
        return;
    }
    event.detail = text_or(operation->failure, "");
    event_set_problem(&event, EVENT_ERROR, "failed");
    if (entry->kind == JOURNAL_END) {
        event.type = EVENT_ENDED;
        event.label = has_failure(&operation->events, event.detail) ? NULL : event.label;
        event_set_duration(&event, entry->at_us - operation->record.begun_us, BOUND_EXACT);
    }
    CLEANUP_FREE char *subject = phrase_subject(operation);
    if (!is_inherited(&operation->events, &event))
        events_add(&operation->events, event, "The %s %s: %s", subject,
                   entry->kind == JOURNAL_END ? "ended in failure" : "failed",
                   text_or(event.detail, "no reason recorded"));
}

/* A new or replaced replica is normally Unschedulable until its volume or its node is provisioned. */
static bool only_awaited_volumes(const struct model_operation *operation)
{
    if (!str_equal(operation->reason, "Unschedulable") || !str_equal(operation->record.outcome, "completed"))
        return false;
    for (size_t i = 0; i < operation->notes.outage_count; i++)
        if (!str_equal(operation->notes.outages[i].reason, HISTORY_REASON_REPLACED))
            return false;
    return true;
}

/* The pod did not fail by itself. */
static bool is_disruption(const char *reason)
{
    return str_starts_with(reason, "Evict") || strstr(reason, "By") || str_equal(reason, "Unschedulable") ||
           str_equal(reason, HISTORY_REASON_NO_LEADER) || str_equal(reason, HISTORY_REASON_NODE_LOST);
}

static char *trouble_verb(const struct model_trouble *trouble, const char *detail)
{
    if (trouble->message || trouble->node)
        return NULL;
    if (kubelet_reason_is_pull(trouble->reason))
        return xstrdup("could not pull its image");
    if (str_equal(trouble->reason, "Unschedulable"))
        return xstrdup("could not be scheduled");
    if (str_starts_with(trouble->reason, "Evict"))
        return xstrdup("was evicted");
    return xasprintf(*detail ? "had %s: %s" : "had %s%s", trouble->reason, detail);
}

void trouble_add_note(struct events *events, const struct model_trouble *trouble,
                      const struct model_operation *operation)
{
    static const char *const meanings[][2] = {
        {HISTORY_REASON_NO_LEADER, "the pod waited for the controller, which had no leader"},
        {"DeletionByTaintManager", "Kubernetes requested its deletion, for a taint of its node"},
        {"EvictionByEvictionAPI", "a client requested its eviction, as kubectl drain does"},
        {"DeletionByPodGC", "Kubernetes removed it, as it does once its Node is deleted"}};
    CLEANUP_BUF struct buf detail = BUF_INIT(SIZE_MAX);
    buf_add_text(&detail, text_or(trouble->message ?: trouble->refusal, ""));
    for (size_t i = 0; i < ARRAY_SIZE(meanings); i++)
        if (str_equal(trouble->reason, meanings[i][0]))
            buf_add_text(&detail, meanings[i][1]);
    bool is_pvc = str_equal(trouble->object, "PersistentVolumeClaim");
    if (is_pvc)
        buf_add_text(&detail, "it cannot be expanded");
    if (trouble->node)
        buf_addf(&detail, "node %s stopped responding", trouble->node);
    if (trouble->container)
        buf_addf(&detail, "%scontainer %s", detail.length ? ", " : "", trouble->container);
    if (trouble->exit_code != MODEL_UNKNOWN)
        buf_addf(&detail, "%sexit code %d", detail.length ? ", " : "", trouble->exit_code);
    bool is_normal = operation && only_awaited_volumes(operation);
    CLEANUP_FREE char *verb = trouble_verb(trouble, buf_text(&detail));
    CLEANUP_FREE char *fact =
        trouble->node ? xasprintf("%s stopped responding", trouble->node)
        : trouble->message
            ? xasprintf("Stalled, %.*s", phrase_fact_length(trouble->message), trouble->message)
            : NULL;
    struct event event = {.type = trouble->message ? EVENT_STALLED : EVENT_TROUBLE,
                          .severity = is_normal                        ? EVENT_INFO
                                      : is_disruption(trouble->reason) ? EVENT_WARNING
                                                                       : EVENT_ERROR,
                          .is_trouble = !is_normal,
                          .at_us = trouble->at_us,
                          .namespace = trouble->namespace,
                          .owner = operation ? operation->owner : trouble->owner,
                          .kind = trouble->object,
                          .name = trouble->name,
                          .operation = operation ? operation->parts[0] : trouble->operation,
                          .journal = trouble->operation.journal,
                          .verb = verb,
                          .fact = fact,
                          .has_exit = trouble->exit_code != MODEL_UNKNOWN,
                          .label = trouble->reason,
                          .detail = buf_text(&detail),
                          .tone = is_normal ? TONE_WARN : TONE_BAD};
    if (operation && (operation->part_count > 1 || trouble->predates) && is_inherited(events, &event))
        return;
    if (!trouble->message)
        events_add(events, event, "%s %s: %s%s%s", is_pvc ? "PVC" : event.kind, event.name, event.label,
                   detail.length ? ", " : "", event.detail);
    else if (!operation || !operation->failure) /* which says the same */
        events_add(events, event, "%s %s stalled. %s", event.kind, event.name, event.detail);
}

void trouble_add_reason(struct model_operation *operation, struct event event, const char *message)
{
    event.is_trouble = true;
    events_add(&operation->events, event, "%s", message);
    if (!operation->reason)
        operation->reason = arena_copy_text(&operation->notes.arena, message);
}

static void add_not_ready(struct model_operation *operation, const char *pod, int64_t at_us,
                          int64_t waited_us, const char *state)
{
    struct event event = event_of_operation(operation, EVENT_POD_NOT_READY, at_us);
    event.kind = "Pod";
    event.name = pod;
    event_set_problem(&event, EVENT_WARNING, "not Ready");
    event_set_duration(&event, waited_us, BOUND_AT_LEAST);
    CLEANUP_FREE char *text =
        xasprintf("%s was %s after %s", pod, state, phrase_duration(waited_us, BOUND_EXACT).text);
    trouble_add_reason(operation, event, text);
}

bool model_never_started(const struct journal_wait_record *wait)
{
    return str_equal(wait->begin.action, "ready") && !str_equal(wait->outcome, "done") &&
           wait->spent_us >= STARTING_US;
}

/* A new replica has no outage, so only its wait shows that it did not become Ready. */
static bool take_unstarted_replica(void *operation, const struct journal_wait_record *wait)
{
    if (model_never_started(wait))
        add_not_ready(operation, wait->begin.name, wait->begin.at_us + wait->spent_us, wait->spent_us,
                      "still not Ready");
    return true;
}

/* Without trouble notes, the only trace of a bad template that was undone in time is an abandoned wait. */
static bool take_abandoned_wait(void *operation, const struct journal_wait_record *wait)
{
    if (str_equal(wait->begin.action, "ready") && str_equal(wait->outcome, "dropped"))
        add_not_ready(operation, wait->begin.name, wait->end.at_us, MAX(wait->spent_us, 0), "not available");
    return true;
}

/* A failing readiness probe leaves no reason in the pod's status, and so no trouble note. */
static void find_abandoned_outages(struct model_operation *operation)
{
    int64_t ended_us = operation->record.ended_us;
    for (size_t i = 0; i < operation->notes.outage_count; i++) {
        const struct model_outage *outage = &operation->notes.outages[i];
        bool was_down = outage->is_open || outage->up_us + (outage->is_removed ? US_PER_S : 0) >= ended_us;
        if (was_down && ended_us - outage->down_us >= STARTING_US)
            add_not_ready(operation, outage->pod, ended_us, ended_us - outage->down_us, "still not Ready");
    }
}

/* A StatefulSet has no progress deadline, so a rollout that is stuck on a readiness probe never fails. */
static void find_stuck_pods(struct model_operation *operation)
{
    for (size_t i = 0; i < operation->notes.outage_count; i++) {
        const struct model_outage *outage = &operation->notes.outages[i];
        if (outage->is_open && outage->up_us - outage->down_us > PLANNED_OUTAGE_MAX_US)
            add_not_ready(operation, outage->pod, outage->down_us + PLANNED_OUTAGE_MAX_US,
                          PLANNED_OUTAGE_MAX_US, "still not Ready");
    }
}

/* An afterUpdate hook that waits for a bad release to catch up neither fails nor succeeds. */
static int find_abandoned_hooks(const struct audit *audit, struct model_operation *operation,
                                struct error **err)
{
    struct hook_attempts hooks = {0};
    int r = hooks_read_operation(&hooks, audit, operation, err);
    for (size_t i = 0; i < hooks.count; i++) {
        const struct hook_attempt *attempt = &hooks.items[i];
        int64_t ran_us = attempt->ended_us - attempt->begun_us;
        if (attempt->result != ATTEMPT_ABANDONED || !str_equal(attempt->hook, "afterUpdate") ||
            ran_us < STARTING_US)
            continue;
        CLEANUP_FREE char *text = xasprintf("The afterUpdate hook for %s had not succeeded after %s",
                                            attempt->pod, phrase_duration(ran_us, attempt->bound).text);
        trouble_add_reason(operation, event_of_operation(operation, EVENT_HOOK_ABANDONED, attempt->ended_us),
                           text);
    }
    hooks_done(&hooks);
    return r;
}

/* What an operation without any recorded failure was still waiting for. */
static int find_unfinished(const struct audit *audit, struct model_operation *operation, struct error **err)
{
    const char *outcome = operation->record.outcome;
    if (str_equal(outcome, "completed") || str_equal(outcome, MODEL_HANDED_OVER) ||
        operation->observed.lacks_end)
        return 0;
    const struct model_part *last = &operation->parts[operation->part_count - 1];
    const struct journal_wait_filter waits = {.operation = last->id};
    int r = 0;
    if (str_equal(operation->record.kind, "scale"))
        r = journal_read_waits(last->journal->reader, &waits, take_unstarted_replica, operation, err);
    if (!outcome && operation->observed.is_set)
        find_stuck_pods(operation);
    if (r < 0 || operation->reason || !(str_equal(outcome, "superseded") || str_equal(outcome, "cancelled")))
        return r;
    if (!operation->is_recorded)
        return journal_read_waits(last->journal->reader, &waits, take_abandoned_wait, operation, err);
    find_abandoned_outages(operation);
    return find_abandoned_hooks(audit, operation, err);
}

/* The phase is Failed from a hook's stall until a hook has another result, or the operation goes on without.
 */
static int find_failing_hook(const struct audit *audit, struct model_operation *operation, struct error **err)
{
    const struct model_notes *notes = &operation->notes;
    int64_t stalled_us = 0;
    for (size_t i = 0; i < notes->trouble_count; i++)
        if (str_starts_with(notes->troubles[i].message ?: "", HISTORY_REASON_HOOK_FAILED))
            stalled_us = notes->troubles[i].at_us;
    if (!stalled_us ||
        (notes->outage_count > 0 && notes->outages[notes->outage_count - 1].down_us > stalled_us))
        return 0;
    struct hook_attempts hooks = {0};
    int r = hooks_read_operation(&hooks, audit, operation, err);
    bool is_failing = true;
    for (size_t i = 0; i < hooks.count; i++)
        if (hooks.items[i].result == ATTEMPT_SUCCEEDED || hooks.items[i].result == ATTEMPT_POSTPONED)
            is_failing &= hooks.items[i].ended_us <= stalled_us;
    operation->record.has_failed |= is_failing;
    hooks_done(&hooks);
    return r;
}

int trouble_find(const struct audit *audit, struct model_operation *operation, struct error **err)
{
    const struct model_notes *notes = &operation->notes;
    /* A pod can crash once more on the bad image while it is being undone. */
    bool counts_outages = !operation->is_undo;
    CLEANUP_FREE char *troubles = notes_reason(notes, counts_outages, !operation->failure);
    operation->reason = troubles ? arena_copy_text(&operation->notes.arena, troubles) : operation->failure;
    for (size_t i = 0; i < notes->trouble_count; i++)
        trouble_add_note(&operation->events, &notes->troubles[i], operation);
    int r = resize_find_interruption(audit, operation, err);
    if (r == 0 && !operation->reason)
        r = find_unfinished(audit, operation, err);
    if (r == 0 && !operation->record.outcome)
        r = find_failing_hook(audit, operation, err);
    operation->is_troubled = operation->failures > 0;
    for (size_t i = 0; i < operation->events.count; i++)
        operation->is_troubled |= operation->events.items[i].is_trouble;
    /* A repair begins after its pod's trouble was noted, so it has only the outage. */
    for (size_t i = 0; troubles && counts_outages && i < notes->outage_count; i++)
        operation->is_troubled |= model_outage_has_trouble(&notes->outages[i]);
    if (!operation->is_troubled && only_awaited_volumes(operation) &&
        operation->record.ended_us - operation->record.begun_us <=
            PLANNED_OUTAGE_MAX_US * (int64_t)notes->trouble_count)
        operation->reason = NULL;
    return r;
}

bool model_is_troubled(const struct model_operation *operation)
{
    const struct model_outage *change = model_primary_change_of(operation);
    return change ? verdict_of(change) != VERDICT_PLANNED : operation->is_unplanned || operation->is_troubled;
}
