/* SPDX-License-Identifier: Apache-2.0
 *
 * Records a NeoSet's Events, at once or after their step was applied. None is recorded twice. */
#include "neoset/controller/internal.h"

#include "control/manager/notice.h"

#include <utlist.h>

static void emit(struct controller *controller, const struct set_group *group, bool warning,
                 const char *reason, const char *note, enum kube_resource resource, const char *name,
                 const char *uid)
{
    /* A failed hook holds up the NeoSet until an attempt succeeds, so it is recorded as a lasting problem.
     * controller_record_troubles() records its end. */
    enum notice_kind kind = str_equal(reason, NEOSET_HOOK_FAILED) ? NOTICE_BLOCKER : NOTICE_WARNING;
    notice_announce(controller->manager,
                    &(struct notice){.kind = warning ? kind : NOTICE_PROGRESS,
                                     .subject = {resource, group->namespace, name, uid},
                                     .owner = &(struct kube_ref){KUBE_NEOSET, group->namespace, group->name},
                                     .reason = reason,
                                     .message = note});
}

void follow_warning(struct controller *controller, const struct set_group *group, const char *reason,
                    const char *note)
{
    emit(controller, group, true, reason, note, KUBE_NEOSET, group->name, group->set->uid);
}

static void forget_said(struct set_state *state)
{
    EACH (text, state->said, state->said_count)
        free(*text);
    free(state->said);
}

/* The planner repeats an Event in each reconcile for as long as its cause lasts. So an Event that the
 * previous reconcile had too is skipped. */
void follow_events(struct controller *controller, struct set_group *group,
                   const struct neoset_decision *decision)
{
    struct set_state *state = group->state;
    char **said = xcalloc(decision->event_count + 1, sizeof(*said));
    size_t count = 0;
    EACH (event, decision->events, decision->event_count) {
        if (event->after_step >= 0)
            continue;
        char *text = xasprintf("%s %s %s", event->reason, event->name, event->note);
        if (!ANY(earlier, state->said, state->said_count, str_equal(*earlier, text)))
            emit(controller, group, event->warning, event->reason, event->note, event->resource, event->name,
                 event->uid);
        said[count++] = text;
    }
    forget_said(state);
    state->said = said;
    state->said_count = count;
    if (manager_journal_went_back(controller->manager) && !state->told_went_back) {
        state->told_went_back = true;
        follow_warning(
            controller, group, "JournalWentBack",
            "The controller's journal is an older or forked copy. Its open steps were closed, and the "
            "controller continues from the cluster's state.");
    }
}

static void after_event_free(struct set_state *state, struct after_event *after)
{
    DL_DELETE(state->after, after);
    char *const texts[] = {after->step_name, after->fingerprint, after->reason,
                           after->note,      after->name,        after->uid};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        free(texts[i]);
    free(after);
}

static bool is_after(const struct after_event *after, enum kube_resource resource, const char *name,
                     const char *fingerprint)
{
    return after->step_resource == resource && strcmp(after->step_name, name) == 0 &&
           str_equal(after->fingerprint, fingerprint);
}

void follow_step_event(struct set_group *group, const struct neoset_event *event,
                       const struct step_request *step)
{
    struct set_state *state = group->state;
    struct after_event *after = NULL;
    DL_FOREACH (state->after, after) {
        if (is_after(after, step->resource, step->name, step->fingerprint) &&
            strcmp(after->note, event->note) == 0)
            return; /* the step is sent again */
    }
    after = xcalloc(1, sizeof(*after));
    after->step_resource = step->resource;
    after->step_name = xstrdup(step->name);
    after->fingerprint = xstrdup_or_null(step->fingerprint);
    after->warning = event->warning;
    after->reason = xstrdup(event->reason);
    after->note = xstrdup(event->note);
    after->resource = event->resource;
    after->name = xstrdup(event->name);
    after->uid = xstrdup_or_null(event->uid);
    DL_APPEND(state->after, after);
}

void follow_step_outcome(struct controller *controller, struct set_group *group,
                         const struct step_outcome *outcome)
{
    struct set_state *state = group->state;
    if (!state || outcome->kind == JOURNAL_UNKNOWN)
        return;
    controller_record_creation(controller, group, outcome);
    /* Step 0 means that the gateway found the request malformed, and sent nothing. An Event reports that,
     * because the write of the status may have the same flaw. */
    if (outcome->step == 0 && group->set) {
        CLEANUP_FREE char *note =
            xasprintf("A write to %s %.253s was %s. Correct that field in the NeoSet.",
                      kube_resource_id(outcome->target.resource), outcome->target.name, outcome->summary);
        follow_warning(controller, group, "MalformedRequest", note);
    }
    struct after_event *after = NULL, *next = NULL;
    DL_FOREACH_SAFE (state->after, after, next) {
        if (!is_after(after, outcome->target.resource, outcome->target.name, outcome->fingerprint))
            continue;
        if (outcome->kind == JOURNAL_APPLIED)
            emit(controller, group, after->warning, after->reason, after->note, after->resource, after->name,
                 after->uid);
        after_event_free(state, after);
    }
}

void follow_forget_events(struct set_state *state)
{
    struct after_event *after = NULL, *next = NULL;
    DL_FOREACH_SAFE (state->after, after, next)
        after_event_free(state, after);
    forget_said(state);
}
