/* SPDX-License-Identifier: Apache-2.0
 *
 * Classifies each pod once plan->next is known: where its update stands (slot.h has the drawing), and what
 * the update revision does to it. */
#include "neoset/plan/internal.h"

#include "base/injected_bug.h"

#include <utlist.h>

#define TO(phase) (1U << PHASE_##phase)
static const unsigned successors[PHASE_COUNT] = {
    [PHASE_OUTDATED] = TO(SELECTED),
    [PHASE_SELECTED] = TO(LEAVING_SERVICE) | TO(VERIFYING) | TO(RECREATING),
    [PHASE_LEAVING_SERVICE] = TO(VERIFYING) | TO(RECREATING),
    [PHASE_RECREATING] = TO(SETTLING),
    [PHASE_VERIFYING] = TO(SETTLING) | TO(RECREATING),
    [PHASE_SETTLING] = TO(DONE) | TO(RECREATING),
};

/* A write that is in doubt is sent again, so a phase may follow itself. */
bool phase_may_follow(enum update_phase from, enum update_phase to)
{
    return from == to || (successors[from] & 1U << to) != 0;
}

static enum update_phase phase_of(const struct plan *plan, const struct slot *slot)
{
    bool is_in_rollout = plan->active && ordinals_has(&plan->next.selected, slot->ordinal);
    if (is_in_rollout && (!slot->pod || slot->pod->deleting || (slot->updated && !slot_is_live(slot))))
        return PHASE_RECREATING;
    if (!slot_is_live(slot) || (slot->updated && !is_in_rollout))
        return PHASE_NONE;
    if (slot->updated && ordinals_has(&plan->next.done, slot->ordinal))
        return PHASE_DONE;
    if (slot->updated)
        return slot_is_verified(slot) ? PHASE_SETTLING : PHASE_VERIFYING;
    if (is_in_rollout && ((slot->pod->has_gate && slot->pod->gate == IS_FALSE) ||
                          slot_is_being_taken_down(slot) || slot_restarts_for_resize(slot)))
        return PHASE_LEAVING_SERVICE;
    return ordinals_has(&plan->stored.selected, slot->ordinal) ? PHASE_SELECTED : PHASE_OUTDATED;
}

/* Waiting will not schedule the pod, and a new template may. The pod runs nothing, so nothing is lost. */
static bool needs_new_template(struct plan *plan, const struct slot *slot)
{
    if (!slot_is_live(slot) || !slot->pod->unschedulable || slot->updated || !plan->update_revision)
        return false;
    CLEANUP_POD_CHANGE struct pod_change change = plan_classify(plan, slot);
    return change.method == CHANGE_RECREATE;
}

/* A pod that is stuck terminating, as on a lost node, does not hold up a rollout. */
static bool is_departing(const struct plan *plan, const struct slot *slot)
{
    const struct cached_pod *pod = slot->pod;
    return slot->presence == PRESENCE_TERMINATING && pod->node &&
           plan->snapshot->wall_us < pod->deletion_us + TERMINATING_GRACE_US;
}

/* A pod that awaits its hook is still a member of the database. If it serves, a hook that has failed does not
 * hold up a rollout: the new template may be its remedy. */
static bool is_being_removed(const struct plan *plan, const struct slot *slot)
{
    const struct hook_run *run = hook_runs_find(&plan->next.hooks, slot->ordinal, HOOK_BEFORE_SCALE_DOWN);
    if (!run)
        return false;
    return run->state == HOOK_SUCCEEDED ? slot_is_live(slot) : run->state == HOOK_RUNNING || !slot->available;
}

void plan_phases(struct plan *plan)
{
    for (size_t i = 0; i < plan->slot_count; i++) {
        struct slot *slot = &plan->slots[i];
        slot->updated = slot_has_revision(slot, plan->next.update_revision);
        slot->phase = phase_of(plan, slot);
        if (!slot->is_desired) {
            plan->departing +=
                (is_departing(plan, slot) || is_being_removed(plan, slot)) && !PLANT("departing-not-counted");
            continue;
        }
        slot->failing = slot->failing || needs_new_template(plan, slot);
        plan->available += slot->available || slot->undisturbed;
        plan->unavailable +=
            !slot->available && !(PLANT("budget-forgets-terminating") && !slot_is_live(slot));
        plan->began_unavailable += plan_is_down_for_update(plan, slot);
        plan->in_progress += slot_update_began(slot) && !ordinals_has(&plan->next.done, slot->ordinal);
    }
}

