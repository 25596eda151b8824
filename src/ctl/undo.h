/* SPDX-License-Identifier: Apache-2.0
 *
 * `neosetctl undo`. ctl/shared/undo_rules.h chooses the revision. */
#pragma once

#include "cli/out.h"
#include "ctl/shared/server.h"

int ctl_roll_back(struct ctl_server *server, const char *name, const struct options *options, struct out *out,
                  struct error **err);
