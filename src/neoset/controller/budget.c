/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads a NeoSet's PodDisruptionBudget. Reconciles do not wait for the response, so one that cannot be read
 * holds up nothing but updates. */
#include "neoset/controller/internal.h"

#include "control/manager/skipped.h"

#define READ_TIMEOUT_US (10 * US_PER_S)

struct budget_read {
    struct controller *controller;
    struct set_group *group; /* it exists as long as its state, which owns this */
    char *name;
    struct kube_call *call;
};

void follow_forget_budget_read(struct set_state *state)
{
    struct budget_read *read = STEAL(state->budget_read);
    if (!read)
        return;
    kube_call_cancel(read->controller->client, &read->call);
    free(read->name);
    free(read);
}

/* The replicas of all NeoSets that name this PodDisruptionBudget, skipped ones included; 0 if only one does.
 * Kubernetes leaves a NeoSet without pods out of expectedPods, and then allows too many disruptions.
 * Comparing expectedPods with this sum reveals that. */
static int64_t count_shared_replicas(const struct budget_read *read)
{
    int64_t replicas = 0, sets = 0;
    for (const struct set_group *other = read->controller->store->groups; other; other = other->hh.next) {
        if (!other->set || other->set->deleting)
            continue;
        if (!str_equal(other->set->budget, read->name) ||
            !str_equal(other->namespace, read->group->namespace))
            continue;
        replicas += other->set->spec.replicas;
        sets++;
    }
    const struct manager *manager = read->controller->manager;
    for (const struct suspect *each = NULL;
         (each = skipped_next(manager, read->group->namespace, each)) != NULL;) {
        const cJSON *spec = json_get(each->object, "spec");
        if (!str_equal(json_str(spec, "updateStrategy", "podDisruptionBudget"), read->name))
            continue;
        replicas += MAX(0, MIN(json_int64_or(spec, "replicas", 1), INT32_MAX));
        sets++;
    }
    return sets > 1 ? replicas : 0;
}

static void read_done(void *context, const struct kube_answer *response)
{
    struct budget_read *read = context;
    struct set_group *group = read->group;
    const cJSON *object =
        response->outcome == KUBE_OK && cJSON_IsObject(response->body) ? response->body : NULL;
    read->call = NULL;
    if (group->observed) {
        struct budget *budget = budget_make(read->name, object, response->http, response->summary,
                                            env_boot_us(read->controller->env));
        budget->shared_by = count_shared_replicas(read);
        neoset_note_budget(group->observed, budget);
    }
    loop_wake(read->controller->loop, group->key);
    follow_forget_budget_read(group->state);
}

void follow_budget(struct controller *controller, struct set_group *group,
                   const struct neoset_decision *decision)
{
    struct set_state *state = group->state;
    if (!decision->read_budget || state->budget_read)
        return;
    struct budget_read *read = state->budget_read = xcalloc(1, sizeof(*read));
    *read =
        (struct budget_read){.controller = controller, .group = group, .name = xstrdup(group->set->budget)};
    CLEANUP_FREE char *path = kube_path(KUBE_BUDGET, group->namespace, read->name, NULL);
    read->call = kube_get(controller->client, path, READ_TIMEOUT_US, read_done, read);
}

void follow_budget_write(struct set_group *group)
{
    if (group->state)
        follow_forget_budget_read(group->state);
    if (group->observed)
        neoset_note_budget(group->observed, NULL);
}
