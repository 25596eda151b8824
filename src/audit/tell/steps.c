/* SPDX-License-Identifier: Apache-2.0
 *
 * Makes the events of steps. The table `rules` says which applied writes are events, and which are
 * bookkeeping. A write that did not simply succeed gets a warning.
 *
 * Example: the step `delete` of Pod db-2, with the fingerprint "scale", reads "Pod db-2 was removed by the
 * scale-down". The same step with the fingerprint "hook/" only removes a hook's pod, and has no event. */
#include "audit/load/facts.h"
#include "audit/tell/sources.h"
#include "audit/tell/wording.h"

#define PVC "PersistentVolumeClaim"

/* The first rule that matches an applied step counts. A fingerprint is the name that the writer gave its
 * change, and a rule matches its beginning. NULL matches any object or fingerprint. */
static const struct rule {
    enum step_kind kind;
    const char *object, *fingerprint;
    const char *text; /* follows the target's name; NULL for bookkeeping */
    enum event_type type;
    bool has_reason; /* the step's reason follows the text */
} rules[] = {
#define BOOKKEEPING NULL, EVENT_CHANGED, false
    /* Hooks have the events of their attempts, and retries are in faults.c. */
    {STEP_CREATE_HOOK, NULL, NULL, BOOKKEEPING},
    {STEP_CREATE_POD, NULL, "hook/", BOOKKEEPING},
    {STEP_CREATE_POD, NULL, "run-hook/", BOOKKEEPING},
    {STEP_CREATE_POD, NULL, "prefetch/", BOOKKEEPING},
    {STEP_CREATE_POD, NULL, NULL, "was created", EVENT_POD_CREATED, true},
    {STEP_UPDATE_IN_PLACE, NULL, "announce/", BOOKKEEPING},
    {STEP_UPDATE_IN_PLACE, NULL, NULL, "was updated in place", EVENT_POD_UPDATED, true},
    {STEP_RESIZE_POD, NULL, NULL, "was resized in place", EVENT_POD_UPDATED, true},
    {STEP_EVICT, NULL, NULL, "was evicted, to get new PVCs", EVENT_POD_DELETED, false},
    {STEP_DELETE, "Pod", "hook/", BOOKKEEPING},
    {STEP_DELETE, "Pod", "prefetch/", BOOKKEEPING},
    {STEP_DELETE, "Pod", "drop-helper", BOOKKEEPING},
    {STEP_DELETE, "Pod", "retry/", BOOKKEEPING},
    {STEP_DELETE, "Pod", "scale", "was removed by the scale-down", EVENT_POD_REMOVED, false},
    {STEP_DELETE, "Pod", NULL, "was deleted", EVENT_POD_DELETED, true},
    {STEP_DELETE, PVC, NULL, "was deleted", EVENT_PVC_DELETED, false},
    {STEP_DELETE, "ControllerRevision", NULL, BOOKKEEPING},
    {STEP_DELETE, NULL, NULL, "was deleted", EVENT_DELETED, false},
    {STEP_CREATE_CLAIM, NULL, NULL, "was created", EVENT_PVC_CREATED, false},
    {STEP_GROW_CLAIM, NULL, NULL, "is being expanded", EVENT_PVC_EXPANDING, true},
    /* The two digits say whether the NeoSet and the pod are to own the PVC (neoset/plan/act/retention.c).
     * With 01, only the pod does. */
    {STEP_ADOPT, PVC, "owners/01",
     "was left to the garbage collector, which deletes it with its pod (whenScaled: Delete)",
     EVENT_PVC_DELETED, false},
    {STEP_ADOPT, PVC, NULL, "is kept only as long as its NeoSet (whenDeleted: Delete)", EVENT_PVC_RETENTION,
     false},
    {STEP_ADOPT, "Pod", NULL, "was adopted", EVENT_CHANGED, false},
    {STEP_ADOPT, NULL, NULL, BOOKKEEPING},
    {STEP_RELEASE, PVC, NULL, "lost an owner reference", EVENT_PVC_RETENTION, true},
    {STEP_RELEASE, NULL, NULL, "was orphaned", EVENT_CHANGED, true},
    {STEP_ORPHAN_DELETE, NULL, NULL, "was deleted with cascade=orphan, which keeps its pods",
     EVENT_ORPHAN_DELETED, false},
    {STEP_CREATE_STATEFULSET, NULL, NULL, "was recreated", EVENT_CREATED, false},
    {STEP_CREATE_NEOSET, NULL, NULL, "was created", EVENT_CREATED, false},
    {STEP_CREATE_SECRET, NULL, NULL, "was created", EVENT_CREATED, false},
    {STEP_EXTEND_SECRET, NULL, NULL, "got new keys", EVENT_CHANGED, false},
    {STEP_APPLY_NEW, NULL, NULL, "was created", EVENT_CREATED, false},
    {STEP_APPLY, NULL, NULL, "was applied", EVENT_CHANGED, true},
    /* `neosetctl adopt` patches its new NeoSet twice: to record that the StatefulSet is gone, and to finish
     * the adoption. Neither is a user's edit. */
    {STEP_PATCH, "NeoSet", "gone", BOOKKEEPING},
    {STEP_PATCH, "NeoSet", "finish", BOOKKEEPING},
    {STEP_PATCH, "NeoSet", "pause=true", "was paused", EVENT_PAUSE, false},
    {STEP_PATCH, "NeoSet", "pause=", "was resumed", EVENT_RESUME, false},
    {STEP_PATCH, "NeoSet", "template=", "was rolled back", EVENT_UNDO, true},
    {STEP_PATCH, "NeoSet", NULL, "was edited", EVENT_EDIT, true},
    {STEP_PATCH, "GitLabCore", NULL, "was edited", EVENT_EDIT, true},
    {STEP_PATCH, NULL, NULL, BOOKKEEPING},
    {STEP_CREATE_REVISION, NULL, NULL, BOOKKEEPING},
    {STEP_GATE, NULL, NULL, BOOKKEEPING},
    {STEP_ADVANCE, NULL, NULL, BOOKKEEPING},
    {STEP_RESTORE_TEMPLATE, NULL, NULL, BOOKKEEPING},
    {STEP_RESTORE_MANAGERS, NULL, NULL, BOOKKEEPING},
    {STEP_PATCH_METADATA, NULL, NULL, BOOKKEEPING},
    {STEP_REMOVE_FINALIZER, NULL, NULL, BOOKKEEPING},
    {STEP_TAKE_FIELDS, NULL, NULL, BOOKKEEPING},
    {STEP_RESERVE, NULL, NULL, BOOKKEEPING},
    {STEP_UNRESERVE, NULL, NULL, BOOKKEEPING},
    {STEP_BLOCK, NULL, NULL, BOOKKEEPING},
};

