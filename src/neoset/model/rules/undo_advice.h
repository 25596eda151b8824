/* SPDX-License-Identifier: Apache-2.0
 *
 * How to go back to an earlier pod template. `neosetctl undo` restores only the template. If that has a hash
 * of configuration, the setting itself is in a ConfigMap or Secret, which stays as it is. Nor do Helm, Flux
 * and Argo CD learn of an undo, so what one of them has deployed goes back through it. `undo`, `why` and the
 * controller's messages all ask here. No I/O. */
#pragma once

#include "neoset/model/cache/object.h"

struct undo_advice {
    char *hash;           /* the first annotation that differs and is a hash of configuration, or NULL */
    bool is_only_hash;    /* nothing but such hashes differs, so an undo would restart the pods for nothing */
    bool keeps_images;    /* with a hash: no image differs, so no data was upgraded */
    bool is_only_restart; /* nothing but restartedAt differs, which no deployment tool would take back */
    bool uses_tool;       /* `command` is that of the deployment tool */
    bool uses_helm;       /* and that tool is Helm */
    char *command;        /* what to run first */
    char *effect;         /* completes a sentence that begins with the command: "rolls back, but ..." */
    char *caveat;         /* the end of `effect` that says what else the command needs, or "" */
};

/* `earlier` is the template to go back to, as compact JSON, or NULL if it is unknown. */
void undo_advice_make(const struct cached_set *set, const char *earlier, struct undo_advice *ret);
void undo_advice_done(struct undo_advice *advice);
#define CLEANUP_UNDO_ADVICE __attribute__((cleanup(undo_advice_done)))

/* The command with which the object's deployment tool goes back, or NULL if no tool is known. The caller
 * frees it. */
char *undo_command_of_tool(const cJSON *object);
