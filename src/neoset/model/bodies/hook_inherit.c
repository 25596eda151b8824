/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/bodies/hook_inherit.h"

#include "neoset/model/bodies/body.h"
#include "neoset/model/bodies/helper_pod.h"
#include "neoset/model/cache/object_read.h"
#include "neoset/model/rules/resources.h"

/* A hook is often a shell, which as process 1 ignores SIGTERM and so uses its whole grace period. No other
 * hook starts meanwhile, so that period is short. */
enum { GRACE_SECONDS = 5 };

struct source {
    const cJSON *pod; /* as the controller would create it */
    const cJSON *container;
    const struct cached_pod *live; /* or NULL */
};

/* --- variables ------------------------------------------------------------------------------------------ */

/* The key of "metadata.labels['key']", or NULL. */
static char *subscript(const char *path, const char *prefix)
{
    if (!str_starts_with(path, prefix))
        return NULL;
    const char *key = path + strlen(prefix);
    return xstrndup(key, strcspn(key, "'"));
}

static char *live_label(const struct cached_pod *pod, const char *key)
{
    CLEANUP_FREE char *labels = cached_pod_labels(pod), *lines = xasprintf("\n%s", labels);
    CLEANUP_FREE char *start = xasprintf("\n%s=", key);
    const char *line = strstr(lines, start), *value = line ? line + strlen(start) : "";
    return xstrndup(value, strcspn(value, "\n"));
}

/* The value of a downward API field in the database's pod. Left as a fieldRef, an inherited POD_NAME would
 * name the hook's pod instead of db-0. NULL if both pods have the same value, as for the namespace. */
static char *field_value(const struct source *source, const char *path)
{
    const cJSON *metadata = json_get(source->pod, "metadata");
    const struct cached_pod *live = source->live;
    CLEANUP_FREE char *label = subscript(path, "metadata.labels['");
    CLEANUP_FREE char *annotation = subscript(path, "metadata.annotations['");
    if (label && live)
        return live_label(live, label);
    const struct {
        const char *prefix, *value;
    } fields[] = {
        {"metadata.labels", json_str(metadata, "labels", label)},
        {"metadata.annotations", json_str(metadata, "annotations", annotation)},
        {"metadata.uid", live ? live->uid : NULL},
        {"spec.nodeName", live ? live->node : NULL},
        {"status.podIP", live ? cached_pod_ip(live) : NULL},
        {"status.hostIP", live ? cached_pod_host_ip(live) : NULL},
    };
    EACH (field, fields, ARRAY_SIZE(fields))
        if (str_starts_with(path, field->prefix))
            return xstrdup(field->value ?: "");
    return str_equal(path, "metadata.name") ? xstrdup(json_str(metadata, "name")) : NULL;
}

/* NULL if the container does not set that resource, and the kubelet must supply its default. */
static char *resource_value(const struct source *source, const cJSON *reference)
{
    const char *name = json_str(reference, "containerName"), *path = json_str(reference, "resource");
    const char *dot = path ? strchr(path, '.') : NULL;
    if (!dot)
        return NULL;
    const cJSON *container = name && *name
                                 ? helper_find_container(json_get(source->pod, "spec"), "name", name)
                                 : source->container;
    const cJSON *request =
        str_starts_with(path, "requests.") ? json_get(container, "resources", "requests", dot + 1) : NULL;
    int64_t milli = resource_read(request ?: json_get(container, "resources", "limits", dot + 1));
    int64_t divisor = resource_read(json_get(reference, "divisor"));
    divisor = divisor > 0 ? divisor : 1000;
    int64_t rounded_up = (milli - 1) / divisor + 1;
    return milli > 0 ? xasprintf("%lld", (long long)rounded_up) : NULL;
}

/* The kubelet expands $(NAME) in a literal value, but not in one from the downward API. Such a value becomes
 * a literal in the hook's pod, so each "$" is doubled to keep it unchanged. */
static char *escape_dollars(const char *text)
{
    char *escaped = xcalloc(2 * strlen(text) + 1, 1), *end = escaped;
    for (; *text; text++) {
        *end++ = *text;
        if (*text == '$')
            *end++ = '$';
    }
    return escaped;
}

static cJSON *inherit_variable(const struct source *source, const cJSON *original)
{
    cJSON *variable = json_copy(original);
    const char *path = json_str(variable, "valueFrom", "fieldRef", "fieldPath");
    cJSON *reference = json_get(variable, "valueFrom", "resourceFieldRef");
    CLEANUP_FREE char *value = path ? field_value(source, path) : resource_value(source, reference);
    if (value) {
        CLEANUP_FREE char *escaped = escape_dollars(value);
        json_remove(variable, "valueFrom");
        json_set_str(variable, "value", escaped);
    } else if (cJSON_IsObject(reference)) {
        json_remove(reference, "containerName");
    }
    return variable;
}

/* Gives the hook the database's variables. The hook's own variables come last, so that they can refer to the
 * inherited ones. One with the name of an inherited variable takes its place. */
