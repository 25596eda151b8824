/* SPDX-License-Identifier: Apache-2.0
 *
 * Finds the parts of operations that several leaders worked on. Each object is examined once, on first use.
 */
#pragma once

#include "audit/join/operation.h"
#include "audit/load/journals.h"
#include "audit/load/notes.h"

struct join_part {
    const struct audit_journal *journal;
    struct journal_operation_record *record;
};

static inline struct part_ref join_part_ref(const struct join_part *part)
{
    return (struct part_ref){part->journal, part->record->id};
}

/* An operation's parts, oldest first. neosetctl's record of an edit follows the controller's. */
struct join {
    struct join_part *parts;
    size_t count;
    /* The template changed while there was no leader, so no journal has the end of the former rollout. */
    const struct join *replaces, *replaced_by;
    struct observed_operation observed; /* such an operation has a join even with one part */
    unsigned visited_by;                /* the last search that passed it */
    struct join *next;
};

/* When a new leader replaced this rollout, or 0. */
int64_t join_replaced_us(const struct join *join);
/* The operation that an outage or a failover counts towards, if it was noted in this part of the join. Its id
 * can be 0. */
struct part_ref join_cause_of(const struct join *join, struct part_ref noted_in, int64_t down_us,
                              bool predates);

/* Initialize as {.audit = audit}. */
struct joins {
    struct audit *audit;
    struct joined_object *objects;
    struct known_part *known; /* every part of a join, and each other part that was looked up */
    bool is_prepared;
    bool is_complete; /* all objects were examined */
    int lookups;
    unsigned searches;   /* so far; one must end before the next begins */
    struct error *error; /* the first of joins_first_part() */
};

/* Uses the id, object, namespace and name of `part`. *ret is NULL if the part stands alone. */
int joins_find(struct joins *joins, const struct audit_journal *journal,
               const struct journal_operation_record *part, struct join **ret, struct error **err);
/* The first part of the operation that has this part. After a failure, its id is 0 and joins->error is set.
 */
struct part_ref joins_first_part(struct joins *joins, struct part_ref part);
/* When the operation's next part or its replacement began, or 0. */
int64_t joins_taken_over_us(struct joins *joins, struct part_ref part);
/* Leaves joins as if it was just initialized. */
void joins_done(struct joins *joins);
