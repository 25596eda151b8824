/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/orphan_mark.h"

#include "base/json_make.h"
#include "control/step.h"
#include "kube/object.h"
#include "volume/claim_protection.h"

#define POLICY_CHECK_ANNOTATION "apps.neo.io/check-policy"

static bool is_pod_of(const cJSON *pod, const cJSON *set)
{
    return !kube_object_is_deleting(pod) && kube_object_is_controlled_by(pod, kube_object_uid(set));
}

static bool is_marked(const cJSON *pod, const cJSON *set)
{
    return str_equal(kube_object_annotation(pod, ORPHAN_MARK_ANNOTATION), kube_object_name(set));
}

static cJSON *annotations_of(cJSON *object)
{
    return json_ensure_object(json_ensure_object(object, "metadata"), "annotations");
}

cJSON *orphan_mark_begin_patch(const cJSON *pod, const cJSON *set)
{
    cJSON *patch = orphan_protection_patch(pod, set);
    if (!is_pod_of(pod, set) || is_marked(pod, set))
        return patch;
    patch = patch ?: json_new_object();
    json_set_str(annotations_of(patch), ORPHAN_MARK_ANNOTATION, kube_object_name(set));
    return patch;
}

cJSON *orphan_mark_end_patch(const cJSON *pod, const cJSON *set)
{
    if (!is_pod_of(pod, set) || !is_marked(pod, set))
        return NULL;
    return json_make("{metadata: {annotations: {%s: %p}}}", ORPHAN_MARK_ANNOTATION, cJSON_CreateNull());
}

void orphan_mark_add_policy_check(cJSON *set)
{
    json_remove(annotations_of(set), STEP_ANNOTATION); /* the policy skips a resize's own create */
    json_set_str(annotations_of(set), POLICY_CHECK_ANNOTATION, ORPHAN_MARK_POLICY);
}
