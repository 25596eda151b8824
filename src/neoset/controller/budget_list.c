/* SPDX-License-Identifier: Apache-2.0
 *
 * Lists the namespace's PodDisruptionBudgets before the hook of an eviction, because Kubernetes evicts no pod
 * that two of them select. If the list fails, as under a role without that permission, the hook runs. */
#include "neoset/controller/internal.h"

#include "kube/list.h"

#define LIST_TIMEOUT_US (5 * US_PER_S)

struct budget_list {
    struct controller *controller;
    struct set_group *group; /* it exists as long as its state, which owns this */
    struct kube_list *call;  /* NULL once the list has ended */
    cJSON *items;
    int64_t ended_boot_us;
};

void follow_forget_budget_list(struct set_state *state)
{
    struct budget_list *list = STEAL(state->budget_list);
    if (!list)
        return;
    kube_list_cancel(&list->call);
    json_delete(list->items);
    free(list);
}

static void listed(void *context, cJSON *items, const struct kube_answer *)
{
    struct budget_list *list = context;
    list->call = NULL;
    list->items = items;
    list->ended_boot_us = env_boot_us(list->controller->env);
    loop_wake(list->controller->loop, list->group->key);
}

void follow_budget_list(struct controller *controller, struct set_group *group,
                        const struct neoset_decision *decision)
{
    struct set_state *state = group->state;
    if (!decision->list_budgets || (state->budget_list && state->budget_list->call))
        return;
    follow_forget_budget_list(state);
    struct budget_list *list = state->budget_list = xcalloc(1, sizeof(*list));
    *list = (struct budget_list){.controller = controller, .group = group, .ended_boot_us = -1};
    list->call = kube_list_start(controller->client, KUBE_BUDGET, group->namespace, NULL, LIST_TIMEOUT_US,
                                 listed, list);
}

void follow_show_budget_list(const struct set_state *state, struct neoset_snapshot *snapshot)
{
    const struct budget_list *list = state->budget_list;
    snapshot->budgets = list ? list->items : NULL;
    snapshot->budgets_listed_boot_us = list ? list->ended_boot_us : -1;
}
