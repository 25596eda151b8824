/* SPDX-License-Identifier: Apache-2.0
 *
 * Questions about metadata.managedFields. No I/O. The caller frees each result. */
#pragma once

#include "base/json.h"

/* A digest of our Apply entry, which changes whenever someone changes a field we own. NULL: there is none. */
char *fields_entry_digest(const cJSON *live);
/* Who holds rendered fields that we do not: "kubectl-edit changed spec.replicas". NULL: nobody. */
char *fields_describe_drift(const cJSON *desired, const cJSON *live);
/* managedFields without our fields in any Update entry. A field shared with one would stay when the chart
 * drops it. NULL: nothing is shared. */
cJSON *fields_unshare(const cJSON *live);
/* Applying desired would reset spec.replicas to its default. */
bool fields_would_reset_replicas(const cJSON *desired, const cJSON *live);