bool plan_is_stuck(struct plan *plan, const struct slot *slot)
{
    if (slot_is_live(slot))
        return slot->pod->unschedulable || slot->failing_container ||
               (slot->failing && slot_is_verified(slot));
    if (slot->pod)
        return slot->pod->deleting && plan_has_passed(plan, slot->pod->deletion_us + TERMINATING_GRACE_US);
    CLEANUP_FREE char *name = slot_name(plan, slot);
    const struct refusal *refusal =
        observed_refusal(plan->snapshot->observed, KUBE_POD, name, STEP_CREATE_POD);
    return refusal && refusal->http != 409;
}

/* The pod counts as unavailable already, so it needs no further room. */
bool plan_skips_verification(const struct plan *plan, const struct slot *slot)
{
    return slot->verification == VERIFICATION_TIMED_OUT && plan->unavailable <= plan->spec->max_unavailable;
}

/* --- what the update does ------------------------------------------------------------------------------- */

/* Most pods share a revision, so each is compared with the update revision only once in a reconcile. */
struct revision_diff {
    struct revision_diff *next;
    const struct cached_revision *from;
    struct template_diff diff;
};

static const struct template_diff *diff_from(struct plan *plan, const struct cached_revision *from)
{
    if (!from || !from->template_text || !plan->update_revision->template_text)
        return NULL;
    struct revision_diff *known = NULL;
    LL_SEARCH_SCALAR(plan->diffs, known, from, from);
    if (!known) {
        known = xcalloc(1, sizeof(*known));
        known->from = from;
        template_diff_make(from->template_text, plan->update_revision->template_text, &known->diff);
        LL_PREPEND(plan->diffs, known);
    }
    return &known->diff;
}

void plan_free_diffs(struct plan *plan)
{
    struct revision_diff *known = NULL, *next = NULL;
    LL_FOREACH_SAFE (plan->diffs, known, next) {
        template_diff_done(&known->diff);
        free(known);
    }
}

char *plan_admission_key(const struct plan *plan, const struct slot *slot, const char *check)
{
    return xasprintf("%s/%s/%s", check, slot->revision->name, plan->update_revision->name);
}

static struct admission admission_of(const struct plan *plan, const struct slot *slot, const char *check)
{
    CLEANUP_FREE char *key = plan_admission_key(plan, slot, check);
    return observed_admission(plan->snapshot->observed, key);
}

/* The rejection of a real patch of this pod outweighs the dry run. */
static struct admission patch_admission(const struct plan *plan, const struct slot *slot)
{
    const struct refusal *refusal =
        observed_refusal(plan->snapshot->observed, KUBE_POD, slot->pod->name, STEP_UPDATE_IN_PLACE);
    CLEANUP_FREE char *fingerprint = refusal ? xasprintf("update/%s", plan->update_revision->name) : NULL;
    if (refusal && refusal->http == 422 && str_equal(refusal->fingerprint, fingerprint))
        return (struct admission){.state = ADMISSION_INVALID, .detail = refusal->message};
    struct admission announcement = admission_of(plan, slot, "announcement");
    if (announcement.state == ADMISSION_DIFFERS || announcement.state == ADMISSION_INVALID)
        return announcement;
    return admission_of(plan, slot, "patch");
}

static struct change_input change_input_of(struct plan *plan, const struct slot *slot)
{
    bool is_from_current = PLANT("eligibility-from-stable") && slot->revision && plan->current_revision;
    struct change_input input = {
        .strategy = plan->spec->strategy,
        .options = plan->spec->in_place,
        .diff = diff_from(plan, is_from_current ? plan->current_revision : slot->revision),
        .pod = slot->pod,
        .is_unverified = !slot_is_verified(slot),
        .resize = slot->resize,
    };
    if (input.diff && slot->revision) {
        input.revision_images = slot->revision->images;
        input.images = plan_new_pod_images(plan);
        input.injection = admission_of(plan, slot, "injection");
        input.patch = patch_admission(plan, slot);
        if (input.diff->resources || slot_is_resizing(slot))
            input.resize_admission = plan_resize_admission(plan, slot);
    }
    return input;
}

struct pod_change plan_classify(struct plan *plan, const struct slot *slot)
{
    struct change_input input = change_input_of(plan, slot);
    return pod_change_classify(&input);
}

char *plan_advice(struct plan *plan, const struct slot *slot)
{
    struct change_input input = change_input_of(plan, slot);
    return pod_change_advice(&input);
}
