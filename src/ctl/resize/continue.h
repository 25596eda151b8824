/* SPDX-License-Identifier: Apache-2.0
 *
 * The part of `continue` that finishes interrupted resizes, which cannot be undone. It finds them in the
 * cluster, whichever user started them, and in the user's own journal. */
#pragma once

#include "cli/sheet.h"
#include "ctl/continue/continue.h"
#include "ctl/shared/request.h"
#include "ctl/shared/server.h"
#include "volume/converge/goal.h"

/* An object with an unfinished resize. */
struct half_resized {
    enum kube_resource resource; /* a StatefulSet, except for `resize expand` */
    char *namespace, *name;
    struct converge_goal goal; /* from the user's journal; goal.sizes is NULL if that has none */
    char *come_from;
    struct ctl_request request;
    cJSON *detail;         /* of the journal's operation, or NULL */
    bool is_unbegun;       /* that has no step */
    bool has_lost_sibling; /* another resize of its request was given up, or has failed */
};
struct half_resizes {
    struct half_resized *items;
    size_t count;
};

/* "unfinished volume expansion to data=2Gi". The caller frees it. */
char *half_resized_text(const struct half_resized *one);

/* Why the resize is resumed only by name, as a phrase, or NULL. An expansion cannot be undone, and after a
 * newer deployment nobody may want it any more. That goes for the unbegun resizes of the same request too,
 * because one value of a chart may have set all their sizes. */
const char *half_resized_why_held(struct ctl_server *server, const struct half_resizes *resizes,
                                  const struct half_resized *one);

/* Whether its object is gone, terminating or recreated. */
bool half_resized_has_lost_object(struct ctl_server *server, const struct half_resized *one);

/* Searches server->namespace, or all namespaces with -A. With a name, finds that StatefulSet's resize and the
 * others of the same request. */
int half_resizes_find(struct ctl_server *server, const char *name, struct half_resizes *ret,
                      struct error **err);
void half_resizes_done(struct half_resizes *resizes);

struct half_resizes_end {
    const struct ctl_continue *run;
    const char *name;      /* the StatefulSet that the user has named, or NULL */
    const char *recreates; /* the StatefulSet of --recreate, or NULL */
    int64_t limit_us;      /* timeout of each resize */
};
/* Finishes the resizes one at a time, and leaves in `resizes` only those that are held back or were not
 * started. Returns the last error, and reports earlier ones through run->say. After -ERROR_TIMED_OUT, which
 * includes an interrupt, no further resize is started. */
int half_resizes_end(struct half_resizes *resizes, const struct half_resizes_end *how, struct error **err);
