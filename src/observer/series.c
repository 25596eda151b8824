/* SPDX-License-Identifier: Apache-2.0 */
#include "observer/series.h"

#include "base/slab.h"
#include "base/time_text.h"

#define BRIEF_US (MEMBER_BRIEF_S * US_PER_S)
#define BRIEF_IN_A_ROW_US (3 * US_PER_S)
/* 40 notes at once and 120 more in a day. The last 8 are for the notes of a fold. */
#define NOTE_COST_US (720 * US_PER_S)
#define DEBT_MAX_US (40 * NOTE_COST_US)
#define FOLD_DEBT_US (32 * NOTE_COST_US)
/* A pod that was replaced or updated gets enough notes to start. */
#define RENEWED_DEBT_US (28 * NOTE_COST_US)
#define FOLD_LENGTH_US (MEMBER_FOLD_S * US_PER_S)
/* A state that lasts this long ends a fold. */
#define LASTING_US (30 * US_PER_S)
/* In a crash loop, each back-off is such a state. They leave notes for the recovery and for Warning Events.
 */
#define STILL_DOWN_DEBT_US (37 * NOTE_COST_US)
/* More than a kubelet takes to report a change. */
#define LATE_US (10 * US_PER_S)

static struct slabs sample_slabs;

cJSON *sample_state(const struct sample *sample)
{
    cJSON *state = NULL;
    if (sample)
        (void)json_parse(sample->state, strlen(sample->state), &state, NULL);
    return state;
}

static struct sample *current(const struct series *series)
{
    struct sample *sample = series->pending ?: series->noted;
    while (sample && sample->next)
        sample = sample->next;
    return sample;
}

static struct sample *take_first(struct series *series)
{
    struct sample *first = series->pending;
    series->pending = STEAL(first->next);
    return first;
}

void series_done(struct series *series)
{
    while (series->pending)
        slab_free(take_first(series));
    slab_free(series->noted);
    free(series->fold);
}

cJSON *series_state(const struct series *series)
{
    return sample_state(current(series));
}

/* A watch that resumes delivers old changes, and those without a timestamp were dated by their arrival. They
 * came before the next one that has a timestamp. */
static void correct_late_arrivals(const struct series *series, int64_t next_us)
{
    if (!series->pending || current(series)->since_us - next_us < LATE_US)
        return;
    next_us = MAX(
        next_us, MAX(series->fold ? series->fold->since_us : 0, series->noted ? series->noted->since_us : 0));
    for (struct sample *each = series->pending; each; each = each->next)
        each->since_us = MIN(each->since_us, next_us);
}

void series_add(struct series *series, const cJSON *before, const cJSON *after, const struct sample *sample)
{
    CLEANUP_FREE char *text = json_print(after);
    size_t size = strlen(text) + 1;
    struct sample *added = slab_alloc(&sample_slabs, sizeof(*added) + size);
    *added = *sample;
    memcpy(added->state, text, size);
    added->may_fold = state_may_fold(before, after);
    added->is_provisional = added->was_found;

    struct sample **link = &series->pending;
    while (*link && !(*link)->is_provisional)
        link = &(*link)->next;
    /* The lists of pods and of PVCs each find a part of one state. */
    if (*link) {
        added->may_fold &= (*link)->may_fold;
        if (state_newest_us(after) == state_newest_us(before))
            added->since_us = (*link)->since_us;
        slab_free(STEAL(*link));
    }
    if (!added->was_found)
        correct_late_arrivals(series, added->since_us);
    const struct sample *previous = current(series);
    if (previous)
        added->since_us = MAX(added->since_us, previous->since_us);
    *link = added;
}

void series_confirm(struct series *series)
{
    if (series->pending)
        current(series)->is_provisional = false;
}

static int64_t debt_at(const struct series *series, int64_t now_us)
{
    return MAX(0, series->debt_us - MAX(0, now_us - series->debt_boot_us));
}

bool series_take_note(struct series *series, int64_t now_us)
{
    int64_t debt_us = debt_at(series, now_us);
    if (debt_us > DEBT_MAX_US)
        return false;
    series->debt_us = debt_us + NOTE_COST_US;
    series->debt_boot_us = now_us;
    return true;
}

/* The start and the end of a downtime are never left out as brief. */
static bool may_be_brief(const struct series *series)
{
    const struct sample *first = series->pending;
    return first->is_down && !first->was_found && !series->fold && (!series->noted || series->noted->is_down);
}

