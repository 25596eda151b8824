/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads the entries, operations, steps or waits that a filter selects, from all journals in the order of
 * time.
 *
 * There are two ways through a journal. Without an object, it is read straight, by sequence number. With
 * an object, its operations are found first, and each is read by its index. For example, `export steps
 * --for pod/db-1` finds the three rollouts that touched db-1, and passes only their steps for that pod.
 *
 * Several journals, or several objects, are each read a page at a time, and merged. */
#include "audit/load/records.h"

#include "audit/load/filter_values.h"
#include "audit/load/match.h"

enum { PAGE_ROWS = 1000 };

/* Their rows are deep copies. */
struct held_list {
    struct record *items;
    size_t count;
};

/* What one read asks for, with the filter's words translated once. */
struct query {
    enum record_kind kind;
    const struct audit_filter *filter;
    unsigned entry_kinds;
    bool newest_first;
    bool walks_object;         /* by the operations of an object, else straight by seq */
    const int64_t *after_seqs; /* a journal each; NULL: from the beginning */
};

/* Rows on their way from one journal's reader to where they go. */
struct flow {
    const struct query *query;
    const struct audit_journal *journal;
    record_each *each;
    void *context;
    bool stopped;
    int64_t last_seq; /* of the row handed on last */
    struct belonging belonging;
    int result; /* of a look-up inside a callback */
    struct error **err;
};

static struct record record_of(const struct flow *flow, int64_t seq, int64_t at_us, const void *row)
{
    return (struct record){flow->query->kind, flow->journal, seq, at_us, {row}};
}

static void hold(struct held_list *list, struct record record)
{
    if (record.kind == RECORD_ENTRY)
        record.entry = record_copy_entry(record.entry);
    else if (record.kind == RECORD_OPERATION)
        record.operation = record_copy_operation(record.operation);
    else if (record.kind == RECORD_WAIT)
        record.wait = record_copy_wait(record.wait);
    else
        record.step = record_copy_step(record.step);
    APPEND(list->items, list->count, record);
}

static void forget(struct held_list *list)
{
    for (size_t i = 0; i < list->count; i++)
        free((void *)list->items[i].row);
    free(list->items);
    *list = (struct held_list){0};
}

/* --- what a row must be ----------------------------------------------------------------------------- */

static bool is_in_time(const struct audit_filter *filter, int64_t at_us)
{
    return (filter->since_us == 0 || at_us >= filter->since_us) &&
           (filter->until_us == 0 || at_us < filter->until_us);
}

static bool fits_text(const char *wanted, const char *text)
{
    return !wanted || str_equal(wanted, text ?: "");
}

static bool fits_operation(const struct audit_filter *filter,
                           const struct journal_operation_record *operation)
{
    /* Only its summary shows whether an open operation is failing. */
    bool may_be_failing = !operation->outcome && str_equal(filter->outcome, "failed");
    if (!may_be_failing && !record_has_outcome(operation, filter->outcome))
        return false;
    if (!fits_text(filter->kind, operation->kind) || !fits_text(filter->namespace, operation->namespace))
        return false;
    return filter->overlaps ? record_overlaps(filter, operation->begun_us, 0)
                            : is_in_time(filter, operation->begun_us);
}

static bool fits_step(const struct audit_filter *filter, const struct journal_step_record *step)
{
    const char *outcome = step->has_outcome ? journal_kind_text(step->outcome.kind) : "open";
    return (!filter->outcome || str_equal(filter->outcome, outcome)) &&
           fits_text(filter->kind, step->intent.action) &&
           fits_text(filter->namespace, step->intent.namespace) && is_in_time(filter, step->intent.at_us);
}

static bool fits_wait(const struct audit_filter *filter, const struct journal_wait_record *wait)
{
    return fits_text(filter->outcome, wait->has_end ? wait->outcome : "open") &&
           fits_text(filter->kind, wait->begin.action) &&
           fits_text(filter->namespace, wait->begin.namespace) && is_in_time(filter, wait->begin.at_us);
}

static bool names_object(const struct audit_filter *filter, const struct journal_entry *entry)
{
    return journal_object_matches(filter->object, entry->object) && str_equal(filter->name, entry->name) &&
           fits_text(filter->namespace, entry->namespace);
}

/* --- one journal, straight -------------------------------------------------------------------------- */

static bool pass(struct flow *flow, struct record record)
{
    flow->last_seq = record.seq;
    flow->stopped |= !flow->each(flow->context, &record);
    return !flow->stopped;
}

