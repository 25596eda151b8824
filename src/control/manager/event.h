/* SPDX-License-Identifier: Apache-2.0
 *
 * Records Kubernetes Events, best effort. A repeated Event raises the count of the first, at most once in 10
 * s. The queue is bounded, and a failed write is dropped. No decision reads an Event. */
#pragma once

#include "control/gateway/unjournaled.h"

struct event_recorder;

struct event_recorder *event_recorder_make(struct env *env, struct unjournaled *unjournaled,
                                           const char *component, const char *instance);
/* Call after unjournaled_free(), so that no request is in flight. */
void event_recorder_free(struct event_recorder *recorder);

struct event_subject {
    enum kube_resource resource;
    const char *namespace;
    const char *name;
    const char *uid; /* or NULL */
};
/* Everything is borrowed. reason is one CamelCase word. note is a sentence, and is truncated to 1,000
 * bytes. */
void event_record(struct event_recorder *recorder, const struct event_subject *subject, bool warning,
                  const char *reason, const char *note);
/* A Normal Event about one generation of the object. Its name is derived from both, so the API server rejects
 * a second copy, also after a restart or from another replica. */
void event_record_once(struct event_recorder *recorder, const struct event_subject *subject,
                       int64_t generation, const char *reason, const char *note);
