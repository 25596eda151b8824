/* SPDX-License-Identifier: Apache-2.0
 *
 * Finds a field of a custom resource's spec that this version does not know. A newer CRD stores such fields,
 * and one of them may be a safeguard. No I/O. */
#pragma once

#include "base/json.h"

/* One object of a spec. The members of objects that have no such entry are not checked. */
struct kube_known_fields {
    const char *path;    /* "spec", "spec.version" */
    const char *members; /* each between spaces: " type version " */
};

/* The path of the first unknown field that is not null, or NULL. The caller frees it. */
char *kube_unknown_field(const cJSON *spec, const struct kube_known_fields *objects, size_t count);
