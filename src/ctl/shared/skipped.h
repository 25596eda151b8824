/* SPDX-License-Identifier: Apache-2.0
 *
 * Tells that the controller skips an object. Only Events show that: the object's status is no longer written.
 */
#pragma once

#include "cli/sheet.h"
#include "ctl/shared/server.h"

/* The controller's message. NULL if the object is not skipped, or Events cannot be read. The caller frees it.
 */
char *ctl_read_skipped(struct ctl_server *server, const struct kube_ref *object);
/* The same for an array of NeoSets: {UID: message}, or NULL. */
cJSON *ctl_read_skipped_sets(struct ctl_server *server, const cJSON *sets);
/* The whole report of `why`. It does not read the object, which might crash this program too. */
void ctl_report_skipped(struct out *out, const struct sheet_look *look, const struct kube_ref *object,
                        const char *message);
void ctl_warn_of_skipped(const char *message);
