/* SPDX-License-Identifier: Apache-2.0
 *
 * Makes the events that only the states of members show, by comparing each state with the one before it.
 *
 * Example: db-1 is Ready in one state, and terminating with the reason EvictionByEvictionAPI in the next.
 * That gives "Pod db-1 was evicted from node-2". */
#include "audit/judge/incidents.h"
#include "audit/tell/sources.h"
#include "audit/tell/wording.h"
#include "kube/kubelet_reason.h"

static struct event event_of(const struct noted_state *state, enum event_type type,
                             enum event_severity severity)
{
    return (struct event){.type = type,
                          .severity = severity,
                          .at_us = state->since_us,
                          .namespace = state->namespace,
                          .owner = state->owner,
                          .kind = "Pod",
                          .name = state->pod,
                          .state = state};
}

/* --- deletions ------------------------------------------------------------------------------------------ */

/* The StatefulSet controller and a user delete a pod in the same way. The first deletes only a pod that has
 * ended, or to update it, which its successor can rule out. */
static const char *deleter_text(const struct workload *workload, const struct noted_state *state)
{
    if (state->is_found)
        return " at about this time, unobserved";
    if (state->previous->has_ended)
        return " after it had ended";
    if (!owner_is_statefulset(state->owner))
        return " by another client";
    const struct noted_state *own = states_at(&workload->own, state->since_us), *next = state;
    while (next && (!next->uid || str_equal(next->uid, state->previous->uid)))
        next = state_next(next);
    bool returns_unchanged = next && str_equal(next->revision, state->previous->revision);
    if ((own && own->is_on_delete) || returns_unchanged)
        return " outside a rolling update";
    return next ? ", and recreated with a changed template" : "";
}

/* Some components announce an eviction before they try it. Kubernetes' own do not use the Eviction API. */
const char *members_find_evictor(const struct members *members, const char *uid, int64_t at_us)
{
    const char *by = NULL;
    int64_t nearest_us = EVICTION_EVENT_US;
    for (const struct member_warning *each = members_find_warning(members, uid, "Evicted"); each;
         each = members_next_warning(members, each))
        if (each->by && !IS_ONE_OF(each->by, "kubelet", "taint manager") &&
            llabs(at_us - each->last_us) < nearest_us) {
            by = each->by;
            nearest_us = llabs(at_us - each->last_us);
        }
    return by;
}

/* A scale-down or the workload's deletion explains a pod's deletion, so that gets no row here. Any other
 * names who did it only as far as Kubernetes said so. */
static void add_deletion(struct events *events, const struct members *members,
                         const struct workload *workload, const struct noted_state *state)
{
    const struct noted_state *old = state->previous;
    bool is_same = str_equal(old->uid, state->uid);
    bool is_deleted_now = !state_is_deleted(old) && (!is_same || state->is_terminating);
    if (!is_deleted_now ||
        workload_find_absence(workload, state->pod, state->since_us, state->since_us + SLACK_US))
        return;
    const struct noted_state *last = is_same ? state : old; /* of the deleted pod */
    const char *reason = last->reason ?: "", *node = text_or(last->node, "no node");
    struct event event = event_of(state, EVENT_POD_TERMINATING, EVENT_WARNING);
    if (str_equal(reason, MEMBERS_EVICTED)) {
        bool is_replacement = old->volume_count > 0 && old->volumes->is_terminating;
        event.severity = is_replacement ? EVENT_INFO : EVENT_WARNING;
        const char *by = members_find_evictor(members, old->uid, state->since_us);
        events_tell(events, event, NULL, "was evicted from %s%s%s", node, by ? " by " : "", by ?: "");
    } else if (str_equal(reason, MEMBERS_PREEMPTED)) {
        events_tell(events, event, " (" MEMBERS_PREEMPTED ")",
                    "was preempted by the scheduler, for a pod of higher priority");
    } else if (str_equal(reason, "DeletionByTaintManager")) {
        events_tell(events, event, " (DeletionByTaintManager)",
                    "was deleted by Kubernetes, for a taint of %s", node);
    } else if (reason_names_deleter(reason)) {
        events_tell(events, event, NULL, "was deleted from %s (%s)", node, reason);
    } else if (is_same && state->is_forced) {
        events_tell(events, event, NULL, "was deleted by force");
    } else if (state->is_update) {
        event.type = EVENT_POD_DELETED;
        event.severity = EVENT_INFO;
        events_tell(events, event, NULL, "was deleted by Kubernetes for a rolling update");
    } else if (old->deleter) {
        events_tell(events, event, NULL, "was deleted by the %s", old->deleter);
    } else {
        events_tell(events, event, NULL, "was deleted%s", deleter_text(workload, state));
    }
}

