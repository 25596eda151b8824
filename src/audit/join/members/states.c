/* SPDX-License-Identifier: Apache-2.0
 *
 * Turns the notes that all journals have about one member into its states, which follow each other without
 * a gap. The notes of a workload itself go the same way. No I/O.
 *
 * Example, with a takeover at 200:
 *
 *     journal   note                     state
 *     first     100 Ready                100-250 Ready
 *     second    100 Ready, noted at 200  (the same state)
 *     second    250 not Ready            250-260 not Ready
 *     second    260 Ready                from 260 Ready, open
 *
 * The states take the place of the notes in their array. */
#include "audit/join/members/members.h"

/* Moves the note at this index to the end of those that are kept. The notes that are dropped move behind the
 * member's count, where members_done() frees them. */
static void keep_note(struct noted_states *member, size_t index)
{
    struct noted_state dropped = member->items[member->count];
    member->items[member->count++] = member->items[index];
    member->items[index] = dropped;
}

/* --- putting the notes in order ------------------------------------------------------------------------- */

static int by_writing(const void *a, const void *b)
{
    const struct noted_state *left = a, *right = b;
    return COMPARE(left->noted_us, right->noted_us) ?: COMPARE(left->seq, right->seq);
}

static int by_start(const void *a, const void *b)
{
    const struct noted_state *left = a, *right = b;
    /* The clock can go back between two notes of one journal. */
    int order = left->journal == right->journal ? COMPARE(left->seq, right->seq) : by_writing(a, b);
    return COMPARE(left->since_us, right->since_us) ?: order;
}

static void merge_journals(struct noted_state *notes, size_t count)
{
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && notes[end].journal == notes[first].journal)
            end++;
        members_correct_times(&notes[first], end - first);
    }
    SORT(notes, count, by_writing);
}

/* A standby can keep a brief first state that the leader left out. It must not pass for an older past. */
static bool precedes_creation(const struct noted_state *repeated, const struct noted_state *first)
{
    return !state_has_older_pod(first) && repeated->since_us <= first->since_us;
}

/* Sorts the notes by the start of their states. Retention and a new leader repeat notes, and those that say
 * nothing new are dropped. */
static struct noted_states order_notes(const struct audit *audit, struct noted_state *notes, size_t count)
{
    merge_journals(notes, count);
    struct noted_states member = {.items = notes};
    bool has_kept_from[AUDIT_JOURNALS_MAX] = {0};
    int64_t latest_us = 0; /* the latest start so far */
    for (size_t i = 0; i < count; i++) {
        struct noted_state *note = &notes[i];
        ptrdiff_t journal = note->journal - audit->journals;
        if (note->is_repeated && i > 0) {
            /* A new leader repeats what it saw as a standby, without the states that led there. */
            bool is_news = note->since_us > latest_us;
            if (is_news)
                note->is_found = true;
            else if (has_kept_from[journal] || precedes_creation(note, &notes[0]))
                continue;
        } else if (note->is_found && member.count > 0) {
            const struct noted_state *before = &member.items[member.count - 1];
            note->since_us = MAX(latest_us, members_date_found(before, note, count - i));
        }
        has_kept_from[journal] = true;
        latest_us = MAX(latest_us, note->since_us);
        keep_note(&member, i);
    }
    SORT(member.items, member.count, by_start);
    return member;
}

/* --- joining the notes of one state --------------------------------------------------------------------- */

static bool is_same_container(const struct member_container *a, const struct member_container *b)
{
    bool waits_alike = str_equal(a->waiting, b->waiting) && str_equal(a->missing, b->missing);
    bool has_same_exit =
        a->restarts == b->restarts && a->exit_code == b->exit_code && a->finished_us == b->finished_us;
    return str_equal(a->image, b->image) && str_equal(a->restart_size, b->restart_size) && waits_alike &&
           has_same_exit;
}

static bool is_same_volume(const struct member_volume *a, const struct member_volume *b)
{
    return str_equal(a->uid, b->uid) && str_equal(a->volume, b->volume) &&
           str_equal(a->capacity, b->capacity) && a->is_terminating == b->is_terminating;
}

static bool has_same_containers(const struct noted_state *a, const struct noted_state *b)
{
    if (a->container_count != b->container_count)
        return false;
    for (size_t i = 0; i < a->container_count; i++)
        if (!is_same_container(&a->containers[i], &b->containers[i]))
            return false;
    return true;
}

static bool has_same_volumes(const struct noted_state *a, const struct noted_state *b)
{
    if (a->volume_count != b->volume_count)
        return false;
    for (size_t i = 0; i < a->volume_count; i++)
        if (!is_same_volume(&a->volumes[i], &b->volumes[i]))
            return false;
    return true;
}

static bool is_same_state(const struct noted_state *a, const struct noted_state *b)
{
    bool ends_alike = a->is_terminating == b->is_terminating && a->is_forced == b->is_forced &&
                      a->has_ended == b->has_ended;
    bool has_same_status = str_equal(a->node, b->node) && str_equal(a->reason, b->reason) &&
                           a->is_ready == b->is_ready && a->is_released == b->is_released;
    bool has_same_spec = a->replicas == b->replicas && a->start == b->start &&
                         a->scale_deletes == b->scale_deletes && a->is_on_delete == b->is_on_delete;
    if (!state_runs_same(a, b) || !ends_alike || !has_same_status || !has_same_spec)
        return false;
    return has_same_containers(a, b) && has_same_volumes(a, b);
}

/* A recorder that restarts notes each pod again, which is no new state. But if the pod's Ready condition has
 * a later transition, the pod can have been down in between. */
static bool begins_state(const struct noted_state *last, const struct noted_state *note)
{
    if (note->folded_us || !is_same_state(last, note))
        return true;
    return note->is_found && !note->is_terminating && note->ready_us > last->ready_us;
}

/* Takes the details from a later note of the same state. */
static void update_state(struct noted_state *state, const struct noted_state *note)
{
    bool is_first_report_of_kubelet = note->ready_us && !state->ready_us && !state->reported_us;
    if (is_first_report_of_kubelet)
        state->reported_us = note->since_us;
    state->is_gated |= note->is_gated;
    state->ip_changes = MAX(state->ip_changes, note->ip_changes);
    state->folding_us = MAX(state->folding_us, note->folding_us);
}

static struct noted_states join_notes(struct noted_states notes)
{
    struct noted_states member = {.items = notes.items};
    for (size_t i = 0; i < notes.count; i++) {
        struct noted_state *last = member.count > 0 ? &member.items[member.count - 1] : NULL;
        if (!last || begins_state(last, &notes.items[i]))
            keep_note(&member, i);
        else
            update_state(last, &notes.items[i]);
    }
    return member;
}

struct noted_states members_make_states(const struct audit *audit, struct noted_state *notes, size_t count,
                                        int64_t known_us)
{
    struct noted_states member = join_notes(order_notes(audit, notes, count));
    for (size_t i = 0; i < member.count; i++) {
        struct noted_state *state = &member.items[i];
        state->previous = i > 0 ? &member.items[i - 1] : NULL;
        state->is_open = i + 1 == member.count;
        state->until_us = state->is_open ? MAX(known_us, state->since_us) : member.items[i + 1].since_us;
    }
    return member;
}
