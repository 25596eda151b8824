/* SPDX-License-Identifier: Apache-2.0
 *
 * Undoes a failed expansion (`neosetctl resize recover`). It lowers the requests of PVCs and their template
 * to a size that is still above the current capacity. A PVC that has reached the declared size is not
 * lowered. No I/O. */
#pragma once

#include "volume/decide/decide.h"

/* Amends a result of volume_decide() that refuses to shrink, or that leaves PVCs above the declared sizes.
 * The outcome becomes GROW, and each PVC to lower is added with its request as `from` and the declared size
 * as `to`. If that is impossible, *ret_refusal names every PVC that prevents it, and the caller frees it.
 * Otherwise it is NULL. With is_unattended, such PVCs keep their request instead, and so do direct
 * expansions. */
void recover_decide(const cJSON *set, const cJSON *desired, const cJSON *claims, bool is_unattended,
                    struct volume_decision *decision, char **ret_refusal);
/* The controller did not write the PVC's request, and the storage driver may still meet it. Needs the PVC's
 * managedFields. */
bool recover_is_others_request(const cJSON *claim);
/* The same, and the request is not the size of the claim template either. set: the live StatefulSet. */
bool recover_is_direct_expansion(const cJSON *set, const cJSON *claim);

struct recover_input {
    enum { RECOVER_CONVERGE, RECOVER_EXPAND, RECOVER_CONTROLLER } caller;
    const cJSON *set, *desired;
    const cJSON *claims;     /* those that may be lowered */
    const cJSON *all_claims; /* the namespace's; the controller needs none */
};
/* Corrects a mistyped size without a recovery. Each PVC whose unmet request is above `desired`, and can be
 * lowered to it, is put in front of `items` if that request counts as a typo. Returns their number. */
size_t recover_lower_unmet(const struct recover_input *input, struct volume_items *items);
/* Names the first such request, whoever made it, and the command that lowers it; or NULL. Without a
 * manifest, that is kubectl, because `resize recover` needs one. The caller frees the text. */
char *recover_unmet_text(const cJSON *set, const cJSON *desired, const cJSON *claims, bool has_manifest);
