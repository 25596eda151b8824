/* SPDX-License-Identifier: Apache-2.0
 *
 * Corrects the times of a member's notes. They come from two clocks: a change has Kubernetes' timestamp if
 * there is one, and else the controller's time. */
#include "audit/join/members/members.h"

static int64_t newest_timestamp_us(const struct noted_state *note)
{
    int64_t newest_us = MAX(note->created_us, note->deleted_us);
    newest_us = MAX(newest_us, note->ready_us);
    EACH (container, note->containers, note->container_count)
        newest_us = MAX(newest_us, container->finished_us);
    return newest_us;
}

/* If the controller's clock was set back, its earlier notes lie in the future. But the new time may be the
 * wrong one, so it does not count if it precedes a timestamp from Kubernetes. If a clock that was behind was
 * corrected during an outage, that timestamp is the start of the outage. */
static void follow_clock(struct noted_state *notes, size_t count)
{
    CLEANUP_FREE int64_t *proven_us = xcalloc(count, sizeof *proven_us);
    for (size_t i = 0; i < count; i++)
        proven_us[i] = MAX(i > 0 ? proven_us[i - 1] : 0, newest_timestamp_us(&notes[i]));
    int64_t limit_us = INT64_MAX, up_us = 0;
    for (size_t i = count; i-- > 0;) {
        if (notes[i].noted_us >= proven_us[i])
            limit_us = MIN(limit_us, notes[i].noted_us);
        notes[i].noted_us = MIN(notes[i].noted_us, limit_us);
        notes[i].since_us = MIN(notes[i].since_us, limit_us);
        int64_t stamp_us = newest_timestamp_us(&notes[i]), behind_us = stamp_us - notes[i].noted_us;
        if (notes[i].is_ready)
            up_us = behind_us < SLACK_US ? notes[i].since_us : 0;
        else if (behind_us > WRONG_CLOCK_US && stamp_us < up_us)
            notes[i].since_us = MAX(notes[i].since_us, stamp_us);
    }
}

void members_correct_times(struct noted_state *notes, size_t count)
{
    follow_clock(notes, count);
    /* With a clock that is ahead, a new pod's timestamp can precede the old pod's absence. */
    int64_t latest_us = 0;
    EACH_MUTABLE (note, notes, count)
        if (!note->is_repeated)
            latest_us = note->since_us = MAX(note->since_us, latest_us);
}

int64_t members_date_found(const struct noted_state *before, const struct noted_state *notes, size_t count)
{
    if (notes->since_us > before->since_us || notes->is_ready != before->is_ready ||
        newest_timestamp_us(notes) > newest_timestamp_us(before))
        return notes->since_us;
    for (size_t i = 1; i < count; i++)
        if (!notes[i].is_repeated && (!notes[i].is_found || notes[i].since_us > before->since_us))
            return MIN(notes->noted_us, notes[i].since_us);
    return notes->noted_us;
}
