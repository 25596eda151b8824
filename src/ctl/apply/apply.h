/* SPDX-License-Identifier: Apache-2.0
 *
 * `apply`: server-side apply of the manifests of -f, of any kind. It first dry-runs all objects concurrently.
 * If the API server rejects one, none is written, and unchanged objects are skipped. It then applies
 * Namespaces and CRDs, and the rest in input order, each as a step in the user's journal.
 *
 * A StatefulSet with larger volumeClaimTemplates is resized first, which recreates it. Nothing is pruned. */
#pragma once

#include "cli/sheet.h"
#include "ctl/shared/manifest.h"
#include "ctl/shared/server.h"

struct ctl_apply {
    struct ctl_server *server;
    const struct options *options;
    struct out *out;
    const struct sheet_look *look;
    /* Prints a message on stderr. */
    void (*say)(void *context, const char *sentence);
    void *context;
};

/* Errors before any write: -ERROR_INVALID for a bad manifest, and -ERROR_REFUSED if a dry run was rejected;
 * `say` reports each rejection. Later errors: -ERROR_FAILED and -ERROR_TIMED_OUT. The table then shows what
 * was applied, and a rerun resumes. */
int ctl_apply(const struct ctl_apply *wanted, struct error **err);
