/* SPDX-License-Identifier: Apache-2.0
 *
 * The committer (README.md): what was appended goes to disk on the worker, one transaction and one sync at a
 * time; the loop collects the next batch meanwhile. */
#include "journal/write/internal.h"

#include "base/time_text.h"
#include "env/blame.h"
#include "journal/write/ballast.h"
#include "journal/write/space.h"

#include <utlist.h>

enum { BUSY_RETRY_MS = 20, FULL_RETRY_MS = 1000, FULL_RETRY_MS_MAX = 5000, SPARE_BYTES_MAX = 1 << 20 };
#define SOON_US (200 * US_PER_MS)
/* The WAL holds old versions of pages, and with them deleted salts and bodies. So it is emptied this soon
 * after a write. */
#define RECLAIM_US (60 * US_PER_S)

/* --- what is durable -------------------------------------------------------------------------- */

static void deliver(struct journal *journal)
{
    if (journal->delivering)
        return;
    journal->delivering = true;
    /* A callback may add further waiters. Stop at the one that is last now, so that callbacks cannot keep the
     * event loop here forever. */
    const struct durable_waiter *stop = journal->waiters ? journal->waiters->prev : NULL;
    bool more = stop != NULL;
    while (more && journal->waiters && journal->waiters->seq <= journal->durable_seq) {
        struct durable_waiter *waiter = journal->waiters;
        more = waiter != stop;
        DL_DELETE(journal->waiters, waiter);
        env_callback *durable = waiter->durable;
        void *context = waiter->context;
        free(waiter);
        durable(context);
    }
    journal->delivering = false;
}

static void on_wake(void *context)
{
    struct journal *journal = context;
    journal->wake = NULL;
    deliver(journal);
    if (journal->waiters && journal->waiters->seq <= journal->durable_seq && !journal->wake)
        journal->wake = env_timer_start(journal->env, 0, on_wake, journal);
}

void journal_when_durable(struct journal *journal, int64_t seq, env_callback *durable, void *context)
{
    PRE(durable && seq <= journal->last_seq);
    struct durable_waiter *waiter = xcalloc(1, sizeof(*waiter));
    *waiter = (struct durable_waiter){.seq = seq, .durable = durable, .context = context};
    /* The waiters are sorted by seq. A new one usually has the highest, so the search starts at the end. */
    struct durable_waiter *before = journal->waiters ? journal->waiters->prev : NULL;
    while (before && before->seq > seq)
        before = before == journal->waiters ? NULL : before->prev;
    if (before)
        DL_APPEND_ELEM(journal->waiters, before, waiter);
    else
        DL_PREPEND(journal->waiters, waiter);
    if (seq <= journal->durable_seq && !journal->wake)
        journal->wake = env_timer_start(journal->env, 0, on_wake, journal);
}

void journal_forget(struct journal *journal, const void *context)
{
    struct durable_waiter *waiter = NULL;
    struct durable_waiter *next = NULL;
    DL_FOREACH_SAFE (journal->waiters, waiter, next) {
        if (waiter->context != context)
            continue;
        DL_DELETE(journal->waiters, waiter);
        free(waiter);
    }
}

int64_t journal_durable_seq(const struct journal *journal)
{
    return journal->durable_seq;
}

/* When the oldest commit that is not done was asked for; 0: none is waited for. */
static int64_t oldest_wanted_us(const struct journal *journal)
{
    return journal->flight_since_us ? journal->flight_since_us : journal->wanted_since_us;
}

int64_t journal_commit_age_us(const struct journal *journal)
{
    int64_t since_us = oldest_wanted_us(journal);
    return since_us ? env_boot_us(journal->env) - since_us : 0;
}

/* --- late commits ----------------------------------------------------------------------------- */

static void on_slow(void *context)
{
    struct journal *journal = context;
    journal->slow = NULL;
    journal->is_slow = true;
    health_changed(journal);
}

/* Starts the timer that marks the journal as slow once its oldest unfinished commit has taken a third of the
 * Lease's renew deadline. */
static void watch_oldest(struct journal *journal)
{
    int64_t since_us = oldest_wanted_us(journal);
    if (!since_us || journal->slow || journal->is_slow)
        return;
    int64_t late_us = since_us + journal->options.renew_deadline_us / 3;
    int64_t left_us = MAX(late_us - env_boot_us(journal->env), (int64_t)0);
    journal->slow = env_timer_start(journal->env, left_us, on_slow, journal);
}

static void end_watching(struct journal *journal)
{
    journal->flight_since_us = 0;
    env_timer_cancel(journal->env, &journal->slow);
    journal->is_slow = false;
}

/* --- the jobs --------------------------------------------------------------------------------- */

/* A job that found the disk full or the database busy can be retried. After any other error, it is unknown
 * what is on the disk. */
