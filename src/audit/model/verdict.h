/* SPDX-License-Identifier: Apache-2.0
 *
 * Whether a time was planned or bad, as far as its own record shows. Where members were recorded,
 * incidents/signs.c judges a pod's outage instead. */
#pragma once

#include "audit/model/event.h"

/* An update, a replacement, a deletion or a drain that takes longer is bad. */
#define PLANNED_OUTAGE_MAX_US (300 * US_PER_S)

enum verdict {
    VERDICT_PLANNED,
    VERDICT_DISRUPTED, /* by another client, as in a drain, or unobserved: a warning, but no incident */
    VERDICT_BAD,
};

/* Both take an outage, a change of primary or an overlap. */
enum verdict verdict_of(const struct model_outage *outage);
enum event_severity verdict_severity_of(const struct model_outage *outage);
