/* SPDX-License-Identifier: Apache-2.0
 *
 * Messages, Events and journal entries about hooks. They hold exit codes, never a hook's output. */
#include "neoset/plan/internal.h"

#include "neoset/model/hook_pod.h"

char *hook_title(const struct plan *plan, const struct hook_run *run)
{
    return xasprintf("the %s hook for %s-%d", hook_kind_text(run->kind), plan->set->name, run->ordinal);
}

void explain_stopping_hook(struct plan *plan, const struct hook_run *run, const struct cached_pod *pod)
{
    CLEANUP_FREE char *title = hook_title(plan, run);
    if (pod->deleting && plan_has_passed(plan, pod->deletion_us + TERMINATING_GRACE_US))
        plan_report(
            plan, MESSAGE_BLOCKED,
            "%s waits for the hook pod %s, which is stuck terminating; if its node is permanently lost: "
            "kubectl delete pod %s -n %s --force.",
            title, pod->name, pod->name, plan->set->namespace);
}

/* A hook that leaves the primary in place has not succeeded yet. */
static int failures_of(const struct plan *plan, const struct slot *slot, const struct hook_run *run)
{
    bool is_pending =
        run->state == HOOK_SUCCEEDED && run->kind != HOOK_AFTER_UPDATE && plan_must_switch_over(plan, slot);
    return is_pending ? run->attempt - 1 : hook_run_failures(run);
}

bool plan_hook_has_failed(const struct plan *plan)
{
    for (size_t i = 0; i < plan->next.hooks.count; i++) {
        const struct hook_run *run = &plan->next.hooks.items[i];
        const struct slot *slot = plan_find_slot(plan, run->ordinal);
        if (slot && failures_of(plan, slot, run) >= HOOK_FAILURES_REPORTED)
            return true;
    }
    return false;
}

/* After a scale-down was taken back, a hook that succeeds removes a member that is wanted again. */
static char *advise_on_failure(const struct plan *plan, const struct hook_run *run)
{
    if (run->kind != HOOK_BEFORE_SCALE_DOWN || !spec_has_ordinal(plan->spec, run->ordinal))
        return xasprintf("It is retried until it succeeds; fix the cause, or change or remove spec.hooks.%s.",
                         hook_kind_text(run->kind));
    return xasprintf(
        "%s-%d is wanted again, but the hook has started, so it is retried; if it succeeds, the pod "
        "is removed and created again. To keep the pod, check that it is still a member of the "
        "database, remove spec.hooks.beforeScaleDown until this message is gone, and add it back.",
        plan->set->name, run->ordinal);
}

static void explain_failure(struct plan *plan, const struct hook_run *run, int failures)
{
    CLEANUP_FREE char *title = hook_title(plan, run);
    const struct cached_pod *pod = plan_find_hook_pod(plan, run->failed_pod);
    CLEANUP_FREE char *logs =
        pod && !pod->deleting && hook_pod_has_stopped(pod)
            ? xasprintf(" For its output, run: kubectl logs %s -n %s", pod->name, plan->set->namespace)
            : xstrdup("");
    CLEANUP_FREE char *advice = advise_on_failure(plan, run);
    bool is_late = failures >= HOOK_FAILURES_REPORTED && !plan->spec->pause;
    plan_report_as(plan, is_late ? MESSAGE_FAILED : MESSAGE_RETRYING,
                   is_late ? NEOSET_HOOK_FAILED : NEOSET_RUNNING_HOOK, "%s failed (attempt %d): %s. %s%s",
                   title, failures, run->failure ? run->failure : "no reason given", advice, logs);
}

static void explain_running(struct plan *plan, const struct hook_run *run)
{
    CLEANUP_FREE char *title = hook_title(plan, run);
    const struct cached_pod *pod = plan_find_hook_pod(plan, run->pod);
    CLEANUP_FREE char *obstacle = pod ? hook_pod_obstacle(pod) : NULL;
    const struct cached_container *container = pod ? hook_pod_container(pod) : NULL;
    if (obstacle)
        plan_report_as(
            plan, MESSAGE_RETRYING, NEOSET_RUNNING_HOOK,
            "%s has not started: its pod %s. Correct spec.hooks.%s, or see kubectl describe pod %s -n %s.",
            title, obstacle, hook_kind_text(run->kind), run->pod, plan->set->namespace);
    else if (!container || container->state == CONTAINER_UNKNOWN || container->state == CONTAINER_WAITING)
        plan_report_as(plan, MESSAGE_WAITING, NEOSET_RUNNING_HOOK, "%s has not started yet in pod %s.", title,
                       run->pod);
    else
        plan_report_as(plan, MESSAGE_WAITING, NEOSET_RUNNING_HOOK, "%s is running in pod %s.", title,
                       run->pod);
}