static bool is_fatal(int result)
{
    return result < 0 && result != -ERROR_NO_SPACE && result != -ERROR_LOCKED;
}

/* On the worker. */
static void run_commit(void *context)
{
    struct commit_job *job = &((struct journal *)context)->commit_job;
    struct store *store = job->store;
    job->result = store_commit(store, job->batch, &job->err);
    if (job->result == -ERROR_NO_SPACE && ballast_give_up(store->place->ballast_path)) {
        job->gave_up_ballast = true;
        error_free(STEAL(job->err));
        job->result = store_commit(store, job->batch, &job->err);
    }
    if (job->result != -ERROR_NO_SPACE)
        return;
    error_free(STEAL(job->err));
    job->result = space_reclaim_wal(store, &job->err);
    if (is_fatal(job->result))
        return;
    error_free(STEAL(job->err));
    job->result = store_commit(store, job->batch, &job->err);
}

/* On the worker. */
static void run_checkpoint(void *context)
{
    struct checkpoint_job *job = &((struct journal *)context)->checkpoint_job;
    job->result = job->reclaims ? space_reclaim_wal(job->store, &job->err)
                                : store_checkpoint(job->store, SQLITE_CHECKPOINT_PASSIVE, &job->err);
}

/* On the worker: is there room again? */
static void run_probe(void *context)
{
    struct probe_job *job = &((struct journal *)context)->probe_job;
    job->has_ballast = ballast_make(job->store->place->ballast_path);
    job->is_free_inside = !job->has_ballast &&
                          space_is_free_inside(job->store, space_limit_bytes(job->store, job->limit_bytes));
}

/* On the worker. */
static void run_coverage(void *context)
{
    struct journal *journal = context;
    struct coverage_job *job = &journal->coverage_job;
    job->result = store_set_coverage(journal->store, job->text, &job->err);
}

static void on_reclaim(void *context)
{
    struct journal *journal = context;
    journal->reclaim = NULL;
    journal->wants_reclaim = true;
    committer_pump(journal);
}

void committer_reclaim_later(struct journal *journal)
{
    if (!journal->reclaim)
        journal->reclaim = env_timer_start(journal->env, RECLAIM_US, on_reclaim, journal);
}

/* Makes the pending entries the batch to commit (`flight`). Later entries go into a new batch. */
static void take_off(struct journal *journal)
{
    journal->flight = journal->pending;
    journal->pending_notes = 0;
    env_timer_cancel(journal->env, &journal->notes_timer);
    journal->flight_since_us = journal->wanted_since_us;
    journal->wanted_since_us = 0;
    journal->pending = journal->spare ? STEAL(journal->spare) : batch_make();
}

/* Call this only after a commit has succeeded: it advances durable_seq, and so lets the requests of the
 * batch's intents be sent. */
static void note_durable(struct journal *journal)
{
    const struct store *store = journal->store;
    journal->durable_seq = store->tip_seq;
    memcpy(journal->durable_hash, store->tip_hash, SHA256_SIZE);
    batch_free(STEAL(journal->spare));
    journal->spare = STEAL(journal->flight);
    batch_clear(journal->spare);
    if (batch_bytes(journal->spare) > SPARE_BYTES_MAX)
        batch_free(STEAL(journal->spare));
    int64_t took_us = env_boot_us(journal->env) - journal->given_us;
    histogram_observe(&journal->commits, took_us);
    journal->retries = 0;
    health_note_unlocked(journal);
    end_watching(journal);
    watch_oldest(journal);
}

static void on_retry(void *context)
{
    struct journal *journal = context;
    journal->retry = NULL;
    committer_pump(journal);
}

static void retry_after(struct journal *journal, int64_t delay_ms)
{
    if (!journal->retry)
        journal->retry = env_timer_start(journal->env, delay_ms * US_PER_MS, on_retry, journal);
}

static void on_probe(void *context)
{
    struct journal *journal = context;
    journal->probe = NULL;
    journal->wants_reclaim = journal->wants_probe = true;
    committer_pump(journal);
}

static void probe_after(struct journal *journal, int64_t delay_ms)
{
    if (!journal->probe)
        journal->probe = env_timer_start(journal->env, delay_ms * US_PER_MS, on_probe, journal);
}

static void turn_full(struct journal *journal, const char *text)
{
    free(journal->problem);
    journal->problem = xasprintf(
        "%s: cluster writes are paused; free space on the journal's disk and they resume automatically",
        text);
    journal->is_full = true;
}

/* A commit is retried for as long as the disk is full. While another process locks the database, it is
 * retried until the Lease's renew deadline. Any other error ends the process. */
