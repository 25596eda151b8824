/* SPDX-License-Identifier: Apache-2.0
 *
 * Judging keeps all notes of a workload in memory, and needs no other workload's. So a long history is judged
 * in batches of workloads. While a batch is selected, only its notes and operations are read. */
#pragma once

#include "audit/audit.h"

/* Divides the workloads of the selected cluster, if the filter names no object, and they have too many notes
 * in its namespace and around its time range. Each later reading must be for this filter. Call batches_next()
 * until it is false, in any case. */
int batches_begin(struct audit *audit, const struct audit_filter *range, struct error **err);
/* The same for a reader of the members' states alone. Its batches have only the notes that tell the states in
 * the range, of whatever age. */
int batches_begin_states(struct audit *audit, const struct audit_filter *range, struct error **err);
/* Whether the selected journals have so many entries that a report should not read them all at once. */
bool batches_are_needed(const struct audit *audit);
/* After either beginning, for a reader that keeps as much again as the judging does. */
void batches_halve(struct audit *audit);
/* Selects each batch in turn. False after the last one or an error, which selects all workloads again. */
bool batches_next(struct audit *audit, int result);

/* A StatefulSet and a NeoSet of one name are in the same batch, because an adoption connects them. */
bool batch_has_workload(const struct audit *audit, const char *namespace, const char *name);
/* What concerns all workloads belongs to the first batch. */
bool batch_is_first(const struct audit *audit);
/* Whether only some workloads are selected. */
bool batch_is_selected(const struct audit *audit);
/* The selected batch's notes within the filter's time range, oldest first. */
int batch_read_notes(const struct audit *audit, const struct audit_journal *journal,
                     const struct journal_entry_filter *filter, journal_entry_each *each, void *context,
                     struct error **err);
