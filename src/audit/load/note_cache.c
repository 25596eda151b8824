/* SPDX-License-Identifier: Apache-2.0
 *
 * Keeps the notes of starts and ends by the hour in which they were written. Notes have no index, so each
 * search for a missing end would otherwise scan the journals again.
 *
 * Example: an outage of db-0 at 12:50 lacks its end. The search reads the hours 12 and 13 of all journals.
 * The search for db-1, a minute later, finds both hours here. */
#include "audit/load/note_cache.h"

#include "audit/times.h"
#include "journal/history.h"

/* Beyond this, hours outside the current search are dropped. */
enum { CACHE_BYTES = 8 * 1024 * 1024 };

struct hour {
    struct hour *next;
    int64_t number;
    struct notes notes; /* by pod */
};

struct handover {
    struct run_ref run;
    int64_t at_us;
};

struct note_cache {
    struct hour *hours; /* oldest first */
    size_t bytes;
    int64_t entries; /* in all journals; it grows when a reader is refreshed */
    struct handover *handovers;
    size_t handover_count;
};

static size_t bytes_of(const struct hour *hour)
{
    return sizeof *hour + hour->notes.arena.bytes +
           hour->notes.interval_count * sizeof *hour->notes.intervals;
}

static void keep_only(struct note_cache *cache, int64_t first, int64_t last)
{
    for (struct hour **link = &cache->hours; *link;) {
        struct hour *hour = *link;
        if (hour->number >= first && hour->number <= last) {
            link = &hour->next;
            continue;
        }
        *link = hour->next;
        cache->bytes -= bytes_of(hour);
        notes_done(&hour->notes);
        free(hour);
    }
}

void note_cache_free(struct note_cache *cache)
{
    if (!cache)
        return;
    keep_only(cache, INT64_MAX, INT64_MIN);
    free(cache->handovers);
    free(cache);
}

static struct note_cache *cache_of(struct audit *audit)
{
    int64_t entries = 0;
    EACH (journal, audit->journals, audit->count)
        entries += journal->meta->head_seq;
    if (!audit->notes || audit->notes->entries != entries) {
        note_cache_free(audit->notes);
        audit->notes = xcalloc(1, sizeof *audit->notes);
        audit->notes->entries = entries;
    }
    return audit->notes;
}

struct reading {
    struct note_cache *cache;
    struct notes *notes;
    const struct audit_journal *journal;
};

static bool take_note(void *context, const struct journal_entry *entry)
{
    const struct reading *reading = context;
    struct note_cache *cache = reading->cache;
    if (str_equal(entry->action, HISTORY_NOTE_STANDBY)) {
        APPEND(cache->handovers, cache->handover_count,
               (struct handover){{reading->journal, entry->run}, entry->at_us});
    } else if (!str_equal(entry->action, HISTORY_NOTE_TROUBLE)) {
        notes_add(reading->notes, reading->journal, entry);
    }
    return true;
}

static int read_hour(const struct audit *audit, struct hour *hour, struct error **err)
{
    const struct journal_entry_filter filter = {.kinds = JOURNAL_KIND_BIT(JOURNAL_NOTE),
                                                .since_us = hour->number * HOUR_US,
                                                .until_us = (hour->number + 1) * HOUR_US,
                                                .is_brief = true};
    int r = 0;
    for (size_t i = 0; r == 0 && i < audit->count; i++) {
        struct reading reading = {audit->notes, &hour->notes, &audit->journals[i]};
        r = journal_read_entries(reading.journal->reader, &filter, take_note, &reading, err);
    }
    SORT(hour->notes.intervals, hour->notes.interval_count, intervals_compare_objects);
    audit->notes->bytes += bytes_of(hour);
    return r;
}

static void copy_matches(const struct notes *from, const struct interval *interval, int64_t since_us,
                         int64_t until_us, struct notes *to)
{
    const struct interval *notes = from->intervals;
    size_t i =
        COUNT_LEADING(notes, from->interval_count, note, intervals_compare_objects(note, interval) < 0);
    for (; i < from->interval_count && intervals_compare_objects(&notes[i], interval) == 0; i++)
        if (notes[i].noted_us >= since_us && notes[i].noted_us < until_us)
            APPEND(to->intervals, to->interval_count, notes[i]);
}

int note_cache_find(struct audit *audit, const struct interval *interval, int64_t since_us, int64_t until_us,
                    struct notes *notes, struct error **err)
{
    struct note_cache *cache = cache_of(audit);
    int64_t first = MAX(since_us, 0) / HOUR_US, last = until_us / HOUR_US;
    struct hour **link = &cache->hours;
    bool has_grown = false;
    int r = 0;
    for (int64_t number = first; r == 0 && number <= last; number++) {
        while (*link && (*link)->number < number)
            link = &(*link)->next;
        if (!*link || (*link)->number != number) {
            struct hour *hour = xmalloc(sizeof *hour);
            *hour = (struct hour){.next = *link, .number = number};
            *link = hour;
            has_grown = true;
            r = read_hour(audit, hour, err);
        }
        copy_matches(&(*link)->notes, interval, since_us, until_us, notes);
    }
    /* A neighboring outage's search has about the same range. */
    if (has_grown && cache->bytes > CACHE_BYTES)
        keep_only(cache, first - 1, last + 1);
    return r;
}

int64_t note_cache_first_standby(const struct note_cache *cache, const struct interval *interval)
{
    int64_t first = INT64_MAX;
    EACH (handover, cache->handovers, cache->handover_count)
        if (handover->run.journal == interval->observer.journal && handover->at_us > interval->up_us)
            first = MIN(first, handover->run.id);
    return first;
}
