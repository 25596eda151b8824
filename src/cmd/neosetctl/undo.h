/* SPDX-License-Identifier: Apache-2.0
 *
 * `neosetctl undo`. neoset/client/undo.h chooses the revision. */
#pragma once

#include "cli/out.h"
#include "cmd/neosetctl/server.h"

int ctl_roll_back(struct ctl_server *server, const char *name, const struct options *options, struct out *out,
                  struct error **err);
