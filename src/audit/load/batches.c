/* SPDX-License-Identifier: Apache-2.0
 *
 * Notes have no index by owner, so one pass over them makes one: it hashes each owner to one of 255
 * buckets, and keeps a byte for each entry with the bucket of that entry. A batch is a range of buckets.
 *
 * Example: the buckets 1 to 40 have 40,000 notes together, so they are the first batch. Reading it lists
 * the entries whose byte is in that range. */
#include "audit/load/batches.h"

#include "audit/load/glance.h"
#include "audit/load/nearby.h"
#include "audit/times.h"
#include "journal/history.h"

#include <uthash.h>

/* Judging this many takes about 32 MB. */
enum { BATCH_NOTES = 40000 };
enum { NO_BUCKET, BUCKET_FIRST, BUCKET_END = UINT8_MAX + 1 };

/* The entries of one journal, from the first note in the range to the last. */
struct span {
    int64_t first_seq;
    size_t count;
    uint8_t *buckets; /* of each entry */
};

struct batches {
    bool is_divided;
    struct span spans[AUDIT_JOURNALS_MAX];
    size_t notes[BUCKET_END]; /* in each bucket */
    bool is_halved;
    size_t first, end; /* the selected buckets */
};

static size_t notes_in_batch(const struct audit *audit)
{
    return audit->batch_notes ?: BATCH_NOTES;
}

/* About a third of the entries are notes. */
static bool exceeds_batch(const struct audit *audit, size_t entries)
{
    return entries > 3 * notes_in_batch(audit);
}

bool batches_are_needed(const struct audit *audit)
{
    int64_t entries = 0;
    EACH (journal, audit->journals, audit->count)
        if (audit_reads(audit, journal))
            entries += audit_entry_count(journal);
    return exceeds_batch(audit, (size_t)entries);
}

static uint8_t bucket_of(const char *namespace, const char *name, size_t name_length)
{
    unsigned of_namespace = 0, of_name = 0;
    HASH_FNV(namespace, strlen(namespace), of_namespace);
    HASH_FNV(name, name_length, of_name);
    return (uint8_t)(BUCKET_FIRST + (of_namespace + of_name) % (BUCKET_END - BUCKET_FIRST));
}

/* A note of an early version can lack its owner, but the name of a pod begins with that of its workload. No
 * report judges a note that has no object. */
static uint8_t bucket_of_note(const struct journal_entry *note)
{
    if (!note->namespace || !note->name)
        return NO_BUCKET;
    size_t length = 0;
    const char *owner = glance_string(note->detail, HISTORY_OWNER, &length); /* Kind/name */
    const char *slash = owner ? memchr(owner, '/', length) : NULL;
    if (slash)
        return bucket_of(note->namespace, slash + 1, (size_t)(owner + length - (slash + 1)));
    const char *dash = str_equal(note->object, "Pod") ? strrchr(note->name, '-') : NULL;
    return bucket_of(note->namespace, note->name, dash ? (size_t)(dash - note->name) : strlen(note->name));
}

static bool take_seq(void *seq, const struct journal_entry *note)
{
    *(int64_t *)seq = note->seq;
    return false;
}

static int find_span(const struct audit_journal *journal, struct journal_entry_filter notes,
                     struct span *span, struct error **err)
{
    int64_t last_seq = 0;
    notes.limit = 1;
    int r = journal_read_entries(journal->reader, &notes, take_seq, &span->first_seq, err);
    notes.newest_first = true;
    if (r == 0)
        r = journal_read_entries(journal->reader, &notes, take_seq, &last_seq, err);
    if (span->first_seq && last_seq)
        span->count = (size_t)(last_seq - span->first_seq + 1);
    return r;
}

struct indexing {
    struct batches *batches;
    struct span *span;
};

static bool index_note(void *context, const struct journal_entry *note)
{
    const struct indexing *indexing = context;
    uint8_t bucket = bucket_of_note(note);
    indexing->span->buckets[note->seq - indexing->span->first_seq] = bucket;
    indexing->batches->notes[bucket]++;
    return true;
}

static int index_span(const struct audit_journal *journal, struct journal_entry_filter notes,
                      struct indexing indexing, struct error **err)
{
    struct span *span = indexing.span;
    if (span->count == 0)
        return 0;
    span->buckets = xcalloc(span->count, sizeof *span->buckets);
    notes.after_seq = span->first_seq - 1;
    notes.through_seq = notes.after_seq + (int64_t)span->count;
    return journal_read_entries(journal->reader, &notes, index_note, &indexing, err);
}

