/* SPDX-License-Identifier: Apache-2.0
 *
 * `skip-order`: lets the rollout of a NeoSet's template ignore updateStrategy.order. */
#pragma once

#include "cli/out.h"
#include "ctl/shared/server.h"

/* Errors: those of ctl_write(), and -ERROR_REFUSED if there is no order or no rollout. */
int ctl_skip_order(struct ctl_server *server, const char *name, struct out *out, struct error **err);