static bool pass_entry(void *context, const struct journal_entry *entry)
{
    struct flow *flow = context;
    flow->last_seq = entry->seq;
    int belongs = belonging_check(&flow->belonging, entry, flow->err);
    flow->result = MIN(belongs, 0);
    if (belongs < 0)
        return false;
    return belongs == 0 || pass(flow, record_of(flow, entry->seq, entry->at_us, entry));
}

static bool pass_operation(void *flow, const struct journal_operation_record *operation)
{
    return pass(flow, record_of(flow, operation->id, operation->begun_us, operation));
}

static bool pass_step(void *context, const struct journal_step_record *step)
{
    struct flow *flow = context;
    flow->last_seq = step->intent.seq;
    return !fits_step(flow->query->filter, step) ||
           pass(flow, record_of(flow, step->intent.seq, step->intent.at_us, step));
}

static bool pass_wait(void *context, const struct journal_wait_record *wait)
{
    struct flow *flow = context;
    flow->last_seq = wait->begin.seq;
    return !fits_wait(flow->query->filter, wait) ||
           pass(flow, record_of(flow, wait->begin.seq, wait->begin.at_us, wait));
}

static int read_entries(struct flow *flow, int64_t after_seq, int64_t limit, struct error **err)
{
    const struct audit_filter *wanted = flow->query->filter;
    flow->belonging.journal = flow->journal;
    flow->belonging.filter = wanted;
    struct journal_entry_filter filter = {.after_seq = after_seq,
                                          .since_us = wanted->since_us,
                                          .until_us = wanted->until_us,
                                          .kinds = flow->query->entry_kinds,
                                          .limit = limit};
    flow->err = err;
    int r = journal_read_entries(flow->journal->reader, &filter, pass_entry, flow, err);
    return r < 0 ? r : flow->result;
}

/* At most limit rows (0: all) of one journal behind after_seq; operations have no such place to begin. */
static int read_straight(struct flow *flow, int64_t after_seq, int64_t limit, struct error **err)
{
    const struct query *query = flow->query;
    const struct audit_filter *wanted = query->filter;
    struct journal_reader *reader = flow->journal->reader;
    if (query->kind == RECORD_ENTRY)
        return read_entries(flow, after_seq, limit, err);
    if (query->kind == RECORD_STEP) {
        struct journal_step_filter steps = {.after_seq = after_seq,
                                            .since_us = wanted->since_us,
                                            .until_us = wanted->until_us,
                                            .limit = limit};
        return journal_read_steps(reader, &steps, pass_step, flow, err);
    }
    if (query->kind == RECORD_WAIT) {
        struct journal_wait_filter waits = {.after_seq = after_seq,
                                            .since_us = wanted->since_us,
                                            .until_us = wanted->until_us,
                                            .limit = limit};
        return journal_read_waits(reader, &waits, pass_wait, flow, err);
    }
    struct journal_operation_filter filter = {.kind = wanted->kind,
                                              .object = wanted->object,
                                              .name = wanted->name,
                                              .namespace = wanted->namespace,
                                              .outcome = wanted->outcome,
                                              .since_us = wanted->overlaps ? 0 : wanted->since_us,
                                              .active_us = wanted->overlaps ? wanted->since_us : 0,
                                              .until_us = wanted->until_us,
                                              .oldest_first = !query->newest_first};
    return journal_read_operations(reader, &filter, pass_operation, flow, err);
}

/* --- one journal, one object ------------------------------------------------------------------------ */

/* The operations that have to do with an object, ascending. */
struct id_list {
    int64_t *ids;
    size_t count;
};

static void add_id(struct id_list *list, int64_t id)
{
    if (id == 0 || (list->count > 0 && list->ids[list->count - 1] == id))
        return;
    APPEND(list->ids, list->count, id);
}

static bool note_operation(void *context, const struct journal_operation_record *operation)
{
    add_id(context, operation->id);
    return true;
}

static bool note_entry(void *context, const struct journal_entry *entry)
{
    add_id(context, entry->operation);
    return true;
}

/* An object has operations of its own (a NeoSet), is the target of other objects' steps and waits (a Pod), or
 * both (a release's StatefulSet that was resized). */
static int find_own_operations(const struct flow *flow, int64_t limit, struct id_list *ret,
                               struct error **err)
{
    const struct audit_filter *wanted = flow->query->filter;
    struct journal_operation_filter own = {.kind = wanted->operation_kind,
                                           .object = wanted->object,
                                           .name = wanted->name,
                                           .namespace = wanted->namespace,
                                           .limit = limit,
                                           .oldest_first = true};
    return journal_read_operations(flow->journal->reader, &own, note_operation, ret, err);
}

