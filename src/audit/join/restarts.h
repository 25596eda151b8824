/* SPDX-License-Identifier: Apache-2.0
 *
 * Processes that ended: the changes of leader, and the operations that a crash interrupted. */
#pragma once

#include "audit/join/faults.h"
#include "audit/join/gaps.h"
#include "audit/join/operation.h"
#include "audit/load/values.h"

/* A change of leader. A restart is one too. */
struct restart {
    int64_t last_entry_us; /* of the previous leader */
    int64_t since_us;      /* that, or its last renewal of the Lease */
    int64_t until_us;      /* the next leader took over */
    const char *previous, *next;
    enum term_end { TERM_DIED, TERM_STOPPED, TERM_LOST_LEASE } how; /* of the previous term */
    enum bound bound;    /* an idle controller writes nothing, so only a clean stop is exact */
    bool is_uncertain;   /* the journal is a backup, which may be older than the end of the term */
    bool is_of_recorder; /* only the record was interrupted */
    bool skips_leader;   /* a controller whose journal was not read led in between */
};

struct restarts {
    struct restart *items; /* oldest first */
    size_t count;
    struct gap *lost; /* the ends of terms that their journals lack */
    size_t lost_count;
    struct crash *crashes;
    size_t crash_count;
    struct arena arena;
};

/* The changes of leader in the filter's time range, and the crashes from its start on. Call restarts_done()
 * in any case. */
int restarts_read(const struct audit *audit, const struct audit_filter *range, struct restarts *ret,
                  struct error **err);
/* A fault for each process that died while it worked on the operation. That alone is no trouble, because the
 * operation resumes. The caller frees the items. */
struct faults restarts_find_interruptions(const struct restarts *restarts,
                                          const struct whole_operation *operation);
/* When the entry was written by the API server's clock, if its run began with a wrong one. Otherwise its
 * at_us. */
int64_t restarts_true_time_us(const struct audit_journal *journal, const struct journal_entry *entry);
void restarts_done(struct restarts *restarts);

/* For the term with this `epoch` entry, whose predecessor is in no journal. Returns 1 if that was another
 * controller, and 0 if runs of the same journal took the Lease and died before they could record it. */
int restarts_follows_other(const struct audit_journal *journal, int64_t seq, int64_t epoch,
                           struct error **err);
