/* SPDX-License-Identifier: Apache-2.0
 *
 * Short texts that several sections use. They are returned by value: `phrase_id(...).text` is valid until the
 * end of the statement. */
#pragma once

#include "audit/postmortem/incident.h"

struct phrase {
    char text[64];
};

/* "2026-11-30 07:38:15 UTC", or with the local offset. */
struct phrase phrase_date(const struct incident *incident, int64_t at_us);
/* "07:38:15" if the whole incident is on that day, else "2026-11-30 07:38:15". */
struct phrase phrase_time(const struct incident *incident, int64_t at_us);
struct phrase phrase_duration(int64_t duration_us, enum model_bound bound);
/* A lower bound if the operation is open, and unknown if it was handed over. */
struct phrase phrase_took(const struct incident *incident, const struct model_operation *operation);
/* "" for no operation. */
struct phrase phrase_id(const struct incident *incident, struct model_part part);
/* "1 outage", "2 outages" */
struct phrase phrase_count(size_t count, const char *noun);
/* "mysql:8.0 → mysql:8.1", or "" without either. The caller's. */
char *phrase_change(const char *from, const char *to);
/* One of an operation's changed fields, without its values if they equal `known`. The caller's. */
char *phrase_field(const cJSON *field, const char *known);

static inline const char *text_or(const char *text, const char *fallback)
{
    return text && *text ? text : fallback;
}
