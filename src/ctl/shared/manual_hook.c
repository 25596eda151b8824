/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/manual_hook.h"

#include "neoset/model/bodies/body.h"
#include "neoset/model/bodies/hook_pod.h"

enum { DEADLINE_MARGIN_S = 10 };

bool manual_hook_has_stopped(const cJSON *pod)
{
    CLEANUP_INTERN struct intern *pool = intern_make();
    CLEANUP_CACHED_POD struct cached_pod *cached = cached_pod_make(pool, pod);
    return cached && hook_pod_has_stopped(cached);
}

int manual_hook_check(const struct set_view *set, const cJSON *hook_pods, struct error **err)
{
    /* The status does not report a paused or failed rollback as a rollout, so pods that are not updated count
     * as one too. */
    bool is_rolling =
        set->is_rolling || set->template_waits || set->updated < MIN(set->replicas, set->desired);
    /* A Ready NeoSet has no pod left to update: a partition or OnDelete holds the rest. */
    is_rolling &= !kube_object_condition_is_true(set->object, "Ready");
    const char *obstacle = set->is_deleting             ? "is being deleted"
                           : !set_view_is_observed(set) ? "has a change that the controller has not seen yet"
                           : is_rolling                 ? "is in a rollout"
                           : set->owes_hooks            ? "has a hook that is running or owed"
                                                        : NULL;
    if (obstacle)
        return error_set(err, ERROR_REFUSED, "nothing was run: NeoSet %s %s. See `neosetctl why %s -n %s`",
                         set->name, obstacle, set->name, set->namespace);
    JSON_EACH (pod, hook_pods)
        if (!manual_hook_has_stopped(pod))
            return error_set(err, ERROR_REFUSED,
                             "nothing was run: a hook is still running in pod %s. Wait for it, or stop it "
                             "with `kubectl delete pod %s -n %s`",
                             kube_object_name(pod), kube_object_name(pod), set->namespace);
    return 0;
}

static int check_hook(const struct manual_hook *hook, const struct cached_set *set,
                      const struct cached_pod *target, struct error **err)
{
    if (cached_set_invalid(set))
        return error_set(err, ERROR_REFUSED, "NeoSet %s is invalid: %s", set->name, cached_set_invalid(set));
    if (!set->hooks[hook->kind].digest)
        return error_set(err, ERROR_REFUSED,
                         "NeoSet %s has no %s hook: deploy one, or pass it with --patch-file", set->name,
                         hook_kind_text(hook->kind));
    if (!target || target->deleting || !str_equal(target->owner_uid, set->uid))
        return error_set(err, ERROR_REFUSED,
                         "%.80s is not a running pod of NeoSet %s: see `neosetctl status %s -n %s`",
                         hook->target, set->name, set->name, set->namespace);
    if (hook->kind == HOOK_BEFORE_UPDATE && set->primary_only && !cached_set_is_primary(set, target))
        return error_set(
            err, ERROR_REFUSED,
            "the hook has primaryOnly, and %s is not the primary: see `neosetctl status %s -n %s`",
            hook->target, set->name, set->namespace);
    return 0;
}

/* The pod is named "<set>-hook-manual", because the controller deletes every pod "<set>-hook-<hash>" that its
 * status does not name. With one such name for each NeoSet, the API server keeps two users from running hooks
 * at once. */
static cJSON *make_pods(const struct cached_set *set, enum hook_kind kind, const struct cached_pod *target)
{
    CLEANUP_FREE char *name = xasprintf("%s" NEOSET_HOOK_INFIX "manual", set->name);
    const struct hook_run run = {.ordinal = target->ordinal, .kind = kind, .attempt = 1, .pod = name};
    cJSON *pods = hook_pod_forms(set, &run, (struct hook_target){.pod = target});
    JSON_EACH_MUTABLE (pod, pods) {
        /* If the command is killed, it cannot stop a hook that exceeds its timeout, so the kubelet does. */
        if (!json_get(pod, "spec", "activeDeadlineSeconds"))
            json_add_int64(json_get(pod, "spec"), "activeDeadlineSeconds",
                           set->hooks[kind].timeout_seconds + DEADLINE_MARGIN_S);
        body_drop_owner_block(pod);
        json_remove(cJSON_GetArrayItem(json_get(pod, "metadata", "ownerReferences"), 0), "controller");
    }
    return pods;
}

int manual_hook_build(struct manual_hook *hook, const cJSON *object, const cJSON *pods, struct error **err)
{
    CLEANUP_INTERN struct intern *pool = intern_make();
    CLEANUP_CACHED_SET struct cached_set *set = cached_set_make(pool, object);
    CLEANUP_CACHED_POD struct cached_pod *target =
        cached_pod_make(pool, kube_object_find(pods, hook->target));
    if (!set)
        return error_set(err, ERROR_FAILED, "the API server returned no NeoSet");
    int r = check_hook(hook, set, target, err);
    if (r < 0 || !target)
        return r;
    json_delete(hook->pods);
    hook->pods = make_pods(set, hook->kind, target);
    hook->pod_name = kube_object_name(hook->pods->child);
    hook->timeout_seconds = set->hooks[hook->kind].timeout_seconds;
    hook->needs_after_update = hook->kind == HOOK_BEFORE_UPDATE && set->hooks[HOOK_AFTER_UPDATE].digest;
    return 0;
}
