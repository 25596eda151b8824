/* SPDX-License-Identifier: Apache-2.0 */
#include "journal/coverage.h"

#include "journal/read/internal.h"

static void visit_coverage(void *context, sqlite3_stmt *statement)
{
    *(cJSON **)context = row_parse_detail((const char *)sqlite3_column_text(statement, 0));
}

int journal_read_coverage(struct journal_reader *reader, cJSON **ret, struct error **err)
{
    *ret = NULL;
    return query_run_sql(reader, COVERAGE_QUERY, visit_coverage, (void *)ret, err);
}

/* A Namespace can be recreated, so one equal UID outweighs another that differs. */
enum cluster_match journal_compare_clusters(const cJSON *a, const cJSON *b)
{
    enum cluster_match match = CLUSTER_UNKNOWN;
    JSON_EACH (uid, a) {
        const char *other = uid->string ? json_str(b, uid->string) : NULL;
        if (other && match != CLUSTER_SAME)
            match = str_equal(other, uid->valuestring) ? CLUSTER_SAME : CLUSTER_OTHER;
    }
    return match;
}
