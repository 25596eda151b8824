/* SPDX-License-Identifier: Apache-2.0
 *
 * Corrects the times of a member's notes. They come from two clocks: a change has Kubernetes' timestamp if
 * there is one, and else the controller's time.
 *
 * Example: the controller's clock is an hour ahead, and notes "not Ready" at 12:10. It is then set right,
 * and notes "Ready" at 11:11. The first note moves back to 11:11, so that the two stay in order. */
#include "audit/join/members/members.h"

static int64_t newest_timestamp_us(const struct noted_state *note)
{
    int64_t newest_us = MAX(note->created_us, note->deleted_us);
    newest_us = MAX(newest_us, note->ready_us);
    EACH (container, note->containers, note->container_count)
        newest_us = MAX(newest_us, container->finished_us);
    return newest_us;
}

/* If the controller's clock was set back, its earlier notes lie in the future, and move back with it. But the
 * new time may be the wrong one, so it does not count if it precedes a timestamp from Kubernetes. */
static void follow_clock_back(struct noted_state *notes, size_t count)
{
    /* For each note: the newest timestamp up to it. */
    CLEANUP_FREE int64_t *proven_us = xcalloc(count, sizeof *proven_us);
    for (size_t i = 0; i < count; i++)
        proven_us[i] = MAX(i > 0 ? proven_us[i - 1] : 0, newest_timestamp_us(&notes[i]));
    int64_t limit_us = INT64_MAX; /* the earliest credible time of a later note */
    for (size_t i = count; i-- > 0;) {
        if (notes[i].noted_us >= proven_us[i])
            limit_us = MIN(limit_us, notes[i].noted_us);
        notes[i].noted_us = MIN(notes[i].noted_us, limit_us);
        notes[i].since_us = MIN(notes[i].since_us, limit_us);
    }
}

/* If a clock that was behind was corrected during an outage, the outage would seem too long. It then begins
 * at Kubernetes' timestamp. */
static void follow_clock_forward(struct noted_state *notes, size_t count)
{
    int64_t up_us = 0; /* when the pod served next, if the clock was right by then */
    for (size_t i = count; i-- > 0;) {
        int64_t stamp_us = newest_timestamp_us(&notes[i]);
        int64_t behind_us = stamp_us - notes[i].noted_us;
        if (notes[i].is_ready)
            up_us = behind_us < SLACK_US ? notes[i].since_us : 0;
        else if (behind_us > WRONG_CLOCK_US && stamp_us < up_us)
            notes[i].since_us = MAX(notes[i].since_us, stamp_us);
    }
}

/* With a clock that is ahead, a new pod's timestamp can precede the old pod's absence. */
static void keep_order(struct noted_state *notes, size_t count)
{
    int64_t latest_us = 0;
    EACH_MUTABLE (note, notes, count) {
        if (note->is_repeated)
            continue;
        note->since_us = MAX(note->since_us, latest_us);
        latest_us = note->since_us;
    }
}

void members_correct_times(struct noted_state *notes, size_t count)
{
    follow_clock_back(notes, count);
    follow_clock_forward(notes, count);
    keep_order(notes, count);
}

int64_t members_date_found(const struct noted_state *before, const struct noted_state *notes, size_t count)
{
    const struct noted_state *found = &notes[0];
    bool has_new_timestamp =
        found->since_us > before->since_us || newest_timestamp_us(found) > newest_timestamp_us(before);
    if (has_new_timestamp || found->is_ready != before->is_ready)
        return found->since_us;
    /* It began when it was found, but not after the next change. */
    EACH (later, notes + 1, count - 1) {
        bool is_dated_change = !later->is_found || later->since_us > before->since_us;
        if (!later->is_repeated && is_dated_change)
            return MIN(found->noted_us, later->since_us);
    }
    return found->noted_us;
}
