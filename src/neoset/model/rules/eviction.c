/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/eviction.h"

const char *eviction_hook_needs(const struct cached_set *set)
{
    if (set->problem || !set->hooks[HOOK_BEFORE_UPDATE].template_text)
        return "a valid spec.hooks.beforeUpdate";
    if (set->spec.replicas < 2)
        return "two replicas";
    if (!set->budget) /* the pod that takes over could be evicted a moment later */
        return "spec.updateStrategy.podDisruptionBudget";
    if (!set->hooks[HOOK_AFTER_UPDATE].digest)
        return NULL;
    /* afterUpdate must follow, because it may have to undo what beforeUpdate did. */
    if (!set->after_replacement)
        return "spec.hooks.afterUpdate.afterReplacement";
    return set->rollout.current_was_available ? NULL : "all pods to have been available once";
}
