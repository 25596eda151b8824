/* SPDX-License-Identifier: Apache-2.0
 *
 * The commands of `neosetctl resize` that print the resize script, its input and its Job. They never contact
 * a cluster. */
#pragma once

#include "ctl/resize/resize.h"

/* Prints the RESIZE_DECLARED value for the StatefulSets of -f that have claim templates, in their order. */
int ctl_resize_declared(const struct ctl_resize *run, struct error **err);
/* Prints the script. */
int ctl_resize_script(const struct ctl_resize *run, struct error **err);
/* Prints the Job and what it needs, for the StatefulSets of -f that have claim templates, as YAML documents
 * in the order in which they are to be applied. */
int ctl_resize_job(const struct ctl_resize *run, struct error **err);
