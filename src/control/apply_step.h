/* SPDX-License-Identifier: Apache-2.0
 *
 * Builds the step for one server-side apply. Sends nothing. */
#pragma once

#include "control/step.h"

/* Everything is borrowed. */
struct apply_step {
    enum kube_resource resource;
    const cJSON *object; /* the manifest, with metadata.namespace if the kind is namespaced */
    const cJSON *live;   /* the server's object, or only its metadata, with managedFields; NULL: not found */
    const char *field_manager;
    bool is_forced;
    const char *reason; /* for the history */
    const char *operation_kind;
    struct kube_ref operation_object;
};

/* The step is guarded by the uid and resourceVersion of `live`. If the object has changed since, the outcome
 * is `absent` or `overtaken` and carries the current object. A Secret gets a random fingerprint from env. */
struct step_request *apply_step_make(struct env *env, const struct apply_step *apply);

/* The managedFields entry that field_manager's applies maintain on object, or NULL. */
const cJSON *apply_step_entry(const cJSON *object, const char *field_manager);
/* The time in that entry, or "" if there is none. */
const char *apply_step_time(const cJSON *object, const char *field_manager);
