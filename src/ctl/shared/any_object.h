/* SPDX-License-Identifier: Apache-2.0
 *
 * Gets an object of any kind, at the preferred version of its group. */
#pragma once

#include "ctl/shared/server.h"

/* namespace is NULL for a kind without one. The errors are those of ctl_get(). */
int ctl_get_any(struct ctl_server *server, const char *group, const char *kind, const char *namespace,
                const char *name, cJSON **ret, struct error **err);
