/* SPDX-License-Identifier: Apache-2.0
 *
 * Outages in a compact form, for the table of releases.h. That table has every outage of a history, long
 * after the notes that they were judged from are freed. The outages of one pod mostly have the same texts, so
 * those are kept once. */
#pragma once

#include "audit/load/notes.h"

/* Owns the texts of kept outages. Initialize as {0}. */
struct outage_texts {
    struct outage_subject *subjects;
    struct arena arena;
};

/* The members are those of struct pod_outage. */
struct kept_outage {
    const struct outage_subject *subject; /* its journal and all its texts */
    int64_t down_us, up_us, served_us, seq, noted_us;
    int exit_code, ready_down, ready_up, replicas;
    uint8_t bound;
    bool is_past : 1, is_open : 1, is_update : 1, is_flapping : 1, is_removed : 1, has_members : 1;
    bool lacks_note : 1, tracks_primary : 1, predates : 1, was_replaced : 1, is_uncounted : 1;
};

/* It keeps all but the operation, which the table knows. */
struct kept_outage outage_keep(struct outage_texts *texts, const struct pod_outage *outage);
/* The result's texts last as long as the outage_texts. */
struct pod_outage outage_restore(const struct kept_outage *kept, struct part_ref operation);
void outage_texts_done(struct outage_texts *texts);