static void inherit_variables(cJSON *hook, const struct source *source)
{
    const cJSON *own = json_get(hook, "env");
    cJSON *env = json_new_array();
    JSON_EACH (variable, json_get(source->container, "env")) {
        const cJSON *replacement = object_find_item(own, "name", json_str(variable, "name"));
        if (replacement)
            json_append_item(env, json_copy(replacement));
        else if (!json_get(variable, "valueFrom", "fileKeyRef")) /* an init container writes it */
            json_append_item(env, inherit_variable(source, variable));
    }
    JSON_EACH (variable, own)
        if (!object_find_item(env, "name", json_str(variable, "name")))
            json_append_item(env, json_copy(variable));
    json_set_item(hook, "env", env);
}

/* --- volumes -------------------------------------------------------------------------------------------- */

/* A hook gets the database's configuration and credentials, and scratch directories of its own. It gets no
 * volume that could hold the database's data. */
static bool is_inherited(const cJSON *mount, const cJSON *volume)
{
    if (json_get(volume, "configMap") || json_get(volume, "secret") || json_get(volume, "projected"))
        return true;
    /* A volume without a source is an emptyDir. */
    bool is_empty = json_get(volume, "emptyDir") || cJSON_GetArraySize(volume) == 1;
    const char *medium = json_str(volume, "emptyDir", "medium");
    const char *path = json_str(mount, "subPath"), *expression = json_str(mount, "subPathExpr");
    if (!is_empty || (medium && str_starts_with(medium, "HugePages")))
        return false;
    /* A subPath may be a file that an init container writes. In an empty volume it would be a directory,
     * which cannot be mounted over the image's file. /tmp is known to be a directory. */
    bool has_sub_path = text_is_filled(path) || text_is_filled(expression);
    return !has_sub_path || str_equal(json_str(mount, "mountPath"), "/tmp");
}

/* A projected volume can show the resources of a container that it names. The database's container is not in
 * the hook's pod, so the kubelet could not mount that volume. It is made to name the hook's container. */
static cJSON *inherit_volume(const cJSON *original, const char *container)
{
    cJSON *volume = json_copy(original);
    JSON_EACH (projection, json_get(volume, "projected", "sources"))
        JSON_EACH (item, json_get(projection, "downwardAPI", "items"))
            if (cJSON_IsObject(json_get(item, "resourceFieldRef")))
                json_set_str(json_get(item, "resourceFieldRef"), "containerName", container);
    return volume;
}

static void inherit_mounts(cJSON *spec, cJSON *hook, const struct source *source)
{
    cJSON *volumes = json_add_array(spec, "volumes"), *mounts = json_add_array(hook, "volumeMounts");
    JSON_EACH (mount, json_get(source->container, "volumeMounts")) {
        const char *name = json_str(mount, "name");
        const cJSON *volume = object_find_item(json_get(source->pod, "spec", "volumes"), "name", name);
        if (!is_inherited(mount, volume))
            continue;
        json_append_item(mounts, json_copy(mount));
        if (!object_find_item(volumes, "name", name))
            json_append_item(volumes, inherit_volume(volume, json_str(hook, "name")));
    }
}

/* --- the pod -------------------------------------------------------------------------------------------- */

static void inherit_fields(cJSON *spec, cJSON *hook, const struct source *source)
{
    static const char *const of_container[] = {"image", "imagePullPolicy", "envFrom", "workingDir",
                                               "securityContext"};
    static const char *const of_pod[] = {"automountServiceAccountToken", "dnsPolicy", "dnsConfig",
                                         "hostAliases", "enableServiceLinks"};
    const cJSON *original = json_get(source->pod, "spec");
    for (size_t i = 0; i < ARRAY_SIZE(of_container); i++)
        helper_copy_field(hook, source->container, of_container[i]);
    for (size_t i = 0; i < ARRAY_SIZE(of_pod); i++)
        helper_copy_field(spec, original, of_pod[i]);
    helper_copy_credentials(spec, original);
    helper_copy_placement(spec, original);
    if (json_get(original, "affinity", "nodeAffinity"))
        helper_copy_field(json_add_object(spec, "affinity"), json_get(original, "affinity"), "nodeAffinity");
    json_add_int64(spec, "terminationGracePeriodSeconds", GRACE_SECONDS);
}

void hook_inherit(cJSON *spec, const struct cached_set *set, const struct hook_run *run,
                  const struct hook_target *target)
{
    const char *name = set->hooks[run->kind].from_container;
    const struct cached_revision *revision = target->revision;
    /* The container may have had another name in that revision. */
    bool has_container = revision && revision->template_text && json_get(revision->images, name);
    CLEANUP_JSON cJSON *pod = body_pod(set, has_container ? revision->template_text : set->template_text,
                                       revision ? revision->name : "", run->ordinal, NULL);
    struct source source = {pod, helper_find_container(json_get(pod, "spec"), "name", name), target->pod};
    cJSON *hook = json_first(json_get(spec, "containers"));
    inherit_fields(spec, hook, &source);
    inherit_variables(hook, &source);
    inherit_mounts(spec, hook, &source);
    helper_set_form(hook, json_get(pod, "spec"), name, MIN(target->form, hook_last_form(set, run->kind)));
}
