/* SPDX-License-Identifier: Apache-2.0
 *
 * The rules of `neosetctl replace`: when a pod's PVCs may be deleted, and which PVCs differ from their
 * template. No I/O and no clock. Every `char *` is a sentence or phrase that the caller frees. */
#pragma once

#include "neoset/client/standing.h"
#include "neoset/client/view.h"

/* What was read from the API server. All of it is borrowed. */
struct replacement {
    const struct set_view *set;
    const cJSON *object;  /* the NeoSet */
    const cJSON *pods;    /* at least its pods, and every other that mounts one of its PVCs */
    const cJSON *claims;  /* at least those that are named after it */
    const char *name;     /* of the pod, which may be missing */
    const cJSON *node;    /* the pod's Node; NULL if it has none, or the user may not get it */
    const cJSON *budgets; /* every PodDisruptionBudget of the namespace; NULL if the user may not list them */
    const struct standings *standings;
    bool others_have_data; /* the user has confirmed that the primary and a majority hold this pod's data */
    int64_t now_us;
};

/* "<template>-<pod>" */
char *replacement_claim_name(const cJSON *template, const char *pod);
/* Why neither a PVC may be deleted nor the pod evicted now, with the remedy. NULL if they may. */
char *replacement_refusal(const struct replacement *replacement);
/* Why the pod is not available, such as "is not Ready"; static. NULL if it is. */
const char *replacement_unavailable(const struct replacement *replacement);
/* The pod's PodDisruptionBudget forbids its eviction, although it counts the pod as down already: for our
 * entry, or because several members are broken. Deleting the pod then takes nothing from that budget. */
bool replacement_counts_as_down(const struct replacement *replacement);

/* Compares two quantities. A missing or invalid one counts as 0. */
int replacement_compare_sizes(const cJSON *a, const cJSON *b);
/* Gives each claim template of a NeoSet its inherited_size(), which is what a new PVC gets. True if only
 * those templates requested less than their accepted size. */
bool replacement_inherit_sizes(cJSON *object);
/* "class slow, 4Gi", for a PVC or a claim template. */
char *replacement_describe_claim(const cJSON *claim);
/* The PVC has another StorageClass or storage request. A template without a class accepts any. */
bool replacement_claim_differs(const cJSON *claim, const cJSON *template);
/* The old PVC's VolumeAttributesClass if the new PVC has another or none; otherwise NULL. Borrowed. */
const char *replacement_lost_attributes(const cJSON *old, const cJSON *claim);
/* Whether a rerun replaces the new PVC of an interrupted replacement. earlier is replacement_describe_claim()
 * of the template when that began, or NULL if it is unknown. */
bool replacement_is_due(const struct set_view *set, const cJSON *claim, const cJSON *template,
                        const char *earlier);
/* The PVCs of the desired pods that differ, as an array of {name, pod, has, template}. The caller frees it.
 */
cJSON *replacement_differences(const struct set_view *set, const cJSON *object, const cJSON *claims);
