/* SPDX-License-Identifier: Apache-2.0
 *
 * The results of the dry runs of model/observed/admission.h. act/admission.c and act/resize.c ask for them.
 */
#include "neoset/plan/facts/facts.h"

#include "base/concat.h"

/* After the API server has rejected a pod's resize, the pod is recreated instead for this long beyond the
 * back-off. */
#define REJECTED_FOR_US (900 * US_PER_S)

char *plan_admission_key(const struct plan *plan, const struct cached_revision *from, const char *check)
{
    return CONCAT(check, "/", from->name, "/", plan->update_revision->name);
}

/* A pod that runs exactly its revision's images shows that admission does not rewrite images. */
static bool has_pod_with_template_images(const struct plan *plan)
{
    EACH (slot, plan->slots, plan->slot_count)
        if (slot_is_live(slot) && slot->revision &&
            !cached_pod_find_other_image(slot->pod, slot->revision->images))
            return true;
    return false;
}

/* A full quota or a broken webhook can fail the dry run of a new pod. That must not stop an update in place,
 * so the template's images apply if admission evidently does not rewrite them. */
struct admission plan_new_pod_images(const struct plan *plan)
{
    CLEANUP_FREE char *key = admission_images_key(plan->update_revision->name);
    struct admission admission = observed_admission(plan->snapshot->observed, key);
    if ((admission.state == ADMISSION_REJECTED || admission.state == ADMISSION_FAILING) &&
        has_pod_with_template_images(plan))
        return (struct admission){.state = ADMISSION_SAME, .images = plan->update_revision->images};
    return admission;
}

/* The dry run of a resize depends on the pod's node and on what a quota has left. So each pod has a key of
 * its own. */
char *plan_resize_admission_key(const struct plan *plan, const struct slot *slot)
{
    return xasprintf("resize/%s/%s", slot->pod->uid, plan->update_revision->name);
}

/* Whether the API server has recently rejected the real resize of this update, so that the pod must be
 * recreated instead. */
static bool rules_out_resize(const struct plan *plan, const struct refusal *refusal)
{
    bool is_rejected =
        refusal->http == 400 || refusal->http == 403 || refusal->http == 404 || refusal->http == 422;
    if (!is_rejected || !plan_is_for_update(plan, refusal, WRITE_RESIZE))
        return false;
    if (admission_exceeds_limit(refusal->message)) /* the quota or LimitRange would reject a new pod too */
        return false;
    if (admission_is_not_ready(refusal->message)) /* that says nothing about the resize */
        return false;
    return plan->snapshot->boot_us < refusal->again_boot_us + REJECTED_FOR_US;
}

struct admission plan_resize_admission(const struct plan *plan, const struct slot *slot)
{
    /* A recent rejection of the real resize outweighs the dry run. */
    const struct refusal *refusal = plan_refusal(plan, KUBE_POD, slot->pod->name, STEP_RESIZE_POD);
    if (refusal && rules_out_resize(plan, refusal))
        return (struct admission){.state = ADMISSION_INVALID, .detail = refusal->message};
    CLEANUP_FREE char *key = plan_resize_admission_key(plan, slot);
    return observed_admission(plan->snapshot->observed, key);
}
