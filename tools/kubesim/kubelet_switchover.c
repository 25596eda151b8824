/* SPDX-License-Identifier: Apache-2.0
 *
 * What a hook pod with a switchover image does to its database: the label role=primary moves. */
#include "kubesim/kubelet_parts.h"

static const char *variable_of(const cJSON *object, const char *name)
{
    const cJSON *container = cJSON_GetArrayItem(json_path(object, "spec", "containers", NULL), 0);
    const cJSON *variable = NULL;
    cJSON_ArrayForEach (variable, json_get(container, "env"))
        if (str_equal(json_str(variable, "name"), name))
            return json_str(variable, "value");
    return NULL;
}

void switchover_read(struct pod *hook, const cJSON *object)
{
    const char *name = variable_of(object, "NEOSET_POD"), *role = variable_of(object, "NEOSET_ROLE");
    hook->primary = !str_equal(role, "replica") && name && strchr(name, '-') ? xstrdup(name) : NULL;
    hook->asks_for_role = !str_equal(role, "primary");
    hook->may_postpone = str_equal(variable_of(object, "NEOSET_MAY_POSTPONE"), "true");
}

/* -1: the pod is not of the same set as the primary. */
static long ordinal_beside(const struct pod *pod, const char *primary)
{
    size_t prefix = (size_t)(strrchr(primary, '-') - primary) + 1;
    if (strncmp(pod->name, primary, prefix) != 0)
        return -1;
    char *end = NULL;
    long ordinal = strtol(pod->name + prefix, &end, 10);
    return *end ? -1 : ordinal;
}

static void set_role(const struct kubelet *kubelet, const struct pod *pod, const char *role)
{
    if (kubelet->options.callbacks.set_role)
        kubelet->options.callbacks.set_role(kubelet->options.context, pod->namespace, pod->name, pod->uid,
                                            role);
}

int switchover_run(const struct kubelet *kubelet, const struct pod *hook)
{
    if (!hook->primary)
        return 0;
    const struct pod *old = NULL, *next = NULL;
    for (const struct pod *pod = kubelet->pods; pod; pod = pod->hh.next) {
        long ordinal = ordinal_beside(pod, hook->primary);
        if (ordinal < 0 || !str_equal(pod->namespace, hook->namespace))
            continue;
        if (str_equal(pod->name, hook->primary))
            old = pod;
        else if (pod->conditions[CONDITION_READY].is_true && !pod->current->is_deleting &&
                 (!next || ordinal < ordinal_beside(next, hook->primary)))
            next = pod;
    }
    if (!old || !next || (hook->asks_for_role && !old->current->is_primary))
        return 0;
    if (hook->may_postpone)
        return POSTPONE_EXIT_CODE;
    set_role(kubelet, old, "replica");
    set_role(kubelet, next, "primary");
    return 0;
}
