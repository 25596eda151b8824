/* SPDX-License-Identifier: Apache-2.0
 *
 * `adopt`: replaces a running StatefulSet with a NeoSet that owns the same pods, or undoes that, without
 * restarting a pod. It reads the cluster before each step, so any user can resume an interrupted run.
 *
 * 1. Check the conversion with server-side dry runs.
 * 2. Create the NeoSet, paused, so that it is ready to adopt the pods.
 * 3. Back up the StatefulSet's manifest in a ControllerRevision.
 * 4. Delete the StatefulSet, orphaning its pods.
 * 5. Wait for neoset-controller to adopt the pods, then unpause and patch the NeoSet. */
#pragma once

#include "cli/sheet.h"
#include "ctl/shared/server.h"

struct ctl_adopt {
    struct ctl_server *server;
    const char *name; /* of the StatefulSet and of the NeoSet */
    struct out *out;
    const struct sheet_look *look;
    bool is_dry;          /* print the plan and write nothing */
    bool is_yaml;         /* with is_dry: print only the object that would be created */
    bool goes_back;       /* --undo: restore the StatefulSet */
    bool allows_lookup;   /* the chart may look up a StatefulSet */
    bool repeats_patches; /* Helm's post-renderer will get the preset and patches too */
    const cJSON *patches; /* an array from convert_patches_read(); may be empty */
    const char *preset;   /* the value of --preset, whose patch is the first of those; or NULL */
    int64_t limit_us;     /* timeout; a rerun resumes */
    /* Asks the user to confirm. Not called for a dry run. */
    bool (*confirm)(void *context, const char *question);
    void *context;
};

/* Errors: -ERROR_NOT_FOUND; before the first write, -ERROR_REFUSED and others with every reason, also if the
 * user does not confirm; after it, -ERROR_FAILED; -ERROR_TIMED_OUT with what it was waiting for and the
 * command that resumes. err must not be NULL. */
int ctl_adopt(const struct ctl_adopt *adopt, struct error **err);
