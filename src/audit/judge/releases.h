/* SPDX-License-Identifier: Apache-2.0
 *
 * What only the whole history of a workload says about its operations: the verdict of each release, and the
 * outages that belong to it. This is a plain table, which verdicts.c and rollouts.c fill. */
#pragma once

#include "audit/join/operation.h"
#include "audit/load/journals.h"
#include "audit/load/notes.h"

#include <uthash.h>

struct release {
    struct part_ref operation; /* its first part */
    struct release_verdict verdict;
    bool is_retry, is_first_half;      /* as in operation */
    bool may_lack_outages;             /* it lasted beyond the time that was read */
    const char *old_image, *new_image; /* of a workload that was deleted and created again */
    bool is_guess;                     /* the row is that of a trouble note, which reports leave out */
    struct assigned_outage *outages;
    UT_hash_handle hh;
};

struct releases {
    struct release *by_operation;
    struct assigned_outage *by_note;
    struct arena arena;
};

/* The row of this operation, which is added if there is none. */
struct release *releases_row(struct releases *releases, struct part_ref operation);
/* The outage belongs to its `operation`, wherever its notes are. With the id 0, it belongs to none. */
void releases_add_outage(struct releases *releases, const struct pod_outage *outage);
/* Copies those of other workloads. */
void releases_add_all(struct releases *releases, const struct releases *other);
void releases_done(struct releases *releases);

/* These give joined values their part of the table, which must outlive them. */
void releases_describe(const struct releases *releases, struct whole_operation *operation);
void releases_assign_outages(const struct releases *releases, struct notes *notes);
