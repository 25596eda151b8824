/* SPDX-License-Identifier: Apache-2.0
 *
 * Asks for the dry runs of model/observed/admission.h. A result holds for one generation of the spec, or
 * until a real write contradicts it. next.c takes the results into account. */
#include "neoset/plan/act/act.h"

#include "neoset/model/rules/admitted_template.h"

#define RECHECK_US (15 * US_PER_S)

static cJSON *dry_run_pod(const struct plan *plan, const struct cached_revision *revision, int ordinal)
{
    CLEANUP_FREE char *name = xasprintf("%s-try", plan->set->name);
    return body_pod(plan->set, revision->template_text, plan->update_revision->name, ordinal, name);
}

/* The check to fill in, or NULL if this reconcile has one already. */
static struct admission_check *begin_check(struct plan *plan, enum admission_kind kind, const char *key)
{
    struct admission_check *check = &plan->out->admission;
    if (check->kind != ADMISSION_NO_CHECK)
        return NULL;
    *check = (struct admission_check){.kind = kind, .key = xstrdup(key), .bodies = json_new_array()};
    return check;
}

static bool has_result(struct admission admission)
{
    return admission.state != ADMISSION_UNCHECKED && admission.state != ADMISSION_FAILING;
}

bool plan_wait_for_result(struct plan *plan, const struct slot *slot, struct admission admission,
                          const char *what)
{
    if (admission.state == ADMISSION_FAILING)
        plan_report(plan, plan_retry_priority(plan, admission.since_boot_us, DRY_RUN_GRACE_S),
                    "%s is not updated: the server-side dry run of its %s did not complete: %s. Check the "
                    "API server and its admission webhooks for pods.",
                    slot->pod->name, what, admission.detail);
    return false;
}

/* --- images --------------------------------------------------------------------------------------------- */

bool plan_request_images(struct plan *plan)
{
    if (!plan->snapshot->can_dry_run || has_result(plan_new_pod_images(plan)))
        return true;
    CLEANUP_FREE char *key = admission_images_key(plan->update_revision->name);
    struct admission_check *check = begin_check(plan, ADMISSION_IMAGES, key);
    if (check)
        json_append_item(check->bodies, dry_run_pod(plan, plan->update_revision, plan->spec->start));
    return false;
}

bool plan_check_images(struct plan *plan, const struct slot *slot)
{
    return plan_request_images(plan) ||
           plan_wait_for_result(plan, slot, plan_new_pod_images(plan), "new images");
}

/* --- templates that give the same pod ------------------------------------------------------------------- */

/* Whether a pod may have been adopted from a StatefulSet. Such a pod lacks our readiness gate. */
static bool may_be_adopted(const struct plan *plan)
{
    return ANY(slot, plan->slots, plan->slot_count, slot_is_live(slot) && !slot->pod->has_gate);
}

bool plan_check_same_pod(struct plan *plan, const struct slot *slot, const struct pod_change *change)
{
    if (!plan->snapshot->can_dry_run || slot_is_failing(slot) || !change->patch.from)
        return true;
    CLEANUP_FREE char *key = plan_admission_key(plan, slot->revision, "same");
    struct admission admission = observed_admission(plan->snapshot->observed, key);
    if (has_result(admission) || !admitted_may_explain(&change->patch, may_be_adopted(plan)))
        return true;
    struct admission_check *check = begin_check(plan, ADMISSION_SAME_POD, key);
    if (check) {
        json_delete(check->bodies);
        check->bodies = admission_same_pod_bodies(dry_run_pod(plan, slot->revision, slot->ordinal),
                                                  dry_run_pod(plan, plan->update_revision, slot->ordinal));
    }
    return plan_wait_for_result(plan, slot, admission, "new spec");
}

/* --- injection ------------------------------------------------------------------------------------------ */

