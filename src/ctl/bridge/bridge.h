/* SPDX-License-Identifier: Apache-2.0
 *
 * `neosetctl bridge`: serves the page until a stop signal, and writes the upgrades that it requests. */
#pragma once

#include "cli/out.h"
#include "ctl/shared/server.h"

int ctl_bridge(struct ctl_server *server, const struct options *options, struct out *out, struct error **err);