/* NULL for a kind of step from a later version. */
static const struct rule *find_rule(const struct journal_entry *intent)
{
    int kind = step_kind_of_text(intent->action);
    return FIND(rule, rules, ARRAY_SIZE(rules),
                (int)rule->kind == kind && (!rule->object || str_equal(rule->object, intent->object)) &&
                    (!rule->fingerprint || entry_has_fingerprint(intent, rule->fingerprint)));
}

bool events_cover_step(enum step_kind kind)
{
    return find_rule(&(struct journal_entry){.action = step_kind_info(kind)->text}) != NULL;
}

/* --- writes that took effect ---------------------------------------------------------------------------- */

static void add_expansion(struct events *events, const struct whole_operation *operation,
                          const struct activity *step)
{
    const struct noted_notice *note = NULL;
    EACH (notice, operation->notes.notices, operation->notes.notice_count)
        if (!note && notice->at_us >= step->begin->at_us && str_equal(notice->name, step->begin->name))
            note = notice;
    /* Journals up to 0.7 have no note that a PVC reached its size. But a NeoSet's resize completed only when
     * each PVC had, so the end of that operation is the latest possible time. */
    bool is_watched = str_equal(operation->record.object, "NeoSet");
    if (!note && !(is_watched && str_equal(operation->record.outcome, "completed")))
        return;
    bool is_exact =
        is_watched && note && note->run.journal == step->journal && note->run.id == step->begin->run;
    struct event event = event_of_entry(operation, EVENT_PVC_EXPANDED, step->begin);
    event.at_us = note ? note->at_us : operation->record.ended_us;
    event_set_duration(&event, event.at_us - step->begin->at_us, is_exact ? BOUND_EXACT : BOUND_AT_MOST);
    events_tell(events, event, NULL, "reached %s after %s", note ? note->message : "its size",
                phrase_duration(event.duration_us, event.bound).text);
}

