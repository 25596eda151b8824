/* SPDX-License-Identifier: Apache-2.0
 *
 * What the files of `neosetctl replace` share. */
#pragma once

#include "cli/out.h"
#include "ctl/replace/mark.h"
#include "ctl/replace/rules.h"
#include "ctl/shared/session.h"
#include "ctl/status/leader.h"

struct replace {
    struct ctl_server *server;
    struct ctl_session session;
    struct out *out;
    const char *pod;
    char *set_name;
    /* The UIDs of the NeoSet and of the PVCs to delete, as in the mark and the operation's `from`. New PVCs
     * have the same names, so only this keeps a rerun from deleting them too. */
    char *old_uids;
    bool is_resumed;            /* old_uids is from an earlier run */
    char *last_wait;            /* printed only when it changes */
    struct buf said;            /* everything so far, to compare two previews */
    bool is_quiet;              /* nothing is printed */
    int64_t evictable_until_us; /* boot time until which a slow dry run of the eviction counts */
    bool has_written;           /* to a PVC or the pod */
    bool others_have_data;      /* the option */

    /* The last read. */
    cJSON *object, *pods, *claims, *node, *budgets;
    struct standings standings;
    struct ctl_leader leader;
    struct set_view set;
    struct replacement seen;
    bool is_same_pod; /* as in the read before */
};

/* read.c */
int replace_read(struct replace *replace, struct error **err);
void replace_forget(struct replace *replace);
/* Sets old_uids: if may_resume, those of an unfinished replacement, or else the current ones. */
int replace_find_old_uids(struct replace *replace, bool may_resume, struct error **err);
/* What replace_find_old_uids() of a later run needs to know besides the UIDs. The caller frees it. */
cJSON *replace_operation_detail(const struct replace *replace);
/* The NeoSet has a mark with old_uids. */
bool replace_is_marked(const struct replace *replace);
const cJSON *replace_templates(const struct replace *replace);
/* The pod's PVC of this template if it is one of old_uids, else NULL. */
const cJSON *replace_old_claim(const struct replace *replace, const cJSON *template);
/* An old PVC that is not terminating yet, or NULL. */
const cJSON *replace_claim_to_delete(const struct replace *replace);
/* The pod, if it is on a node and so keeps an old PVC from going; else NULL. */
const cJSON *replace_pod_to_evict(const struct replace *replace);
/* A cluster-scoped resource of the core API. */
enum kube_resource replace_core_resource(const char *kind, const char *plural);

/* binding.c */
/* Refuses a new PVC that would never get a volume, and says if that may not be empty. taken is an array of
 * the PersistentVolumes that the pod's other PVCs count on. */
int replace_check_binding(struct replace *replace, const cJSON *claim, cJSON *taken, struct error **err);

/* preview.c */
void replace_say(struct replace *replace, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Prints what would be deleted and created, and checks it with server-side dry runs. */
int replace_preview(struct replace *replace, struct error **err);
/* A server-side dry run of the eviction, or of the deletion of a pod that counts as down already.
 * -ERROR_REFUSED if a PodDisruptionBudget forbids it now. */
int replace_try_eviction(struct replace *replace, const cJSON *pod, struct error **err);
