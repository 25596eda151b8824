/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/postmortem/sections.h"

/* A report covers one cluster: the first that has its subject. */
static int read_first_cluster(struct audit *audit, const struct postmortem_request *request,
                              struct review *ret, struct error **err)
{
    for (audit->cluster = 1; !request->operation && audit_cluster_name(audit, audit->cluster + 1);
         audit->cluster++) {
        int r = review_read(audit, request, ret, NULL);
        if (r == 0)
            return 0;
        review_done(ret);
        if (r != -ERROR_NOT_FOUND)
            break;
    }
    return review_read(audit, request, ret, err);
}

int audit_postmortem(struct audit *audit, const struct postmortem_request *request, struct buf *out,
                     struct error **err)
{
    const struct audit_filter *filter = &request->filter;
    bool has_subject = audit_filter_has_objects(filter) || filter->namespace;
    if (!request->operation && !has_subject && !request->is_for_all)
        return error_set(
            err, ERROR_USAGE,
            "postmortem needs an operation id from `neoset-audit list`, --for KIND/NAME, -n NAMESPACE or -A");
    if (request->operation && (has_subject || filter->since_us || filter->until_us))
        return error_set(err, ERROR_USAGE, "give either an operation id, or --for, -n, --since and --until");
    struct review review = {0};
    int r = 0;
    for (size_t i = 0; r == 0 && i < audit->count; i++)
        r = journal_reader_hold(audit->journals[i].reader, err);
    if (r == 0)
        r = read_first_cluster(audit, request, &review, err);
    for (size_t i = 0; i < audit->count; i++)
        journal_reader_release(audit->journals[i].reader);
    if (r == 0 && request->csv_directory)
        r = postmortem_csv(&review, request->csv_directory, err);
    if (r == 0 && request->is_csv) {
        postmortem_print_events(&review);
    } else if (r == 0 && out) {
        struct document document = {.out = out, .is_markdown = request->is_markdown};
        postmortem_summary(&document, &review);
        postmortem_pods(&document, &review);
        postmortem_tables(&document, &review);
        document_end(&document);
    }
    review_done(&review);
    audit->cluster = 0;
    if (r == 0 && out && out->overflowed)
        return error_set(err, ERROR_TOO_LARGE, "the report is too large: choose a shorter time range");
    return r;
}
