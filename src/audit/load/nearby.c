/* SPDX-License-Identifier: Apache-2.0
 *
 * Selects the `member` notes from which the states of a time range follow, so that a report on one day
 * need not judge the notes of a year.
 *
 * Many notes only repeat a state, so the last note before the range does not say when its state began. But
 * a note in which the pod gains or loses Ready surely begins a new one. Such a note is a flip here. A
 * member needs its notes from the second-last flip before the range to the second flip after it.
 *
 * Example, with F for a flip, n for any other note, and brackets around the range:
 *
 *     F n F n n F n [ n F n ] n F n F n F
 *         ^------- selected --------^ */
#include "audit/load/nearby.h"

#include "audit/load/glance.h"
#include "audit/times.h"
#include "journal/members.h"

#include <uthash.h>

enum { FLIPS_AFTER = 2 };

/* What the notes so far say of one member. */
struct member {
    bool has_note, is_ready;
    bool has_reached_range;
    int64_t last_flip_seq; /* before the range, or 0 */
    int64_t first_seq;     /* of the flip before that one, or 0: its notes are selected from there on */
    int flips_after;       /* the range */
    UT_hash_handle hh;
    char key[]; /* its namespace and its pod, each with a NUL */
};

/* A note that is selected unless two later flips still precede the range. */
struct candidate {
    int64_t seq;
    const struct member *member;
};

struct search {
    const struct audit_filter *range;
    struct member *members;
    size_t unfinished; /* members that need more notes */
    struct candidate *candidates;
    size_t count;
    struct buf key;
};

static struct member *find_member(struct search *search, const struct journal_entry *note)
{
    struct buf *key = &search->key;
    buf_clear(key);
    buf_add(key, note->namespace, strlen(note->namespace) + 1);
    buf_add(key, note->name, strlen(note->name) + 1);
    struct member *member = NULL;
    HASH_FIND(hh, search->members, buf_text(key), key->length, member);
    if (member)
        return member;
    member = xcalloc(1, sizeof *member + key->length);
    memcpy(member->key, buf_text(key), key->length);
    HASH_ADD(hh, search->members, key, key->length, member);
    search->unfinished++;
    return member;
}

static bool is_finished(const struct member *member)
{
    return member->flips_after >= FLIPS_AFTER;
}

static bool is_after_range(const struct search *search, const struct journal_entry *note)
{
    return search->range->until_us && note->at_us >= search->range->until_us;
}

static void take_flip(struct search *search, struct member *member, const struct journal_entry *note)
{
    if (!member->has_reached_range) {
        member->first_seq = member->last_flip_seq;
        member->last_flip_seq = note->seq;
    } else if (is_after_range(search, note)) {
        member->flips_after++;
        if (is_finished(member))
            search->unfinished--;
    }
}

static void add_candidate(struct search *search, struct member *member, const struct journal_entry *note)
{
    bool is_ready = glance_is_true(note->detail, MEMBER_READY);
    bool has_changed = !member->has_note || is_ready != member->is_ready;
    if (note->at_us >= search->range->since_us)
        member->has_reached_range = true;
    if (has_changed && !glance_is_true(note->detail, MEMBER_REPEATED))
        take_flip(search, member, note);
    member->has_note = true;
    member->is_ready = is_ready;
    APPEND(search->candidates, search->count, (struct candidate){note->seq, member});
}

/* Returns whether to read on. */
static bool take_note(void *context, const struct journal_entry *note)
{
    struct search *search = context;
    if (!note->namespace || !note->name || !note->detail)
        return true;
    struct member *member = find_member(search, note);
    bool has_clock_gone_back = is_finished(member) && !is_after_range(search, note);
    if (has_clock_gone_back) {
        member->flips_after = 0;
        search->unfinished++;
    }
    if (!is_finished(member))
        add_candidate(search, member, note);
    if (!search->range->until_us || search->unfinished > 0)
        return true;
    /* Another member can have its first note later, for a state that began in the range. */
    return note->at_us < search->range->until_us + NOTE_SEARCH_US;
}

int nearby_find_states(const struct audit_journal *journal, const struct audit_filter *range,
                       nearby_each *each, void *context, struct error **err)
{
    const struct journal_entry_filter notes = {.kinds = JOURNAL_KIND_BIT(JOURNAL_NOTE),
                                               .action = MEMBER_NOTE,
                                               .namespace = range->namespace,
                                               .is_brief = true};
    struct search search = {.range = range, .key = BUF_INIT(SIZE_MAX)};
    int r = journal_read_entries(journal->reader, &notes, take_note, &search, err);
    for (size_t i = 0; r == 0 && i < search.count; i++) {
        const struct member *member = search.candidates[i].member;
        const char *namespace = member->key, *pod = namespace + strlen(namespace) + 1;
        if (search.candidates[i].seq >= member->first_seq)
            each(context, search.candidates[i].seq, namespace, pod);
    }
    FREE_TABLE(search.members, free);
    free(search.candidates);
    buf_done(&search.key);
    return r;
}
