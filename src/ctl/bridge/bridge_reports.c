/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/bridge/bridge_reports.h"

#include "audit/load/record.h"
#include "audit/render/postmortem/postmortem.h"
#include "ctl/shared/journals.h"
#include "journal/coverage.h"
#include "journal/history.h"
#include "kube/object.h"

static int open_journals(const struct options *options, struct audit *audit, struct error **err)
{
    int count = option_count(options, "journal");
    CLEANUP_FREE const char **paths = xcalloc((size_t)count, sizeof *paths);
    for (int i = 0; i < count; i++)
        paths[i] = option_text_at(options, "journal", i);
    return audit_open(audit, paths, (size_t)count, err) < 0 ? -ERROR_FAILED : 0;
}

static enum cluster_match match_cluster(const struct audit_journal *journal, const cJSON *cluster)
{
    return journal_compare_clusters(json_get(journal->coverage, COVERAGE_CLUSTER), cluster);
}

static int refuse_other_clusters(const struct audit *audit, const cJSON *cluster, struct error **err)
{
    EACH (journal, audit->journals, audit->count)
        if (match_cluster(journal, cluster) == CLUSTER_OTHER)
            return error_set(
                err, ERROR_REFUSED,
                "journal %s is of another cluster: pass this cluster's with --journal, or choose "
                "that cluster with --context",
                journal->meta->path);
    return 0;
}

/* An object that the user may not get proves nothing. */
static void add_uids(struct ctl_server *server, const struct audit_journal *journal, cJSON *cluster)
{
    JSON_EACH (recorded, json_get(journal->coverage, COVERAGE_CLUSTER)) {
        const char *path = recorded->string;
        CLEANUP_JSON cJSON *object = NULL;
        if (!path || !str_starts_with(path, "/api/v1/namespaces/") || json_get(cluster, path))
            continue;
        if (ctl_get(server, path, "the journal's cluster", &object, NULL) == 0 && kube_object_uid(object))
            json_add_str(cluster, path, kube_object_uid(object));
    }
}

int bridge_reports_check(struct ctl_server *server, const struct options *options, cJSON **ret_cluster,
                         struct error **err)
{
    struct audit audit = {0};
    CLEANUP_JSON cJSON *cluster = json_new_object();
    int r = option_is_given(options, "journal") ? open_journals(options, &audit, err) : 0;
    if (r == 0) {
        EACH (journal, audit.journals, audit.count)
            add_uids(server, journal, cluster);
        r = refuse_other_clusters(&audit, cluster, err);
    }
    audit_close(&audit);
    if (r == 0)
        *ret_cluster = STEAL(cluster);
    return r;
}

/* --- a journal whose cluster is not known --- */

struct search {
    const char *uid;
    bool has_object, has_namesake;
};

static bool take_begin(void *context, const struct journal_entry *begin)
{
    struct search *search = context;
    CLEANUP_JSON cJSON *detail = record_detail(begin);
    const char *identity = json_str(detail, HISTORY_IDENTITY);
    if (identity && str_starts_with(identity, search->uid))
        search->has_object = true;
    else if (identity)
        search->has_namesake = true;
    return !search->has_object;
}

/* A controller for one namespace may not read what names its cluster. Then the object's UID decides. */
static int refuse_namesake(const struct audit *audit, const cJSON *cluster,
                           const struct bridge_subject *subject, struct error **err)
{
    struct search search = {.uid = subject->uid};
    const struct journal_entry_filter begins = {.kinds = JOURNAL_KIND_BIT(JOURNAL_BEGIN),
                                                .object = subject->kind,
                                                .namespace = subject->namespace,
                                                .name = subject->name,
                                                .newest_first = true};
    EACH (journal, audit->journals, audit->count) {
        if (match_cluster(journal, cluster) == CLUSTER_SAME)
            return 0;
        int r = journal_read_entries(journal->reader, &begins, take_begin, &search, err);
        if (r < 0)
            return r;
        if (search.has_object)
            return 0;
    }
    if (!search.has_namesake)
        return 0;
    return error_set(err, ERROR_REFUSED,
                     "The journal has only another %s of this name: it is of another cluster, or from before "
                     "this one was created. Read it with `neoset-audit postmortem`.",
                     subject->kind);
}

/* --- the report --- */

/* They name the user behind a request in Bridge. The report takes only what is proven to be of its cluster.
 * This process may be writing one of them for an upgrade. It keeps its locks on that file, because a reader
 * opens it only through SQLite. */
static void add_own_journals(struct audit *audit)
{
    for (int number = 1; number <= JOURNALS_MAX; number++) {
        CLEANUP_FREE char *path = state_path_neosetctl(number);
        if (path)
            (void)audit_add_own_journal(audit, path, NULL);
    }
}

int bridge_reports_write(const struct options *options, const cJSON *cluster, int64_t now_us,
                         const struct bridge_subject *subject, struct buf *html, struct error **err)
{
    struct audit audit = {.now_us = now_us};
    struct postmortem_request request = {
        .filter = {.object = subject->kind,
                   .namespace = subject->namespace,
                   .name = subject->name,
                   .since_us = subject->age_us ? MAX(now_us - subject->age_us, 0) : 0},
        .download = subject->download};
    int r = open_journals(options, &audit, err);
    if (r == 0)
        r = refuse_other_clusters(&audit, cluster, err);
    if (r == 0)
        r = refuse_namesake(&audit, cluster, subject, err);
    if (r == 0) {
        add_own_journals(&audit);
        r = audit_postmortem(&audit, &request, html, err);
    }
    audit_close(&audit);
    return r;
}
