/* SPDX-License-Identifier: Apache-2.0
 *
 * Finds which of an object's owners no longer exist, with one GET after another. The garbage collector
 * deletes an object whose owners are all gone, and then its dependents. An owner that cannot be checked is
 * not reported. Never writes. */
#pragma once

#include "kube/client.h"

struct kube_owners;

/* gone is an array of the uids of the owners that no longer exist. The callback frees it. */
typedef void kube_owners_done(void *context, cJSON *gone);

/* object is borrowed for the call. done is called once, unless the check is cancelled. Returns NULL, and
 * never calls done, if the object has no namespace or no owner reference to check. */
struct kube_owners *kube_owners_ask(struct kube_client *client, const cJSON *object, int64_t timeout_us,
                                    kube_owners_done *done, void *context);
/* Clears *owners, which may be NULL. */
void kube_owners_cancel(struct kube_owners **owners);
