/* SPDX-License-Identifier: Apache-2.0
 *
 * `status` and `why` for a GitLabCore. Reads only. */
#pragma once

#include "ctl/status/watch.h"

/* Writes one report to what->out. */
int ctl_release_report(const struct ctl_follow *what, bool is_why, bool *ret_has_failed, struct error **err);
ctl_frame_reader ctl_release_frame;
