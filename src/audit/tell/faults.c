/* SPDX-License-Identifier: Apache-2.0
 *
 * Makes the event of a fault.
 *
 * Example: the trouble OOMKilled becomes the error "Pod db-1: OOMKilled, container db, exit code 137". */
#include "audit/tell/faults.h"

#include "audit/judge/trouble.h"
#include "audit/tell/wording.h"
#include "journal/history.h"

/* For event.fact. NULL if the message is short already. */
static char *short_fact(const struct noted_trouble *trouble)
{
    if (trouble->node)
        return xasprintf("%s stopped responding", trouble->node);
    if (trouble->message)
        return xasprintf("Stalled, %.*s", phrase_fact_length(trouble->message), trouble->message);
    return NULL;
}

/* Kubernetes' reasons for a disruption mean little to a reader, so each gets a clause that says who acted. */
static void add_note(struct events *events, struct event event, const struct fault *fault)
{
    const struct noted_trouble *trouble = &fault->note;
    static const char *const meanings[][2] = {
        {HISTORY_REASON_NO_LEADER, "the pod waited for the controller, which had no leader"},
        {"DeletionByTaintManager", "Kubernetes requested its deletion, for a taint of its node"},
        {"EvictionByEvictionAPI", "a client requested its eviction, as kubectl drain does"},
        {"DeletionByPodGC", "Kubernetes removed it, as it does once its Node is deleted"}};
    CLEANUP_BUF struct buf detail = BUF_INIT(SIZE_MAX);
    buf_add_text(&detail, text_or(trouble->message ?: trouble->refusal, ""));
    buf_add_text(&detail, TEXT_FOR(meanings, trouble->reason) ?: "");
    bool is_pvc = str_equal(trouble->object, "PersistentVolumeClaim");
    if (is_pvc)
        buf_add_text(&detail, "it cannot be expanded");
    if (trouble->node)
        buf_addf(&detail, "node %s stopped responding", trouble->node);
    if (trouble->container)
        buf_addf(&detail, "%scontainer %s", detail.length ? ", " : "", trouble->container);
    if (trouble->exit_code != NOT_KNOWN)
        buf_addf(&detail, "%sexit code %d", detail.length ? ", " : "", trouble->exit_code);
    CLEANUP_FREE char *fact = short_fact(trouble);
    event.type = trouble->message ? EVENT_STALLED : EVENT_TROUBLE;
    event.namespace = trouble->namespace;
    event.fact = fact;
    event.is_refusal = trouble->refusal != NULL;
    event.detail = buf_text(&detail);
    event.tone = fault->is_expected ? TONE_WARN : TONE_BAD;
    if (!trouble->message)
        events_add(events, event, "%s %s: %s%s%s", is_pvc ? "PVC" : event.kind, event.name, event.label,
                   detail.length ? ", " : "", event.detail);
    else
        events_add(events, event, "%s %s stalled. %s", event.kind, event.name, event.detail);
}

/* A crash of the controller is no trouble of the workload: the operation resumes. A pod that never became
 * Ready was given up, so its time is a lower bound. */
static void describe(struct event *event, const struct fault *fault)
{
    static const enum event_type types[] = {[FAULT_FAILED] = EVENT_FAILED,
                                            [FAULT_ENDED] = EVENT_ENDED,
                                            [FAULT_POD_RECREATED] = EVENT_POD_DELETED,
                                            [FAULT_NOTE] = EVENT_TROUBLE,
                                            [FAULT_NOT_READY] = EVENT_POD_NOT_READY,
                                            [FAULT_HOOK_ABANDONED] = EVENT_HOOK_ABANDONED,
                                            [FAULT_PODS_LOST] = EVENT_PROBLEM,
                                            [FAULT_RESIZE_INTERRUPTED] = EVENT_INTERRUPTED,
                                            [FAULT_CRASH] = EVENT_INTERRUPTED,
                                            [FAULT_CONTINUED] = EVENT_INTERRUPTED};
    event->type = types[fault->kind];
    event->at_us = fault->at_us;
    event->until_us = MAX(event->until_us, fault->until_us);
    event->kind = fault->object;
    event->name = fault->name;
    event_set_problem(event, fault_is_error(fault) ? EVENT_ERROR : EVENT_WARNING, fault->label);
    if (fault->is_expected)
        event->severity = EVENT_INFO;
    if (fault->kind == FAULT_NOT_READY)
        event_set_duration(event, fault->duration_us, BOUND_AT_LEAST);
    else if (fault->duration_us || fault->kind == FAULT_ENDED)
        event_set_duration(event, fault->duration_us, BOUND_EXACT);
}

static void add_recreation(struct events *events, struct event event, const struct fault *fault)
{
    const struct journal_entry intent = {
        .name = fault->name, .reason = fault->detail, .detail = fault->intent_detail};
    CLEANUP_FREE char *reason = phrase_reason(&intent);
    event.actor = ACTOR_CONTROLLER;
    events_tell(events, event, NULL, "was deleted after a failure%s", reason);
}

void events_add_fault(struct events *events, struct event event, const struct fault *fault,
                      const char *subject)
{
    describe(&event, fault);
    switch (fault->kind) {
    case FAULT_NOTE:
        add_note(events, event, fault);
        break;
    case FAULT_POD_RECREATED:
        add_recreation(events, event, fault);
        break;
    case FAULT_FAILED:
    case FAULT_ENDED:
        event.detail = fault->detail;
        events_add(events, event, "The %s %s: %s", subject,
                   fault->kind == FAULT_ENDED ? "ended in failure" : "failed",
                   text_or(fault->detail, "no reason recorded"));
        break;
    case FAULT_CRASH:
        events_add(events, event, "The %s was interrupted: %s died after this, its last entry", subject,
                   fault->detail);
        break;
    case FAULT_CONTINUED:
        events_add(events, event,
                   "The %s was continued elsewhere. This copy of the journal has no later entry of %s",
                   subject, fault->detail);
        break;
    default:
        events_add(events, event, "%s", fault->detail);
    }
}

void events_add_trouble(struct events *events, const struct noted_trouble *trouble)
{
    const struct fault fault = fault_of_note(trouble);
    events_add_fault(events, (struct event){.owner = trouble->owner, .operation = trouble->operation}, &fault,
                     "operation");
}
