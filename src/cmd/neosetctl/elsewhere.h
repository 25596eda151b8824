/* SPDX-License-Identifier: Apache-2.0
 *
 * The part of `continue` for unfinished operations that are not proven to be this cluster's. It never writes
 * to a cluster. */
#pragma once

#include "cmd/neosetctl/server.h"

/* Names each through `say`, and returns their number. With `forgets`, ends those on objects of that name in
 * server->namespace as cancelled instead; -ERROR_NOT_FOUND if there is none. */
int ctl_elsewhere(struct ctl_server *server, const char *forgets,
                  void (*say)(void *context, const char *sentence), void *context, struct error **err);
