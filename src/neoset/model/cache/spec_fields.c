/* SPDX-License-Identifier: Apache-2.0
 *
 * The fields of a NeoSet's spec that this version knows. A newer CRD stores others, and one of those may be
 * what protects the pods. A test compares these lists with deploy/crd.yaml. */
#include "neoset/model/cache/spec.h"

/* Each object, and its members between spaces. The members of other objects are not checked. */
static const struct {
    const char *path, *members;
} objects[] = {
    {"spec", " hooks minReadySeconds newVolumesMayBeSmaller ordinals persistentVolumeClaimRetentionPolicy"
             " podManagementPolicy replicas revisionHistoryLimit selector serviceName template updateStrategy"
             " volumeClaimTemplates "},
    {"spec.hooks", " afterUpdate beforeScaleDown beforeUpdate "},
    {"spec.hooks.afterUpdate", " afterReplacement template timeoutSeconds "},
    {"spec.hooks.beforeScaleDown", " template timeoutSeconds "},
    {"spec.hooks.beforeUpdate", " primaryOnly template timeoutSeconds "},
    {"spec.ordinals", " start "},
    {"spec.persistentVolumeClaimRetentionPolicy", " whenDeleted whenScaled "},
    {"spec.selector", " matchExpressions matchLabels "},
    {"spec.updateStrategy",
     " inPlaceUpdateStrategy maxUnavailable partition pause podDisruptionBudget primary rollingUpdate type "},
    {"spec.updateStrategy.inPlaceUpdateStrategy",
     " gracePeriodSeconds keepInitResults onChecksumChange prefetch readiness readinessGate"
     " readinessTimeoutSeconds resize "},
    {"spec.updateStrategy.primary", " optional selector update "},
    {"spec.updateStrategy.primary.selector", " matchExpressions matchLabels "},
    {"spec.updateStrategy.rollingUpdate", " maxUnavailable partition "},
};

/* The object at a path that begins with "spec", or NULL. */
static const cJSON *find_object(const cJSON *spec, const char *path)
{
    for (const char *dot = strchr(path, '.'); dot; dot = strchr(dot + 1, '.')) {
        CLEANUP_FREE char *key = xstrndup(dot + 1, strcspn(dot + 1, "."));
        spec = json_get(spec, key);
    }
    return cJSON_IsObject(spec) ? spec : NULL;
}

char *neoset_spec_unknown_field(const cJSON *node)
{
    for (size_t i = 0; i < ARRAY_SIZE(objects); i++) {
        const cJSON *member = NULL;
        cJSON_ArrayForEach (member, find_object(node, objects[i].path)) {
            CLEANUP_FREE char *word = xasprintf(" %s ", member->string);
            if (!cJSON_IsNull(member) && !strstr(objects[i].members, word))
                return xasprintf("%s.%.100s", objects[i].path, member->string);
        }
    }
    return NULL;
}
