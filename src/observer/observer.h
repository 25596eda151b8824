/* SPDX-License-Identifier: Apache-2.0
 *
 * Journals what workloads and their members were, without judging it. Its owner runs the watches and passes
 * their objects on, also on a standby. It requests only Events and, if asked to, logs. */
#pragma once

#include "control/manager/manager.h"
#include "observer/warnings.h"

struct observer;

/* One for each set of watches, before the reconciler that runs them. The manager frees it. */
struct observer *observer_add(struct manager *manager);
/* The Events of one of this workload's pods were asked for, name a missing object, or may not be listed. */
typedef void observer_warned(void *context, const struct kube_ref *workload);
/* Observes this kind of workload, and reads what earlier runs noted about it. Call it before any watch
 * starts. warned may be NULL. */
void observer_follow(struct observer *observer, enum kube_resource kind, observer_warned *warned,
                     void *context);

/* These mirror kube_watch_callbacks, for pods, PVCs and the followed kinds, and ignore other resources.
 * Nothing is noted until all are listed. Do not pass an object after a newer version of it. */
void observer_list_begin(struct observer *observer, enum kube_resource resource);
void observer_list_end(struct observer *observer, enum kube_resource resource);
void observer_take(struct observer *observer, enum kube_resource resource, const cJSON *object);
void observer_drop(struct observer *observer, enum kube_resource resource, const cJSON *last_state);

/* The last list of a pod's Warning Events. Never NULL; valid until the event loop runs again.
 * After this call, the pod's next list does not queue behind those that only the history needs. */
const struct pod_warnings *observer_warnings(struct observer *observer, const char *namespace,
                                             const char *name, const char *uid);

/* The time for a change of a pod that has no timestamp: ours, or the API server's if ours is ahead of it.
 * Such a change would otherwise follow the pod's next timestamp, and the pod would seem down until then. */
int64_t observer_now_us(struct manager *manager);
