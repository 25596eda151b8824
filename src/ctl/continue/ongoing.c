/* SPDX-License-Identifier: Apache-2.0
 *
 * The work that `continue --cancel` does not stop, because a controller or a pod does it. What the user may
 * not read is left out. */
#include "ctl/continue/internal.h"

#include "ctl/shared/manual_hook.h"
#include "kube/object.h"
#include "kube/spec_lists.h"
#include "volume/deploy/sizes.h"

static int name_declared_sizes(const struct ctl_continue *run, const char *name)
{
    CLEANUP_JSON cJSON *set = ctl_find(run->server, KUBE_STATEFULSET, run->server->namespace, name);
    CLEANUP_JSON cJSON *declared = NULL;
    if (!set || sizes_read(set, &declared, NULL) < 0 ||
        cJSON_GetArraySize(kube_claim_templates(declared)) == 0)
        return 0;
    CLEANUP_FREE char *command = sizes_withdraw_command(run->server->namespace, name);
    continue_say(run,
                 "StatefulSet %s still declares %.200s, so neoset-controller expands any smaller PVC. To "
                 "withdraw that, correct your manifest and run `%s`",
                 name, kube_object_annotation(set, SIZES_ANNOTATION), command);
    return 1;
}

static int name_expansion(const struct ctl_continue *run, enum kube_resource resource, const char *name,
                          const char *field)
{
    CLEANUP_JSON cJSON *object = ctl_find(run->server, resource, run->server->namespace, name);
    const cJSON *volumes = kube_object_condition(object, "VolumesConverged");
    if (!str_equal(json_str(volumes, "status"), "False") ||
        str_equal(json_str(volumes, "reason"), NEOSET_SHRINK_REFUSED))
        return 0;
    continue_say(run,
                 "the PVCs of %s %s have not converged, and neoset-controller keeps trying. To stop an "
                 "expansion, restore the size in %s",
                 kube_resource_info(resource)->kind, name, field);
    return 1;
}

static int name_hook_pods(const struct ctl_continue *run, const char *name)
{
    const char *namespace = run->server->namespace;
    CLEANUP_FREE char *selector = xasprintf(NEOSET_HOOK_LABEL "=%s", name);
    CLEANUP_JSON cJSON *pods = NULL;
    (void)ctl_list(run->server, KUBE_POD, namespace, selector, "pods", &pods, NULL);
    int count = 0;
    JSON_EACH (pod, pods) {
        /* Only the pod of `run-hook` has no controller. Deleting the hook pod of a rollout would not stop
         * that hook, because neoset-controller would run it again. */
        if (manual_hook_has_stopped(pod) || kube_object_controller(pod))
            continue;
        continue_say(run, "a hook is still running in pod %s. To stop it, run `kubectl delete pod %s -n %s`",
                     kube_object_name(pod), kube_object_name(pod), namespace);
        count++;
    }
    return count;
}

int continue_name_ongoing(const struct ctl_continue *run, const char *name)
{
    int count = name_declared_sizes(run, name);
    count += name_expansion(run, KUBE_NEOSET, name, "spec.volumeClaimTemplates");
    count += name_expansion(run, KUBE_GITLABCORE, name, "spec.chart.values");
    return count + name_hook_pods(run, name);
}
