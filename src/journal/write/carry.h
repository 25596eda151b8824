/* SPDX-License-Identifier: Apache-2.0
 *
 * Moves open operations and waits out of a range that retention is about to remove: each is ended and begun
 * again under a new id, with ordinary entries that every release reads. A step cannot move, because its id is
 * part of its key in the cluster. */
#pragma once

#include <stdint.h>

struct journal;
struct journal_open_step;

/* The open step that keeps the oldest entry, which is its own or its operation's. NULL: no step is open. */
const struct journal_open_step *carry_oldest_step(const struct journal *journal);
/* That entry, or INT64_MAX. */
int64_t carry_lowest_fixed(const struct journal *journal);
/* Afterwards nothing up to through_seq is open. through_seq is below carry_lowest_fixed(). Does not commit.
 */
void carry_forward(struct journal *journal, int64_t through_seq);
