/* SPDX-License-Identifier: Apache-2.0
 *
 * Entries, operations, steps or waits of all journals as one stream, filtered. One journal is passed through
 * as it is read; several are merged by time, never re-ordered inside a file. */
#pragma once

#include "audit/load/record.h"
#include "base/json.h"

/* filter->object with name finds an operation's own object, with all that belongs to the operation, and the
 * targets of steps and waits. filter->kind and outcome are those of the kind of record. newest_first:
 * operations only. -ERROR_USAGE for a filter that this kind of record has not. */
int records_read(struct audit *audit, enum record_kind kind, const struct audit_filter *filter,
                 bool newest_first, record_each *each, void *context, struct error **err);

/* Entries behind a seq of each journal (after_seqs[audit->count]), up to the snapshots' heads. */
int records_read_after(struct audit *audit, const int64_t *after_seqs, const struct audit_filter *filter,
                       record_each *each, void *context, struct error **err);
