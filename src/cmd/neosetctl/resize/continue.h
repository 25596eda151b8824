/* SPDX-License-Identifier: Apache-2.0
 *
 * The part of `continue` that finishes interrupted resizes, which cannot be undone. It finds them in the
 * cluster, whichever user started them, and in the user's own journal. */
#pragma once

#include "cli/sheet.h"
#include "cmd/neosetctl/server.h"
#include "volume/converge/goal.h"

/* A StatefulSet with an unfinished resize. */
struct half_resized {
    char *namespace, *name;
    struct converge_goal goal; /* from the user's journal; goal.sizes is NULL if that has none */
    char *come_from;
};
struct half_resizes {
    struct half_resized *items;
    size_t count;
};

/* "unfinished volume expansion to data=2Gi". The caller frees it. */
char *half_resized_text(const struct half_resized *one);

/* Searches server->namespace, or all namespaces with -A. */
int half_resizes_find(struct ctl_server *server, struct half_resizes *ret, struct error **err);
void half_resizes_done(struct half_resizes *resizes);

struct half_resizes_end {
    struct ctl_server *server;
    struct out *out;
    const struct sheet_look *look;
    const char *recreates; /* the StatefulSet of --recreate, or NULL */
    int64_t limit_us;      /* timeout of each resize */
    void (*say)(void *context, const char *sentence);
    void *context;
};
/* Finishes the resizes one at a time. Returns the last error, and reports earlier ones through `say`. After
 * -ERROR_TIMED_OUT, which includes an interrupt, the remaining resizes are not started. */
int half_resizes_end(const struct half_resizes *resizes, const struct half_resizes_end *how,
                     struct error **err);
