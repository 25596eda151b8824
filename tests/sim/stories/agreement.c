/* SPDX-License-Identifier: Apache-2.0 */
#include "agreement.h"

#include "kube/object.h"
#include "neoset/client/standing.h"
#include "neoset/plan/preview.h"

#include <stdio.h>

/* A pod's timestamps are rounded down to a second, so a command may count it as available that much earlier.
 */
#define ROUNDING_US US_PER_S

static struct sim_server *checked_server;

void agreement_start(struct sim_server *server)
{
    checked_server = server;
}

/* The controller's cache shows what a command would list. */
static bool is_current(const struct plan *plan, const cJSON *object, const cJSON *pods)
{
    for (size_t i = 0; i < plan->slot_count; i++) {
        const struct slot *slot = &plan->slots[i];
        CLEANUP_FREE char *name = slot_name(plan, slot);
        if (slot->open_step || !str_equal(kube_object_version(kube_object_find(pods, name)),
                                          slot->pod ? slot->pod->version : NULL))
            return false;
    }
    return str_equal(kube_object_version(object), plan->set->version);
}

/* What differs, or NULL. The status makes up for a pod that only the controller knows to be unavailable. */
static const char *difference(const struct plan *plan, const struct slot *slot,
                              const struct standing *standing, bool status_agrees)
{
    if (standing->is_primary != slot->is_primary)
        return "whether it is the primary";
    if (standing->is_healthy != slot_is_healthy(slot))
        return "whether it is healthy";
    if (slot->is_desired && standing->is_held != plan_is_held_back(plan, slot))
        return "whether the partition holds it back";
    /* Until the status shows a selected pod as done, a command may take the more careful answer. */
    bool is_updating = rollout_status_is_updating(&plan->stored, slot->ordinal);
    if (standing->unavailable && slot_is_available(slot) && !is_updating)
        return standing->unavailable;
    bool is_early =
        slot->available_boot_us <= plan->snapshot->boot_us + ROUNDING_US && !slot_is_settled(slot);
    return slot->is_desired && !standing->unavailable && !slot_is_available(slot) && status_agrees &&
                   !is_early
               ? "whether it is available"
               : NULL;
}

static void compare(const struct plan *plan)
{
    const struct cached_set *set = plan->set;
    CLEANUP_FREE char *set_path = kube_path(KUBE_NEOSET, set->namespace, set->name, NULL);
    CLEANUP_FREE char *pods_path = kube_path(KUBE_POD, set->namespace, NULL, NULL);
    CLEANUP_JSON cJSON *object = sim_server_get(checked_server, set_path);
    CLEANUP_JSON cJSON *list = sim_server_get(checked_server, pods_path);
    if (!list || !is_current(plan, object, json_get(list, "items")))
        return;
    CLEANUP_STANDINGS struct standings standings;
    CLEANUP_FREE char *revisions_path = kube_path(KUBE_REVISION, set->namespace, NULL, NULL);
    CLEANUP_JSON cJSON *revisions = sim_server_get(checked_server, revisions_path);
    standings_make(object, json_get(list, "items"), json_get(revisions, "items"), plan->snapshot->wall_us,
                   &standings);
    bool status_agrees =
        json_int64_or(json_get(object, "status"), "availableReplicas", 0) >= standings.available;
    for (size_t i = 0; i < plan->slot_count; i++) {
        const struct slot *slot = &plan->slots[i];
        const char *what = difference(plan, slot, standings_find(&standings, slot->ordinal), status_agrees);
        if (!what)
            continue;
        fprintf(stderr, "story-sim: the commands and the controller disagree about %s-%d: %s\n", set->name,
                slot->ordinal, what);
        exit(EXIT_FAILURE);
    }
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker chooses these names. */
void __real_neoset_plan(const struct neoset_snapshot *snapshot, struct neoset_decision *ret);
void __wrap_neoset_plan(const struct neoset_snapshot *snapshot, struct neoset_decision *ret);

/* Only a reconcile that writes nothing leaves a status that a command could go by. */
void __wrap_neoset_plan(const struct neoset_snapshot *snapshot, struct neoset_decision *ret)
{
    __real_neoset_plan(snapshot, ret);
    if (!checked_server || !ret->status || ret->step_count > 0 || ret->status_patch ||
        snapshot->status_write_open)
        return;
    struct neoset_decision unused = {0};
    struct plan plan;
    plan_begin(&plan, snapshot, &unused);
    compare(&plan);
    plan_done(&plan);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