/* The operations of a StatefulSet have no steps, so only their notes name its pods. */
static int find_operations_with_notes(const struct flow *flow, struct id_list *ret, struct error **err)
{
    const struct audit_filter *wanted = flow->query->filter;
    const char *dash = strrchr(wanted->name, '-');
    if (!dash || !str_equal(wanted->object, "Pod"))
        return 0;
    CLEANUP_FREE char *set = xstrndup(wanted->name, (size_t)(dash - wanted->name));
    const struct journal_operation_filter of_set = {
        .object = "StatefulSet", .name = set, .namespace = wanted->namespace};
    struct id_list all = {0};
    int r = journal_read_operations(flow->journal->reader, &of_set, note_operation, &all, err);
    for (size_t i = 0; r == 0 && i < all.count; i++) {
        const struct journal_entry_filter note = {.operation = all.ids[i], .about = wanted->name, .limit = 1};
        r = journal_read_entries(flow->journal->reader, &note, note_entry, ret, err);
    }
    free(all.ids);
    return r;
}

static int find_operations_on_target(const struct flow *flow, struct id_list *ret, struct error **err)
{
    const struct audit_filter *wanted = flow->query->filter;
    unsigned kinds = JOURNAL_KIND_BIT(JOURNAL_INTENT) | JOURNAL_KIND_BIT(JOURNAL_WAIT_BEGIN);
    struct journal_entry_filter target = {
        .object = wanted->object, .name = wanted->name, .namespace = wanted->namespace, .kinds = kinds};
    int r = journal_read_entries(flow->journal->reader, &target, note_entry, ret, err);
    if (r == 0)
        r = find_operations_with_notes(flow, ret, err);
    SORT(ret->ids, ret->count, compare_int64);
    DROP_REPEATS(ret->ids, ret->count, compare_int64);
    return r;
}

/* Collects what one operation has for an object. */
struct gather {
    struct flow *flow;
    struct held_list list;
    bool is_skipped;      /* the operation is of another kind than the filter asks for */
    bool is_own;          /* the operation is the object's own: all of it */
    struct id_list steps; /* of this operation that target the object */
};

static bool has_id(const struct id_list *list, int64_t id)
{
    return list->count > 0 && bsearch(&id, list->ids, list->count, sizeof id, compare_int64) != NULL;
}

static bool gather_entry(void *context, const struct journal_entry *entry)
{
    struct gather *gather = context;
    const struct query *query = gather->flow->query;
    bool names = entry->object && names_object(query->filter, entry);
    if (names && entry->kind == JOURNAL_INTENT)
        add_id(&gather->steps, entry->seq);
    bool belongs = gather->is_own || names || (entry->step != 0 && has_id(&gather->steps, entry->step));
    bool fits =
        query->entry_kinds == JOURNAL_KIND_ALL || (query->entry_kinds & JOURNAL_KIND_BIT(entry->kind)) != 0;
    if (belongs && fits && is_in_time(query->filter, entry->at_us))
        hold(&gather->list, record_of(gather->flow, entry->seq, entry->at_us, entry));
    return true;
}

static bool gather_step(void *context, const struct journal_step_record *step)
{
    struct gather *gather = context;
    const struct audit_filter *filter = gather->flow->query->filter;
    if ((gather->is_own || names_object(filter, &step->intent)) && fits_step(filter, step))
        hold(&gather->list, record_of(gather->flow, step->intent.seq, step->intent.at_us, step));
    return true;
}

static bool gather_wait(void *context, const struct journal_wait_record *wait)
{
    struct gather *gather = context;
    const struct audit_filter *filter = gather->flow->query->filter;
    if ((gather->is_own || names_object(filter, &wait->begin)) && fits_wait(filter, wait))
        hold(&gather->list, record_of(gather->flow, wait->begin.seq, wait->begin.at_us, wait));
    return true;
}

static bool gather_operation(void *context, const struct journal_operation_record *operation)
{
    struct gather *gather = context;
    const struct query *query = gather->flow->query;
    gather->is_skipped = !fits_text(query->filter->operation_kind, operation->kind);
    gather->is_own =
        !query->filter->object || (journal_object_matches(query->filter->object, operation->object) &&
                                   str_equal(operation->name, query->filter->name));
    if (!gather->is_skipped && query->kind == RECORD_OPERATION && fits_operation(query->filter, operation))
        hold(&gather->list, record_of(gather->flow, operation->id, operation->begun_us, operation));
    return true;
}

