/* SPDX-License-Identifier: Apache-2.0
 *
 * Builds the request bodies for a NeoSet's pods and PVCs. The caller frees every result. */
#pragma once

#include "neoset/model/rules/template.h"

/* Parses a JSON object. Returns an empty one if text is not an object. */
cJSON *body_parse(const char *text);
/* "<template>-<set>-<ordinal>" */
char *body_claim_name(const struct cached_set *set, const struct claim_template *template, int ordinal);
/* "<set>-<ordinal>" */
char *body_pod_name(const struct cached_set *set, int ordinal);
/* A pod that the NeoSet controls, with only the metadata and spec of the template (compact JSON). */
cJSON *body_pod_from_template(const struct cached_set *set, const char *template_text, const char *name);
/* A pod from a revision's template (compact JSON). If name is NULL, the pod is named after its ordinal. */
cJSON *body_pod(const struct cached_set *set, const char *template_text, const char *revision, int ordinal,
                const char *name);
/* For a pod that a user sends. Where the admission plugin OwnerReferencesPermissionEnforcement is on, as on
 * OpenShift, blockOwnerDeletion takes a permission that the controller has and a namespace's admin lacks. */
void body_drop_owner_block(cJSON *pod);
/* Adds a readiness gate to a pod's spec, unless it has it. */
void body_add_gate(cJSON *spec, const char *type);
/* Adds the name and index labels to a patch, if the pod lacks one. */
void body_restore_identity(cJSON *labels, const struct cached_pod *pod);
cJSON *body_claim(const struct cached_set *set, const struct claim_template *template, int ordinal);
/* The status patch that sets the readiness gate True. update is the key of the in-place update, and witness
 * comes from completion_witness() when the kubelet first observed that update. Both may be NULL. */
cJSON *body_open_gate(const struct cached_pod *pod, const char *update, const cJSON *witness,
                      int64_t wall_us);
/* Sets the readiness gate False, which takes the pod out of service for an update to revision. */
cJSON *body_close_gate(const struct cached_pod *pod, bool is_verified, const char *revision, int64_t wall_us);
/* Sets the gate Unknown to start the handshake with an old kubelet (completion.h). The pod stays out of
 * service. */
cJSON *body_unknown_gate(const struct cached_pod *pod, int64_t wall_us);
/* A strategic merge patch that adds the ownerReference `adopt` and removes the one with the uid `release`.
 * Both may be NULL. Takes ownership of adopt. */
cJSON *body_owners(cJSON *adopt, const char *release);
/* An ownerReference to the NeoSet. controller is true for pods and revisions, and false for PVCs. */
cJSON *body_owner_set(const struct cached_set *set, bool controller);
cJSON *body_owner_pod(const struct cached_pod *pod);
/* The patch of an in-place update, without the step key. state comes from completion_baselines(). */
cJSON *body_update(const struct template_diff *diff, const char *revision,
                   const struct in_place_state *state);
/* The patch that writes the update annotation and nothing else. */
cJSON *body_announcement(const struct in_place_state *state);
/* The patch for pods/resize. It has only the values that change. */
cJSON *body_resize(const struct cached_pod *pod, const struct container_resize *resizes, size_t count);
