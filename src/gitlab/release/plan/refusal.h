/* SPDX-License-Identifier: Apache-2.0
 *
 * Why the API server finds an object invalid. Its own message can quote a secret, and is never kept. No I/O.
 */
#pragma once

#include "kube/object.h"
#include "kube/response.h"

/* [{field, reason, immutable}] of a 422. NULL: it names no field. The caller frees it. */
cJSON *refusal_causes(const struct kube_answer *answer);
/* The cause and the remedy. The caller frees it. */
char *refusal_describe(const struct kube_ref *ref, const cJSON *causes);
/* Whether that remedy is to delete the object. */
bool refusal_asks_for_deletion(const struct kube_ref *ref, const cJSON *causes);
/* Like refusal_describe() if an edit of the live object, and not the values, explains an immutable field;
 * otherwise NULL. drift: what happened to the object, or NULL. */
char *refusal_describe_edit(const struct kube_ref *ref, const cJSON *causes, const char *drift,
                            bool is_same_manifest);

/* Every cause is a node port or cluster IP of a Service. */
bool refusal_is_about_addresses(const cJSON *causes);
/* The Service `holder` has a node port or cluster IP that `service` asks for. */
bool refusal_holds_address(const cJSON *holder, const cJSON *service);
/* Leaves the choice of those to the server. */
void refusal_remove_addresses(cJSON *service);