static bool drop_if_brief(struct series *series)
{
    const struct sample *first = series->pending;
    int64_t length_us = first->next->since_us - first->since_us;
    if (!may_be_brief(series) || length_us >= BRIEF_US || first->dropped_us + length_us >= BRIEF_IN_A_ROW_US)
        return false;
    CLEANUP_JSON cJSON *before = sample_state(series->noted);
    CLEANUP_JSON cJSON *state = sample_state(first);
    CLEANUP_JSON cJSON *after = sample_state(first->next);
    if (!state || !state_adds_nothing(state, before, after))
        return false;
    first->next->may_fold &= first->may_fold;
    first->next->dropped_us = (int32_t)(first->dropped_us + length_us);
    slab_free(take_first(series));
    return true;
}

static bool is_folding(const struct series *series, int64_t now_us)
{
    return series->is_fold_open && series->pending->may_fold && debt_at(series, now_us) > FOLD_DEBT_US;
}

/* When the rate limit allows a note of the first pending sample, if that lasts. */
static int64_t allowed_us(const struct series *series, int64_t now_us)
{
    bool is_still_down = series->pending->is_down && series->noted->is_down;
    return now_us + debt_at(series, now_us) - (is_still_down ? STILL_DOWN_DEBT_US : DEBT_MAX_US);
}

int64_t series_fold_down_us(const struct series *series)
{
    const struct fold *fold = series->fold;
    int64_t until_us = series->pending->since_us;
    int64_t down_us = fold->down_us + (fold->ends_down ? MAX(0, until_us - fold->last_us) : 0);
    /* correct_late_arrivals() can move the end to before states that are counted already. */
    return MAX(0, MIN(down_us, until_us - fold->since_us));
}

static bool fold_if_limited(struct series *series, int64_t now_us)
{
    const struct sample *first = series->pending;
    if (!is_folding(series, now_us) || !first->next->may_fold)
        return false;
    /* A new leader, or a watch that resumes, has states that are over already. */
    if (first->next->since_us - first->since_us >= LASTING_US && allowed_us(series, now_us) <= now_us)
        return false;
    if (!series->fold) {
        series->fold = xmalloc(sizeof(*series->fold));
        *series->fold = (struct fold){.since_us = first->since_us, .ends_down = series->noted->is_down};
    }
    struct fold *fold = series->fold;
    fold->down_us = series_fold_down_us(series);
    fold->last_us = first->since_us;
    fold->states++;
    fold->downs += first->is_down && !fold->ends_down;
    fold->ends_down = first->is_down;
    slab_free(take_first(series));
    return true;
}

static int64_t fold_end_us(const struct series *series, int64_t now_us)
{
    bool goes_down = series->pending->is_down && !series->noted->is_down;
    int64_t end_us = goes_down ? now_us : series->pending->seen_boot_us + LASTING_US;
    end_us = MIN(MAX(end_us, allowed_us(series, now_us)), series->noted_boot_us + FOLD_LENGTH_US);
    return MAX(end_us, now_us + debt_at(series, now_us) - DEBT_MAX_US);
}

/* A member that serves has its next change noted at once, for as long as there are notes left. */
bool series_opens_fold(const struct series *series, int64_t now_us)
{
    const struct sample *first = series->pending;
    return first->may_fold && debt_at(series, now_us) + NOTE_COST_US >
                                  (first->is_down ? FOLD_DEBT_US : DEBT_MAX_US - NOTE_COST_US);
}

int64_t series_due_us(struct series *series, int64_t now_us)
{
    while (series->pending && series->pending->next)
        if (!drop_if_brief(series) && !fold_if_limited(series, now_us))
            return now_us;
    if (!series->pending)
        return INT64_MAX;
    if (is_folding(series, now_us))
        return fold_end_us(series, now_us);
    return may_be_brief(series) ? series->pending->seen_boot_us + BRIEF_US : now_us;
}

static void move_on(struct series *series, int64_t note_seq)
{
    slab_free(series->noted);
    series->noted = take_first(series);
    series->note_seq = note_seq;
    free(STEAL(series->fold));
}

void series_advance(struct series *series, int64_t note_seq, int64_t now_us)
{
    series->is_fold_open = series_opens_fold(series, now_us);
    move_on(series, note_seq);
    series->noted_boot_us = now_us;
    if (series->noted->may_fold)
        (void)series_take_note(series, now_us);
    else
        series->debt_us = MIN(series->debt_us, RENEWED_DEBT_US);
}

bool series_skip(struct series *series, int64_t before_boot_us)
{
    bool has_skipped = false;
    while (series->pending && series->pending->next && series->pending->seen_boot_us < before_boot_us) {
        move_on(series, 0);
        has_skipped = true;
    }
    return has_skipped;
}