/* The journal shows each attempt as a wait. */
static void record(struct plan *plan, const struct hook_run *stored)
{
    const struct hook_run *next = hook_runs_find(&plan->next.hooks, stored->ordinal, stored->kind);
    CLEANUP_FREE char *title = hook_title(plan, stored);
    CLEANUP_FREE char *reason = xasprintf("until %s has ended", title);
    if (stored->state == HOOK_RUNNING)
        plan_keep_pod_wait(plan, WAIT_HOOK, stored->pod,
                           plan->set->hooks[stored->kind].timeout_seconds * US_PER_S, reason);
    else if (stored->state == HOOK_SUCCEEDED || (next && next->state == HOOK_SUCCEEDED))
        plan_end_wait(plan, WAIT_HOOK, KUBE_POD, stored->pod ? stored->pod : "");
}

void explain_hooks(struct plan *plan)
{
    for (size_t i = 0; i < plan->stored.hooks.count; i++)
        record(plan, &plan->stored.hooks.items[i]);
    for (size_t i = 0; i < plan->next.hooks.count; i++) {
        const struct hook_run *run = &plan->next.hooks.items[i];
        const struct slot *slot = plan_find_slot(plan, run->ordinal);
        int failures = slot ? failures_of(plan, slot, run) : 0;
        if (failures > 0)
            explain_failure(plan, run, failures);
        else if (run->state == HOOK_RUNNING)
            explain_running(plan, run);
        else if (run->state == HOOK_SUCCEEDED && run->kind != HOOK_AFTER_UPDATE && slot &&
                 plan_must_switch_over(plan, slot))
            plan_report_as(plan, MESSAGE_WAITING, NEOSET_AWAITING_SWITCHOVER,
                           "the %s hook has succeeded; waiting for %s to lose the primary's label.",
                           hook_kind_text(run->kind), slot->pod->name);
    }
}

/* --- the `advance` step --------------------------------------------------------------------------------- */

/* The run if this step changes its state, otherwise NULL. */
static const struct hook_run *changed_run(const struct plan *plan, size_t index)
{
    const struct hook_run *run = &plan->next.hooks.items[index];
    const struct hook_run *old = hook_runs_find(&plan->stored.hooks, run->ordinal, run->kind);
    return old && old->state == run->state && old->attempt == run->attempt ? NULL : run;
}

char *describe_hook_change(const struct plan *plan)
{
    const struct hook_run *shown = NULL;
    for (size_t i = 0; i < plan->next.hooks.count; i++) {
        const struct hook_run *run = changed_run(plan, i);
        shown = run && (!shown || run->state >= shown->state) ? run : shown;
    }
    if (!shown)
        return NULL;
    CLEANUP_FREE char *title = hook_title(plan, shown);
    if (shown->state == HOOK_FAILED)
        return xasprintf("%s failed (attempt %d): %s", title, shown->attempt, shown->failure);
    if (shown->state == HOOK_RUNNING)
        return xasprintf("%s begins (attempt %d)", title, shown->attempt);
    return xasprintf("%s %s", title, shown->state == HOOK_DUE ? "is due" : "succeeded");
}

void announce_hooks(struct plan *plan, int step)
{
    for (size_t i = 0; i < plan->next.hooks.count; i++) {
        const struct hook_run *run = changed_run(plan, i);
        if (run && run->state == HOOK_SUCCEEDED)
            plan_event(plan, step, false, "HookSucceeded", NULL, "The %s hook for %s-%d succeeded.",
                       hook_kind_text(run->kind), plan->set->name, run->ordinal);
        else if (run && run->state == HOOK_FAILED)
            plan_event(plan, step, true, NEOSET_HOOK_FAILED, NULL,
                       "The %s hook for %s-%d failed (attempt %d, pod %s): %s.", hook_kind_text(run->kind),
                       plan->set->name, run->ordinal, run->attempt, run->pod, run->failure);
    }
}