/* A pod that is gone is news only if it took long, or was forced while it could still be running. */
static void add_removal(struct events *events, const struct noted_state *state)
{
    const struct noted_state *first = state->previous;
    if (!first->is_terminating || str_equal(first->uid, state->uid) || state->is_found)
        return;
    while (first->previous && first->previous->is_terminating && str_equal(first->previous->uid, first->uid))
        first = first->previous;
    struct event event = event_of(state, EVENT_POD_GONE, EVENT_INFO);
    event_set_duration(&event, state->since_us - first->since_us, BOUND_EXACT);
    if (state->previous->is_forced && !first->is_forced) {
        event.severity = EVENT_WARNING;
        events_tell(events, event, ". Its kubelet had not reported it stopped",
                    "was deleted by force, after terminating for %s",
                    phrase_duration(event.duration_us, event.bound).text);
    } else if (event.duration_us >= LONG_TERMINATION_US) {
        events_tell(events, event, NULL, "was gone, after terminating for %s",
                    phrase_duration(event.duration_us, event.bound).text);
    }
}

/* --- containers and volumes ----------------------------------------------------------------------------- */

/* What the state says about its pod at that moment. */
static struct event warning_of(const struct noted_state *state)
{
    struct event event = event_of(state, EVENT_POD_WARNING, EVENT_INFO);
    event.until_us = event.at_us;
    return event;
}

static void add_container(struct events *events, const struct noted_state *state,
                          const struct member_container *container)
{
    const struct member_container *old = state_find_container(state->previous, container->name);
    if (container->missing && !(old && str_equal(old->missing, container->missing)))
        events_tell(events, warning_of(state), NULL, "needed %s, which was missing", container->missing);
    if (container->failures == 0)
        return;
    struct event event = event_of(state, EVENT_CONTAINER_EXITED, EVENT_WARNING);
    event.count = container->failures;
    if (container->finished_us && event.at_us - container->finished_us > SLACK_US)
        event.at_us = MAX(container->finished_us, state->previous ? state->previous->since_us : 0);
    event.image = container->image;
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX), details = BUF_INIT(SIZE_MAX);
    if (container->exit_code != NOT_KNOWN)
        buf_addf(&text, " with code %d", container->exit_code);
    if (container->exit_reason && !IS_ONE_OF(container->exit_reason, "Error", "Completed"))
        buf_addf(&text, " (%s)", container->exit_reason);
    if (state->container_count > 1)
        buf_addf(&text, " in container %s", container->name);

    if (container->exit_phrase)
        buf_addf(&text, ", reporting %s,", container->exit_phrase);
    if (container->started_us > 0 && container->finished_us > container->started_us)
        buf_addf(&details, ". It had run for %s",
                 phrase_duration(container->finished_us - container->started_us, BOUND_EXACT).text);
    if (event.count > 1)
        buf_addf(&details, ". This was the last of %d exits since its previous row", event.count);
    events_tell(events, event, buf_text(&details), "exited%s on", buf_text(&text));
}

static bool cannot_start(const struct member_container *container)
{
    return container && kubelet_reason_is_error(container->waiting) &&
           !str_equal(container->waiting, "CrashLoopBackOff");
}

/* A pod's trouble names only one container. */
static void add_waiting_containers(struct events *events, const struct noted_state *state)
{
    const struct noted_state *old =
        state->previous && str_equal(state->previous->uid, state->uid) ? state->previous : NULL;
    CLEANUP_BUF struct buf names = BUF_INIT(SIZE_MAX);
    const char *started = NULL;
    int waiting = 0, waited = 0;
    EACH (container, state->containers, state->container_count) {
        bool has_waited = cannot_start(state_find_container(old, container->name));
        if (has_waited)
            waited++;
        if (cannot_start(container))
            buf_addf(&names, "%s%s", waiting++ ? " or " : "", container->name);
        else if (has_waited && !container->waiting)
            started = container->name;
    }
    const struct event event = warning_of(state);
    if (started && waiting > 0)
        events_tell(events, event, NULL, "started container %s, but still not %s", started, buf_text(&names));
    else if (waiting > MAX(waited, 1))
        events_tell(events, event, NULL, "could not start container %s", buf_text(&names));
}

static void add_volumes(struct events *events, const struct noted_state *state)
{
    struct event event = event_of(state, EVENT_PVC_TERMINATING, EVENT_WARNING);
    event.kind = "PersistentVolumeClaim";
    EACH (old, state->previous->volumes, state->previous->volume_count) {
        const struct member_volume *now = state_find_volume(state, old->claim);
        event.name = old->claim;
        if (old->is_terminating)
            continue;
        if (now && (now->is_terminating || !str_equal(old->uid, now->uid)))
            events_tell(events, event, NULL, "was deleted");
        else if (!now && !state->uid) /* with a pod, it can just have lost its claim template */
            events_tell(events, event, NULL, "was gone");
    }
    EACH (volume, state->volumes, state->volume_count) {
        event.type = volume->replaces ? EVENT_PVC_BOUND : EVENT_PVC_EXPANDED;
        event.name = volume->claim;
        event_set_problem(&event, volume->is_lost ? EVENT_ERROR : EVENT_INFO,
                          volume->is_lost ? MEMBERS_VOLUME_LOST : NULL);
        if (volume->grew_from)
            events_tell(events, event, NULL, "was expanded from %s to %s", volume->grew_from,
                        volume->capacity);
        if (!volume->replaces)
            continue;
        CLEANUP_FREE char *text = phrase_new_volume(volume);
        events_add(events, event, "%s", text);
    }
}

