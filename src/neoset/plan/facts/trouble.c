/* SPDX-License-Identifier: Apache-2.0
 *
 * Describes a failing container for the status and for Events. */
#include "base/redact.h"
#include "kube/kubelet_reason.h"
#include "neoset/plan/facts/facts.h"

/* Returns "40s" for "back-off 40s", or "". The caller frees it. */
static char *backoff_time(const char *trouble)
{
    static const char prefix[] = "back-off ";
    const char *at = trouble ? strstr(trouble, prefix) : NULL;
    if (!at)
        return xstrdup("");
    at += strlen(prefix);
    bool is_time = *at >= '0' && *at <= '9';
    return is_time ? xstrndup(at, strcspn(at, " ")) : xstrdup("");
}

/* Returns the start of trouble, such as "exit code 3, OOMKilled", or "". The caller frees it. */
static char *exit_text(const char *trouble)
{
    if (!trouble || !str_starts_with(trouble, "exit code"))
        return xstrdup("");
    return xstrndup(trouble, strcspn(trouble, ";"));
}

static char *describe_crash(const struct slot *slot, const struct cached_container *container,
                            const char *trouble)
{
    CLEANUP_FREE char *time = backoff_time(trouble);
    CLEANUP_FREE char *ended = exit_text(trouble);
    /* The kubelet also reports this reason between two failed pulls of a patched image. */
    if (!slot_is_verified(slot) && completion_is_previous(slot->pod, container))
        return xasprintf("the kubelet waits%s%s before it starts container %s with the new image, because "
                         "the previous container kept exiting or a pull failed (CrashLoopBackOff)",
                         *time ? " up to " : "", time, container->name);
    return xasprintf(
        "container %s keeps exiting%s%s%s; the kubelet waits%s%s before restarting it (CrashLoopBackOff)",
        container->name, *ended ? " (" : "", ended, *ended ? ")" : "", *time ? " up to " : "", time);
}

/* A patch records only the sum of the restarts, and itself restarts the containers that it changes. So of
 * those, the one that started last is named, and only if no other container has restarted. */
const char *slot_exited_container(const struct slot *slot)
{
    const struct cached_pod *pod = slot->pod;
    const struct cached_container *unpatched = NULL, *patched = NULL;
    if (!slot->has_crashed)
        return NULL;
    EACH (each, pod->containers, pod->container_count) {
        bool is_patched = in_place_state_container(pod->state, each->name);
        if (each->restart_count <= (is_patched ? 1 : 0) || (is_patched && completion_is_previous(pod, each)))
            continue;
        if (each->state != CONTAINER_RUNNING)
            return each->name;
        if (!is_patched && each->started_us + US_PER_S > slot_updated_at_us(slot))
            unpatched = each;
        if (is_patched && (!patched || each->started_us > patched->started_us))
            patched = each;
    }
    const struct cached_container *exited = unpatched ?: patched;
    return exited ? exited->name : NULL;
}

bool slot_has_trouble(const struct slot *slot)
{
    return slot->pod->unschedulable || slot->health.failing || slot->health.between_crashes;
}

char *slot_trouble(const struct slot *slot)
{
    const char *scheduler = slot->pod->unschedulable;
    if (scheduler)
        return xasprintf("it cannot be scheduled%s%.*s", *scheduler ? ": " : "",
                         (int)strlen(scheduler) - str_ends_with(scheduler, "."), scheduler);
    const struct cached_container *container = slot->health.failing;
    if (!container)
        return slot->health.between_crashes
                   ? describe_crash(slot, slot->health.between_crashes, slot->health.last_crash)
                   : xstrdup("");
    CLEANUP_FREE char *image = redact_image(container->spec_image ?: "its image");
    const char *detail = container->trouble ?: "";
    if (kubelet_reason_is_pull(container->reason))
        return xasprintf("%s of container %s cannot be pulled (%s)%s%s", image, container->name,
                         container->reason, *detail ? ": " : "", detail);
    if (str_equal(container->reason, "CrashLoopBackOff"))
        return describe_crash(slot, container, container->trouble);
    return xasprintf("container %s cannot be started (%s)%s%s", container->name, container->reason,
                     *detail ? ": " : "", detail);
}
