/* SPDX-License-Identifier: Apache-2.0
 *
 * What only the whole history of a workload says about its operations: the verdict of each release, and the
 * outages of each operation. A report that reads one operation at a time has no states, so it takes these
 * from this table. */
#pragma once

#include "audit/join/operation.h"
#include "audit/judge/kept_outages.h"
#include "audit/load/journals.h"
#include "audit/load/notes.h"

#include <uthash.h>

struct release {
    struct part_ref operation; /* its first part */
    struct release_verdict verdict;
    bool is_retry, is_first_half, is_transfer_part; /* as in operation */
    bool may_lack_outages;                          /* it lasted beyond the time that was read */
    const char *old_image, *new_image;              /* of a workload that was deleted and created again */
    bool is_guess;               /* the row is that of a trouble note, which reports leave out */
    struct kept_outage *outages; /* those of an id of 0 belong to no operation */
    size_t outage_count;
    UT_hash_handle hh;
};

struct releases {
    struct release *by_operation;
    struct outage_texts outage_texts;
    struct arena arena;
};

/* The row of this operation, which is added if there is none. */
struct release *releases_row(struct releases *releases, struct part_ref operation);
/* Copies each outage to the row of its operation. The notes must be those that were read with the members. */
void releases_take_outages(struct releases *releases, const struct notes *notes);
/* Removes the troubles that guessed_nodes.h has found to be guesses. */
void releases_drop_guesses(const struct releases *releases, struct notes *notes);
/* Copies those of other workloads. */
void releases_add_all(struct releases *releases, const struct releases *other);
void releases_done(struct releases *releases);

/* These give joined values their part of the table, which must outlive them. */
void releases_describe(const struct releases *releases, struct whole_operation *operation);
/* The notes are from notes_read() with this filter. They get the table's outages instead of their own. */
void releases_replace_outages(const struct releases *releases, const struct audit *audit,
                              const struct audit_filter *filter, struct notes *notes);