static void note_failure(struct journal *journal, int result, const struct error *err)
{
    if (result == -ERROR_NO_SPACE) {
        turn_full(journal, error_text(err));
        int64_t delay_ms = (int64_t)FULL_RETRY_MS * (journal->retries + 1);
        retry_after(journal, MIN(delay_ms, (int64_t)FULL_RETRY_MS_MAX));
        journal->retries++;
    } else if (result == -ERROR_LOCKED &&
               journal_commit_age_us(journal) < journal->options.renew_deadline_us) {
        health_note_locked(journal);
        retry_after(journal, BUSY_RETRY_MS);
    } else if (result == -ERROR_LOCKED) {
        health_note_locked(journal);
        health_set_dead(journal,
                        "%s: %s holds the write lock (a sqlite3 shell without -readonly?); exiting: stop "
                        "that process, then restart",
                        error_text(err), journal->locked_by);
    } else {
        health_set_dead(journal,
                        "%s: the newest entries may not be on disk; exiting, and the next start will recover",
                        error_text(err));
    }
}

/* A commit has succeeded. If that took the reserve (ballast.h), the journal still counts as full: the freed
 * space is for finishing work that has begun. */
static void note_room(struct journal *journal)
{
    if (journal->lost_ballast && !journal->is_free_inside) {
        if (!journal->is_full)
            turn_full(journal, "the disk of the journal is full (using the reserved space)");
        probe_after(journal, 0);
    } else {
        journal->is_full = false;
    }
}

void journal_require_reserve(struct journal *journal)
{
    if (ballast_make(journal->place.ballast_path))
        return;
    CLEANUP_FREE char *text = xasprintf(
        "the disk of the journal counts as full until the reserve %s can be created, which needs %d MiB free",
        journal->place.ballast_path, 2 * BALLAST_BYTES >> 20);
    journal->lost_ballast = true;
    turn_full(journal, text);
    probe_after(journal, FULL_RETRY_MS);
    health_changed(journal);
}

static void on_committed(void *context)
{
    struct journal *journal = context;
    struct commit_job *job = &journal->commit_job;
    CLEANUP_ERROR struct error *err = STEAL(job->err);
    job->batch = NULL;
    journal->lost_ballast = journal->lost_ballast || job->gave_up_ballast;
    if (job->result == 0) {
        note_durable(journal);
        note_room(journal);
        committer_reclaim_later(journal);
        health_note_wal(journal, (int64_t)journal->store->wal_frames * STORE_FRAME_BYTES);
    } else {
        note_failure(journal, job->result, err);
    }
    health_changed(journal);
    deliver(journal);
    committer_pump(journal);
}

static void on_checkpointed(void *context)
{
    struct journal *journal = context;
    CLEANUP_ERROR struct error *err = STEAL(journal->checkpoint_job.err);
    /* A checkpoint that found the disk full or the database busy loses nothing. The WAL still has the pages,
     * and a later checkpoint copies them. A reclaim returns 1 if it has emptied the WAL. */
    if (is_fatal(journal->checkpoint_job.result))
        note_failure(journal, journal->checkpoint_job.result, err);
    else if (journal->checkpoint_job.reclaims && journal->checkpoint_job.result != 1)
        committer_reclaim_later(journal);
    committer_pump(journal);
}

static void on_coverage_stored(void *context)
{
    struct journal *journal = context;
    CLEANUP_ERROR struct error *err = STEAL(journal->coverage_job.err);
    free(STEAL(journal->coverage_job.text));
    if (is_fatal(journal->coverage_job.result))
        note_failure(journal, journal->coverage_job.result, err);
    committer_pump(journal);
}

static void on_probed(void *context)
{
    struct journal *journal = context;
    journal->lost_ballast = !journal->probe_job.has_ballast;
    journal->is_free_inside = journal->probe_job.is_free_inside;
    if (journal->lost_ballast)
        probe_after(journal, FULL_RETRY_MS_MAX);
    if (!journal->lost_ballast || journal->is_free_inside) {
        /* If a batch is still waiting for its retry, the journal stays full until that commit succeeds. */
        journal->is_full = journal->flight != NULL && journal->is_full;
        health_changed(journal);
    }
    committer_pump(journal);
}

/* --- the pump --------------------------------------------------------------------------------- */

/* Benchmarks measure the journal's cost against a build without it. That build drops the pending entries, and
 * reports them as durable. */
#ifdef NEOSET_NO_JOURNAL
enum { FORGETS = true };
#else
enum { FORGETS = false };
#endif

static void forget(struct journal *journal)
{
    journal->store->tip_seq = journal->last_seq;
    note_durable(journal);
    if (!journal->wake)
        journal->wake = env_timer_start(journal->env, 0, on_wake, journal);
}

static void give_commit(struct journal *journal)
{
    if (!journal->flight) {
        take_off(journal);
        journal->wanted = false;
        env_timer_cancel(journal->env, &journal->soon);
    }
    journal->given_us = env_boot_us(journal->env);
    if (FORGETS) {
        forget(journal);
        return;
    }
    journal->retention.commits_since_slice++;
    journal->look_job.commits_since++;
    journal->commit_job = (struct commit_job){.store = journal->store, .batch = journal->flight};
    hand_give(journal->hand, run_commit, on_committed, journal);
}

