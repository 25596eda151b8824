/* SPDX-License-Identifier: Apache-2.0
 *
 * Stored values as text: durations, releases and changed fields. A phrase is returned by value, so
 * `phrase_count(...).text` is valid until the end of the statement. */
#pragma once

#include "audit/audit.h"
#include "audit/load/bound.h"

enum { NOT_KNOWN = -1 };

struct phrase {
    char text[64];
};

static inline const char *text_or(const char *text, const char *fallback)
{
    return text && *text ? text : fallback;
}

/* What a table of pairs has for the key, or NULL. */
#define TEXT_FOR(pairs, key) text_for((pairs), ARRAY_SIZE(pairs), (key))
const char *text_for(const char *const (*pairs)[2], size_t count, const char *key);

/* "db" for "NeoSet/db". */
static inline const char *owner_name(const char *owner)
{
    const char *slash = strchr(owner, '/');
    return slash ? slash + 1 : owner;
}

/* "exact", "at_least", "at_most" or "mixed" */
const char *bound_name(enum bound bound);
/* "4.4s", "at least 4.4s", "at most 4.4s" or "about 4.4s". */
struct phrase phrase_duration(int64_t duration_us, enum bound bound);
/* As sheet_format_time() has it. */
struct phrase phrase_instant(const struct sheet_look *look, int64_t at_us);
/* "1 outage", "2 outages" */
struct phrase phrase_count(size_t count, const char *noun);
/* "mysql:8.0 → mysql:8.1", or "" without either. The caller's. */
char *phrase_change(const char *from, const char *to);
/* One of an operation's changed fields, without its values if they equal `known`. The caller's. */
char *phrase_field(const cJSON *field, const char *known);
/* The changed fields in the detail of an edit, or NULL. The caller frees it. */
char *phrase_fields(const cJSON *detail);
/* A release in a column: "revision 3". Beside a chart, that would read as Helm's revision, so there it is
 * "revision 3 of the pod template (ledger-1.2.0)". release is a HISTORY_RELEASE. The caller frees the result,
 * which is NULL without one. */
char *phrase_release(const cJSON *release);
