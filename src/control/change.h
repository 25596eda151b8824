/* SPDX-License-Identifier: Apache-2.0
 *
 * Who changed what in an object's spec, as members of journal/history.h. What the object does not show is
 * left out. deploy/docs/reference/changes.md has the rules. No I/O. */
#pragma once

#include "base/json.h"

#define CHANGE_CAUSE_ANNOTATION "kubernetes.io/change-cause"

/* What is remembered of one object between its versions. Zero it for a new uid. */
struct change_observer {
    int64_t generation;
    int64_t written_us;     /* the newest time in managedFields */
    int64_t annotated_us;   /* when a new change-cause was seen without an edit; 0: not since the last edit */
    int64_t unexplained_us; /* when the last edit was seen, if it had no change-cause */
    uint32_t cause_hash;    /* 0: unknown. Never store it: it would confirm a guess at a secret */
    uint32_t redacted_hash; /* of the redacted change-cause; 0: unknown */
};

/* The evidence about one new generation. */
struct change {
    int64_t generation;
    cJSON *spec;
    cJSON *managers; /* the managedFields entries that may have made the edit */
    bool has_managed_fields;
    const cJSON *writer; /* the one that this very write updated, or NULL */
    int64_t seen_us;     /* when a watch delivered the write; 0: it was found later */
    char *cause;         /* NULL: none, or that of an earlier edit */
    int64_t cause_us;    /* not 0: the cause applies only to fields written shortly after this time */
    char *user;          /* see change_take_user() */
    char *chart;         /* the label helm.sh/chart, or NULL */
    char *replaces;      /* for HISTORY_REPLACES, or NULL; the caller sets it */
    struct change *next; /* for the caller's lists */
};

/* Returns NULL unless the generation is new. is_next: no write to the object was missed since the last call.
 */
struct change *change_observe(struct change_observer *observer, const cJSON *object, bool is_next,
                              int64_t wall_us);
/* Names the user from HISTORY_USERS_ANNOTATION, if one user made every generation after `known`. */
void change_take_user(struct change *change, const cJSON *object, int64_t known);
/* Keeps only the managers that last wrote within these times. */
void change_keep_managers(struct change *change, int64_t since_us, int64_t until_us);
/* Whether the change-cause that was just observed, without an edit, may describe the current generation. */
bool change_cause_follows_edit(const struct change_observer *observer);
/* False if the earlier change-cause is unknown. */
bool change_cause_differs(const struct change_observer *before, const struct change_observer *after);
void change_free(struct change *change);

/* Compares two specs, or the same parts of them. Returns an object with `changes`, and with `actor`,
 * `changed_us` and `cause` where known; NULL if they are equal. The caller frees it. */
cJSON *change_describe(const struct change *change, const cJSON *before, const cJSON *after);
/* The same without `changes`, for a new object or when the earlier spec is unknown. Never NULL. */
cJSON *change_describe_whole(const struct change *change);
/* The same for a write of the change-cause alone. NULL if the object has none. */
cJSON *change_describe_cause(const cJSON *object);
/* Whether this field manager owns the label of the chart, as the tool that deploys the chart does. */
bool change_is_by_deployment(const struct change *change, const char *manager);
/* For an edit whose time is unknown, by a client that also sets an annotation: takes the actor and the time
 * from the manager of that. field is "f:" and the annotation's key. */
void change_attribute_by_mark(const struct change *change, const char *field, cJSON *detail);
/* Appends to detail's `changes`, up to the limit. from and to may be NULL. */
void change_add_path(cJSON *detail, const char *path, const char *from, const char *to);
