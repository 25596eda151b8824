/* SPDX-License-Identifier: Apache-2.0
 *
 * What the tables of `neosetctl adopt` and of its --undo share. The workload has one pod, and a PVC that
 * would be deleted with it. */
#pragma once

#include "command_table.h"
#include "ctl/adopt/adopt.h"
#include "ctl/convert/patch.h"

static inline bool agree(void *out, const char *question)
{
    out_say(out, question);
    return true;
}

static inline bool decline(void *out, const char *question)
{
    return !agree(out, question);
}

static inline int run_adopt(struct ctl_server *server, const struct options *options, int64_t limit_us,
                            struct out *out, struct error **err)
{
    CLEANUP_JSON cJSON *patches = json_new_array();
    assert_int_equal(convert_patches_read(options, patches, NULL), 0);
    const char *format = option_text(options, "output");
    return ctl_adopt(
        &(struct ctl_adopt){
            .server = server,
            .name = option_argument(options, 0),
            .out = out,
            .look = &(struct sheet_look){.format = str_equal(format, "csv") ? SHEET_CSV : SHEET_TABLE,
                                         .columns = 1000},
            .is_dry = option_flag(options, "dry-run"),
            .is_yaml = str_equal(format, "yaml"),
            .goes_back = option_flag(options, "undo"),
            .allows_lookup = option_flag(options, "allow-lookup"),
            .repeats_patches = option_flag(options, "also-in-post-renderer"),
            .patches = patches,
            .preset = option_text(options, "preset"),
            .limit_us = limit_us,
            .confirm = option_flag(options, "yes") ? agree : decline,
            .context = out},
        err);
}

#define DB_SPEC                                                                                              \
    "spec: {" SET_SPEC                                                                                       \
    ", persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}, volumeClaimTemplates: [" CLAIM_TEMPLATE( \
        "data", "std") "]}"
#define CLUSTER                                                                                              \
    "create class/std provisioner: x; create service/db spec: {clusterIP: None, selector: {app: db}}; "      \
    "controller on;"
static const struct table with_statefulset = {run_adopt, CLUSTER "create sts " DB_SPEC "; wait 10"};

/* Scripts. */
#define ADOPT "run adopt db --yes"
#define UNDO "run adopt --undo db --yes"
#define BRIEFLY " --timeout 2"
#define DRY " --dry-run"
#define YAML " --dry-run -o yaml"
#define KILLED(command, request) "at " request ": kill;" command "; wait 1;"
/* The NeoSet exists beside the StatefulSet; there is a backup too; the StatefulSet is gone. */
#define BEGUN KILLED(ADOPT, "create neoset > get sts")
#define BACKED_UP "at orphan sts: reject 403;" ADOPT ";"
#define ORPHANED KILLED(ADOPT, "orphan sts > get sts")
#define ORPHAN(set) "delete " set " propagationPolicy: Orphan"
#define IMAGE(set, image) "patch " set " spec: {template: {" POD_SPEC(image) "}}"
#define CONDITION(type, members)                                                                             \
    "patch neoset/status status: {conditions: [{type: " type                                                 \
    ", lastTransitionTime: '2026-01-01T00:00:00Z', " members "}]};"

/* Writes. */
#define PROTECT_ORPHANS "protect pod/db-0; protect revision; "
#define BACK_UP "create backup; "
#define DROP_BACKUP "delete backup; "

#define NOTHING_LOST "\n0 pods and PVCs were deleted"