/* The events of an operation's steps are added together, oldest first. */
static bool follows_update_in_place(const struct events *events, struct part_ref operation)
{
    for (size_t i = events->count; i-- > 0 && part_ref_equals(events->items[i].operation, operation);)
        if (events->items[i].type == EVENT_POD_UPDATED || events->items[i].type == EVENT_POD_DELETED)
            return events->items[i].type == EVENT_POD_UPDATED;
    return false;
}

/* An eviction that took place has the outage of its pod. */
static void add_called_off(struct events *events, const struct whole_operation *operation,
                           const struct activity *step)
{
    CLEANUP_JSON cJSON *eviction = facts_of_eviction(step->begin);
    if (!str_equal(json_str(eviction, HISTORY_RESULT), HISTORY_RESULT_CALLED_OFF))
        return;
    struct event event = event_of_entry(operation, EVENT_MILESTONE, step->begin);
    event.kind = "Pod";
    event.name = json_str(eviction, HISTORY_POD);
    event.is_of_eviction = true;
    events_add(events, event, "The eviction of %s was called off, because nobody asked for it again",
               event.name);
}

static void add_effect(struct events *events, const struct whole_operation *operation,
                       const struct activity *step)
{
    add_called_off(events, operation, step);
    const struct journal_operation_record *record = &operation->record;
    const struct rule *rule = find_rule(step->begin);
    /* A run of hooks is reported by its attempts, so its writes get no events of their own. The deletion of a
     * PVC is reported in any operation. */
    if (!rule || !rule->text || (str_equal(record->kind, "hooks") && rule->type != EVENT_PVC_DELETED))
        return;
    struct event event = event_of_entry(operation, rule->type, step->begin);
    CLEANUP_FREE char *writer = activity_writer(step);
    event.actor = writer;
    /* A repair creates a PVC only if the pod's PVC is missing, so another client has deleted it. In journals
     * up to 0.8, this step is the only trace of that deletion. */
    if (rule->type == EVENT_PVC_CREATED && str_equal(record->kind, "repair")) {
        event.type = EVENT_PVC_RECREATED;
        event.severity = EVENT_WARNING;
        events_tell(events, event, NULL, "had been deleted, so its pod got a new one");
        return;
    }
    /* Under whenScaled: Delete, the controller gives a PVC to its pod in a separate operation, which names no
     * user. chronology.c then moves the event to the scale-down that follows. */
    event.awaits_scale_down = rule->type == EVENT_PVC_DELETED && !operation->actor;
    if (rule->type == EVENT_PVC_DELETED || entry_has_fingerprint(step->begin, "repair"))
        event.severity = EVENT_WARNING;
    event.ends_in_place = rule->type == EVENT_POD_DELETED && follows_update_in_place(events, event.operation);
    CLEANUP_FREE char *reason = rule->has_reason ? phrase_reason(step->begin) : NULL;
    events_add(events, event, "%s %s %s%s", event_kind_text(&event), event.name, rule->text,
               text_or(reason, ""));
    if (rule->type == EVENT_PVC_EXPANDING)
        add_expansion(events, operation, step);
}

/* --- writes that did not simply succeed ----------------------------------------------------------------- */

/* Whether a delete got no response, but its object was gone afterwards. The outcome says so, except
 * in journals up to 0.7. There, an orphan delete counts if the StatefulSet was then created again without
 * another delete. */
static bool is_gone_as_intended(const struct activity *step, const struct activity *end)
{
    const struct outcome_facts facts = facts_of_outcome(&step->step->outcome);
    bool is_unconfirmed = facts.is_unconfirmed && str_equal(step->begin->action, "orphan-delete");
    for (const struct activity *later = step + 1; is_unconfirmed && later < end; later++) {
        if (str_equal(later->begin->action, "orphan-delete"))
            break;
        if (activity_is_applied(later) && str_equal(later->begin->action, "create-statefulset"))
            return true;
    }
    return facts.is_gone;
}

