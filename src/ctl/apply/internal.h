/* SPDX-License-Identifier: Apache-2.0
 *
 * Shared by the files of `neosetctl apply`. kinds.c discovers each object's resource, live.c reads the live
 * objects, dry_run.c validates the manifests, resize.c finds the StatefulSets to resize, request.c journals
 * what is to be done, and apply.c writes and reports. `neosetctl plan` uses the parts that write nothing. */
#pragma once

#include "ctl/apply/apply.h"
#include "ctl/resize/converge.h"
#include "ctl/shared/session.h"

enum apply_result {
    APPLY_WAITING,   /* no dry run yet */
    APPLY_CREATED,   /* does not exist, and the API server accepts it */
    APPLY_CHANGED,   /* exists, and the apply would change it */
    APPLY_UNCHANGED, /* exists, and the apply would not change it */
    APPLY_GROWS,     /* a StatefulSet with larger volumes: resized, then applied */
    APPLY_REFUSED,
};

/* One object. */
struct apply_item {
    const struct manifest *manifest; /* its namespace is defaulted once its kind is known */
    bool is_known;                   /* the API server serves its kind */
    enum kube_resource resource;
    const char *namespace; /* NULL: cluster-scoped; borrowed from the manifest */
    const char *name;
    bool comes_first; /* a Namespace or CRD, which other objects may need */
    bool is_untried;  /* no dry run is possible until this run creates its Namespace or CRD */
    enum apply_result result;
    bool is_looked_at; /* a list has set `live` (NULL if absent), so the dry run needs no get */
    cJSON *live;
    cJSON *tried_on; /* what apply_step_make() needs of the object that the dry run saw; NULL: not found */
    cJSON *tool;     /* managers_other_tool() before the first write, or NULL */
    char *problem;   /* the message that says why it is refused */
    char *rejection; /* for a plan: the API server's own message, which may quote values */
    struct step_request *resize; /* from the check of APPLY_GROWS, until it is journaled; or NULL */
    bool awaits_resize;          /* that is journaled, and has written nothing */
    bool is_journaled;           /* as a part of the request */
    bool is_written;
    bool is_unchecked; /* for a plan: the user may not dry-run it, or even read it */
};

struct apply {
    const struct ctl_apply *wanted;
    struct manifests manifests;
    struct apply_item *items;
    size_t count;
    const char *field_manager;
    bool is_forced;
    bool is_dry;
    bool is_plan; /* field managers are ignored, and problems quote no values */
    int64_t limit_us;
    struct ctl_session session;
    cJSON *kept;   /* cache: namespace to its manifest backups; NULL until first used */
    cJSON *groups; /* cache: apiVersion to its APIResourceList, or to null if it is not served */
};

/* Makes an item of each manifest, and finds its kind. Errors: as apply_find_kinds() and
 * manifests_check_unique(). */
int apply_make_items(struct apply *apply, struct error **err);
void apply_done(struct apply *apply);
__attribute__((format(printf, 2, 3))) void apply_say(const struct apply *apply, const char *format, ...);
/* "deployment.apps/web", as kubectl says it. The caller frees it. */
char *apply_object_text(const struct apply_item *item);

/* Finds the resource and namespace of each item whose kind is not known yet. Errors: those of API discovery,
 * and -ERROR_INVALID, naming the object, if its kind is neither served nor defined by a CRD among the items,
 * or if its namespace contradicts -n. */
int apply_find_kinds(struct apply *apply, struct error **err);
/* Clears the discovery cache, as is needed after creating a CRD. */
void apply_forget_kinds(struct apply *apply);

/* Whether the item awaits its dry run, and its kind and Namespace exist. */
bool apply_can_be_tried(const struct apply_item *item);
/* Reads the live objects with lists, where that is cheaper than gets. Fails if the API server is
 * unreachable. */
int apply_read_lists(struct apply *apply, struct error **err);

/* Dry-runs each item for which apply_can_be_tried(), and sets its result. Fails if the API server is
 * unreachable. */
int apply_try(struct apply *apply, struct error **err);
/* The same for Namespaces and CRDs first. What needs a new one of those stays untried. */
int apply_try_all(struct apply *apply, struct error **err);
/* Dry-runs this item, even if it has a result already. */
int apply_try_one(struct apply *apply, struct apply_item *item, struct error **err);

/* The API server refused this request, and not every request. */
bool apply_is_about_the_object(const struct kube_answer *answer);
/* Why it was refused, without any value of the object. The caller frees it. */
char *apply_rejection_summary(const struct kube_answer *answer);

/* After the dry runs: marks the StatefulSets to resize, and checks whether each resize would be refused.
 * Fails if the API server is unreachable. */
int apply_check_growth(struct apply *apply, struct error **err);
/* Journals item->resize. */
int apply_begin_resize(struct apply *apply, struct apply_item *item, struct error **err);
/* After a failure: ctl_converge_give_up() for each resize that has not begun. */
void apply_give_up_resizes(struct apply *apply);
/* Resizes the StatefulSet. Returns as ctl_converge() does. */
int apply_converge(struct apply *apply, struct apply_item *item, enum converge_other_changes other_changes,
                   struct error **err);

/* Turns the session to the item, and opens it if needed. */
int apply_use_session(struct apply *apply, const struct apply_item *item, struct error **err);
/* Ends the unfinished operations that this command replaces, and resolves earlier steps in doubt. */
int apply_end_earlier(struct apply *apply, struct error **err);
/* Begins an operation for each item that will be written and whose kind is known. */
int apply_journal_request(struct apply *apply, struct error **err);
