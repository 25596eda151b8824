/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/bodies/prefetch_pod.h"

#include "base/json_make.h"
#include "kube/manifest.h"
#include "kube/spec_lists.h"
#include "neoset/model/bodies/body.h"
#include "neoset/model/bodies/helper_pod.h"
#include "neoset/model/cache/object_read.h"

static const char *const policies[] = {
    [PULL_IF_NOT_PRESENT] = "IfNotPresent", [PULL_ALWAYS] = "Always", [PULL_NEVER] = "Never"};

struct prefetch_image *prefetch_recreation_images(const cJSON *from, const cJSON *to, size_t *ret_count)
{
    const cJSON *old_spec = json_get(from, "spec"), *new_spec = json_get(to, "spec");
    bool alike = helper_pulls_alike(old_spec, new_spec);
    struct prefetch_image *images = NULL;
    *ret_count = 0;
    JSON_EACH_OF_TWO (container, json_get(new_spec, "containers"), json_get(new_spec, "initContainers")) {
        struct prefetch_image image = {json_str(container, "name"), json_str(container, "image"),
                                       object_read_pull_policy(container)};
        if (!image.container || !image.image)
            continue;
        const cJSON *old = helper_find_container(old_spec, "image", image.image);
        /* An image that the old pod runs is on the node. But a change to Always needs the registry too.
         */
        bool is_on_node = alike && old;
        if (is_on_node && (image.policy != PULL_ALWAYS || object_read_pull_policy(old) == PULL_ALWAYS))
            continue;
        APPEND(images, *ret_count, image);
    }
    return images;
}

bool prefetch_may_share_node(const cJSON *hook, const cJSON *workload)
{
    const cJSON *spec = json_get(hook, "spec");
    const cJSON *selector = json_get(workload, "spec", "nodeSelector");
    JSON_EACH (label, json_get(spec, "nodeSelector"))
        if (!label->string || !str_equal(label->valuestring, json_str(selector, label->string)))
            return false;
    return !json_str(spec, "nodeName") && !json_get(spec, "affinity", "nodeAffinity");
}

/* Meets the "restricted" Pod Security Standard. */
static void make_minimal(cJSON *spec, const struct cached_pod *workload)
{
    enum { NOBODY = 65534 };
    json_add_item(spec, "tolerations", json_make("[{operator: Exists}]"));
    json_add_item(spec, "securityContext",
                  json_make("{runAsNonRoot: true, runAsUser: %d, runAsGroup: %d, "
                            "seccompProfile: {type: RuntimeDefault}}",
                            NOBODY, NOBODY));
    JSON_EACH_MUTABLE (container, json_get(spec, "containers")) {
        json_add_item(container, "securityContext",
                      json_make("{allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, "
                                "capabilities: {drop: [ALL]}}"));
        /* A workload that names resources may be under a compute quota, which demands explicit values of
         * every pod. Zero fits even a full quota. */
        if (workload->usage)
            helper_set_form(container, NULL, NULL, HELPER_ZERO);
    }
}

static void imitate_template(cJSON *spec, const cJSON *template_spec, enum prefetch_form form)
{
    helper_copy_placement(spec, template_spec);
    if (form == PREFETCH_FULL)
        helper_copy_field(spec, template_spec, "resources");
    JSON_EACH_MUTABLE (container, json_get(spec, "containers")) {
        const char *name = json_str(container, "name");
        helper_copy_field(container, helper_find_container(template_spec, "name", name), "securityContext");
        helper_set_form(container, template_spec, name, form == PREFETCH_FULL ? HELPER_FULL : HELPER_SMALL);
    }
}

/* Policies may require labels, but the workload's Services and disruption budgets must not select this pod.
 */
static void imitate_labels(cJSON *labels, const struct cached_set *set, const cJSON *template)
{
    CLEANUP_JSON cJSON *selector = body_parse(set->selector);
    JSON_EACH (label, json_get(template, "metadata", "labels")) {
        if (!label->string || object_find_item(json_get(selector, "matchExpressions"), "key", label->string))
            continue;
        bool selects = json_get(selector, "matchLabels", label->string) != NULL;
        json_set_item(labels, label->string, selects ? json_new_str("neoset-prefetch") : json_copy(label));
    }
}

static void add_container(cJSON *containers, const struct prefetch_image *image)
{
    cJSON *policy = image->policy != PULL_UNSAID ? json_new_str(policies[image->policy]) : NULL;
    json_append_item(containers,
                     json_make("{name: %s, image: %s, imagePullPolicy: %p, command: [/neoset-prefetch]}",
                               image->container, image->image, policy));
}

cJSON *prefetch_pod(const struct cached_set *set, const cJSON *template, const char *name,
                    const struct cached_pod *workload, const struct prefetch_image *images, size_t count,
                    enum prefetch_form form)
{
    const cJSON *template_spec = json_get(template, "spec");
    cJSON *pod = kube_manifest(KUBE_POD, set->namespace, name);
    cJSON *metadata = json_get(pod, "metadata");
    cJSON *labels = json_add_object(metadata, "labels");
    json_append_item(json_add_array(metadata, "ownerReferences"), body_owner_set(set, true));
    cJSON *spec = json_make("{nodeName: %s, restartPolicy: Never, readinessGates: [{conditionType: %s}], "
                            "hostname: prefetch, automountServiceAccountToken: false, "
                            "enableServiceLinks: false, terminationGracePeriodSeconds: 0}",
                            workload->node, NEOSET_HELPER_GATE);
    json_add_item(pod, "spec", spec);
    helper_copy_credentials(spec, template_spec);
    helper_copy_field(spec, template_spec, "hostNetwork"); /* the node may have no pod network */
    cJSON *containers = json_add_array(spec, "containers");
    EACH (image, images, count)
        add_container(containers, image);
    if (form == PREFETCH_MINIMAL) {
        make_minimal(spec, workload);
    } else {
        imitate_template(spec, template_spec, form);
        imitate_labels(labels, set, template);
    }
    json_set_str(labels, NEOSET_PREFETCH_LABEL, set->name);
    return pod;
}
