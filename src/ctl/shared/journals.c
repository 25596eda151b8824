/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/journals.h"

#include "audit/load/record.h"
#include "base/time_text.h"
#include "ctl/shared/errors.h"
#include "ctl/shared/own_journal.h"
#include "ctl/shared/state_path.h"
#include "journal/lock.h"

#include <errno.h>
#include <unistd.h>

#define CREATION_POLL_US (50 * US_PER_MS)

/* An inaccessible journal counts as existing, so that opening it reports why it cannot be used. */
static bool exists(int number)
{
    CLEANUP_FREE char *path = state_path_neosetctl(number);
    return path && (access(path, F_OK) == 0 || errno != ENOENT);
}

bool ctl_journals_exist(void)
{
    for (int number = 1; number <= JOURNALS_MAX; number++)
        if (exists(number))
            return true;
    return false;
}

/* Reports a failure, not a refusal, because the user's input is not at fault. The journal's error gives the
 * cause. This adds what the journal cannot know: that it can be moved or replaced, and what that loses. */
int ctl_journal_unusable(const struct error *why, struct error **err)
{
    CLEANUP_FREE char *path = state_path_neosetctl(1);
    const char *rest =
        why->code == ERROR_LOCKED ? ""
        : !path || access(path, F_OK) != 0
            ? ". Set XDG_STATE_HOME to a directory that you can write to"
            : ". To start a new journal, set XDG_STATE_HOME to another directory, or move this one away with "
              "its -wal and -shm files. Then rerun any interrupted command: it resumes from the "
              "cluster state. Without this journal, `neosetctl continue` finds a resize only if the "
              "StatefulSet's manifest is already backed up in the cluster";
    return error_set(err, ctl_is_refusal(-(int)why->code) ? ERROR_FAILED : why->code,
                     "your journal cannot be used, so nothing is written: %s%s", error_text(why), rest);
}

static bool take_operation(void *context, const struct journal_operation_record *record)
{
    struct ctl_journals *journals = context;
    APPEND(journals->items, journals->count,
           (struct ctl_unfinished){.record = record_copy_operation(record)});
    return true;
}

static bool note_lost_sibling(void *context, const struct journal_operation_record *ended)
{
    struct ctl_journals *journals = context;
    if (!ended->outcome || str_equal(ended->outcome, "completed"))
        return true;
    EACH_MUTABLE (one, journals->items, journals->count)
        one->has_lost_sibling |= ended->ended_us > one->record->begun_us &&
                                 ctl_request_resizes(&one->request, ended->namespace, ended->name);
    return true;
}

/* A journal that another command is just creating can look truncated, or like a bad copy. That command holds
 * the lock, so a failure counts only if the journal is unlocked, or if it lasts. */
static int open_reader(struct ctl_server *server, const char *path, struct journal_reader **ret,
                       struct error **err)
{
    CLEANUP_FREE char *lock_path = lock_path_make(path);
    int64_t until_us = env_boot_us(server->env) + OWN_JOURNAL_WAIT_S * US_PER_S;
    while (env_boot_us(server->env) < until_us && !server->must_exit) {
        int r = journal_reader_open(path, ret, NULL);
        if (r == 0 || r == -ERROR_NOT_FOUND)
            return r;
        if (!lock_is_held(lock_path))
            break;
        ctl_server_pause(server, CREATION_POLL_US);
    }
    return journal_reader_open(path, ret, err);
}

static int read_journal(struct ctl_server *server, struct ctl_journals *journals, int number,
                        struct error **err)
{
    CLEANUP_FREE char *path = state_path_neosetctl(number);
    CLEANUP_JOURNAL_READER struct journal_reader *reader = NULL;
    CLEANUP_ERROR struct error *own = NULL;
    size_t first = journals->count;
    int r = open_reader(server, path, &reader, &own);
    if (r == -ERROR_NOT_FOUND)
        return 0; /* it was never written to */
    if (r == 0)
        r = journal_read_operations(reader, &(struct journal_operation_filter){.outcome = "open"},
                                    take_operation, journals, &own);
    for (size_t i = first; r == 0 && i < journals->count; i++) {
        const struct journal_meta *meta = journal_reader_meta(reader);
        struct ctl_unfinished *one = &journals->items[i];
        one->journal = number;
        r = ctl_evidence_read(reader, one->record, &one->evidence, &own);
        one->request = ctl_request_read(one->evidence.detail);
        one->is_edit = IS_ONE_OF(one->record->kind, "settings", "undo", "settle");
        one->is_running = meta->lives && one->evidence.last_run == meta->newest_run;
    }
    if (r == 0 && journals->count > first)
        r = journal_read_operations(reader, &(struct journal_operation_filter){.kind = "resize"},
                                    note_lost_sibling, journals, &own);
    if (r == 0)
        return 0;
    journals->unreadable = number;
    return ctl_journal_unusable(own, err);
}

