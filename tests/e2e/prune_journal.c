/* SPDX-License-Identifier: Apache-2.0
 *
 * prune-journal FILE: does to a journal what its size limit does, for tests/e2e/moved-step. Retention removes
 * all entries so far, and so moves the steps in doubt. A controller would have to write megabytes first. */
#include "base/time_text.h"
#include "journal/write/internal.h"

#include <stdio.h>

struct pruning {
    struct env *env;
    struct journal *journal;
    int64_t through_seq;
};

/* Retention starts only once a minute by itself. */
static void prune(void *context)
{
    struct pruning *pruning = context;
    struct retention *retention = &pruning->journal->retention;
    if (retention->pruned_seq >= pruning->through_seq && retention->phase == RETENTION_RESTS) {
        env_stop(pruning->env);
        return;
    }
    retention->look_now = true;
    committer_pump(pruning->journal);
    env_timer_start(pruning->env, 100 * US_PER_MS, prune, pruning);
}

int main(int argc, char **argv)
{
    if (argc != 2) {
        fputs("usage: prune-journal FILE\n", stderr);
        return EXIT_FAILURE;
    }
    CLEANUP_ENV struct env *env = env_real_make();
    CLEANUP_ERROR struct error *err = NULL;
    struct pruning pruning = {.env = env};
    const struct journal_options options = {
        .path = argv[1], .identity = "prune-journal", .version = "test", .retention_bytes = 1};
    if (journal_open(env, &options, &pruning.journal, &err) < 0) {
        fprintf(stderr, "prune-journal: %s\n", error_text(err));
        return EXIT_FAILURE;
    }
    pruning.through_seq = journal_durable_seq(pruning.journal);
    /* Retention cuts only at a checkpoint. */
    for (int i = 0; i < JOURNAL_CHECKPOINT_ENTRIES; i++)
        journal_append(pruning.journal, &(struct journal_entry){.kind = JOURNAL_NOTE, .reason = "filler"});
    journal_when_durable(pruning.journal, journal_next_seq(pruning.journal) - 1, prune, &pruning);
    journal_commit(pruning.journal);
    env_run(env);
    journal_close(pruning.journal, "pruned");
    return EXIT_SUCCESS;
}
