/* SPDX-License-Identifier: Apache-2.0
 *
 * `neosetctl undo`: which revision a NeoSet returns to, and the patch that restores its pod template. A
 * revision holds only the template, so the rest of the spec stays. No I/O. */
#pragma once

#include "neoset/model/rules/undo_advice.h"

struct ctl_undo {
    int64_t from_number; /* of the present template; 0 if it has no revision yet */
    int64_t number;
    int64_t next_number; /* once the controller has renumbered the revision */
    char *name;
    char *template_text; /* compact JSON */
    char *digest;        /* of that template */
    char *seen_digest;   /* of the template at the time of this choice */
    char *change;        /* "image mysql:8.1 -> mysql:8.0", or the field that needs a new pod */
    const char *choice;  /* why this revision: "the previous revision", ... */
    struct undo_advice advice;
    char *recreation; /* set by the command, which has the pods: why some are recreated, or NULL */
    bool is_paused;
    bool is_unproven; /* according to status, the revision never completed a rollout */
    bool is_there;    /* the NeoSet has this template already */
};

/* revisions is an array of ControllerRevisions; those of other owners are ignored. Number 0 chooses the first
 * that applies: the revision of an undo in progress, the current revision during a rollout, the newest
 * other revision that completed a rollout. Errors: -ERROR_REFUSED if there is no such revision, the NeoSet
 * was or may be rolled back already, or is terminating; -ERROR_INVALID if it has no valid template. Call
 * ctl_undo_done() in any case. */
int ctl_undo_choose(const cJSON *set, const cJSON *revisions, int64_t number, struct ctl_undo *ret,
                    struct error **err);
void ctl_undo_done(struct ctl_undo *undo);

/* Whether the NeoSet has the chosen template; whether it still has the one that the choice was based on. */
bool ctl_undo_is_done(const struct ctl_undo *undo, const cJSON *set);
bool ctl_undo_is_as_seen(const struct ctl_undo *undo, const cJSON *set);
/* The template of `set` is a rollback from the one that the same NeoSet had `earlier`. Without
 * revisions, the status names them. */
bool ctl_is_rolled_back(const cJSON *earlier, const cJSON *set, const cJSON *revisions);
/* A merge patch (RFC 7386) of spec.template, which also marks the edit as an undo. The caller frees it. */
cJSON *ctl_undo_patch(const struct ctl_undo *undo, const cJSON *set);
/* Adds the annotation that tells the controller that the rollback comes from `undo`. */
void ctl_undo_mark(const struct ctl_undo *undo, cJSON *set);
/* What marks the rollout of the NeoSet's template (model/rules/rollback.h); NULL until that has a revision.
 * The caller frees it. */
char *ctl_mark_of_template(const cJSON *set, const cJSON *revisions);