/* --- members and workloads ------------------------------------------------------------------------------ */

static void add_placement(struct events *events, const struct noted_state *state)
{
    const struct noted_state *old = state->previous;
    bool was_placed = old && old->node && str_equal(old->uid, state->uid);
    if (!state->node || was_placed || state_has_older_pod(state))
        return;
    struct event event = event_of(state, EVENT_POD_SCHEDULED, EVENT_INFO);
    event.at_us = state_placed_us(state);
    event.image = state_image(state);
    events_tell(events, event, NULL, "was placed on %s with", state->node);
}

/* If Kubernetes has an Event for the eviction, that says it. */
static void add_eviction(struct events *events, const struct members *members,
                         const struct noted_state *state)
{
    bool is_told = state->previous && str_equal(state->previous->causes, state->causes);
    if (state->causes && !is_told && !members_find_warning(members, state->uid, "Evicted"))
        events_tell(events, warning_of(state), NULL, "was evicted by the kubelet: %s", state->causes);
}

/* Whether the member serves for the first time since it was added. Any other start ends an outage, which has
 * its own event. served is its last state before this one in which it served, or NULL. */
static bool begins_service(const struct workload *workload, const struct noted_state *first,
                           const struct noted_state *served, const struct noted_state *state)
{
    if (!state->is_ready || served == state->previous || state_has_older_pod(state))
        return false;
    if (served)
        return workload_find_absence(workload, state->pod, served->until_us, state->since_us) != NULL;
    return !first->is_found && !first->is_repeated;
}

static void add_member(struct events *events, const struct members *members, const struct workload *workload,
                       const struct noted_state *first)
{
    const struct noted_state *served = NULL;
    for (const struct noted_state *state = first; state; state = state_next(state)) {
        if (state->previous && !state->is_released) {
            add_deletion(events, members, workload, state);
            add_removal(events, state);
            add_volumes(events, state);
        }
        add_placement(events, state);
        EACH (container, state->containers, state->container_count)
            add_container(events, state, container);
        add_waiting_containers(events, state);
        add_eviction(events, members, state);
        if (begins_service(workload, first, served, state))
            events_tell(events, event_of(state, EVENT_POD_READY, EVENT_INFO), NULL, "became Ready");
        if (state->is_ready)
            served = state;
    }
}

/* A single pod's outage has its own rows, so a failure gets these only with several replicas. A recreation
 * continues the outage in which it happened. */
static void add_workload_down(struct events *events, const struct workload *workload,
                              const struct workload_down *down)
{
    static const char *const starts[] = {[WORKLOAD_FAILED] = "had no Ready pod left",
                                         [WORKLOAD_SCALED] = "was stopped by a scale to 0",
                                         [WORKLOAD_DELETED] = "had no Ready pod left after its deletion"};
    if ((down->kind == WORKLOAD_FAILED && !workload_down_is_long(down)) ||
        workload_down_continues(workload, down + 1))
        return;
    const struct workload_down *first = workload_down_continues(workload, down) ? down - 1 : down;
    CLEANUP_FREE char *kind = xstrndup(workload->owner, strcspn(workload->owner, "/"));
    struct event event = {.type = EVENT_WORKLOAD_DOWN,
                          .at_us = first->since_us,
                          .until_us = down->until_us,
                          .namespace = workload->namespace,
                          .owner = workload->owner,
                          .kind = kind,
                          .name = owner_name(workload->owner)};
    events_add(events, event, "%s %s %s", kind, event.name, starts[first->kind]);
    if (!down->has_recovered)
        return;
    event.type = EVENT_WORKLOAD_UP;
    event.at_us = down->until_us;
    event_set_duration(&event, down->until_us - first->since_us, bound_sum(first->bound, down->bound));
    events_add(events, event, "%s %s had a Ready pod again, after it was %s for %s", kind, event.name,
               down->kind == WORKLOAD_SCALED ? "stopped" : "down",
               phrase_duration(event.duration_us, event.bound).text);
}

void events_add_members(struct events *events, const struct members *members)
{
    EACH (workload, members->workloads, members->workload_count) {
        EACH (member, workload->members, workload->member_count)
            add_member(events, members, workload, member->items);
        EACH (down, workload->downs, workload->down_count)
            add_workload_down(events, workload, down);
    }
    EACH (warning, members->noted.warnings, members->noted.warning_count)
        events_add_warning(events, members, warning);
}
