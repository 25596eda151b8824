/* SPDX-License-Identifier: Apache-2.0
 *
 * Lets retention remove the older part of a day's journals, and finds the times that no journal has then. */
#include "../../unit/neoset/controller_scene.h"
#include "day.h"

#include "journal/members.h"
#include "journal/write/internal.h"

/* Each recorder runs during the last minute of a day. */
#define LAST_MINUTE_US (60 * US_PER_S)

static int64_t draw_moment(struct day *twin, int64_t since_us)
{
    int seconds = (int)((twin->time.until_us - LAST_MINUTE_US - since_us) / US_PER_S);
    return since_us + day_between(twin, 0, seconds) * US_PER_S;
}

void pruning_plan(struct day *day, struct day *twin, enum pruned_journal which)
{
    struct pruning *pruning = &day->prunings[day->pruning_count++];
    *pruning = (struct pruning){.which = which, .cut_us = draw_moment(twin, twin->time.since_us)};
    pruning->removal_us = draw_moment(twin, pruning->cut_us);
    /* A start with standbys never ends, and the age limit removes nothing that is open. */
    pruning->is_for_size = day_one_in(twin, 2) || day->settings.has_standbys;
}

/* Returns -1 if no recorder has that role now. */
static int find_recorder(const struct day *day, const struct pruning *pruning)
{
    if (pruning->which == PRUNED_FIRST || pruning->which == PRUNED_SECOND) {
        int index = pruning->which == PRUNED_SECOND;
        return day->programs[index].manager ? index : -1;
    }
    for (int i = 0; i < day->settings.recorders; i++)
        if (day->programs[i].manager && recorders_leads(day, pruning->which == PRUNED_LEADER ? i : 1 - i))
            return i;
    return -1;
}

/* Retention cuts only at a checkpoint, which a journal gets once a day. */
static void add_checkpoint(struct day *day, struct pruning *pruning)
{
    pruning->recorder = find_recorder(day, pruning);
    if (pruning->recorder < 0)
        return;
    struct journal *journal = day->programs[pruning->recorder].journal;
    journal->checkpoint_at_us = 0;
    journal_append_checkpoint(journal);
    journal_commit(journal);
    pruning->was_leading = recorders_leads(day, pruning->recorder);
    pruning->was_deleted = day->is_deleted;
    pruning->seq = journal->checkpoint_seq;
    pruning->cut_us = cluster_now_us(day);
    day_log(day, "journal %d gets a checkpoint", pruning->recorder);
}

/* Sets a limit that the older entries exceed, until they are gone. What is open can delay that. */
static void apply_limit(struct day *day, struct pruning *pruning)
{
    struct journal *journal = day->programs[pruning->recorder].journal;
    pruning->is_done = journal->retention.pruned_seq >= pruning->seq - 1;
    journal->options.retention_bytes = !pruning->is_done && pruning->is_for_size;
    journal->options.retention_us = !pruning->is_done && !pruning->is_for_size;
    if (pruning->is_done) {
        pruning->removal_us = cluster_now_us(day);
        day_log(day, "journal %d was pruned for its %s", pruning->recorder,
                pruning->is_for_size ? "size" : "age");
        return;
    }
    /* Retention starts only once a minute by itself. */
    journal->retention.look_now = true;
    committer_pump(journal);
}

void pruning_run_second(struct day *day)
{
    int64_t now_us = cluster_now_us(day);
    for (struct pruning *each = day->prunings; each < day->prunings + day->pruning_count; each++) {
        if (!each->seq && now_us >= each->cut_us)
            add_checkpoint(day, each);
        else if (each->seq && !each->is_done && now_us >= each->removal_us &&
                 day->programs[each->recorder].manager)
            apply_limit(day, each);
    }
}

void pruning_take_edit(struct day *day, bool is_deletion)
{
    day->is_deleted = is_deletion;
    for (struct pruning *each = day->prunings; each < day->prunings + day->pruning_count; each++)
        if (each->edit_us == INT64_MAX || (each->seq && !each->is_done && !each->edit_us))
            each->edit_us = is_deletion ? INT64_MAX : cluster_now_us(day);
}

static bool lacks_pod_at(const struct truth *truth, int64_t at_us)
{
    for (const struct level *level = truth->levels; level < truth->levels + truth->count; level++)
        if (period_has(level->time, at_us))
            return pods_count(level->serving) < level->desired;
    return false;
}

bool pruning_hides_counts(const struct day *day, struct period period)
{
    for (const struct pruning *each = day->prunings; each < day->prunings + day->pruning_count; each++) {
        struct period time = {each->cut_us, each->edit_us};
        /* A pod that is down at the cut is unknown from its last state in another journal to its next note.
         */
        if (each->cut_us > day->gaps[0].until_us && lacks_pod_at(&day->truth, each->cut_us))
            time.until_us = MAX(time.until_us, each->removal_us);
        if (day->has_flapped)
            time.until_us = MAX(time.until_us, each->cut_us + MEMBER_FOLD_S * US_PER_S);
        if (each->is_done && each->was_leading && time.until_us && period_overlaps(time, period))
            return true;
    }
    return false;
}

/* A workload that is created again looks new if its deletion is gone. Its start is then no downtime. */
static int64_t find_kept_us(const struct day *day, const struct pruning *pruning)
{
    for (size_t i = 0; pruning->was_deleted && i < day->episode_count; i++)
        if (period_has(day->episodes[i].time, pruning->cut_us))
            return day->episodes[i].time.until_us;
    return pruning->cut_us;
}

/* Returns 0 if retention has removed nothing. */
static int64_t find_cut_us(const struct day *day, int recorder)
{
    for (const struct pruning *each = day->prunings; each < day->prunings + day->pruning_count; each++)
        if (each->is_done && each->recorder == recorder)
            return find_kept_us(day, each);
    return 0;
}

/* A leader also notes what it saw while it waited for the Lease, so that time goes with its term. */
void pruning_end(struct day *day)
{
    for (size_t i = 0; i < day->term_count; i++) {
        struct period time = {day->gaps[i].since_us,
                              i + 1 < day->gap_count ? day->gaps[i + 1].until_us : INT64_MAX};
        int64_t cut_us = find_cut_us(day, day->terms[i].recorder);
        time.until_us = MIN(time.until_us, cut_us);
        if (cut_us < day->terms[i].since_us)
            continue;
        if (day->pruned_count > 0 && day->pruned[day->pruned_count - 1].until_us >= time.since_us)
            day->pruned[day->pruned_count - 1].until_us = time.until_us;
        else
            APPEND(day->pruned, day->pruned_count, time);
    }
    if (day->pruned_count > 0 && day->pruned->since_us == 0)
        day->gaps[0].until_us = MAX(day->gaps[0].until_us, day->pruned->until_us);
}
