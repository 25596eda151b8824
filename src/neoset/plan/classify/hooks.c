/* SPDX-License-Identifier: Apache-2.0
 *
 * The state of each hook in status.hooks. act/prepare.c and act/scale.c decide which hook starts when.
 *
 *   Due --> Running --> Succeeded
 *            ^   |          | (the pod is still the primary)
 *            |   v          |
 *            Failed <-------+
 *
 * Each state is stored before it is acted on. Running names the pod before it is created, and the pod is
 * deleted only once its result is stored, so a crash repeats no attempt. */
#include "neoset/plan/classify/classify.h"

#include "neoset/model/bodies/hook_pod.h"

/* The primary's label must follow a successful hook within this time. */
#define SWITCHOVER_US (60 * US_PER_S)

/* --- starting ------------------------------------------------------------------------------------------- */

static void enter(const struct plan *plan, struct hook_run *run, enum hook_state state)
{
    run->state = state;
    run->since_us = plan->snapshot->wall_us - plan->snapshot->wall_us % US_PER_S;
}

void plan_reset_hook(const struct plan *plan, struct hook_run *run)
{
    enter(plan, run, HOOK_DUE);
    run->attempt = 0;
    str_replace(&run->pod, NULL);
    str_replace(&run->digest, NULL);
}

void plan_owe_hook(struct plan *plan, int ordinal, enum hook_kind kind)
{
    bool is_new = !hook_runs_find(&plan->next.hooks, ordinal, kind);
    struct hook_run *run = hook_runs_need(&plan->next.hooks, ordinal, kind);
    if (is_new || run->state != HOOK_DUE)
        plan_reset_hook(plan, run);
    run->is_replacement = false;
    if (kind != HOOK_BEFORE_SCALE_DOWN)
        str_replace(&run->revision, plan->next.update_revision);
}

void plan_start_hook(struct plan *plan, const struct slot *slot, enum hook_kind kind)
{
    if (!hook_runs_find(&plan->next.hooks, slot->ordinal, kind))
        plan_owe_hook(plan, slot->ordinal, kind);
    struct hook_run *run = hook_runs_find(&plan->next.hooks, slot->ordinal, kind);
    if (run->state == HOOK_RUNNING || run->state == HOOK_SUCCEEDED || plan_hook_backs_off(plan, slot, kind) ||
        !plan->set->hooks[kind].template_text)
        return;
    enter(plan, run, HOOK_RUNNING);
    run->attempt++;
    free(run->pod);
    run->pod = hook_pod_name(plan->set, run);
    str_replace(&run->digest, plan->set->hooks[kind].digest);
}

/* --- results -------------------------------------------------------------------------------------------- */

/* Takes failure. */
static void fail(const struct plan *plan, struct hook_run *run, char *failure)
{
    enter(plan, run, HOOK_FAILED);
    str_replace(&run->failed_pod, run->pod);
    free(run->failure);
    run->failure = failure;
}

static void succeed(const struct plan *plan, struct hook_run *run)
{
    enter(plan, run, HOOK_SUCCEEDED);
    run->has_started = true;
}

static char *describe_end(const struct cached_pod *pod, const struct cached_container *container)
{
    if (pod->deleting)
        return xstrdup("its pod was deleted");
    if (pod->reason)
        return xasprintf("its pod was stopped (%s)", pod->reason);
    if (!container || container->state != CONTAINER_TERMINATED)
        return xstrdup("an init container failed");
    bool is_plain = !container->reason || str_equal(container->reason, "Error");
    return xasprintf("it exited with code %d%s%s", pod->exit_code, is_plain ? "" : ", ",
                     is_plain ? "" : container->reason);
}