/* Another writer, usually the kubelet, changed the object first. The controller then plans again, so that
 * matters only if it is the last write to that object in an operation that is stuck or failed. */
static bool is_settled_conflict(const struct whole_operation *operation, const struct activity *step,
                                const struct activity *end)
{
    const struct journal_entry *intent = step->begin;
    if (!facts_of_outcome(&step->step->outcome).is_conflict)
        return false;
    if (operation->record.outcome && !str_equal(operation->record.outcome, "failed"))
        return true;
    for (const struct activity *later = step + 1; later < end; later++)
        if (activity_is_applied(later) && str_equal(later->begin->name, intent->name) &&
            str_equal(later->begin->object, intent->object))
            return true;
    return false;
}

/* fate is NULL for a delete whose object is gone as intended. */
static void add_problem(struct events *events, const struct whole_operation *operation,
                        const struct activity *activity, const char *label, const char *fate)
{
    const struct journal_step_record *step = activity->step;
    const char *reason =
        step->has_outcome && step->outcome.reason ? step->outcome.reason : step->intent.reason;
    CLEANUP_FREE char *detail = xasprintf("%s%s%s%s", phrase_step(step->intent.action),
                                          activity_is_applied(activity) ? " was applied" : "",
                                          reason ? ": " : "", text_or(reason, ""));
    struct event event = event_of_entry(operation, EVENT_WRITE_INTERRUPTED, &step->intent);
    event_set_problem(&event, EVENT_WARNING, label);
    event.detail = fate ? detail : NULL;
    event.until_us = activity->end_us;
    if (step->has_outcome && step->outcome.http >= 400)
        event.type = EVENT_WRITE_REFUSED;
    if (step->has_outcome && step->outcome.kind == JOURNAL_REJECTED)
        event.tone = TONE_BAD;
    if (step->has_outcome)
        event_set_duration(&event, activity->end_us - event.at_us, BOUND_EXACT);
    if (!fate)
        events_add(events, event,
                   "No response to the delete is recorded. %s %s is gone as intended, and the delete is not "
                   "sent again",
                   event.kind, event.name);
    else
        events_add(events, event, "A write to %s %s %s (%s)", event.kind, event.name, fate, detail);
}

/* These are bookkeeping even if they fail, because a rollout goes on without them. */
static bool only_saves_time(const struct activity *step)
{
    return entry_has_fingerprint(step->begin, "probe/") ||
           entry_has_fingerprint(step->begin, "prefetch/ahead");
}

void events_add_step(struct events *events, const struct whole_operation *operation,
                     const struct activity *step, const struct activity *end)
{
    const struct journal_entry *outcome = &step->step->outcome;
    if (only_saves_time(step))
        return;
    if (!step->step->has_outcome) {
        if (!step->step->in_flight)
            add_problem(events, operation, step, "write in doubt",
                        "got no response, and may have taken effect");
    } else if (outcome->kind == JOURNAL_APPLIED) {
        add_effect(events, operation, step);
        if (step->step->attempts > 1 || outcome->run != step->begin->run)
            add_problem(events, operation, step, "write interrupted", "was interrupted, and confirmed later");
    } else if (is_gone_as_intended(step, end)) {
        add_effect(events, operation, step);
        add_problem(events, operation, step, "write unconfirmed", NULL);
    } else if ((str_equal(step->begin->action, "delete") && outcome->http == 404) ||
               is_settled_conflict(operation, step, end)) {
        return;
    } else if (outcome->kind == JOURNAL_REJECTED) {
        add_problem(events, operation, step, "write rejected", "was refused");
    } else if (outcome->kind == JOURNAL_OVERTAKEN) {
        bool is_unconfirmed = facts_of_outcome(outcome).is_unconfirmed;
        add_problem(events, operation, step,
                    is_unconfirmed ? "write unconfirmed" : "changed by another writer",
                    "could not be confirmed, because the object changed");
    } else {
        add_problem(events, operation, step, "write not applied", "did not take effect");
    }
}
