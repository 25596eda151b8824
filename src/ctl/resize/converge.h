/* SPDX-License-Identifier: Apache-2.0
 *
 * Runs the state machine of volume/converge/converge.h with the user's credentials and journal, to plan, run
 * or resume a resize. Prints each step and each wait. Makes no decisions itself. */
#pragma once

#include "cli/sheet.h"
#include "ctl/shared/session.h"
#include "volume/converge/converge.h"

struct ctl_converge {
    struct ctl_server *server;
    struct ctl_session *session; /* of a command with several objects, which closes it; or NULL */
    cJSON *shared_lists;         /* of a command that only plans, as in drive_options; or NULL */
    struct out *out;
    const struct sheet_look *look;
    const char *namespace;
    const char *name;
    enum kube_resource expanded; /* as in converge_options */
    const char *owner;           /* "GitLabCore/NAME", for the history of an expansion; or NULL */
    const cJSON *desired;        /* the manifest, with its namespace; NULL to finish an interrupted resize */
    enum converge_mode mode;     /* RESIZE, RESTORE or CANCEL */
    struct converge_goal goal;   /* the flags; without a manifest, also the sizes, of --size or the journal */
    const char *come_from;       /* of the operation that is resumed, or NULL */
    const char *field_manager;   /* of the user's own apply; NULL: the live StatefulSet's, else "neosetctl" */
    bool is_forced;
    bool hides_values; /* errors quote no value of the manifest */
    int64_t limit_us;  /* timeout; a rerun resumes */
    enum converge_other_changes other_changes;
    /* A rule about this StatefulSet's pods must not keep the PVCs of the command's other StatefulSets small.
     * So ctl_converge_check() skips the pods, and ctl_converge() prints their refusal and returns
     * CTL_CONVERGE_IS_PARTIAL. So it does for PVCs that `resize expand` cannot expand. */
    bool is_one_of_several;
};

/* Errors: -ERROR_REFUSED, -ERROR_INVALID or -ERROR_FORBIDDEN before the first write, with every reason;
 * -ERROR_FAILED with a remedy; -ERROR_TIMED_OUT with what it was waiting for and the command that resumes.
 * Returns CTL_CONVERGE_NEEDS_APPLY, and no error, for converge_needs_apply(). */
enum { CTL_CONVERGE_NEEDS_APPLY = 1, CTL_CONVERGE_IS_PARTIAL = 2 };
int ctl_converge(const struct ctl_converge *wanted, struct error **err);
/* Returns an error if the resize would be refused as a whole. Prints no plan and writes nothing. If there is
 * something to resize and ret_operation is not NULL, sets that for ctl_converge_begin(). */
int ctl_converge_check(const struct ctl_converge *wanted, struct step_request **ret_operation,
                       struct error **err);
/* Journals the resize in wanted->session, so that `continue` knows of it. Takes ownership of operation. */
int ctl_converge_begin(const struct ctl_converge *wanted, struct step_request *operation, struct error **err);
/* Cancels a resize that was journaled, after the command has failed without beginning it. The cause may be
 * the very size, so a later `continue` must not carry it out. */
void ctl_converge_give_up(const struct ctl_converge *wanted);
/* Why the absent StatefulSet would not be recreated from its backup, or NULL. The caller frees it. */
char *ctl_converge_why_outdated(const struct ctl_converge *wanted);
/* Passes what the resize would do to `print`; for JSON output, a refusal too. Writes nothing. */
typedef void ctl_plan_printer(void *context, const struct volume_decision *decision);
int ctl_converge_plan(const struct ctl_converge *wanted, ctl_plan_printer *print, void *context,
                      struct error **err);
