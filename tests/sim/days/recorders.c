/* SPDX-License-Identifier: Apache-2.0
 *
 * Starts, kills and stops the processes that write a day's journals, and notes when none of them led. */
#include "../../unit/neoset/controller_scene.h"
#include "day.h"

#include "journal/members.h"
#include "journal/reader.h"
#include "journal/write/notes.h"
#include "recorder/recorder.h"

/* A killed process loses the notes that it has not committed yet. */
#define UNCOMMITTED_US ((JOURNAL_NOTE_DELAY_S + MEMBER_BRIEF_S) * US_PER_S)

void recorders_make(struct day *day, const char *folder)
{
    day->scene->is_history_only = !day->settings.is_neoset;
    day->scene->with_lease = day->settings.recorders > 1;
    day->programs = xcalloc(RECORDERS_MAX, sizeof(*day->programs));
    for (int i = 0; i < day->settings.recorders; i++) {
        day->journals[i] = xasprintf("%s/journal-%d.db", folder, i);
        day->start_us[i] = INT64_MAX;
    }
    APPEND(day->gaps, day->gap_count, (struct period){0, INT64_MAX});
}

void recorders_start_in(struct day *day, int seconds)
{
    for (int i = 0; i < day->settings.recorders; i++)
        day->start_us[i] = MIN(day->start_us[i], cluster_now_us(day) + (seconds + i) * US_PER_S);
}

static void start_recorder(struct day *day, int index)
{
    struct program *program = &day->programs[index];
    day_log(day, "recorder %d starts", index);
    make_program(day->scene, program, day->journals[index], index == 0 ? "recorder-0" : "recorder-1");
    if (!day->settings.is_neoset)
        recorder_add(program->manager);
    manager_start(program->manager);
}

/* Unlike stop_program(), it takes no longer than the process needs. */
static void stop_recorder(struct day *day, int index)
{
    struct program *program = &day->programs[index];
    day_log(day, "recorder %d is stopped", index);
    manager_stop(program->manager, note_stopped, program);
    for (int i = 0; i < 150 && !program->stopped; i++)
        pass(day->scene, 100 * US_PER_MS);
    assert_true(program->stopped);
    manager_free(STEAL(program->manager));
    kube_client_free(program->client);
    journal_close(program->journal, "stopped as asked");
    env_free(program->env);
}

/* The first episode is the installation, which a backup has. */
static bool needs_backup(const struct day *day)
{
    return day->settings.journal != JOURNAL_KEPT && day->disrupt_us && !day->backup_us &&
           day->episode_count > 1;
}

static void back_up(struct day *day, int index)
{
    CLEANUP_FREE char *backup = xasprintf("%s.backup", day->journals[index]);
    struct journal_reader *reader = NULL;
    assert_int_equal(journal_reader_open(day->journals[index], &reader, NULL), 0);
    assert_int_equal(journal_backup(reader, backup, NULL, NULL, NULL), 0);
    journal_reader_close(reader);
    day->backup_us = cluster_now_us(day);
}

/* The process has ended. */
static void replace_journal(struct day *day, int index)
{
    static const char *const suffixes[] = {"", "-wal", "-shm"};
    for (size_t i = 0; i < ARRAY_SIZE(suffixes); i++) {
        CLEANUP_FREE char *path = xasprintf("%s%s", day->journals[index], suffixes[i]);
        (void)unlink(path);
    }
    CLEANUP_FREE char *backup = xasprintf("%s.backup", day->journals[index]);
    bool is_restored = day->settings.journal == JOURNAL_RESTORED;
    day_log(day, "its journal is %s", is_restored ? "restored" : "lost");
    assert_int_equal(is_restored ? rename(backup, day->journals[index]) : unlink(backup), 0);
    day->gaps[day->gap_count - 1].since_us = is_restored ? day->backup_us - UNCOMMITTED_US : 0;
    day->lost = (struct period){day->backup_us, cluster_now_us(day)};
    day->backup_us = 0;
    day->settings.journal = JOURNAL_KEPT;
}

static void disrupt(struct day *day, int index)
{
    APPEND(day->gaps, day->gap_count, (struct period){cluster_now_us(day) - UNCOMMITTED_US, INT64_MAX});
    if (day_one_in(day, 3)) {
        stop_recorder(day, index);
    } else {
        day_log(day, "recorder %d is killed", index);
        kill_program(&day->programs[index]);
    }
    if (day->backup_us)
        replace_journal(day, index);
    day->disrupt_us = 0;
    day->start_us[index] =
        cluster_now_us(day) + day_between(day, 1, day_one_in(day, 2) ? 10 : 150) * US_PER_S;
}

void recorders_kill_for(struct day *day, int seconds)
{
    APPEND(day->gaps, day->gap_count, (struct period){cluster_now_us(day) - UNCOMMITTED_US, INT64_MAX});
    kill_program(day->programs);
    day->start_us[0] = cluster_now_us(day) + seconds * US_PER_S;
}

bool recorders_leads(const struct day *day, int index)
{
    return day->programs[index].manager && manager_may_reconcile(day->programs[index].manager);
}

void recorders_run_second(struct day *day)
{
    int64_t now_us = cluster_now_us(day);
    for (int i = 0; i < day->settings.recorders; i++) {
        struct period *gap = &day->gaps[day->gap_count - 1];
        if (!day->programs[i].manager && now_us >= day->start_us[i]) {
            start_recorder(day, i);
        } else if (recorders_leads(day, i) && gap->until_us == INT64_MAX) {
            day_log(day, "recorder %d leads", i);
            gap->until_us = now_us + US_PER_S;
            APPEND(day->terms, day->term_count, (struct term){i, now_us});
        } else if (recorders_leads(day, i) && needs_backup(day)) {
            back_up(day, i);
        } else if (recorders_leads(day, i) && day->disrupt_us && now_us >= day->disrupt_us) {
            disrupt(day, i);
        }
    }
}

/* The leader stops last, so that no standby takes over. */
void recorders_stop(struct day *day)
{
    int leader = recorders_leads(day, 0) ? 0 : 1;
    if (day->settings.recorders > 1)
        stop_recorder(day, 1 - leader);
    stop_recorder(day, leader);
}

bool recorders_saw(const struct day *day, struct period period)
{
    for (size_t i = 0; i < day->gap_count; i++)
        if (period_overlaps(day->gaps[i], period))
            return false;
    for (size_t i = 0; i < day->pruned_count; i++)
        if (period_overlaps(day->pruned[i], period))
            return false;
    return true;
}
