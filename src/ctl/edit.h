/* SPDX-License-Identifier: Apache-2.0
 *
 * `restart` and `set image`: the edits of a pod template that kubectl refuses for custom resources. Errors
 * are those of ctl_write(). */
#pragma once

#include "cli/out.h"
#include "ctl/shared/server.h"

#define EDIT_RESTARTED_AT "kubectl.kubernetes.io/restartedAt"

int ctl_restart(struct ctl_server *server, const char *name, const struct options *options, struct out *out,
                struct error **err);
/* The arguments after the first are CONTAINER=IMAGE. */
int ctl_set_image(struct ctl_server *server, const char *name, const struct options *options, struct out *out,
                  struct error **err);
