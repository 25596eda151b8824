/* SPDX-License-Identifier: Apache-2.0
 *
 * Chooses one of the user's journals for a session (journals.h), and opens it. */
#include "ctl/shared/session.h"

#include "base/time_text.h"
#include "ctl/shared/errors.h"
#include "ctl/shared/own_journal.h"
#include "version.h"

#include <pwd.h>
#include <unistd.h>

enum { HOST_NAME_MAX_BYTES = 256 };
#define RETENTION_US (400LL * 86400 * US_PER_S)
#define RETENTION_BYTES (64LL * 1024 * 1024)

char *ctl_identity(void)
{
    char host[HOST_NAME_MAX_BYTES] = "";
    (void)gethostname(host, sizeof host - 1);
    const struct passwd *user = getpwuid(geteuid());
    return user ? xasprintf("%s@%s", user->pw_name, host) : xasprintf("%u@%s", (unsigned)geteuid(), host);
}

struct lock_wait {
    struct ctl_session *session;
    int64_t left_us;
};

static bool wait_for_holder(void *context, int64_t delay_us)
{
    struct lock_wait *wait = context;
    if (wait->left_us < delay_us)
        return false;
    wait->left_us -= delay_us;
    ctl_session_pause(wait->session, delay_us);
    return !ctl_session_is_over(wait->session);
}

/* Waits for its lock for wait_us, but at most OWN_JOURNAL_WAIT_S. */
static int open_numbered(struct ctl_session *session, int number, int64_t wait_us, struct error **err)
{
    struct lock_wait wait = {session, wait_us};
    session->journal_number = number;
    CLEANUP_FREE char *path = state_path_neosetctl(number);
    if (!path)
        return error_set(err, ERROR_FAILED,
                         "cannot locate your journal: set HOME or XDG_STATE_HOME (neosetctl journals every "
                         "write before sending it)");
    CLEANUP_FREE char *who = ctl_identity();
    struct journal_options options = {.path = path,
                                      .identity = who,
                                      .version = NEOSET_VERSION,
                                      .retention_us = RETENTION_US,
                                      .retention_bytes = RETENTION_BYTES};
    CLEANUP_ERROR struct error *why = NULL;
    if (own_journal_make_folders(path, "your journal", &why) < 0 ||
        own_journal_open(session->server->env, &options, wait_for_holder, &wait, &session->journal, &why) < 0)
        return ctl_journal_unusable(why, err);
    journal_on_warning(session->journal, warnings_print, &session->server->warnings);
    /* neosetctl holds no Lease, so each run takes the next epoch. */
    journal_set_epoch(session->journal, journal_epoch(session->journal) + 1);
    return 0;
}

int ctl_session_open_journal(struct ctl_session *session, int number, struct error **err)
{
    return open_numbered(session, number, INT64_MAX, err);
}

/* If another command holds the chosen journal's lock, takes the next journal, so that a rollback or a full
 * disk does not wait for a resize or a hook. An edit needs no exclusion, because its write has preconditions.
 * Any other command stays with the journal that has its object's unfinished operation. */
static int open_first_unlocked(struct ctl_session *session, int number, bool is_edit, struct error **err)
{
    for (int64_t wait_us = session->server->timeout_us / 2;; wait_us = 0) {
        CLEANUP_ERROR struct error *own = NULL;
        int r = open_numbered(session, number, wait_us, &own);
        if (r == -ERROR_LOCKED && !ctl_session_is_over(session)) {
            session->journals.is_locked[number] = true;
            number = ctl_journals_choose(&session->journals, &session->object, is_edit);
            bool has_another = number >= 1 && number <= JOURNALS_MAX;
            if (has_another && !session->journals.is_locked[number])
                continue;
        }
        return ctl_pass_error(r, &own, err);
    }
}

int ctl_session_choose_journal(struct ctl_session *session, int number, struct error **err)
{
    struct ctl_journals *journals = &session->journals;
    CLEANUP_ERROR struct error *own = NULL;
    int r = ctl_journals_read(session->server, journals, &own);
    /* If the first journal cannot be read, it is opened anyway. A writer can repair some journals that a
     * reader cannot use, and explains the others better. */
    if (r < 0 && journals->unreadable != 1)
        return ctl_pass_error(r, &own, err);
    bool is_edit = number == CHOOSE_FOR_EDIT;
    bool avoids_locks = is_edit || number == CHOOSE_UNLOCKED;
    if (number <= CHOOSE_FOR_COMMAND)
        number = r < 0 ? 1 : ctl_journals_choose(journals, &session->object, is_edit);
    /* After a failed read, the unfinished operations are unknown, so no other journal can be chosen. */
    r = avoids_locks && r == 0 ? open_first_unlocked(session, number, is_edit, err)
                               : ctl_session_open_journal(session, number, err);
    if (r < 0 || session->journal_number == 1)
        return r;
    CLEANUP_FREE char *path = state_path_neosetctl(session->journal_number);
    warnings_printf(&session->server->warnings, "journaling in %s, because %s", path,
                    journals->is_locked[number]
                        ? "another neosetctl command is running"
                        : "of an unfinished operation; see `neosetctl continue -A --dry-run`");
    return 0;
}

bool ctl_session_is_elsewhere(void *context, const struct journal_open_operation *operation)
{
    const struct ctl_session *session = context;
    EACH (one, session->journals.items, session->journals.count)
        if (one->journal == session->journal_number && str_equal(one->record->kind, operation->action) &&
            str_equal(one->record->object, operation->object) &&
            str_equal(one->record->name, operation->name) &&
            str_equal(one->record->namespace, operation->namespace ? operation->namespace : ""))
            return !one->is_here;
    /* The operation is not among those that were read at the start. It began in this session, or while the
     * session waited for the journal's lock, so its own detail must tell its cluster. */
    CLEANUP_JSON cJSON *cluster = ctl_cluster_of_detail(operation->detail);
    return cluster && !json_equal(cluster, session->cluster);
}
