/* SPDX-License-Identifier: Apache-2.0
 *
 * `status` and `why` for a StatefulSet: whether its PVCs have the sizes that it declares. It needs no CRD,
 * and only reads. */
#pragma once

#include "ctl/status/watch.h"

/* Writes one report to what->out. */
int ctl_statefulset_report(const struct ctl_follow *what, bool is_why, bool *ret_has_failed,
                           struct error **err);
ctl_frame_reader ctl_statefulset_frame;
