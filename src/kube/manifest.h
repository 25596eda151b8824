/* SPDX-License-Identifier: Apache-2.0
 *
 * Builds the parts that all manifests share: apiVersion, kind, metadata and owner references. object.h reads
 * them. The caller adds the rest of the object. */
#pragma once

#include "base/json.h"
#include "kube/resource.h"

/* Adds apiVersion and kind. object must not have them yet. */
void kube_add_type(cJSON *object, enum kube_resource resource);
/* {"apiVersion", "kind", "metadata": {"name", "namespace"}}. A NULL namespace is omitted. The caller frees
 * it. */
cJSON *kube_manifest(enum kube_resource resource, const char *namespace, const char *name);
/* Adds or replaces an annotation. object must have metadata. */
void kube_set_annotation(cJSON *object, const char *key, const char *text);
/* An item for metadata.ownerReferences. is_controller sets controller and blockOwnerDeletion, so a foreground
 * deletion of the owner waits for this dependent. The caller frees it. */
cJSON *kube_owner_reference(enum kube_resource resource, const char *name, const char *uid,
                            bool is_controller);
