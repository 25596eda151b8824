/* SPDX-License-Identifier: Apache-2.0
 *
 * The fields of a NeoSet's spec that this version knows. A newer CRD stores others, and one of those may be
 * what protects the pods. A test compares these lists with deploy/crd.yaml. */
#include "neoset/model/cache/spec.h"

#include "kube/known_fields.h"

static const struct kube_known_fields objects[] = {
    {"spec", " hooks minReadySeconds newVolumesMayBeSmaller ordinals persistentVolumeClaimRetentionPolicy"
             " podManagementPolicy replicas revisionHistoryLimit selector serviceName template updateStrategy"
             " volumeClaimTemplates "},
    {"spec.hooks", " afterUpdate beforeScaleDown beforeUpdate "},
    {"spec.hooks.afterUpdate",
     " afterReplacement annotations command env fromContainer labels resources template timeoutSeconds "},
    {"spec.hooks.beforeScaleDown",
     " annotations command env fromContainer labels resources template timeoutSeconds "},
    {"spec.hooks.beforeUpdate", " annotations command env fromContainer labels postponeExitCode primaryOnly "
                                "resources template timeoutSeconds "},
    {"spec.ordinals", " start "},
    {"spec.persistentVolumeClaimRetentionPolicy", " whenDeleted whenScaled "},
    {"spec.selector", " matchExpressions matchLabels "},
    {"spec.updateStrategy", " inPlaceUpdateStrategy maxUnavailable order partition pause podDisruptionBudget "
                            "primary rollingUpdate type "},
    {"spec.updateStrategy.inPlaceUpdateStrategy",
     " gracePeriodSeconds keepInitResults onChecksumChange prefetch readiness readinessGate"
     " readinessTimeoutSeconds resize "},
    {"spec.updateStrategy.primary", " count optional selector update "},
    {"spec.updateStrategy.primary.selector", " matchExpressions matchLabels "},
    {"spec.updateStrategy.rollingUpdate", " maxUnavailable partition "},
};

char *neoset_spec_unknown_field(const cJSON *node)
{
    return kube_unknown_field(node, objects, ARRAY_SIZE(objects));
}
