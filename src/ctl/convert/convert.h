/* SPDX-License-Identifier: Apache-2.0
 *
 * `convert`: a filter that turns the StatefulSets in manifests into NeoSets
 * (deploy/docs/reference/convert.md). It never contacts a cluster, and prints nothing unless every object was
 * converted. */
#pragma once

#include "base/json.h"
#include "cli/option.h"
#include "cli/out.h"

/* warn is called with a line for stderr. Errors: -ERROR_USAGE, -ERROR_INVALID, and those of files. */
int ctl_convert(const struct options *options, struct out *out, void (*warn)(void *context, const char *line),
                void *context, struct error **err);
