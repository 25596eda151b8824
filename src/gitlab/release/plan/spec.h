/* SPDX-License-Identifier: Apache-2.0
 *
 * Questions about a GitLabCore's spec. spec.suspend moves metadata.generation, but is no change of the
 * release. No I/O. */
#pragma once

#include "base/json.h"

bool spec_is_suspended(const cJSON *core);
/* Whether spec.version has a type other than Static, so that the controller selects the version. */
bool spec_is_unattended(const cJSON *core);
/* The path of a field that this version does not know, or NULL. The caller frees it. */
char *spec_unknown_field(const cJSON *core);
/* The generation at which anything but spec.suspend last changed. */
int64_t spec_generation(const cJSON *core);
/* The status.specChange that spec_generation() reads. The caller frees it. */
cJSON *spec_change(const cJSON *core);
