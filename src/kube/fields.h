/* SPDX-License-Identifier: Apache-2.0
 *
 * Sets of fields in the fieldsV1 form of metadata.managedFields. An empty object is a field, and "." says
 * that a field with children is in the set itself. No I/O. */
#pragma once

#include "base/json.h"

/* The entry of a managedFields array, not of a subresource; or NULL. operation is "Apply" or "Update". */
cJSON *kube_fields_entry(const cJSON *entries, const char *manager, const char *operation);
void kube_fields_add(cJSON *set, const cJSON *other);
/* Returns whether anything was removed. */
bool kube_fields_remove(cJSON *set, const cJSON *other);
/* The part of set that other covers, or NULL; the caller frees it. They may come from different schemas: a
 * field that is atomic in either counts as a whole. */
cJSON *kube_fields_covered(const cJSON *set, const cJSON *other);
/* The part of an object's value that the set owns. The caller frees it. */
cJSON *kube_fields_extract(const cJSON *value, const cJSON *set);