/* Returns whether the range may be divided. */
static bool begin_undivided(struct audit *audit, const struct audit_filter *range)
{
    PRE(!audit->batches);
    audit->batches = xcalloc(1, sizeof *audit->batches);
    audit->batches->end = BUCKET_FIRST;
    return !audit_filter_has_objects(range) && !audit->shared;
}

int batches_begin(struct audit *audit, const struct audit_filter *range, struct error **err)
{
    if (!begin_undivided(audit, range))
        return 0;
    struct batches *batches = audit->batches;
    /* Judging reads the notes beyond its window, and that lies beyond the range. */
    const int64_t margin_us = 2 * NOTE_SEARCH_US;
    struct journal_entry_filter notes = {.kinds = JOURNAL_KIND_BIT(JOURNAL_NOTE),
                                         .since_us = MAX(range->since_us - margin_us, 0),
                                         .until_us = range->until_us ? range->until_us + margin_us : 0,
                                         .is_brief = true};
    size_t entries = 0;
    int r = 0;
    for (size_t i = 0; r == 0 && i < audit->count; i++) {
        if (audit_reads(audit, &audit->journals[i]))
            r = find_span(&audit->journals[i], notes, &batches->spans[i], err);
        entries += batches->spans[i].count;
    }
    batches->is_divided = exceeds_batch(audit, entries);
    notes.namespace = range->namespace;
    for (size_t i = 0; r == 0 && batches->is_divided && i < audit->count; i++)
        r = index_span(&audit->journals[i], notes, (struct indexing){batches, &batches->spans[i]}, err);
    return r;
}

static void index_state(void *context, int64_t seq, const char *namespace, const char *pod)
{
    const struct journal_entry note = {.seq = seq, .object = "Pod", .namespace = namespace, .name = pod};
    index_note(context, &note);
}

int batches_begin_states(struct audit *audit, const struct audit_filter *range, struct error **err)
{
    if (!begin_undivided(audit, range) || !batches_are_needed(audit))
        return 0;
    struct batches *batches = audit->batches;
    batches->is_divided = true;
    int r = 0;
    for (size_t i = 0; r == 0 && i < audit->count; i++) {
        const struct audit_journal *journal = &audit->journals[i];
        if (!audit_reads(audit, journal))
            continue;
        size_t count = (size_t)audit_entry_count(journal);
        batches->spans[i] = (struct span){journal->meta->pruned_seq + 1, count, xcalloc(count + 1, 1)};
        r = nearby_find_states(journal, range, index_state, &(struct indexing){batches, &batches->spans[i]},
                               err);
    }
    return r;
}

void batches_halve(struct audit *audit)
{
    audit->batches->is_halved = true;
}

bool batches_next(struct audit *audit, int result)
{
    struct batches *batches = audit->batches;
    if (result < 0 || batches->end == BUCKET_END) {
        EACH (span, batches->spans, audit->count)
            free(span->buckets);
        free(STEAL(audit->batches));
        return false;
    }
    batches->first = batches->end;
    size_t notes = 0;
    size_t enough = batches->is_halved ? (notes_in_batch(audit) + 1) / 2 : notes_in_batch(audit);
    while (batches->end < BUCKET_END && notes < enough)
        notes += batches->notes[batches->end++];
    return true;
}

bool batch_is_selected(const struct audit *audit)
{
    return audit->batches && audit->batches->is_divided;
}

bool batch_is_first(const struct audit *audit)
{
    return !audit->batches || audit->batches->first == BUCKET_FIRST;
}

static bool has_bucket(const struct batches *batches, uint8_t bucket)
{
    return bucket >= batches->first && bucket < batches->end;
}

bool batch_has_workload(const struct audit *audit, const char *namespace, const char *name)
{
    return !batch_is_selected(audit) || has_bucket(audit->batches, bucket_of(namespace, name, strlen(name)));
}

int batch_read_notes(const struct audit *audit, const struct audit_journal *journal,
                     const struct journal_entry_filter *filter, journal_entry_each *each, void *context,
                     struct error **err)
{
    const struct span *span = &audit->batches->spans[journal - audit->journals];
    CLEANUP_FREE int64_t *seqs = NULL;
    size_t count = 0;
    for (size_t i = 0; i < span->count; i++)
        if (has_bucket(audit->batches, span->buckets[i]))
            APPEND(seqs, count, span->first_seq + (int64_t)i);
    const struct journal_entry_list list = {seqs, count, filter->since_us, filter->until_us};
    return journal_read_listed(journal->reader, &list, each, context, err);
}
