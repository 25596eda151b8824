/* SPDX-License-Identifier: Apache-2.0
 *
 * Makes the change that a command asks for as one step with preconditions, recorded in the user's own
 * journal. Waits until the step has an outcome. */
#pragma once

#include "control/step.h"
#include "ctl/shared/server.h"

enum ctl_written {
    CTL_WRITTEN,
    CTL_ALREADY, /* the object was already as wanted, so nothing was written */
};

/* A change to one object. The callbacks run again after each read, because another client may change the
 * object. */
struct ctl_change {
    enum kube_resource resource; /* the zero value is KUBE_NEOSET */
    const char *kind;            /* the kind of the journal operation, such as "settings" or "undo" */
    /* Whether the object already has the change. */
    bool (*is_done)(void *context, const cJSON *set);
    /* Sets the step's body, fingerprint, reason, come_from and go_to. Returns an error if the change must no
     * longer be made. */
    int (*fill)(void *context, const cJSON *set, struct step_request *request, struct error **err);
    void *context;
    const char **user; /* if not NULL, names the authenticated user, or NULL, while fill runs */
};

/* Makes a change to the object called name. Errors: those of ctl_get_set() and fill; -ERROR_REFUSED,
 * -ERROR_FORBIDDEN or -ERROR_INVALID if the API server rejected it and nothing was written; -ERROR_LOCKED if
 * another neosetctl holds the journal; -ERROR_TIMED_OUT if the outcome may be unknown. */
int ctl_write(struct ctl_server *server, const char *name, const struct ctl_change *change,
              enum ctl_written *ret, struct error **err);

struct ctl_session;
/* Gives up the fields that a write took from the user's own tool (managers.h), as a step of the operation
 * `kind`. tool: after an apply, the result of managers_other_tool(); after a patch, NULL. */
int ctl_write_managers(struct ctl_session *session, const struct kube_ref *ref, const char *kind,
                       const cJSON *tool, struct error **err);

/* Sets a NeoSet's spec.updateStrategy.pause. */
int ctl_write_pause(struct ctl_server *server, const char *name, bool is_paused, enum ctl_written *ret,
                    struct error **err);
struct ctl_undo;
/* Restores the pod template that `undo` chose. Also returns -ERROR_REFUSED if the NeoSet's template has
 * changed since that choice. */
int ctl_write_undo(struct ctl_server *server, const char *name, const struct ctl_undo *undo,
                   enum ctl_written *ret, struct error **err);
/* Adds the command to run after a write that starts a rollout: `status -w`, or `resume`. */
void ctl_add_hint_after_write(struct buf *text, const char *name, const char *namespace, bool is_paused);