bool plan_check_injection(struct plan *plan, const struct slot *slot, const struct pod_change *change)
{
    bool has_metadata = template_diff_has_metadata(&change->patch);
    if (!has_metadata && !change->patch.resources)
        return true;
    CLEANUP_FREE char *key = plan_admission_key(plan, slot->revision, "injection");
    struct admission admission = observed_admission(plan->snapshot->observed, key);
    if (admission.state == ADMISSION_REJECTED && has_metadata)
        plan_event(
            plan, -1, true, "AdmissionNotChecked", NULL,
            "Labels and annotations are patched without a check of what admission would inject: %s. If they "
            "control injection: neosetctl restart %s -n %s.",
            admission.detail, plan->set->name, plan->set->namespace);
    if (has_result(admission))
        return true;
    struct admission_check *check = begin_check(plan, ADMISSION_INJECTION, key);
    if (check) {
        cJSON *before = dry_run_pod(plan, slot->revision, slot->ordinal);
        cJSON *after = dry_run_pod(plan, plan->update_revision, slot->ordinal);
        admission_level_spec(before, after);
        json_append_item(check->bodies, json_copy(before));
        json_append_item(check->bodies, after);
        json_append_item(check->bodies, before);
    }
    return plan_wait_for_result(plan, slot, admission,
                                has_metadata ? "new labels and annotations" : "new resources");
}

/* --- hooks ---------------------------------------------------------------------------------------------- */

/* A running hook's pod may use up a quota, so the dry run of another hook's pod would be rejected. */
static bool is_any_hook_running(const struct plan *plan)
{
    return ANY(hook, plan->stored.hooks.items, plan->stored.hooks.count, hook->state == HOOK_RUNNING);
}

static char *hook_key(enum hook_kind kind, const struct cached_revision *revision)
{
    return xasprintf("hook/%s/%s", hook_kind_text(kind), revision ? revision->name : "");
}

static void request_hook(struct plan *plan, const struct hook_run *run, struct hook_target target)
{
    CLEANUP_FREE char *key = hook_key(run->kind, target.revision);
    struct admission_check *check = begin_check(plan, ADMISSION_HOOK, key);
    if (!check)
        return;
    json_delete(check->bodies);
    check->bodies = hook_pod_forms(plan->set, run, target);
}

static bool has_other_forms(const struct plan *plan, const struct hook_run *run, struct hook_target target)
{
    if (plan->set->hooks[run->kind].needs_size)
        return true;
    CLEANUP_JSON cJSON *forms = hook_pod_forms(plan->set, run, target);
    return !json_equal(forms->child, forms->child->next);
}

bool plan_choose_hook_form(struct plan *plan, const struct hook_run *run, struct hook_target *target)
{
    CLEANUP_FREE char *key = hook_key(run->kind, target->revision);
    struct admission admission = observed_admission(plan->snapshot->observed, key);
    target->form = (enum helper_form)admission.form;
    if (!plan->snapshot->can_dry_run || !has_other_forms(plan, run, *target))
        return true;
    /* While the hook's pod is being created, it may exist already, and the dry run would conflict with it. */
    if (plan_has_open_step(plan, KUBE_POD, run->pod))
        return true;
    if (has_result(admission) && plan->snapshot->boot_us < admission.since_boot_us + RECHECK_US)
        return true;
    if (plan->out->admission.kind != ADMISSION_NO_CHECK) /* that check may never complete */
        return plan_hook_state_lasted(plan, run, RECHECK_US);
    request_hook(plan, run, *target);
    return admission.state == ADMISSION_FAILING;
}

bool plan_check_hook(struct plan *plan, const struct slot *slot, enum hook_kind kind)
{
    if (!plan->snapshot->can_dry_run || !plan->set->hooks[kind].template_text || is_any_hook_running(plan))
        return true;
    const char *hook = hook_kind_text(kind);
    const struct cached_revision *revision =
        kind == HOOK_BEFORE_SCALE_DOWN ? slot->revision : plan->update_revision;
    CLEANUP_FREE char *key = hook_key(kind, revision);
    struct admission admission = observed_admission(plan->snapshot->observed, key);
    if (admission.state == ADMISSION_SAME)
        return true;
    if (admission.state == ADMISSION_REJECTED) {
        plan_report(plan, MESSAGE_REFUSED,
                    "%s is not %s: the API server would reject the pod of the %s hook: %s. Correct "
                    "spec.hooks.%s, or the quota or policy that rejects it.",
                    slot->pod->name, kind == HOOK_BEFORE_SCALE_DOWN ? "deleted" : "updated", hook,
                    admission.detail, hook);
        plan_requeue_at(plan, admission.since_boot_us + RECHECK_US);
        plan_deselect_untouched(plan);
        if (plan->snapshot->boot_us < admission.since_boot_us + RECHECK_US)
            return false;
    }
    struct hook_run run = {.ordinal = slot->ordinal, .kind = kind, .attempt = 1};
    CLEANUP_FREE char *name = hook_pod_name(plan->set, &run);
    run.pod = name;
    request_hook(plan, &run, (struct hook_target){.pod = slot->pod, .revision = revision});
    CLEANUP_FREE char *what = xasprintf("%s hook", hook);
    return plan_wait_for_result(plan, slot, admission, what);
}

