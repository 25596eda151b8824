/* SPDX-License-Identifier: Apache-2.0
 *
 * What neoset-audit tells a user about a day. */
#pragma once

#include "day.h"

struct reports {
    cJSON *incidents, *outages, *members, *operations, *phases; /* the rows of these exports */
    cJSON *downtime; /* the figures and the bound in downtime.csv; NULL without a row */
    char *page;      /* the postmortem, in Markdown */
    /* The same without the estimates of a reconstruction, which the page omits; NULL if the day has none. */
    struct reports *recorded;
    const struct reports *unpruned; /* of the same day with all its entries, or NULL */
};

/* Writes the postmortem and its CSV files next to the day's journals. */
struct reports reports_read(const struct day *day);
/* The rows of `export outages` for this range. The caller frees them. */
cJSON *reports_read_outages(const struct day *day, struct period range);
void reports_done(struct reports *reports);

/* Empty columns are 0 seconds, and the end of the day. */
double row_seconds(const cJSON *row, const char *column);
struct period row_period(const struct day *day, const cJSON *row, const char *since, const char *until);
bool row_is_exact(const cJSON *row);
