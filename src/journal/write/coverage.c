/* SPDX-License-Identifier: Apache-2.0 */
#include "journal/write/internal.h"

static void store_later(struct journal *journal)
{
    json_set_item(journal->coverage, COVERAGE_RUN, json_new_int64(journal->run));
    journal->coverage_seq = journal->last_seq;
    committer_pump(journal);
}

void journal_set_watched(struct journal *journal, const char *kind, int64_t watched_us)
{
    json_set_item(json_get(journal->coverage, COVERAGE_WATCHED), kind, json_new_int64(watched_us));
    store_later(journal);
}

void journal_set_cluster(struct journal *journal, const cJSON *cluster)
{
    json_set_item(journal->coverage, COVERAGE_CLUSTER, json_copy(cluster));
    store_later(journal);
}

const cJSON *journal_cluster(const struct journal *journal)
{
    return json_get(journal->coverage, COVERAGE_CLUSTER);
}
