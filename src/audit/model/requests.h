/* SPDX-License-Identifier: Apache-2.0
 *
 * The controller knows only the field manager of an edit. If that was neosetctl, the user is in neosetctl's
 * journal. */
#pragma once

#include "audit/model/model.h"

#define REQUEST_FIELD_MANAGER "neosetctl"

/* Finds neosetctl's operation that made the edit behind a controller's operation. detail is that of the
 * latter's begin entry. Without one, ret->id is 0. The caller frees *ret_user, which is NULL if unknown. */
int request_find(const struct audit *audit, const struct journal_operation_record *operation,
                 const cJSON *detail, struct model_part *ret, char **ret_user, struct error **err);
