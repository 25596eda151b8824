/* SPDX-License-Identifier: Apache-2.0
 *
 * `neosetctl replace POD`: deletes a pod's PVCs, evicts the pod, and waits until neoset-controller has
 * recreated both. */
#pragma once

#include "cli/out.h"
#include "ctl/shared/server.h"

/* Errors: -ERROR_REFUSED, -ERROR_FORBIDDEN or -ERROR_INVALID only if this run wrote nothing. */
int ctl_replace(struct ctl_server *server, const struct options *options, int64_t limit_us, struct out *out,
                struct error **err);
