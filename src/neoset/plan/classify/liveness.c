/* SPDX-License-Identifier: Apache-2.0
 *
 * In place, the kubelet counts the failed liveness probes of a stopping container against its successor, and
 * may kill that while it starts. A new pod's count begins at zero. A startup probe prevents the kill, except
 * on the kubelets of model/rules/startup_probe.h. So once this may have happened, the rest
 * of the rollout uses new pods. That only chooses the method: a failing pod stops the rollout as usual.
 *
 * The condition InPlaceSuspended remembers it until the rollout ends, also for the next leader. */
#include "neoset/plan/classify/classify.h"

#include "neoset/model/rules/startup_probe.h"

static bool is_exposed(struct plan *plan, const struct cached_container *container)
{
    if (!container->has_liveness_probe)
        return false;
    if (container->startup_period_s == 0)
        return true;
    return plan_knows_server_version(plan) && startup_may_be_inherited(plan->snapshot->server_minor);
}

/* A patched container that has restarted again before the update was verified, or NULL. */
static const struct cached_container *find_killed(struct plan *plan, const struct slot *slot)
{
    if (!slot->updated || !slot_is_live(slot) || slot_is_verified(slot) || !slot->has_crashed)
        return NULL;
    return FIND(container, slot->pod->containers, slot->pod->container_count,
                container->restarted_again && is_exposed(plan, container));
}

static bool has_outdated_pod(const struct plan *plan)
{
    for (int i = 0; i < plan->spec->replicas; i++)
        if (!plan->order[i]->updated)
            return true;
    return false;
}

static char *explain(const struct cached_pod *pod, const struct cached_container *killed)
{
    const char *danger =
        killed->startup_period_s > 0
            ? "can run before its startup probe on a kubelet of 1.35 to 1.37"
            : "also counts the failures of the old container; a startupProbe would prevent "
              "that, if the liveness probe's initialDelaySeconds is above the startup probe's period";
    return xasprintf(
        "container %s of %s restarted again before it was ready, and in place its liveness probe %s",
        killed->name, pod->name, danger);
}

void plan_observe_liveness(struct plan *plan)
{
    if (!plan->active || !plan_update_revision_is_stored(plan))
        return;
    if (plan->set->in_place_suspended)
        str_replace(&plan->in_place_suspended, plan->set->in_place_suspended);
    EACH (slot, plan->slots, plan->slot_count) {
        const struct cached_container *killed = plan->in_place_suspended ? NULL : find_killed(plan, slot);
        if (killed && has_outdated_pod(plan))
            plan->in_place_suspended = explain(slot->pod, killed);
    }
}
