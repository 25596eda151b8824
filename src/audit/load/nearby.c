/* SPDX-License-Identifier: Apache-2.0
 *
 * Many notes only repeat a state. But one that gains or loses Ready surely begins a new one, so a member
 * needs only the notes from two such flips before the range to two after it. */
#include "audit/load/nearby.h"

#include "audit/times.h"
#include "journal/members.h"

#include <uthash.h>

enum { FLIPS_KEPT = 2 };

struct member {
    bool is_ready, has_reached_range;
    int64_t flips_before[FLIPS_KEPT]; /* their sequence numbers, oldest first; or 0 */
    int flips_after;
    int64_t last_seq; /* that is needed */
    UT_hash_handle hh;
    char key[]; /* its namespace and its pod, each with a NUL */
};

struct search {
    const struct audit_filter *range;
    struct member *members;
    size_t unfinished; /* members that need more notes */
    struct candidate {
        int64_t seq;
        const struct member *member;
    } *candidates;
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

static void take_flip(struct search *search, struct member *member, const struct journal_entry *note)
{
    if (!member->has_reached_range) {
        memmove(member->flips_before, member->flips_before + 1,
                (FLIPS_KEPT - 1) * sizeof *member->flips_before);
        member->flips_before[FLIPS_KEPT - 1] = note->seq;
    } else if (search->range->until_us && note->at_us >= search->range->until_us) {
        search->unfinished -= ++member->flips_after == FLIPS_KEPT;
    }
}

static bool take_note(void *context, const struct journal_entry *note)
{
    struct search *search = context;
    if (!note->namespace || !note->name || !note->detail)
        return true;
    const int64_t until_us = search->range->until_us;
    struct member *member = find_member(search, note);
    if (member->flips_after >= FLIPS_KEPT && note->at_us < until_us) { /* the clock went back */
        member->flips_after = 0;
        search->unfinished++;
    }
    if (member->flips_after < FLIPS_KEPT) {
        bool is_ready = strstr(note->detail, "\"" MEMBER_READY "\":true") != NULL;
        bool flips = (is_ready != member->is_ready || !member->last_seq) &&
                     !strstr(note->detail, "\"" MEMBER_REPEATED "\":");
        member->has_reached_range |= note->at_us >= search->range->since_us;
        if (flips)
            take_flip(search, member, note);
        member->is_ready = is_ready;
        member->last_seq = note->seq;
        APPEND(search->candidates, search->count, (struct candidate){note->seq, member});
    }
    return !until_us || search->unfinished > 0 || note->at_us < until_us + NOTE_SEARCH_US;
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
        if (search.candidates[i].seq >= member->flips_before[0])
            each(context, search.candidates[i].seq, member->key, member->key + strlen(member->key) + 1);
    }
    FREE_TABLE(search.members, free);
    free(search.candidates);
    buf_done(&search.key);
    return r;
}
