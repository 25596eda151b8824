/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/bodies/helper_pod.h"

#include "base/json_make.h"
#include "neoset/model/cache/object_read.h"

/* The fields of a pod spec that decide whether and how an image can be pulled. */
static const char *const pull_fields[] = {"serviceAccountName", "serviceAccount", "imagePullSecrets",
                                          "runtimeClassName"};
static const char *const sides[] = {"requests", "limits"};

const cJSON *helper_find_container(const cJSON *spec, const char *key, const char *value)
{
    const cJSON *container = object_find_item(json_get(spec, "containers"), key, value);
    return container ?: object_find_item(json_get(spec, "initContainers"), key, value);
}

bool helper_pulls_alike(const cJSON *one, const cJSON *other)
{
    for (size_t i = 0; i < ARRAY_SIZE(pull_fields); i++) {
        const cJSON *old = json_get(one, pull_fields[i]), *new = json_get(other, pull_fields[i]);
        if (old && new ? !json_equal(old, new) : old != new)
            return false;
    }
    return true;
}

void helper_copy_field(cJSON *to, const cJSON *from, const char *key)
{
    const cJSON *value = json_get(from, key);
    if (value && !cJSON_IsNull(value))
        json_set_item(to, key, json_copy(value));
}

static void set_resources(cJSON *container, const char *cpu, const char *memory)
{
    for (size_t i = 0; i < ARRAY_SIZE(sides); i++)
        json_add_item(json_ensure_object(container, "resources"), sides[i],
                      json_make("{cpu: %s, memory: %s}", cpu, memory));
}

/* Copies CPU, memory and ephemeral storage. Devices and huge pages are left out, because the running pod
 * still holds them. */
static void copy_resources(cJSON *container, const cJSON *original)
{
    for (size_t i = 0; i < ARRAY_SIZE(sides); i++) {
        const cJSON *from = json_get(original, "resources", sides[i]);
        cJSON *side = json_add_object(json_ensure_object(container, "resources"), sides[i]);
        helper_copy_field(side, from, "cpu");
        helper_copy_field(side, from, "memory");
        helper_copy_field(side, from, "ephemeral-storage");
    }
}

/* An admission policy may demand probes of every container. So a helper pod copies the workload's handler,
 * which that policy accepts, with a delay of a year or more. The probe never runs, so it can neither kill a
 * hook nor report its container ready. */
static void add_idle_probe(cJSON *container, const cJSON *workload, const cJSON *original, const char *key)
{
    enum { YEAR_S = 365 * 24 * 3600 };
    static const char *const handlers[] = {"exec", "httpGet", "tcpSocket", "grpc"};
    const cJSON *probe = json_get(original, key);
    /* The original may be an init container, which has no probes. */
    JSON_EACH (other, json_get(workload, "containers"))
        probe = cJSON_IsObject(probe) ? probe : json_get(other, key);
    if (!cJSON_IsObject(probe) || cJSON_IsObject(json_get(container, key)))
        return;
    /* A common policy rejects two probes that are equal. */
    cJSON *idle =
        json_make("{initialDelaySeconds: %d}", str_equal(key, "livenessProbe") ? 2 * YEAR_S : YEAR_S);
    for (size_t i = 0; i < ARRAY_SIZE(handlers); i++)
        helper_copy_field(idle, probe, handlers[i]);
    json_set_item(container, key, idle);
}

void helper_set_form(cJSON *container, const cJSON *workload, const char *original, enum helper_form form)
{
    if (form == HELPER_PLAIN || !cJSON_IsObject(container))
        return;
    const cJSON *model = original ? helper_find_container(workload, "name", original) : NULL;
    add_idle_probe(container, workload, model, "readinessProbe");
    add_idle_probe(container, workload, model, "livenessProbe");
    if (form == HELPER_ZERO)
        set_resources(container, "0", "0");
    else if (form == HELPER_SMALL)
        set_resources(container, "100m", "128Mi");
    else if (form == HELPER_FULL)
        copy_resources(container, model);
}

void helper_copy_credentials(cJSON *to, const cJSON *from)
{
    for (size_t i = 0; i < ARRAY_SIZE(pull_fields); i++)
        helper_copy_field(to, from, pull_fields[i]);
    /* A ResourceQuota can be scoped by priority class, so a helper pod takes the workload's class. It never
     * takes a system class, because the kubelet would kill other pods to admit it. */
    const char *class = json_str(from, "priorityClassName");
    if (class && !str_starts_with(class, "system-"))
        json_add_str(to, "priorityClassName", class);
}

void helper_copy_placement(cJSON *to, const cJSON *from)
{
    static const char *const fields[] = {"securityContext", "tolerations", "nodeSelector", "hostUsers", "os"};
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
        helper_copy_field(to, from, fields[i]);
}
