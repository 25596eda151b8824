/* SPDX-License-Identifier: Apache-2.0
 *
 * What the tables share to declare columns and fill cells. */
#pragma once

#include "audit/load/values.h"

#define COLUMN(key, heading, kind, shown, at, short_at)                                                      \
    {.name = (key),                                                                                          \
     .title = (heading),                                                                                     \
     .type = (kind),                                                                                         \
     .where = (shown),                                                                                       \
     .place = (at),                                                                                          \
     .short_place = (short_at)}
#define SHOWN(key, heading, kind) COLUMN(key, heading, kind, IN_ALL, 0, 0)
#define SHORT_ONLY(heading, kind, short_at) COLUMN(heading, heading, kind, 0, 0, short_at)
#define DATA(key, kind) COLUMN(key, key, kind, IN_DATA, 0, 0)

static inline struct sheet_cell journal_cell(const struct audit_journal *journal)
{
    return cell_text(journal->meta->journal_id);
}

static inline struct sheet_cell cell_if_known(int64_t number)
{
    return number == NOT_KNOWN ? cell_null() : cell_number(number);
}
