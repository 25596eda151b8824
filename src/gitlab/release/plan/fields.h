/* SPDX-License-Identifier: Apache-2.0
 *
 * Questions about metadata.managedFields. No I/O. The caller frees each result. */
#pragma once

#include "base/json.h"

/* metadata.managedFields, borrowed. */
const cJSON *fields_entries(const cJSON *live);
/* The field set of our last apply, or NULL. */
const cJSON *fields_ours(const cJSON *live);
/* The key in an element such as k:{"port":22}, or NULL for another element. The caller frees it. */
cJSON *fields_parse_key(const char *element);
/* The entry's manager, borrowed; for a kept entry, the manager that it was taken from. "" without one. */
const char *fields_author(const cJSON *entry);
/* The entry is that of kubectl or Helm, or a kept one, and not of a subresource. */
bool fields_are_manual(const cJSON *entry);
/* The entry is of any other tool, but not of Kubernetes itself or of this controller. */
bool fields_are_foreign(const cJSON *entry);
/* Follows one FieldsV1 element ("f:name" or "k:{...}") into a manifest. NULL: the manifest lacks it. */
const cJSON *fields_follow(const cJSON *desired, const char *element);
/* Adds a set of fields to the Apply entry of a manager in a managedFields array. A missing entry is modelled
 * on `like`. */
void fields_give(cJSON *entries, const char *manager, const cJSON *set, const cJSON *like);
/* Removes the entries that hold no field. */
void fields_drop_empty(cJSON *entries);

/* A digest of our Apply entry, which changes whenever someone changes a field we own. NULL: there is none. */
char *fields_entry_digest(const cJSON *live);
/* A digest of the order of the list entries that we own, which managedFields does not record. live must be
 * the whole object. */
char *fields_order_digest(const cJSON *live);
/* Gives the lists in desired's spec the order that their entries have in live. */
void fields_keep_order(cJSON *desired, const cJSON *live);
/* Who holds rendered fields that we do not: "kubectl-edit changed spec.replicas". NULL: nobody. */
char *fields_describe_drift(const cJSON *desired, const cJSON *live);
/* The same without the fields: "kubectl-edit". */
char *fields_drift_managers(const cJSON *desired, const cJSON *live);
/* managedFields without our fields in any manual or Update entry. A field shared with one would stay when the
 * chart drops it. NULL: nothing is shared. */
cJSON *fields_unshare(const cJSON *live);
bool fields_own_replicas(const cJSON *entry);
/* The workload names a ServiceAccount, and no manager owns that field. */
bool fields_have_unowned_service_account(const cJSON *live);
/* If applying desired removes serviceAccountName, also empties the deprecated serviceAccount in it. The API
 * server would otherwise copy the old name back from there. */
void fields_clear_service_account(cJSON *desired, const cJSON *live);
/* Applying desired would reset spec.replicas to its default. */
bool fields_would_reset_replicas(const cJSON *desired, const cJSON *live);
