/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/helm_check.h"

#include "base/json_index.h"
#include "base/json_make.h"
#include "ctl/shared/helm_folded.h"
#include "ctl/shared/helm_record.h"
#include "ctl/shared/yaml.h"
#include "kube/object.h"

/* The policy's binding selects by this label. Its value is the NeoSet's name. */
#define CHECK_LABEL "apps.neo.io/helm-check"

bool helm_check_is(const cJSON *object)
{
    return str_equal(json_str(object, "kind"), "ConfigMap") && kube_object_label(object, CHECK_LABEL);
}

static bool is_neoset_from_helm(const struct manifest *manifest)
{
    if (!str_equal(json_str(manifest->object, "kind"), "NeoSet") || !kube_object_name(manifest->object))
        return false;
    return kube_object_annotation(manifest->object, HELM_FILENAME_ANNOTATION) ||
           str_starts_with(manifest->source, HELM_SOURCE_LINE);
}

static void print_check(struct buf *text, const cJSON *set)
{
    CLEANUP_FREE char *name = xasprintf("%s-neoset-helm-check", kube_object_name(set));
    CLEANUP_JSON cJSON *check =
        json_make("{apiVersion: v1, kind: ConfigMap, metadata: {name: %s, labels: {%s: %s}}, data: {}}", name,
                  CHECK_LABEL, kube_object_name(set));
    if (kube_object_namespace(set))
        json_add_str(json_get(check, "metadata"), "namespace", kube_object_namespace(set));
    buf_add_text(text, "---\n");
    ctl_yaml_print(text, check);
}

void helm_check_print_missing(struct buf *text, const struct manifests *manifests)
{
    CLEANUP_JSON_INDEX struct json_index checks = {0};
    EACH (manifest, manifests->items, manifests->count) {
        const cJSON *object = manifest->object;
        if (helm_check_is(object))
            json_index_add(&checks, object, "%s/%s", kube_object_namespace(object) ?: "",
                           kube_object_label(object, CHECK_LABEL));
    }
    EACH (manifest, manifests->items, manifests->count) {
        const cJSON *set = manifest->object;
        if (is_neoset_from_helm(manifest) &&
            json_index_find(&checks, "%s/%s", kube_object_namespace(set) ?: "", kube_object_name(set))
                    .count == 0)
            print_check(text, set);
    }
}
