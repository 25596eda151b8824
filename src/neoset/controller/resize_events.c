/* SPDX-License-Identifier: Apache-2.0
 *
 * Lists the Events of failed expansions while the storage driver works on a PVC of a NeoSet, because only
 * they show a full pool (volume/full_pool.h). Under a role without that permission, that error holds
 * no PVC back. After any other failure, the other PVCs wait for another list. */
#include "neoset/controller/internal.h"

#include "volume/full_pool.h"

#define LIST_TIMEOUT_US (10 * US_PER_S)
#define TRUSTED_US (5 * US_PER_S)

struct event_list {
    struct controller *controller;
    struct set_group *group; /* it exists as long as its state, which owns this */
    struct kube_call *call;
    bool has_failed;
    int64_t again_boot_us;
};

void follow_forget_resize_events(struct set_state *state)
{
    struct event_list *list = STEAL(state->resize_events);
    if (list)
        kube_call_cancel(list->controller->client, &list->call);
    free(list);
}

static void listed(void *context, const struct kube_answer *response)
{
    struct event_list *list = context;
    const cJSON *items = response->outcome == KUBE_OK ? json_get(response->body, "items") : NULL;
    list->call = NULL;
    list->has_failed = !items && response->http != 403;
    list->again_boot_us = env_boot_us(list->controller->env) + TRUSTED_US;
    if (!list->has_failed)
        neoset_note_resize_events(list->group->observed, items ? json_copy(items) : NULL);
    loop_wake(list->controller->loop, list->group->key);
}

static bool has_claim_at_driver(const struct neoset_snapshot *snapshot)
{
    return ANY(claim, snapshot->claims, snapshot->claim_count, (*claim)->attempted_size);
}

void follow_resize_events(struct controller *controller, struct set_group *group,
                          const struct neoset_snapshot *snapshot)
{
    struct set_state *state = controller_state_of(group);
    if (!has_claim_at_driver(snapshot)) {
        follow_forget_resize_events(state);
        neoset_note_resize_events(group->observed, NULL);
        return;
    }
    if (!state->resize_events) {
        state->resize_events = xcalloc(1, sizeof(*state->resize_events));
        *state->resize_events =
            (struct event_list){.controller = controller, .group = group, .again_boot_us = INT64_MIN};
    }
    struct event_list *list = state->resize_events;
    if (!list->call && snapshot->boot_us >= list->again_boot_us) {
        CLEANUP_FREE char *path = pool_events_path(group->namespace);
        list->call = kube_get(controller->client, path, LIST_TIMEOUT_US, listed, list);
    }
    if (list->call || list->has_failed)
        neoset_await_resize_events(group->observed);
}