/* --- patches -------------------------------------------------------------------------------------------- */

cJSON *plan_request_patch(struct plan *plan, enum admission_kind kind, const struct cached_pod *pod,
                          const char *key, cJSON *body)
{
    struct admission_check *check = begin_check(plan, kind, key);
    if (!check) {
        json_delete(body);
        return NULL;
    }
    json_append_item(check->bodies, body);
    check->pod = xstrdup(pod->name);
    check->resources = xstrdup_or_null(pod->resources);
    check->images = json_new_object();
    EACH (container, pod->containers, pod->container_count)
        if (container->spec_image)
            json_set_str(check->images, container->name, container->spec_image);
    return check->images;
}

bool plan_check_patch(struct plan *plan, const struct slot *slot, const struct pod_change *change)
{
    CLEANUP_FREE char *key = plan_admission_key(plan, slot->revision, "patch");
    struct admission admission = observed_admission(plan->snapshot->observed, key);
    if (admission.state == ADMISSION_SAME)
        return true;
    if (admission.state == ADMISSION_REJECTED) {
        plan_report(plan, MESSAGE_REFUSED,
                    "%s is not updated: the API server would reject the patch: %s. Change the admission "
                    "policy, or set spec.updateStrategy.type to Recreate.",
                    slot->pod->name, admission.detail);
        plan_requeue_at(plan, admission.since_boot_us + RECHECK_US);
        plan_deselect_untouched(plan);
        if (plan->snapshot->boot_us < admission.since_boot_us + RECHECK_US)
            return false;
    }
    cJSON *body = plan_patch_body(plan, slot, change);
    if (!body) /* update.c recreates the pod */
        return true;
    cJSON *images = plan_request_patch(plan, ADMISSION_PATCH, slot->pod, key, body);
    /* Without a new pod to compare with, admission may rewrite a changed image in any way. */
    bool is_known = plan_new_pod_images(plan).images != NULL;
    for (size_t i = 0; images && i < change->patch.image_count; i++) {
        const struct image_difference *image = &change->patch.images[i];
        json_remove(images, image->container);
        if (is_known)
            json_set_str(images, image->container, image->to);
    }
    /* A pod may be selected before its patch has had a dry run, which saves a status write. Its first write
     * still waits for the result. */
    return (slot->state == MEMBER_WAITING && admission.state == ADMISSION_UNCHECKED) ||
           plan_wait_for_result(plan, slot, admission, "patch");
}

/* Admission may rewrite images at any write, so even the patch of a label can restart a pod. True only if a
 * recent dry run shows that this patch does not. */
bool plan_restarts_nothing(struct plan *plan, const struct slot *slot, const cJSON *patch)
{
    if (!plan->snapshot->can_dry_run)
        return true;
    CLEANUP_FREE char *key = xasprintf("labels/%s", slot->pod->uid);
    struct admission admission = observed_admission(plan->snapshot->observed, key);
    int64_t until_us = admission.since_boot_us + (admission.state == ADMISSION_SAME ? 1 : 20) * RECHECK_US;
    if (!has_result(admission) || plan->snapshot->boot_us >= until_us)
        (void)plan_request_patch(plan, ADMISSION_PATCH, slot->pod, key, json_copy(patch));
    if (has_result(admission) && admission.state != ADMISSION_SAME) {
        plan_requeue_at(plan, until_us);
        plan_report(plan, MESSAGE_HELD,
                    "the labels of %s are not restored, because admission would %s: %s. The next rollout "
                    "restores them.",
                    slot->pod->name,
                    admission.state == ADMISSION_DIFFERS ? "restart a container" : "reject the patch",
                    admission.detail);
    }
    return admission.state == ADMISSION_SAME && plan->snapshot->boot_us < until_us;
}
