/* SPDX-License-Identifier: Apache-2.0
 *
 * The work that `continue --cancel` does not stop, because a controller or a pod does it. What the user may
 * not read is left out. */
#include "ctl/continue/internal.h"

#include "ctl/shared/manual_hook.h"
#include "kube/object.h"
#include "volume/deploy/sizes.h"

static cJSON *get(struct ctl_server *server, enum kube_resource resource, const char *name)
{
    CLEANUP_FREE char *path = kube_path(resource, server->namespace, name, NULL);
    cJSON *object = NULL;
    (void)ctl_get(server, path, name, &object, NULL);
    return object;
}

static int name_declared_sizes(const struct ctl_continue *run, const char *name)
{
    CLEANUP_JSON cJSON *set = get(run->server, KUBE_STATEFULSET, name), *declared = NULL;
    if (!set || sizes_read(set, &declared, NULL) < 0 ||
        cJSON_GetArraySize(json_get(declared, "spec", "volumeClaimTemplates")) == 0)
        return 0;
    CLEANUP_FREE char *command = sizes_withdraw_command(run->server->namespace, name);
    CLEANUP_FREE char *sentence =
        xasprintf("StatefulSet %s still declares %.200s, so neoset-controller expands any smaller PVC. To "
                  "withdraw that, correct your manifest and run `%s`",
                  name, kube_object_annotation(set, SIZES_ANNOTATION), command);
    run->say(run->context, sentence);
    return 1;
}

static int name_expansion(const struct ctl_continue *run, enum kube_resource resource, const char *name,
                          const char *field)
{
    CLEANUP_JSON cJSON *object = get(run->server, resource, name);
    const cJSON *volumes = kube_object_condition(object, "VolumesConverged");
    if (!str_equal(json_str(volumes, "status"), "False") ||
        str_equal(json_str(volumes, "reason"), NEOSET_SHRINK_REFUSED))
        return 0;
    CLEANUP_FREE char *sentence = xasprintf("the PVCs of %s %s have not converged, and neoset-controller "
                                            "keeps trying. To stop an expansion, restore the size in %s",
                                            kube_resource_info(resource)->kind, name, field);
    run->say(run->context, sentence);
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
        CLEANUP_FREE char *sentence =
            xasprintf("a hook is still running in pod %s. To stop it, run `kubectl delete pod %s -n %s`",
                      kube_object_name(pod), kube_object_name(pod), namespace);
        run->say(run->context, sentence);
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
