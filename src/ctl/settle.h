/* SPDX-License-Identifier: Apache-2.0
 *
 * `settle`: lets a user state the outcome of a step in doubt that the controller cannot determine
 * (deploy/docs/reference/neosetctl.md). It sets the annotation apps.neo.io/settle on the step's object. The
 * controller reads the annotation, and journals the outcome with the user's name and reason. */
#pragma once

#include "audit/audit.h"
#include "ctl/shared/write.h"

struct ctl_settle {
    const char *object; /* KIND/NAME */
    const char *key;    /* <nonce>-<seq>, as the condition and `neosetctl why` show it */
    const char *as;     /* "applied" or "absent" */
    const char *reason;
};

/* Splits "pod/mysql-2" into a resource and a name, which points into text. Errors: -ERROR_USAGE, listing the
 * supported kinds. */
int ctl_object_parse(const char *text, enum kube_resource *ret_resource, const char **ret_name,
                     struct error **err);
/* Returns -ERROR_USAGE for a malformed key, an unknown outcome, or a reason that is missing, too long or not
 * one line. */
int ctl_settle_check(const struct ctl_settle *settle, struct error **err);
/* Checks that the journals have an open step with this key, and that it wrote to this object. Without
 * journals, succeeds. Errors: -ERROR_REFUSED, with the command to run next, and those of the journal
 * reader. */
int ctl_settle_find(struct audit *journals, const char *namespace, const struct ctl_settle *settle,
                    struct error **err);
/* Errors: as ctl_settle_check and ctl_write. */
int ctl_settle(struct ctl_server *server, const struct ctl_settle *settle, enum ctl_written *ret,
               struct error **err);
