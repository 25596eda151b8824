/* SPDX-License-Identifier: Apache-2.0
 *
 * Whether a StatefulSet can take over a NeoSet's pods. The pods themselves decide that, because a broken
 * neoset-controller leaves the NeoSet's status outdated. A StatefulSet needs no pod to exist or to be Ready.
 * But it would finish a rollout or a scale-down without the NeoSet's hooks. */
#include "ctl/adopt/internal.h"

#include "neoset/model/rules/selector.h"

#include <inttypes.h>

#define REVERT                                                                                               \
    "revert the template with `neosetctl undo`, which needs no controller (" NEOSET_UNDO_WARNING ")"

/* The pod's ordinal, or -1 if it has another name than the set's pods, or another workload controls it. */
static int ordinal_in(const cJSON *set, const cJSON *pod)
{
    const char *name = kube_object_name(pod), *prefix = kube_object_name(set);
    const cJSON *owner = kube_object_controller(pod);
    size_t length = 0;
    int ordinal = 0;
    if (!name || !neoset_split_pod_name(name, &length, &ordinal))
        return -1;
    if (length != strlen(prefix) || !str_starts_with(name, prefix))
        return -1;
    bool has_other_controller = owner && !str_equal(json_str(owner, "name"), prefix);
    return has_other_controller ? -1 : ordinal;
}

bool pod_is_member(const cJSON *set, const cJSON *pod)
{
    return ordinal_in(set, pod) >= 0;
}

bool pod_is_live_member(const cJSON *set, const cJSON *pod)
{
    const char *phase = json_str(pod, "status", "phase");
    return pod_is_member(set, pod) && !kube_object_is_deleting(pod) && !str_equal(phase, "Failed") &&
           !str_equal(phase, "Succeeded");
}

bool pods_are_gone(const cJSON *set, const cJSON *pods)
{
    JSON_EACH (pod, pods)
        if (pod_is_member(set, pod) && !kube_object_is_deleting(pod))
            return false;
    return json_int64_or(json_get(set, "spec"), "replicas", 1) > 0;
}

bool pod_is_surplus(const cJSON *set, const cJSON *pod)
{
    const cJSON *spec = json_get(set, "spec");
    int64_t index = ordinal_in(set, pod) - json_int64_or(json_get(spec, "ordinals"), "start", 0);
    return pod_is_member(set, pod) && !kube_object_is_deleting(pod) &&
           (index < 0 || index >= json_int64_or(spec, "replicas", 1));
}

/* --- refusals ------------------------------------------------------------------------------------------- */

static bool runs_template(const struct sight *sight, struct intern *pool, const cJSON *pod)
{
    struct cached_pod *cached = cached_pod_make(pool, pod);
    bool runs = !cached_pod_is_resizing(cached) &&
                migration_means(sight_revision(sight, cached->revision), sight->neo);
    cached_pod_free(cached);
    return runs;
}

static int check_rollout(const struct sight *sight, const struct cached_set *set, struct error **err)
{
    int present = 0, outdated = 0;
    const cJSON *example = NULL;
    JSON_EACH (pod, sight->pods) {
        if (!pod_is_live_member(sight->neo, pod))
            continue;
        present += !pod_is_surplus(sight->neo, pod);
        if (!runs_template(sight, set->pool, pod) && outdated++ == 0)
            example = pod;
    }
    if (example)
        return error_set(
            err, ERROR_REFUSED,
            "a rollout is unfinished: %s does not run the template (%d in all). Finish the rollout, "
            "or " REVERT ". Delete no healthy pod before that. If a pod still differs from the reverted "
            "template and no controller runs, delete that pod: the StatefulSet creates it again",
            kube_object_name(example), outdated);
    /* The new StatefulSet knows only the newest template. It would create a missing pod from that, although a
     * partition or a pause holds the pod back on the current revision. */
    const cJSON *current = sight_revision(sight, json_str(sight->neo, "status", "currentRevisionName"));
    bool holds_pods = set->spec.partition > 0 ||
                      (set->spec.pause && !kube_object_annotation(sight->neo, NEOSET_ADOPTS_ANNOTATION));
    bool lacks_pod = present < set->spec.replicas || set->spec.replicas == 0;
    if (lacks_pod && holds_pods && current && !migration_means(current, sight->neo))
        return error_set(err, ERROR_REFUSED,
                         "a pod is missing, and the StatefulSet would create it from the template that a "
                         "partition or pause holds back. Set partition to 0 and pause to false, or " REVERT);
    return 0;
}

static bool has_hook(const cJSON *neoset, const char *hook)
{
    return cJSON_IsObject(json_get(neoset, "spec", "hooks", hook));
}

static int refuse_hook(const struct cached_set *set, const char *hook, const char *pod, struct error **err)
{
    return error_set(err, ERROR_REFUSED,
                     "the hook %s of %s has not finished, and a StatefulSet runs no hook. Wait for it with "
                     "`neosetctl status %s -n %s -w`, or do its work yourself and remove spec.hooks.%s",
                     hook, pod, set->name, set->namespace, hook);
}

static int check_scale_down(const struct sight *sight, const struct cached_set *set, struct error **err)
{
    const cJSON *primary = json_get(sight->neo, "spec", "updateStrategy", "primary", "selector");
    const char *hook = hook_kind_text(HOOK_BEFORE_SCALE_DOWN);
    JSON_EACH (pod, sight->pods) {
        if (set->spec.replicas == 0 || !pod_is_surplus(sight->neo, pod))
            continue;
        if (has_hook(sight->neo, hook))
            return refuse_hook(set, hook, kube_object_name(pod), err);
        if (set->primary && selector_matches(primary, json_get(pod, "metadata", "labels")))
            return error_set(err, ERROR_REFUSED,
                             "the StatefulSet would delete %s, which is the primary and not among the "
                             "replicas. Switch over to another pod, or scale up again",
                             kube_object_name(pod));
    }
    return 0;
}

/* Refuses while the NeoSet still owes a hook. The run for a pod that was evicted or deleted does not count,
 * because a StatefulSet replaces such a pod without a hook too. */
static int check_hook_runs(const struct sight *sight, const struct cached_set *set, struct error **err)
{
    JSON_EACH (run, json_get(sight->neo, "status", "hooks")) {
        const char *hook = json_str(run, "hook");
        CLEANUP_FREE char *pod = xasprintf("%s-%" PRId64, set->name, json_int64_or(run, "ordinal", 0));
        bool is_over = str_equal(json_str(run, "state"), "Succeeded") &&
                       !pod_is_live_member(sight->neo, kube_object_find(sight->pods, pod));
        if (hook && has_hook(sight->neo, hook) && !is_over && !json_bool_or(run, "replacement", false))
            return refuse_hook(set, hook, pod, err);
    }
    return 0;
}

int pods_check_return(const struct sight *sight, struct error **err)
{
    struct intern *pool = intern_make();
    struct cached_set *set = cached_set_make(pool, sight->neo);
    int r = check_rollout(sight, set, err);
    if (r == 0)
        r = check_scale_down(sight, set, err);
    if (r == 0)
        r = check_hook_runs(sight, set, err);
    cached_set_free(set);
    intern_free(pool);
    return r;
}
