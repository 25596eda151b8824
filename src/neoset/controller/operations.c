/* SPDX-License-Identifier: Apache-2.0
 *
 * Ends operations, and cleans up after a deleted NeoSet. */
#include "neoset/controller/internal.h"

#include "control/identity.h"
#include "control/manager/notice.h"
#include "neoset/controller/operation_names.h"

/* A new NeoSet of the same name does not complete what a deleted one began. */
static bool cancel_if_of_predecessor(struct controller *controller, const struct set_group *group,
                                     const char *kind)
{
    if (!operation_is_of_predecessor(operation_find_open(controller, group->set, kind), group->set->uid))
        return false;
    gateway_end_operation(controller->gateway, kind, KUBE_NEOSET, group->namespace, group->name, "cancelled",
                          "the NeoSet was deleted");
    return true;
}

static bool names_template(const struct cached_set *set, const char *text)
{
    return str_equal(text, set->first_image) || str_equal(text, set->rollout.update_revision);
}

/* The template was changed and changed back before it got a revision. Going back needs no step, so no new
 * rollout supersedes the open one. That one would end as completed, although no pod got its template. */
static bool was_reverted(struct controller *controller, const struct set_group *group,
                         const struct neoset_operation_end *end)
{
    if (end->before_steps || !str_equal(end->kind, "rollout") || !str_equal(end->outcome, "completed"))
        return false;
    const struct journal_open_operation *open = operation_find_open(controller, group->set, end->kind);
    return open && names_template(group->set, open->come_from) && !names_template(group->set, open->go_to);
}

void follow_ends(struct controller *controller, struct set_group *group,
                 const struct neoset_decision *decision, enum ends_moment moment)
{
    bool before_steps = moment == BEFORE_STEPS;
    static const char *const kinds[] = {"rollout", "scale", "resize"};
    for (size_t i = 0; before_steps && i < ARRAY_SIZE(kinds); i++)
        (void)cancel_if_of_predecessor(controller, group, kinds[i]);
    EACH (end, decision->ends, decision->end_count) {
        bool awaits_pods = group->set->waits_for_pods && str_equal(end->kind, "adopt");
        if (end->before_steps != before_steps || awaits_pods ||
            cancel_if_of_predecessor(controller, group, end->kind))
            continue;
        bool is_reverted = was_reverted(controller, group, end);
        gateway_end_operation(controller->gateway, end->kind, KUBE_NEOSET, group->namespace, group->name,
                              is_reverted ? "cancelled" : end->outcome,
                              is_reverted ? "the template was reverted before any pod was updated"
                                          : end->reason);
    }
}

struct end_search {
    const struct set_group *group;
    cJSON *kinds;
};

static void take_open_operation(void *context, const struct journal_open_operation *operation)
{
    struct end_search *search = context;
    if (!str_equal(operation->object, "NeoSet") || !str_equal(operation->name, search->group->name) ||
        !str_equal(operation->namespace ?: "", search->group->namespace))
        return;
    json_append_str(search->kinds, operation->action);
}

/* An array of the kinds of the NeoSet's open operations. The caller frees it. */
static cJSON *open_kinds(struct controller *controller, const struct set_group *group)
{
    struct end_search search = {group, json_new_array()};
    journal_open_operations_each(controller->journal, take_open_operation, &search);
    return search.kinds;
}

static bool has_orphaned_helpers(const struct set_group *group)
{
    return ANY(helper, group->helpers, group->helper_count,
               !helper->cached->owner_uid && !helper->cached->deleting);
}

/* `kubectl delete --cascade=orphan` keeps the database's pods, and with them the hook and prefetch pods.
 * Nothing reads their results any more, so they are deleted. */
static void drop_orphaned_helpers(struct controller *controller, const struct set_group *group)
{
    struct set_state *state = group->state;
    int64_t now_us = env_boot_us(controller->env);
    if (!has_orphaned_helpers(group) || !controller_is_fresh(controller, NULL))
        return;
    if (now_us < state->orphans_not_before_boot_us) {
        loop_wake_at(controller->loop, group->key, state->orphans_not_before_boot_us);
        return;
    }
    /* A rejected deletion is retried with a back-off. */
    state->orphans_not_before_boot_us = now_us + kube_backoff_us(controller->env, state->orphans_tried++, -1);
    EACH (helper, group->helpers, group->helper_count) {
        const struct cached_pod *pod = helper->cached;
        bool has_preconditions = pod->uid && pod->version;
        if (pod->owner_uid || pod->deleting || !has_preconditions)
            continue;
        struct step_request *step = step_request_make(STEP_DELETE, KUBE_POD, group->namespace, pod->name);
        step->uid = xstrdup(pod->uid);
        step->version = xstrdup(pod->version);
        step->fingerprint = xstrdup("prefetch/done");
        step->reason = xasprintf("%s: its NeoSet was deleted", pod->name);
        step->operation_kind = xstrdup("cleanup");
        step->operation_resource = KUBE_NEOSET;
        step->operation_namespace = xstrdup(group->namespace);
        step->operation_name = xstrdup(group->name);
        (void)gateway_submit(controller->gateway, step, controller_step_done, controller);
    }
}

/* The operations of a deleted NeoSet end when their open steps are closed. */
void follow_set_gone(struct controller *controller, struct set_group *group)
{
    (void)controller_state_of(group);
    drop_orphaned_helpers(controller, group);
    gateway_settle_unwanted(controller->gateway, KUBE_NEOSET, group->namespace, group->name);
    follow_drop_waits(controller, group);
    notice_end_problems(controller->manager, &(struct kube_ref){KUBE_NEOSET, group->namespace, group->name},
                        NULL);
    CLEANUP_JSON cJSON *kinds = open_kinds(controller, group);
    JSON_EACH (kind, kinds)
        gateway_end_operation(controller->gateway, kind->valuestring, KUBE_NEOSET, group->namespace,
                              group->name, "cancelled", "the NeoSet was deleted");
    CLEANUP_JSON cJSON *still_open = open_kinds(controller, group);
    if (still_open->child || has_orphaned_helpers(group))
        return;
    controller_forget_refreshes(controller, group);
    set_state_free(STEAL(group->state));
    cache_drop_if_empty(controller->store, group);
}