static int gather_one(struct gather *gather, int64_t id, struct error **err)
{
    struct journal_reader *reader = gather->flow->journal->reader;
    struct journal_operation_filter one = {.id = id};
    gather->is_skipped = gather->flow->query->filter->operation_kind != NULL; /* if retention removed it */
    int r = journal_read_operations(reader, &one, gather_operation, gather, err);
    if (r < 0 || gather->is_skipped)
        return r;
    gather->steps.count = 0;
    switch (gather->flow->query->kind) {
    case RECORD_ENTRY:
        return journal_read_entries(reader, &(struct journal_entry_filter){.operation = id}, gather_entry,
                                    gather, err);
    case RECORD_STEP:
        return journal_read_steps(reader, &(struct journal_step_filter){.operation = id}, gather_step, gather,
                                  err);
    case RECORD_WAIT:
        return journal_read_waits(reader, &(struct journal_wait_filter){.operation = id}, gather_wait, gather,
                                  err);
    default:
        return 0;
    }
}

static int compare_held(const void *a, const void *b)
{
    return COMPARE(((const struct record *)a)->seq, ((const struct record *)b)->seq);
}

/* Hands on the rows below seq, in order, and forgets them. Operations overlap: the rows of one may lie
 * between those of another, but none of a later operation lies below its begin entry. */
static void release_below(struct flow *flow, struct held_list *list, int64_t seq)
{
    if (list->count == 0)
        return;
    qsort(list->items, list->count, sizeof *list->items, compare_held);
    size_t done = 0;
    for (; done < list->count && list->items[done].seq < seq; done++) {
        if (!flow->stopped)
            pass(flow, list->items[done]);
        free((void *)list->items[done].row);
    }
    memmove(list->items, list->items + done, (list->count - done) * sizeof *list->items);
    list->count -= done;
}

static int read_operations_of_object(struct flow *flow, const struct id_list *operations, struct error **err)
{
    struct gather gather = {.flow = flow};
    int r = 0;
    for (size_t i = 0; r == 0 && i < operations->count && !flow->stopped; i++) {
        bool backwards = flow->query->newest_first;
        size_t at = backwards ? operations->count - 1 - i : i;
        r = gather_one(&gather, operations->ids[at], err);
        /* Backwards, the rows are the operations themselves, so none has to wait. */
        bool awaits_next = !backwards && i + 1 < operations->count;
        release_below(flow, &gather.list, awaits_next ? operations->ids[at + 1] : INT64_MAX);
    }
    forget(&gather.list);
    free(gather.steps.ids);
    return r;
}

static int read_object(struct flow *flow, struct error **err)
{
    struct id_list operations = {0};
    const struct audit_filter *filter = flow->query->filter;
    /* These have long histories, in their own operations: searching their steps too would only be slow. */
    bool is_owner = record_is_owner(filter->object);
    bool is_list = is_owner && flow->query->kind == RECORD_OPERATION && !filter->operation_kind;
    int r = find_own_operations(flow, is_list ? 1 : 0, &operations, err);
    if (r == 0 && operations.count > 0 && is_list) {
        r = read_straight(flow, 0, 0, err);
    } else if (r == 0) {
        if (filter->object && (!is_owner || operations.count == 0))
            r = find_operations_on_target(flow, &operations, err);
        if (r == 0)
            r = read_operations_of_object(flow, &operations, err);
    }
    free(operations.ids);
    return r;
}

/* --- several journals ------------------------------------------------------------------------------- */

/* The rows of one journal for one object, a page at a time. */
struct source {
    struct audit_filter filter;
    struct query query;
    struct flow flow;
    struct held_list page;
    const struct record *next; /* in the page, or NULL */
    bool is_at_end;
};

static bool keep(void *context, const struct record *record)
{
    hold(context, *record);
    return true;
}

static int fill(struct source *source, struct error **err)
{
    struct flow *flow = &source->flow;
    bool is_whole = flow->query->walks_object || flow->query->kind == RECORD_OPERATION;
    int r = 0;
    /* A page whose rows were all filtered out is not the end. */
    while (r == 0 && !source->next && !source->is_at_end) {
        forget(&source->page);
        flow->each = keep;
        flow->context = &source->page;
        int64_t before = flow->last_seq;
        r = flow->query->walks_object ? read_object(flow, err)
                                      : read_straight(flow, before, is_whole ? 0 : PAGE_ROWS, err);
        source->is_at_end = is_whole || flow->last_seq == before;
        source->next = source->page.items;
    }
    return r;
}

static bool comes_before(int64_t a, int64_t b, bool newest_first)
{
    return newest_first ? a > b : a < b;
}

/* The source whose row comes next: by seq among a journal's `width` sources, and by time among journals. NULL
 * at the end. */
