/* SPDX-License-Identifier: Apache-2.0
 *
 * Which cluster a journal records, and until when it was watched. Both are one JSON object that is
 * overwritten, so an idle process adds no entries. It is in `body`, under a step number that neither
 * retention nor verification reaches. */
#pragma once

#include "base/json.h"

struct journal;
struct journal_reader;

#define COVERAGE_STEP "9223372036854775807"
#define COVERAGE_QUERY "SELECT bytes FROM body WHERE step = " COVERAGE_STEP
#define COVERAGE_RUN "run"
#define COVERAGE_WATCHED "watched" /* by kind: when that run's watches last worked */
#define COVERAGE_CLUSTER                                                                                     \
    "cluster" /* by API path: UIDs of objects that identify it, the most lasting first                       \
               */
/* In a `start` entry: the object as the earlier runs left it. */
#define COVERAGE_BEFORE "coverage"

/* Stored once the entries so far are durable. On a full disk the earlier time stays. */
void journal_set_watched(struct journal *journal, const char *kind, int64_t watched_us);
void journal_set_cluster(struct journal *journal, const cJSON *cluster);
/* Also from an earlier run. NULL: unknown. */
const cJSON *journal_cluster(const struct journal *journal);

/* *ret is NULL if the journal has none. The caller frees it. */
int journal_read_coverage(struct journal_reader *reader, cJSON **ret, struct error **err);

enum cluster_match { CLUSTER_UNKNOWN, CLUSTER_SAME, CLUSTER_OTHER };
/* Of two values of COVERAGE_CLUSTER. Either may be NULL. */
enum cluster_match journal_compare_clusters(const cJSON *a, const cJSON *b);
