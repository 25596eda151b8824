/* SPDX-License-Identifier: Apache-2.0
 *
 * Prints a long `list` page by page, so that its first rows appear before all of the history is judged.
 *
 * Example: `list | head` judges only the newest 100 operations, prints them, and stops when the pipe
 * closes. */
#include "audit/render/report/pages.h"

#include "audit/judge/judge.h"
#include "audit/judge/operations.h"

/* A verdict depends on what followed, so each page is judged together with the newer ones. More pages would
 * repeat too much of that. The second is small, because `head` often exits only while that is judged.
 * 0 is the end of the list. */
static const int64_t page_ends[] = {100, 200, 1000, 0};

/* A search can match a few rows anywhere. The short format leaves out columns by the values of all rows. */
bool pages_apply(const struct audit *audit, const struct audit_filter *filter)
{
    bool is_search =
        filter->kind || filter->actor || filter->outcome || filter->is_troubled || filter->reason;
    return !is_search && !filter->limit && !filter->ids_only && audit->look.format != SHEET_SHORT;
}

struct paging {
    operation_each *print;
    void *context;
    int64_t rows, page_end;
    struct part_ref last; /* that was printed */
    bool is_skipping;     /* to that one. A count would not do, because the journal can have grown */
};

static bool take_operation(void *context, struct whole_operation *operation)
{
    struct paging *paging = context;
    if (paging->is_skipping) {
        paging->is_skipping = !operation_has_part(operation, paging->last);
        return true;
    }
    paging->last = operation->parts[0];
    return paging->print(paging->context, operation) && ++paging->rows != paging->page_end;
}

static int print_page(struct audit *audit, const struct audit_filter *filter, const struct releases *releases,
                      struct paging *paging, struct error **err)
{
    paging->is_skipping = paging->rows > 0;
    int r = operations_each_event(audit, releases, filter, take_operation, paging, err);
    if (r == 0 && paging->is_skipping)
        return error_set(err, ERROR_FAILED,
                         "retention removed operations while they were listed: run the command again");
    return r;
}

/* Judging all of it takes a few hundredths of a second, and each page would judge most of it again. */
static bool is_history_short(const struct audit *audit)
{
    enum { SHORT_ENTRIES = 10000 };
    int64_t entries = 0;
    EACH (journal, audit->journals, audit->count)
        entries += audit_entry_count(journal);
    return entries <= SHORT_ENTRIES;
}

int pages_print(struct audit *audit, const struct audit_filter *filter, struct sheet *sheet,
                operation_each *print, void *context, struct error **err)
{
    struct paging paging = {.print = print, .context = context};
    struct releases releases = {0};
    bool is_short = is_history_short(audit);
    int r = 0;
    for (size_t i = 0; r == 0 && i < ARRAY_SIZE(page_ends); i++) {
        /* The first page sets a table's widths, so a short history has that one too. */
        paging.page_end = is_short && i > 0 ? 0 : page_ends[i];
        if (i == 0 || !is_short) {
            struct audit_filter newest = *filter;
            newest.limit = is_short ? 0 : paging.page_end;
            releases_done(&releases);
            r = releases_read(audit, &newest, true, &releases, err);
        }
        if (r == 0)
            r = print_page(audit, filter, &releases, &paging, err);
        if (r < 0 || paging.rows != paging.page_end)
            break;
        sheet_release(sheet);
        r = out_flush(audit->out, err);
        if (!out_is_read(audit->out))
            break;
    }
    releases_done(&releases);
    return r;
}
