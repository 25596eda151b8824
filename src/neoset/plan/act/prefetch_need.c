/* SPDX-License-Identifier: Apache-2.0
 *
 * Which images a pod's update needs on its node, and whether they are there already. */
#include "neoset/plan/act/prefetch_internal.h"

#include "base/redact.h"
#include "base/sha256.h"
#include "neoset/model/cache/object_read.h"
#include "neoset/model/rules/spelling.h"

/* A result is trusted this long, because the node may remove an unused image. */
#define FOUND_FOR_US (600 * US_PER_S)

char *prefetch_name(const struct cached_set *set, const char *node, const struct prefetch_image *images,
                    size_t count)
{
    struct sha256 *hash = sha256_make();
    sha256_begin(hash);
    sha256_add(hash, set->uid, strlen(set->uid) + 1);
    sha256_add(hash, node, strlen(node) + 1);
    EACH (image, images, count) {
        uint8_t policy = (uint8_t)image->policy;
        sha256_add(hash, image->container, strlen(image->container) + 1);
        sha256_add(hash, image->image, strlen(image->image) + 1);
        sha256_add(hash, &policy, sizeof(policy));
    }
    uint8_t digest[SHA256_SIZE];
    sha256_end(hash, digest);
    sha256_free(hash);
    return neoset_helper_name(set->name, NEOSET_PREFETCH_INFIX, digest);
}

void prefetch_need_done(struct prefetch_need *need)
{
    free(need->name);
    free(need->images);
    json_delete(need->template);
}

static const struct cached_pod *find_pod(const struct plan *plan, const char *name)
{
    for (size_t i = 0; i < plan->snapshot->prefetch_count; i++)
        if (str_equal(plan->snapshot->prefetches[i]->name, name))
            return plan->snapshot->prefetches[i];
    return NULL;
}

bool prefetch_is_ours(const struct plan *plan, const struct cached_pod *pod)
{
    return !pod->owner_uid || str_equal(pod->owner_uid, plan->set->uid);
}

static void need_for_patch(const struct plan *plan, const struct cached_pod *pod,
                           const struct template_diff *diff, struct prefetch_need *need)
{
    need->image_count = diff->image_count;
    need->images = xcalloc(need->image_count, sizeof(*need->images));
    for (size_t i = 0; i < need->image_count; i++) {
        const struct image_difference *change = &diff->images[i];
        const struct cached_container *container = cached_pod_container(pod, change->container);
        /* A patch of the image leaves the pod's own policy as it is. */
        const cJSON *inits = json_get(diff->to, "spec", "initContainers");
        enum pull_policy policy =
            container ? (enum pull_policy)container->pull_policy
                      : object_read_pull_policy(object_find_item(inits, "name", change->container));
        /* Admission rewrites the prefetch pod's images as it would a new pod's. */
        const cJSON *image = json_get(plan->update_revision->images, change->container);
        need->images[i] = PLAN_EXPECT(plan, image)
                              ? (struct prefetch_image){image->string, image->valuestring, policy}
                              : (struct prefetch_image){change->container, change->to, policy};
    }
    need->name = prefetch_name(plan->set, need->node, need->images, need->image_count);
}

static void need_for_recreation(const struct plan *plan, const struct slot *slot, struct prefetch_need *need)
{
    CLEANUP_JSON cJSON *from = body_parse(slot->revision ? slot->revision->template_text : NULL);
    need->template = body_parse(plan->update_revision->template_text);
    need->images = prefetch_recreation_images(from, need->template, &need->image_count);
    /* Another revision may pull the same images with other credentials, so the pod's name depends on the
     * revision. */
    CLEANUP_FREE char *scope = xasprintf("%s/%s", need->node, plan->update_revision->name);
    need->name = prefetch_name(plan->set, scope, need->images, need->image_count);
}

/* A hook that runs only after a pod has restarted would reveal a wrong tag too late. So its images are pulled
 * once before the canary, unless the hook chooses other nodes, where that would prove nothing. */
