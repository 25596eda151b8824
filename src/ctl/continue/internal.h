/* SPDX-License-Identifier: Apache-2.0
 *
 * Shared by the files of `neosetctl continue`. continue.c is the command, list.c describes what is
 * unfinished, cancel.c gives a request up or ends an edit, ongoing.c names what that leaves running, and
 * elsewhere.c handles other clusters and namespaces. resize/continue.h finds and finishes the resizes. */
#pragma once

#include "ctl/continue/continue.h"
#include "ctl/resize/continue.h"
#include "ctl/shared/session.h"

__attribute__((format(printf, 2, 3))) void continue_say(const struct ctl_continue *run, const char *format,
                                                        ...);

struct continue_counts {
    size_t all, adoptions;
    size_t returns; /* of `adopt --undo` */
};
/* Prints these resizes, and the other unfinished operations; with a name, those of that object's request.
 * Writes nothing. With NULL for resizes, it prints only adoptions. */
int continue_list(const struct ctl_continue *run, const char *name, const struct half_resizes *resizes,
                  struct continue_counts *ret, struct error **err);

/* Cancels the requests that include the object of this name. -ERROR_NOT_FOUND if there is none. */
int continue_cancel(const struct ctl_continue *run, const char *name, int64_t limit_us, struct error **err);

/* Ends the interrupted edits, with a name only that object's, and returns their number. One that cannot be
 * ended gets a warning, and stays unfinished. */
int continue_end_edits(const struct ctl_continue *run, const char *name, int64_t limit_us);

/* Names what a controller or a hook pod still does for this name, and how to stop it. Returns the count. */
int continue_name_ongoing(const struct ctl_continue *run, const char *name);

/* Names each operation that is not proven to be this cluster's, and returns their number. With `forgets`,
 * ends those on objects of that name in the namespace as cancelled instead; -ERROR_NOT_FOUND if there is
 * none. Never writes to a cluster. */
int continue_other_clusters(const struct ctl_continue *run, const char *forgets, struct error **err);
/* Names the other namespaces with unfinished operations in the journal. With searches_cluster, also those
 * with a resize's manifest backup, if the user may list them. */
void continue_other_namespaces(const struct ctl_continue *run, bool searches_cluster);
