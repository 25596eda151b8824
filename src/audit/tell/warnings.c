/* SPDX-License-Identifier: Apache-2.0
 *
 * Makes the events for what Kubernetes said about a pod in its Events, and finds in the pod's states when
 * that ended.
 *
 * Example: three FailedMount Events read "Pod db-1 could not mount a volume. Kubernetes reported
 * FailedMount at least 3 times". The first later state in which a container runs gives "Pod db-1 had its
 * volumes mounted". */
#include "audit/tell/sources.h"

static bool is_of_volume(const struct member_warning *warning)
{
    return IS_ONE_OF(warning->reason, "FailedAttachVolume", "FailedMount", "FailedMapVolume");
}

/* The kubelet also uses the reason Evicted when it does not admit a pod. Only then does its message name a
 * condition of the node: "The node had condition: [DiskPressure]". An eviction names a resource or a limit.
 */
static bool is_refusal(const struct member_warning *warning)
{
    return IS_ONE_OF(warning->phrase, "DiskPressure", "MemoryPressure", "PIDPressure");
}

static const char *eviction_verb(const struct member_warning *warning)
{
    if (!warning->by)
        return "was evicted";
    return is_refusal(warning) ? "was refused by the kubelet" : "was evicted by the kubelet";
}

char *warning_verb(const struct member_warning *warning)
{
    static const char *const verbs[][2] = {{"FailedScheduling", "could not be scheduled"},
                                           {"FailedAttachVolume", "could not attach a volume"},
                                           {"FailedMount", "could not mount a volume"},
                                           {"FailedMapVolume", "could not map a block volume"},
                                           {"SuccessfulAttachVolume", "had a volume attached"},
                                           {"Preempting", "was preempted by the kubelet, for a critical pod"},
                                           {"Preempted", "was preempted by the scheduler"}};
    if (str_equal(warning->reason, "Killing"))
        return xasprintf("had container %s killed for failing its %s probe",
                         warning->container ?: "(unknown)", warning->probe ?: "(unknown)");
    if (warning->probe)
        return xasprintf("failed its %s probe", warning->probe);
    if (warning->missing)
        return xasprintf("needed %s, which was missing", warning->missing);
    if (str_equal(warning->reason, "Evicted") && warning->by && !str_equal(warning->by, "kubelet"))
        return xasprintf("was chosen for eviction by %s", warning->by);
    const char *verb = TEXT_FOR(verbs, warning->reason);
    if (!verb && warning->phrase && str_equal(warning->reason, "Failed"))
        verb = "could not pull its image";
    if (!verb && str_equal(warning->reason, "Evicted"))
        verb = eviction_verb(warning);
    return xasprintf("%s%s%s%s%s%s", verb ?: "had the Warning Event ", verb ? "" : warning->reason,
                     warning->driver ? " with the driver " : "", warning->driver ?: "",
                     warning->phrase ? ": " : "", warning->phrase ?: "");
}

static bool shows_end(const struct noted_state *state, const struct member_warning *warning)
{
    if (str_equal(warning->reason, "Killing")) {
        const struct member_container *container = state_find_container(state, warning->container);
        return container && container->finished_us >= warning->last_us;
    }
    if (str_equal(warning->by, "kubelet"))
        return !state->is_ready;
    /* No Event marks a mount that succeeds, but containers start only after it. */
    if (state->since_us < warning->last_us || !state->ready_us || state->is_terminating)
        return false;
    return ANY(container, state->containers, state->container_count, !container->waiting);
}

/* The first state in which the killed container or the evicted pod had stopped, or the volumes were mounted;
 * or NULL. */
static const struct noted_state *find_end(const struct members *members, const struct member_warning *warning)
{
    const struct noted_state *state = states_at(
        members_find_member(members, warning->namespace, warning->owner, warning->pod), warning->last_us);
    bool stops_pod = str_equal(warning->reason, "Killing") || str_equal(warning->by, "kubelet");
    /* The kubelet also reports that it cannot refresh a volume of a running pod. */
    bool delays_start = is_of_volume(warning) && !(state && state->is_ready);
    if (!stops_pod && !delays_start)
        return NULL;
    for (; state && str_equal(state->uid, warning->uid); state = state_next(state))
        if (shows_end(state, warning))
            return state;
    return NULL;
}

void events_add_warning(struct events *events, const struct members *members,
                        const struct member_warning *warning)
{
    bool is_attach = str_equal(warning->reason, "SuccessfulAttachVolume");
    if (is_attach && !members_find_warning(members, warning->uid, "FailedAttachVolume"))
        return;
    const struct noted_state *end = find_end(members, warning);
    struct event event = {.type = EVENT_POD_WARNING,
                          .at_us = is_attach ? warning->last_us : warning->first_us,
                          .until_us =
                              end ? end->since_us + US_PER_MS : MAX(warning->first_us, warning->last_us),
                          .namespace = warning->namespace,
                          .owner = warning->owner,
                          .kind = "Pod",
                          .name = warning->pod,
                          .warning = warning};
    CLEANUP_FREE char *verb = warning_verb(warning);
    CLEANUP_FREE char *details =
        xasprintf(". Kubernetes reported %s%s%s at least %s", warning->by ? "that" : warning->reason,
                  warning->container ? " for container " : "", warning->container ?: "",
                  warning->count == 1 ? "once" : phrase_count((size_t)warning->count, "time").text);
    events_tell(events, event, details, "%s", verb);
    bool has_own_end = str_equal(warning->reason, "FailedAttachVolume") &&
                       members_find_warning(members, warning->uid, "SuccessfulAttachVolume");
    if (!end || !is_of_volume(warning) || has_own_end)
        return;
    event.at_us = event.until_us = end->since_us;
    events_tell(events, event, NULL, "had its volumes mounted");
}