/* An attempt that cannot get a pod ends too. One that only waited for a controller does not. */
static void check_creation(struct plan *plan, struct hook_run *run, bool is_open)
{
    const struct refusal *refusal =
        observed_refusal(plan->snapshot->observed, KUBE_POD, run->pod, STEP_CREATE_POD);
    int64_t seconds = plan->set->hooks[run->kind].timeout_seconds;
    /* Three quick failures would end the hold on drains before anything was checked. */
    bool is_retried = run->kind == HOOK_AFTER_UPDATE && plan->set->after_replacement;
    if (refusal && refusal->http != 409 &&
        (!is_retried || plan_has_passed(plan, run->since_us + seconds * US_PER_S)))
        fail(plan, run,
             xasprintf("the API server rejected its pod: %s",
                       *refusal->message ? refusal->message : "no reason given"));
    const struct cached_pod *stopping = plan_stopping_hook_pod(plan);
    if (run->state == HOOK_RUNNING && (stopping || is_open) &&
        plan_has_passed(plan, run->since_us + seconds * US_PER_S))
        fail(plan, run,
             stopping ? xasprintf("it did not start within %lld s, because the hook pod %s has not stopped",
                                  (long long)seconds, stopping->name)
                      : xasprintf("its pod could not be created within %lld s", (long long)seconds));
}

static void check_running(struct plan *plan, struct hook_run *run)
{
    const struct hook_spec *hook = &plan->set->hooks[run->kind];
    const struct cached_pod *pod = plan_find_hook_pod(plan, run->pod);
    if (!pod) {
        struct neoset_open_step open;
        bool is_open = plan->snapshot->open_step(plan->snapshot->context, KUBE_POD, run->pod, &open);
        if (!is_open && !hook->template_text)
            plan_reset_hook(plan, run);
        /* The pod will be made from the edited hook, and must not be stopped as outdated. */
        else if (!is_open && !str_equal(run->digest, hook->digest))
            str_replace(&run->digest, hook->digest);
        else
            check_creation(plan, run, is_open);
        return;
    }
    const struct cached_container *container = hook_pod_container(pod);
    bool has_exited = container && container->state == CONTAINER_TERMINATED;
    bool has_started = has_exited || (container && container->state == CONTAINER_RUNNING);
    /* A program that is told to stop may exit with 0 before its work is done. */
    if (has_exited && pod->exit_code == 0 && !pod->deleting && !pod->reason) {
        succeed(plan, run);
    } else if (hook_pod_has_stopped(pod)) {
        run->has_started |= has_started;
        fail(plan, run, describe_end(pod, container));
    } else if (plan_has_passed(plan, pod->created_us + hook->timeout_seconds * US_PER_S)) {
        CLEANUP_FREE char *obstacle = hook_pod_obstacle(pod);
        run->has_started |= has_started;
        fail(plan, run,
             xasprintf("it did not finish within %lld s%s%s", (long long)hook->timeout_seconds,
                       obstacle ? ", because its pod " : "", obstacle ? obstacle : ""));
    } else if (!has_started && !str_equal(run->digest, hook->digest)) {
        plan_reset_hook(plan, run);
    }
}

static void check_switchover(struct plan *plan, struct hook_run *run)
{
    const struct slot *slot = plan_find_slot(plan, run->ordinal);
    if (run->kind != HOOK_AFTER_UPDATE && slot && plan_must_switch_over(plan, slot) &&
        plan_hook_state_lasted(plan, run, SWITCHOVER_US))
        fail(plan, run,
             xasprintf("it succeeded, but the pod was still the primary (%s) %lld s later",
                       plan->set->primary_text, (long long)(SWITCHOVER_US / US_PER_S)));
}

void plan_follow_hooks(struct plan *plan)
{
    for (size_t i = 0; i < plan->stored.hooks.count; i++) {
        const struct hook_run *stored = &plan->stored.hooks.items[i];
        struct hook_run *run = hook_runs_find(&plan->next.hooks, stored->ordinal, stored->kind);
        if (!plan_has_hook(plan, stored->kind))
            hook_runs_remove(&plan->next.hooks, stored->ordinal, stored->kind);
        else if (!hook_run_equal(stored, run))
            continue;
        else if (run->state == HOOK_RUNNING)
            check_running(plan, run);
        else if (run->state == HOOK_SUCCEEDED)
            check_switchover(plan, run);
        else if (run->state == HOOK_FAILED && !str_equal(run->digest, plan->set->hooks[run->kind].digest))
            plan_reset_hook(plan, run); /* a corrected hook does not wait for the back-off */
    }
}
