/* SPDX-License-Identifier: Apache-2.0
 *
 * A snapshot of a NeoSet and its pods, read from the API server. Writes nothing. */
#pragma once

#include "ctl/shared/server.h"
#include "ctl/status/full_disk.h"
#include "ctl/status/leader.h"
#include "neoset/client/view.h"

struct ctl_picture {
    cJSON *object;
    cJSON *pod_objects;
    struct set_view set; /* borrows from object; pods borrows from pod_objects */
    struct pod_views pods;
    struct ctl_leader leader;
    char *recreates;
    char *budget_problem;
    cJSON *revisions;
    cJSON *differing_claims;
    cJSON *hook_output;
    cJSON *prefetch_pods;
    struct full_disk full_disk;
    int64_t at_us; /* wall clock */
};

/* Errors: those of ctl_get_set() and ctl_list(). Call ctl_picture_done() even if this fails. */
int ctl_picture_read(struct ctl_server *server, const char *name, struct ctl_picture *ret,
                     struct error **err);
/* Sets set.differing_claims, if the user may list PVCs. */
void ctl_picture_read_claims(struct ctl_server *server, struct ctl_picture *picture);
/* Sets set.hook_output. For a log that cannot be read, it says why. */
void ctl_picture_read_hook_output(struct ctl_server *server, struct ctl_picture *picture);
/* Sets set.full_disk. */
void ctl_picture_read_full_disk(struct ctl_server *server, struct ctl_picture *picture);
/* Sets set.prefetch_pods during a rollout. */
void ctl_picture_read_prefetch_pods(struct ctl_server *server, struct ctl_picture *picture);
void ctl_picture_done(struct ctl_picture *picture);

/* {UID: "CrashLoopBackOff"} for those of the NeoSets that have a failing pod. It lists the pods of the first
 * few that lack a Ready pod, and stops at an error. The caller frees the result. */
cJSON *ctl_read_failures(struct ctl_server *server, const cJSON *sets);