static struct source *choose(struct source *sources, size_t journals, size_t width, bool newest_first)
{
    struct source *best = NULL;
    for (size_t i = 0; i < journals; i++) {
        struct source *first = NULL;
        EACH_MUTABLE (source, &sources[i * width], width)
            if (source->next && (!first || comes_before(source->next->seq, first->next->seq, newest_first)))
                first = source;
        if (first && (!best || comes_before(first->next->at_us, best->next->at_us, newest_first)))
            best = first;
    }
    return best;
}

static int read_merged(struct audit *audit, const struct query *query, record_each *each, void *context,
                       struct error **err)
{
    /* Each journal has one source for each object. */
    size_t width = query->walks_object ? MAX(query->filter->object_count, 1) : 1;
    size_t count = audit->count * width;
    CLEANUP_FREE struct source *sources = xcalloc(count + 1, sizeof *sources);
    int r = 0;
    for (size_t i = 0; i < count; i++) {
        struct source *source = &sources[i];
        source->filter = query->walks_object ? audit_filter_at(query->filter, i % width) : *query->filter;
        source->query = *query;
        source->query.filter = &source->filter;
        source->flow = (struct flow){.query = &source->query,
                                     .journal = &audit->journals[i / width],
                                     .last_seq = query->after_seqs ? query->after_seqs[i / width] : 0};
    }
    int64_t passed[AUDIT_JOURNALS_MAX] = {0}; /* a row can belong to two objects */
    for (;;) {
        for (size_t i = 0; r == 0 && i < count; i++)
            r = fill(&sources[i], err);
        struct source *source = r == 0 ? choose(sources, audit->count, width, query->newest_first) : NULL;
        if (!source)
            break;
        struct record record = *source->next++;
        if (source->next == source->page.items + source->page.count)
            source->next = NULL;
        int64_t *last = &passed[record.journal - audit->journals];
        if (*last != record.seq && !each(context, &record))
            break;
        *last = record.seq;
    }
    EACH_MUTABLE (source, sources, count) {
        forget(&source->page);
        belonging_done(&source->flow.belonging);
    }
    return r;
}

/* --- the whole -------------------------------------------------------------------------------------- */

struct limited {
    record_each *each;
    void *context;
    int64_t left;
};

static bool count_down(void *context, const struct record *record)
{
    struct limited *limited = context;
    return limited->each(limited->context, record) && --limited->left > 0;
}

static int read_query(struct audit *audit, const struct query *query, record_each *each, void *context,
                      struct error **err)
{
    const struct audit_filter *filter = query->filter;
    struct limited limited = {.each = each, .context = context, .left = filter->limit};
    if (filter->limit > 0) {
        each = count_down;
        context = &limited;
    }
    if (audit->count != 1 || (query->walks_object && filter->object_count > 0))
        return read_merged(audit, query, each, context, err);
    struct flow flow = {.query = query, .journal = &audit->journals[0], .each = each, .context = context};
    int64_t after = query->after_seqs ? query->after_seqs[0] : 0;
    int r = query->walks_object ? read_object(&flow, err) : read_straight(&flow, after, 0, err);
    belonging_done(&flow.belonging);
    return r;
}

int records_read(struct audit *audit, enum record_kind kind, const struct audit_filter *filter,
                 bool newest_first, record_each *each, void *context, struct error **err)
{
    PRE(!newest_first || kind == RECORD_OPERATION);
    struct query query = {.kind = kind,
                          .filter = filter,
                          .newest_first = newest_first,
                          .walks_object = audit_filter_has_objects(filter) || filter->operation_kind};
    if (kind == RECORD_ENTRY && filter->outcome)
        return error_set(err, ERROR_USAGE, "entries have no outcome: use --kind applied,rejected");
    int r = kind == RECORD_ENTRY ? record_entry_kinds(filter->kind, &query.entry_kinds, err)
                                 : audit_check_words(audit, kind, filter, err);
    if (r == 0)
        r = audit_check_words(audit, RECORD_OPERATION, &(struct audit_filter){.kind = filter->operation_kind},
                              err);
    return r < 0 ? r : read_query(audit, &query, each, context, err);
}

int records_read_after(struct audit *audit, const int64_t *after_seqs, const struct audit_filter *filter,
                       record_each *each, void *context, struct error **err)
{
    struct query query = {.kind = RECORD_ENTRY, .filter = filter, .after_seqs = after_seqs};
    int r = record_entry_kinds(filter->kind, &query.entry_kinds, err);
    return r < 0 ? r : read_query(audit, &query, each, context, err);
}