static void need_for_hook(struct plan *plan, const struct slot *slot, enum hook_kind kind,
                          struct prefetch_need *need)
{
    const struct hook_spec *hook = &plan->set->hooks[kind];
    bool has_own_images = hook->template_text && !hook->from_container;
    if (!plan->canary_due || !has_own_images)
        return;
    if (kind == HOOK_BEFORE_UPDATE && !plan->set->primary_only) /* it runs before the canary goes down */
        return;
    if (!slot_is_healthy(slot) || !plan_takes_down(plan, slot)) /* no service is at stake */
        return;
    CLEANUP_JSON cJSON *workload = body_parse(plan->update_revision->template_text);
    need->hook = hook_kind_text(kind);
    need->template = body_parse(hook->template_text);
    if (!prefetch_may_share_node(need->template, workload))
        return;
    need->images = prefetch_recreation_images(workload, need->template, &need->image_count);
    CLEANUP_FREE char *scope = xasprintf("%s/%s", need->node, hook->digest);
    need->name = prefetch_name(plan->set, scope, need->images, need->image_count);
}

bool prefetch_need_make(struct plan *plan, const struct slot *slot, enum prefetch_purpose purpose,
                        struct prefetch_need *ret)
{
    *ret = (struct prefetch_need){0};
    if (plan->spec->prefetch == NEOSET_PREFETCH_NEVER || !slot_is_live(slot) || !slot->pod->node)
        return false;
    ret->node = slot->pod->node;
    const struct pod_change *change = &plan_next_for(plan, slot)->change;
    if (purpose != FOR_POD)
        need_for_hook(plan, slot, purpose == FOR_AFTER_UPDATE ? HOOK_AFTER_UPDATE : HOOK_BEFORE_UPDATE, ret);
    else if (change->method == CHANGE_RECREATE)
        need_for_recreation(plan, slot, ret);
    else if (change->patch.image_count > 0)
        need_for_patch(plan, slot->pod, &change->patch, ret);
    if (ret->image_count == 0)
        return false;
    ret->pod = find_pod(plan, ret->name);
    const struct prefetch_observation *seen = observed_prefetch(plan->snapshot->observed, ret->name);
    ret->message = seen && ret->pod ? seen->message : NULL;
    ret->failing_boot_us = seen ? seen->failing_boot_us : 0;
    return true;
}

char *prefetch_images_text(const struct prefetch_need *need)
{
    CLEANUP_FREE char *first = redact_image(need->images[0].image);
    size_t others = 0;
    for (size_t i = 1; i < need->image_count; i++) {
        size_t same = 0;
        while (!str_equal(need->images[same].image, need->images[i].image))
            same++;
        others += same == i;
    }
    CLEANUP_FREE char *all = others > 0 ? xasprintf("%s and %zu more", first, others) : STEAL(first);
    return need->hook ? xasprintf("%s (of spec.hooks.%s)", all, need->hook) : STEAL(all);
}

/* If an updated pod runs on the node, the images are there already. */
static bool runs_on_node(const struct plan *plan, const char *node)
{
    EACH (slot, plan->slots, plan->slot_count) {
        if (!slot_is_live(slot) || !slot->updated || !slot_is_verified(slot))
            continue;
        /* A new pod counts as verified from its creation, so only its readiness shows that it has pulled. */
        bool has_pulled = slot->pod->state || slot_is_ready(slot);
        if (has_pulled && str_equal(slot->pod->node, node))
            return true;
    }
    return false;
}

bool prefetch_needs_registry(const struct prefetch_need *need)
{
    EACH (image, need->images, need->image_count)
        if (image->policy == PULL_ALWAYS ||
            (image->policy == PULL_UNSAID && str_equal(spelling_default_pull_policy(image->image), "Always")))
            return true;
    return false;
}

bool prefetch_is_pulled(const struct plan *plan, const struct prefetch_need *need)
{
    const struct prefetch_observation *seen = observed_prefetch(plan->snapshot->observed, need->name);
    if (seen && seen->found_boot_us != NEOSET_NEVER &&
        plan->snapshot->boot_us < seen->found_boot_us + FOUND_FOR_US)
        return true;
    bool found =
        need->pod && prefetch_is_ours(plan, need->pod) && prefetch_state_of(need->pod) == PREFETCH_FOUND;
    return found || (!prefetch_needs_registry(need) && runs_on_node(plan, need->node));
}
