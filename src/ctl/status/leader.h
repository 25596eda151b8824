/* SPDX-License-Identifier: Apache-2.0
 *
 * Determines from its Lease whether a neoset-controller is active. A Lease counts if it carries a journal
 * head and its scope may include our namespace. Writes nothing.
 *
 * A controller with --no-lease is not seen here; ctl_find_controller() finds it in its journal. A controller
 * that cannot write its journal, as on a full disk, still renews its Lease but does nothing else. Its pod is
 * then not Ready, so the pod is checked too if it can be read. */
#pragma once

#include "ctl/shared/server.h"

struct ctl_leader {
    bool is_here; /* a controller renewed the Lease recently */
    /* why none is active, such as "it was last seen at TIME as NAME (...)"; NULL: active or unknown */
    char *away;
    char *next;      /* the command to run next; NULL if `away` is NULL */
    char *conflict;  /* a warning that several controllers lead our namespace, or NULL */
    char *journal;   /* the id of the journal whose head the Lease carries, or NULL */
    int64_t seen_us; /* when it was last active, by the wall clock; 0: unknown */
    char *namespace; /* of the Lease, while it is being renewed */
    char *pod;       /* the holder's pod or host name; NULL if the Lease is not being renewed */
};

/* Never fails: whatever cannot be read stays unknown. */
void ctl_leader_read(struct ctl_server *server, struct ctl_leader *ret);
/* A warning if the controller for any NeoSet in the array `sets` is away, else NULL. The caller frees it. */
char *ctl_leader_warning(struct ctl_server *server, const cJSON *sets);
void ctl_leader_done(struct ctl_leader *leader);