void committer_pump(struct journal *journal)
{
    BLAME_SCOPE(NULL);
    if (journal->is_dead || hand_is_out(journal->hand))
        return;
    bool commits = journal->flight || (journal->wanted && batch_count(journal->pending) > 0);
    if (journal->wants_reclaim || store_checkpoint_is_due(journal->store)) {
        journal->checkpoint_job =
            (struct checkpoint_job){.store = journal->store, .reclaims = journal->wants_reclaim};
        journal->wants_reclaim = false;
        hand_give(journal->hand, run_checkpoint, on_checkpointed, journal);
    } else if (journal->wants_probe) {
        journal->wants_probe = false;
        journal->probe_job =
            (struct probe_job){.store = journal->store, .limit_bytes = journal->options.retention_bytes};
        hand_give(journal->hand, run_probe, on_probed, journal);
    } else if (retention_pump(journal, commits)) {
        return;
    } else if (look_pump(journal, commits && !journal->retry)) {
        return;
    } else if (commits && !journal->retry) {
        give_commit(journal);
    } else if (journal->coverage_seq && journal->coverage_seq <= journal->durable_seq) {
        journal->coverage_seq = 0;
        journal->coverage_job = (struct coverage_job){.text = json_print(journal->coverage)};
        hand_give(journal->hand, run_coverage, on_coverage_stored, journal);
    }
}

void journal_commit(struct journal *journal)
{
    if (batch_count(journal->pending) == 0 || journal->is_dead)
        return;
    clock_look(journal);
    journal->wanted = true;
    if (!journal->wanted_since_us)
        journal->wanted_since_us = MAX(env_boot_us(journal->env), (int64_t)1);
    watch_oldest(journal);
    committer_pump(journal);
}

static void on_soon(void *context)
{
    struct journal *journal = context;
    journal->soon = NULL;
    journal_commit(journal);
}

void journal_commit_soon(struct journal *journal)
{
    if (batch_count(journal->pending) > 0 && !journal->wanted && !journal->soon && !journal->is_dead)
        journal->soon = env_timer_start(journal->env, SOON_US, on_soon, journal);
}

/* --- start and end ---------------------------------------------------------------------------- */

int committer_commit_now(struct journal *journal, struct error **err)
{
    PRE(!hand_is_out(journal->hand));
    if (!journal->flight) {
        take_off(journal);
    } else {
        batch_append_all(journal->flight, &journal->pending);
        journal->pending = batch_make();
    }
    journal->wanted_since_us = 0;
    if (batch_count(journal->flight) == 0) {
        batch_free(STEAL(journal->flight));
        return 0;
    }
    journal->given_us = env_boot_us(journal->env);
    struct commit_job *job = &journal->commit_job;
    *job = (struct commit_job){.store = journal->store, .batch = journal->flight};
    run_commit(journal);
    job->batch = NULL;
    if (job->result < 0) {
        int result = job->result;
        if (err)
            *err = STEAL(job->err);
        error_free(STEAL(job->err));
        return result;
    }
    journal->wanted = false;
    note_durable(journal);
    return 0;
}

void committer_stop(struct journal *journal)
{
    struct env_timer **const timers[] = {
        &journal->soon,   &journal->slow,         &journal->retry,           &journal->wake,
        &journal->probe,  &journal->health_timer, &journal->retention.timer, &journal->notes_timer,
        &journal->reclaim};
    EACH (timer, timers, ARRAY_SIZE(timers))
        env_timer_cancel(journal->env, *timer);
    bool committing = hand_is_out(journal->hand) && journal->commit_job.batch;
    bool finished = hand_take_back(journal->hand);
    if (finished && committing && journal->commit_job.result == 0)
        note_durable(journal);
    env_timer_cancel(journal->env, &journal->slow);
    /* A job that was taken back never gets its callback, which would have noticed a fatal error. So check for
     * one here. */
    if (is_fatal(journal->commit_job.result) || is_fatal(journal->checkpoint_job.result) ||
        is_fatal(journal->retention.job.result) || is_fatal(journal->coverage_job.result))
        journal->is_dead = true;
    error_free(STEAL(journal->commit_job.err));
    error_free(STEAL(journal->checkpoint_job.err));
    error_free(STEAL(journal->coverage_job.err));
    error_free(STEAL(journal->retention.job.err));
    struct durable_waiter *waiter = NULL;
    struct durable_waiter *next = NULL;
    DL_FOREACH_SAFE (journal->waiters, waiter, next) {
        DL_DELETE(journal->waiters, waiter);
        free(waiter);
    }
}
