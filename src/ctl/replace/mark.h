/* SPDX-License-Identifier: Apache-2.0
 *
 * The mark of an unfinished `neosetctl replace`: the NeoSet's annotation apps.neo.io/replacing-ORDINAL. New
 * PVCs have the names of the old ones, so a rerun must know the old UIDs, also on another machine. The mark
 * is set before the first deletion, and removed once the new pod is available. It is a JSON object:
 *
 *     {"uids": "NeoSet UID PVCs UID...", "templates": {"data": "class fast, 1Gi"}} */
#pragma once

#include "ctl/shared/server.h"

#define MARK_UIDS "uids"

/* Whether the object's UID is among those of a mark. */
bool replace_uids_list(const char *uids, const cJSON *object);
/* The mark for this pod, or NULL. One that was copied from another NeoSet, as by a restore, does not count.
 * The caller frees it. */
cJSON *replace_mark_read(const cJSON *neoset, const char *pod);
/* An array with the names of the pods that have a mark; with a name, only of the NeoSet or pod of that name.
 * The caller frees it. */
cJSON *replace_marked_pods(const cJSON *neoset, const char *name);
/* The merge patch that sets the pod's mark, or removes it if mark is NULL. The caller frees it. */
cJSON *replace_mark_patch(const char *pod, const cJSON *mark);
/* Removes the mark as an edit of its own, so that the next `replace` starts over. Errors: those of
 * ctl_write(). */
int replace_mark_cancel(struct ctl_server *server, const char *neoset, const char *pod, struct error **err);
