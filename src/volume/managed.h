/* SPDX-License-Identifier: Apache-2.0
 *
 * A resize that the controller runs, for a GitLabCore, for declared sizes or after it was abandoned. The
 * reconciler decides when it starts and how its operation ends. */
#pragma once

#include "volume/converge/drive.h"

/* Takes the options `converge`, the callbacks and their context. The rest comes from the manager. */
struct drive *managed_resize_start(struct manager *manager, struct drive_options options);
/* The StatefulSet's open resize in the journal, or NULL. */
const struct journal_open_operation *managed_resize_find(const struct manager_services *services,
                                                         const char *namespace, const char *name);
/* Blocks the steps that a run has left in doubt, and ends the open operation unless outcome is NULL. */
void managed_resize_end(const struct manager_services *services, const char *namespace, const char *name,
                        const char *outcome, const char *reason);
/* For the callback `retries`. */
void managed_resize_warn_of_retries(struct manager *manager, const struct event_subject *set,
                                    const char *error);