int ctl_journals_read(struct ctl_server *server, struct ctl_journals *ret, struct error **err)
{
    *ret = (struct ctl_journals){0};
    int r = 0;
    for (int number = 1; r == 0 && number <= JOURNALS_MAX; number++)
        r = exists(number) ? read_journal(server, ret, number, err) : 0;
    for (size_t i = 0; r >= 0 && i < ret->count; i++) {
        struct ctl_unfinished *one = &ret->items[i];
        /* A request may have thousands of operations, and all are in one cluster. So the answer for the
         * previous one is reused, unless it was a mismatch that no cluster UID confirms. */
        bool is_known = i > 0 && ctl_request_is_same(&one->request, &one[-1].request) &&
                        (one[-1].is_here || json_get(one->evidence.cluster, "uid"));
        r = is_known ? one[-1].is_here : ctl_cluster_matches(server, &one->evidence, err);
        one->is_here = r > 0;
    }
    return MIN(r, 0);
}

void ctl_journals_done(struct ctl_journals *journals)
{
    EACH_MUTABLE (one, journals->items, journals->count) {
        free(one->record);
        ctl_evidence_done(&one->evidence);
        ctl_request_done(&one->request);
    }
    free(journals->items);
    *journals = (struct ctl_journals){0};
}

static bool is_in_scope(const struct ctl_unfinished *one, const struct ctl_server *server)
{
    const char *namespace = one->record->namespace;
    return one->is_here && (server->all_namespaces || !*namespace || str_equal(namespace, server->namespace));
}

static bool includes(const struct ctl_unfinished *one, const struct ctl_server *server, const char *name)
{
    const struct journal_operation_record *record = one->record;
    bool has_name = str_equal(record->name, name) ||
                    (str_equal(record->kind, "replace") && str_equal(record->go_to, name));
    return (has_name && is_in_scope(one, server)) ||
           (one->is_here && ctl_request_resizes(&one->request, server->namespace, name));
}

/* With a name, an operation is selected if its request includes that object. A rerun joins the resize that an
 * earlier request began, so such a resize has another request's id, and is found in the later request's list
 * of StatefulSets. */
bool ctl_journals_select(const struct ctl_journals *journals, const struct ctl_unfinished *one,
                         const struct ctl_server *server, const char *name)
{
    const struct journal_operation_record *record = one->record;
    if (!name)
        return is_in_scope(one, server);
    if (!one->is_here)
        return false;
    EACH (named, journals->items, journals->count) {
        if (!includes(named, server, name))
            continue;
        if (named == one || ctl_request_is_same(&named->request, &one->request))
            return true;
        if (str_equal(record->kind, "resize") &&
            ctl_request_resizes(&named->request, record->namespace, record->name))
            return true;
    }
    return false;
}

/* How well a journal suits a new command, from worst to best. The unfinished work that may be in the
 * command's way is another cluster's (OBSTRUCTED), this cluster's (HAS_OWN_WORK), or for this very object
 * (RESUMES). */
enum fitness { LOCKED, OBSTRUCTED, FREE, HAS_OWN_WORK, RESUMES };

/* A command can also write objects with other names than its own. So any open step or unfinished apply in the
 * journal may be in its way, not only an operation of its object. */
static enum fitness fitness_of(const struct ctl_journals *journals, int number, const struct kube_ref *object,
                               bool is_edit)
{
    if (is_edit && journals->is_locked[number])
        return LOCKED;
    enum fitness fitness = FREE;
    EACH (one, journals->items, journals->count) {
        if (one->journal != number || (!is_edit && one->is_here && one->is_edit))
            continue;
        bool is_same = str_equal(one->record->name, object->name) &&
                       str_equal(one->record->namespace, object->namespace ? object->namespace : "");
        if (!(is_same || one->evidence.has_open_step || str_equal(one->record->kind, "apply")))
            continue;
        if (one->is_here && is_same)
            return RESUMES;
        if (fitness != OBSTRUCTED)
            fitness = one->is_here ? HAS_OWN_WORK : OBSTRUCTED;
    }
    return journals->is_locked[number] ? LOCKED : fitness;
}

int ctl_journals_choose(const struct ctl_journals *journals, const struct kube_ref *object, bool is_edit)
{
    int best = 0;
    enum fitness best_fitness = LOCKED;
    for (int number = 1; best_fitness != RESUMES && number <= JOURNALS_MAX; number++) {
        enum fitness fitness = fitness_of(journals, number, object, is_edit);
        best = fitness > best_fitness ? number : best;
        best_fitness = MAX(fitness, best_fitness);
    }
    return best;
}
