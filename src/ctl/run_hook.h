/* SPDX-License-Identifier: Apache-2.0
 *
 * `run-hook`: runs one hook for one pod with the user's permissions. It creates and deletes the hook's pod,
 * and writes nothing else. */
#pragma once

#include "cli/out.h"
#include "ctl/shared/server.h"

struct ctl_run_hook {
    struct ctl_server *server;
    const struct options *options;
    const char *name; /* of the NeoSet */
    struct out *out;  /* gets only the hook's log */
    bool (*confirm)(void *context, const char *question);
    void (*say)(void *context, const char *sentence);
    void *context;
};

/* -ERROR_FAILED if the hook did not succeed. After a refusal, it has not started. */
int ctl_run_hook(const struct ctl_run_hook *wanted, struct error **err);
