/* SPDX-License-Identifier: Apache-2.0
 *
 * `continue`: lists unfinished operations, each with its state, the commands that resume or undo it, and what
 * those do next. It reads the user's own journal and the cluster, so it also finds operations that other
 * users started. Writes nothing: resize/continue.h finishes the resizes beforehand. */
#pragma once

#include "cli/sheet.h"
#include "cmd/neosetctl/server.h"

/* *ret_count is the number of operations listed. Pass has_resizes as false to list only adoptions after
 * finishing the resizes: any resize found then was started since, and is still running. */
int ctl_continue(struct ctl_server *server, struct out *out, const struct sheet_look *look, bool has_resizes,
                 int64_t *ret_count, struct error **err);
