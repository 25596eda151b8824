/* SPDX-License-Identifier: Apache-2.0
 *
 * Words the outages of a GitLabCore's components, and makes their events.
 *
 * Example: "Deployment Webservice had 0 of 2 replicas Ready. Pod web-1 was not Ready", and later
 * "Deployment Webservice recovered after at least 40s". */
#include "audit/tell/components.h"

#include "journal/components.h"

/* A headline gives the whole length too if that is this much more than the time without a Ready replica. */
#define NOTABLY_LONGER_US (20 * US_PER_S)

static char *workload_cause_text(const struct component_cause *cause)
{
    const char *text = "It lacked a pod";
    if (str_equal(cause->reason, HISTORY_REASON_DELETED))
        text = "It had been deleted";
    else if (str_equal(cause->reason, COMPONENT_REASON_FAILED_CREATE))
        text = "It could not create pods (FailedCreate)";
    else if (!str_equal(cause->reason, COMPONENT_REASON_POD_MISSING))
        text = cause->reason;
    return cause->evicted ? xasprintf("%s, and its Pod %s was Evicted", text, cause->evicted) : xstrdup(text);
}

static char *cause_text(const struct component_cause *cause)
{
    static const char *const states[][2] = {{COMPONENT_REASON_UNSCHEDULABLE, "had no node (Unschedulable)"},
                                            {COMPONENT_REASON_TERMINATING, "was terminating"},
                                            {COMPONENT_REASON_STARTING, "was Pending"},
                                            {HISTORY_REASON_NOT_READY, "was not Ready"}};
    const char *pod = cause->pod, *reason = cause->reason;
    if (!pod)
        return workload_cause_text(cause);
    if (cause->image)
        return xasprintf("Pod %s could not pull the image %s (%s)", pod, cause->image, reason);
    if (cause->container && cause->exit_code != NOT_KNOWN)
        return xasprintf("Container %s of Pod %s exited with code %d%s", cause->container, pod,
                         cause->exit_code, str_equal(reason, "OOMKilled") ? " (OOMKilled)" : "");
    if (str_equal(reason, HISTORY_REASON_NODE_LOST))
        return xasprintf("Pod %s was on node %s, which was not Ready", pod, text_or(cause->node, "?"));
    if (cause->container && str_equal(reason, HISTORY_REASON_NOT_READY))
        return xasprintf("Container %s of Pod %s was running, but not ready", cause->container, pod);
    const char *state = TEXT_FOR(states, reason);
    if (state)
        return xasprintf("Pod %s %s", pod, state);
    return xasprintf("Pod %s could not start a container (%s)", pod, reason);
}

char *component_state_text(const struct component_note *note)
{
    CLEANUP_FREE char *cause = note->cause.reason ? cause_text(&note->cause) : NULL;
    return xasprintf("%d of %d replicas Ready%s%s", note->ready, note->replicas, cause ? ". " : "",
                     cause ?: "");
}

char *component_down_text(const struct component_down *down)
{
    const struct component_note *note = down->troubled ?: down->first;
    if (note->end) /* its other notes were pruned */
        return xasprintf("%s %s was short of replicas", note->kind, note->title);
    CLEANUP_FREE char *state = component_state_text(note);
    if (down->first->evicted_pod)
        return xasprintf("After the eviction of Pod %s, %s %s had %s", down->first->evicted_pod, note->kind,
                         note->title, state);
    return xasprintf("%s %s had %s", note->kind, note->title, state);
}

char *component_harm_text(const struct component_down *down)
{
    int64_t length_us = down->until_us - down->since_us;
    struct phrase length = phrase_duration(length_us, BOUND_AT_LEAST);
    struct buf text = BUF_INIT(SIZE_MAX);
    buf_addf(&text, "%s %s ", down->first->kind, down->first->title);
    if (down->none_ready_us >= US_PER_S) {
        buf_addf(&text, "had no Ready replica for %s",
                 phrase_duration(down->none_ready_us, BOUND_AT_LEAST).text);
        if (length_us - down->none_ready_us >= NOTABLY_LONGER_US)
            buf_addf(&text, ", and was short of replicas for %s", length.text);
    } else if (length_us >= US_PER_S) {
        buf_addf(&text, "was short of replicas for %s", length.text);
    } else {
        buf_add_text(&text, down->fewest_ready == 0 ? "was seen without a Ready replica"
                                                    : "was seen short of replicas");
    }
    if (down->is_ongoing)
        buf_add_text(&text, " (ongoing)");
    return buf_take(&text);
}

/* Only the first note counts: an update that comes later can be the cure. */
const char *component_occasion_text(const struct component_down *down)
{
    if (down->first->is_suspended)
        return ", while suspended";
    if (down->first->evicted_pod)
        return ", after an eviction";
    return down->first->is_updating ? ", in an update" : "";
}

const char *component_end_text(const struct component_down *down)
{
    const char *end = down->last->end;
    if (!end)
        return down->is_ongoing ? "ongoing" : "no end recorded";
    if (str_equal(end, COMPONENT_END_SCALED_DOWN))
        return "was scaled down";
    return str_equal(end, COMPONENT_END_REMOVED) ? "was removed" : "recovered";
}

void events_add_component(struct events *events, const struct component_down *down)
{
    const struct component_note *first = down->first;
    struct event event = {.type = EVENT_COMPONENT_DOWN,
                          .severity = down->is_incident ? EVENT_ERROR : EVENT_INFO,
                          .at_us = down->since_us,
                          .until_us = down->until_us,
                          .namespace = first->namespace,
                          .owner = first->owner,
                          .kind = first->kind,
                          .name = first->title};
    CLEANUP_FREE char *text = component_down_text(down);
    events_add(events, event, "%s", text);
    if (!down->last->end)
        return;
    event.type = EVENT_COMPONENT_UP;
    event.severity = EVENT_INFO;
    event.at_us = event.until_us = down->last->seen_us;
    event_set_duration(&event, down->until_us - down->since_us, BOUND_AT_LEAST);
    events_add(events, event, "%s %s %s after %s", first->kind, first->title, component_end_text(down),
               phrase_duration(event.duration_us, event.bound).text);
}
