/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/orphan_mark.h"

#include "base/json_make.h"
#include "kube/object.h"
#include "volume/claim_protection.h"

#define POLICY_CHECK_ANNOTATION "apps.neo.io/check-policy"

static bool is_pod_of(const cJSON *pod, const cJSON *set)
{
    return !kube_object_is_deleting(pod) && kube_object_is_controlled_by(pod, kube_object_uid(set));
}

static cJSON *metadata_part(cJSON *object, const char *part)
{
    return json_ensure_object(json_ensure_object(object, "metadata"), part);
}

cJSON *orphan_mark_begin_patch(const cJSON *pod, const cJSON *set, const char *purpose)
{
    cJSON *patch = orphan_protection_patch(pod, set);
    bool is_marked = str_equal(kube_object_annotation(pod, ORPHAN_MARK_ANNOTATION), kube_object_name(set)) &&
                     str_equal(kube_object_label(pod, ORPHAN_MARK_LABEL), purpose);
    if (!is_pod_of(pod, set) || is_marked)
        return patch;
    patch = patch ?: json_new_object();
    json_set_str(metadata_part(patch, "annotations"), ORPHAN_MARK_ANNOTATION, kube_object_name(set));
    json_set_str(metadata_part(patch, "labels"), ORPHAN_MARK_LABEL, purpose);
    return patch;
}

bool orphan_mark_remains(const cJSON *pod, const cJSON *set)
{
    return is_pod_of(pod, set) &&
           (kube_object_annotation(pod, ORPHAN_MARK_ANNOTATION) || kube_object_label(pod, ORPHAN_MARK_LABEL));
}

cJSON *orphan_mark_end_patch(const cJSON *pod, const cJSON *set)
{
    if (!orphan_mark_remains(pod, set))
        return NULL;
    return json_make("{metadata: {annotations: {%s: null}, labels: {%s: null}}}", ORPHAN_MARK_ANNOTATION,
                     ORPHAN_MARK_LABEL);
}

void orphan_mark_add_policy_check(cJSON *set)
{
    json_set_str(metadata_part(set, "annotations"), POLICY_CHECK_ANNOTATION, ORPHAN_MARK_POLICY);
}
