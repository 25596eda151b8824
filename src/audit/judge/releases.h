/* SPDX-License-Identifier: Apache-2.0
 *
 * What only the whole history of a workload says about its operations: the verdict of each release, and the
 * outages that differ from their notes. With this table, a report that reads only notes has the same outages
 * as one that reads the members' states. */
#pragma once

#include "audit/join/operation.h"
#include "audit/load/journals.h"
#include "audit/load/notes.h"

#include <uthash.h>

struct release {
    struct part_ref operation; /* its first part */
    struct release_verdict verdict;
    bool is_retry, is_first_half, is_transfer_part; /* as in operation */
    bool may_lack_outages;                          /* it lasted beyond the time that was read */
    const char *old_image, *new_image;              /* of a workload that was deleted and created again */
    bool is_guess;              /* the row is that of a trouble note, which reports leave out */
    struct pod_outage *outages; /* those of an id of 0 belong to no operation */
    size_t outage_count;
    UT_hash_handle hh;
};

struct releases {
    struct release *by_operation;
    struct overruled_outage *overruled; /* which reports leave out of their notes */
    struct arena arena;
};

/* The row of this operation, which is added if there is none. */
struct release *releases_row(struct releases *releases, struct part_ref operation);
/* Takes the outages that are corrected. The notes must be those that were read with the members. */
void releases_take_corrections(struct releases *releases, struct notes *notes);
/* Copies those of other workloads. */
void releases_add_all(struct releases *releases, const struct releases *other);
void releases_done(struct releases *releases);

/* These give joined values their part of the table, which must outlive them. */
void releases_describe(const struct releases *releases, struct whole_operation *operation);
/* notes are from notes_read() with this filter. */
void releases_correct(const struct releases *releases, const struct audit *audit,
                      const struct audit_filter *filter, struct notes *notes);
