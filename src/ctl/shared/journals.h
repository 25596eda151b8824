/* SPDX-License-Identifier: Apache-2.0
 *
 * The unfinished operations in the user's own journals, each with whether it is this cluster's. All clusters
 * share neosetctl.db. But a journal holds only one open operation and step for each name, so a command uses
 * neosetctl-2.db, and so on, while another cluster's are in its way. A short edit or a resize also does so
 * while another command runs. Only reads. */
#pragma once

#include "ctl/shared/cluster.h"
#include "ctl/shared/request.h"
#include "ctl/shared/state_path.h"
#include "journal/neosetctl_files.h"

enum { JOURNALS_MAX = JOURNAL_NEOSETCTL_FILES_MAX };

struct ctl_unfinished {
    int journal; /* for state_path_neosetctl() */
    struct journal_operation_record *record;
    struct ctl_evidence evidence;
    struct ctl_request request;
    bool is_here;          /* proven to be this cluster's */
    bool is_edit;          /* a short command with one change, such as `undo` or `pause` */
    bool is_running;       /* its command still holds the journal's lock */
    bool has_lost_sibling; /* another resize of its request has ended without being completed */
};

struct ctl_journals {
    struct ctl_unfinished *items;
    size_t count;
    int unreadable;                   /* the journal that ctl_journals_read() failed on, or 0 */
    bool is_locked[JOURNALS_MAX + 1]; /* by number; the caller sets it */
};

/* Whether the user has any journal. If so, an earlier write may be in doubt. */
bool ctl_journals_exist(void);
/* Builds the error for a user's journal that cannot be opened or read because of `why`. No command can write
 * without the journal. */
int ctl_journal_unusable(const struct error *why, struct error **err);

/* Call ctl_journals_done() even if this fails. */
int ctl_journals_read(struct ctl_server *server, struct ctl_journals *ret, struct error **err);
void ctl_journals_done(struct ctl_journals *journals);
#define CLEANUP_CTL_JOURNALS __attribute__((cleanup(ctl_journals_done)))

/* Whether the operation is this cluster's, and in server->namespace unless -A. With a name: whether it is a
 * part of a request that includes the object of that name there, even if that object's own part is finished.
 */
bool ctl_journals_select(const struct ctl_journals *journals, const struct ctl_unfinished *one,
                         const struct ctl_server *server, const char *name);
/* The number of the journal for a command on this object, or 0 if all are locked. The journal's lock keeps
 * long commands on one object apart, so for them the journal of its unfinished operation wins even if it is
 * locked. An unfinished edit draws only other edits to its journal. */
int ctl_journals_choose(const struct ctl_journals *journals, const struct kube_ref *object, bool is_edit);
