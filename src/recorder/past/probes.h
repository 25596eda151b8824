/* SPDX-License-Identifier: Apache-2.0
 *
 * What the Events of a failed readiness probe show. Their count is no duration, because the kubelet also
 * probes whenever it syncs a pod that is not Ready. No I/O. */
#pragma once

#include "recorder/past/evidence.h"

/* The container's series of failures, oldest first. A probe whose output varies has an Event for each
 * failure, so Events that follow each other closely are one series. The caller frees the items. */
struct past_events probes_find_series(const struct past_pod *pod, const struct past_container *container);
/* The probe had succeeded between the container's last start and the end of the series. */
bool probes_had_succeeded(const struct past_pod *pod, const struct past_container *container,
                          const struct past_event *series, int64_t now_us);
/* The pod's last transition to Ready follows the series at once, so the series had kept it unready. */
bool probes_end_in_ready(const struct past_pod *pod, const struct past_container *container,
                         const struct past_event *series);
