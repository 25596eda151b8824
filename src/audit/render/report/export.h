/* SPDX-License-Identifier: Apache-2.0
 *
 * The exports that are made from the notes. Those of events and hooks select by a point in time, so that
 * periodic exports count nothing twice. */
#pragma once

#include "audit/judge/incidents.h"
#include "audit/render/report/rows.h"
#include "audit/tell/event.h"

extern const struct audit_sheet audit_event_sheet;
extern const struct audit_sheet audit_hook_sheet;
extern const struct audit_sheet audit_incident_sheet;

void audit_row_of_incident(const struct incidents *incidents, const struct incident *incident,
                           struct audit_row *row);
void audit_row_of_event(const struct audit *audit, const struct event *event, struct audit_row *row);

int audit_export_events(struct audit *audit, const struct audit_filter *filter, struct error **err);
int audit_export_hooks(struct audit *audit, const struct audit_filter *filter, struct error **err);
int audit_export_incidents(struct audit *audit, const struct audit_filter *filter, struct error **err);
int audit_export_phases(struct audit *audit, const struct audit_filter *filter, struct error **err);
int audit_export_components(struct audit *audit, const struct audit_filter *filter, struct error **err);
int audit_export_members(struct audit *audit, const struct audit_filter *filter, struct error **err);

struct wanted_sheets {
    const struct audit_sheet **items;
    size_t count;
};

/* Judges each batch of a long history once, and makes the rows of all wanted exports from it.
 * The filter must have no object and no limit. While audit->prepared
 * points to the result, each export with this filter takes its rows from there, once. Call prepared_done() in
 * any case. */
int exports_prepare(struct audit *audit, const struct audit_filter *filter, struct wanted_sheets wanted,
                    struct prepared *ret, struct error **err);
void prepared_done(struct prepared *prepared);
