/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads the objects of -f FILE|DIR|- as kubectl does: YAML or JSON, with documents in order and a List
 * expanded to its items. A directory's *.yaml, *.yml and *.json files are read in name order; -R includes
 * subdirectories. Helm's lines about a download may come first, and its damage to folded values is undone.
 * The total size and the numbers of files and objects are limited.
 *
 * Checks only that each document is an object with an apiVersion, a kind and a name. Never contacts a
 * cluster. */
#pragma once

#include "base/json.h"
#include "cli/option.h"

struct manifest {
    cJSON *object;
    char *origin; /* "db.yaml, line 12", for messages */
    char *source; /* for a filter: the object's own YAML text, ending in a newline; else NULL */
};

struct manifests {
    struct manifest *items;
    size_t count;
};

/* Reads every --filename, and leaves out the ConfigMaps of helm_check.h. Errors: -ERROR_USAGE if there is
 * none, -ERROR_INVALID for a bad manifest or an exceeded limit, and file errors. The message names the file,
 * line and object. *ret is set only on success. */
int manifests_read(const struct options *options, struct manifests *ret, struct error **err);
/* The same for a command that prints the objects again. It keeps those ConfigMaps, reads a pipe if there is
 * no --filename, accepts objects without a name, and sets `source` where the text can be printed unchanged.
 */
int manifests_read_for_filter(const struct options *options, struct manifests *ret, struct error **err);
void manifests_done(struct manifests *manifests);
#define CLEANUP_MANIFESTS __attribute__((cleanup(manifests_done)))

/* Removes the objects for which `is_taken` is true, and returns them. Both lists keep their order. */
struct manifests manifests_take(struct manifests *manifests, bool (*is_taken)(const cJSON *object));

/* Rejects two objects with the same group, kind, namespace and name. Call it after defaulting the
 * namespaces. */
int manifests_check_unique(const struct manifests *manifests, struct error **err);

/* "StatefulSet db (db.yaml, line 12)", with the namespace if the object has one. The caller frees it. */
char *manifest_text(const struct manifest *manifest);
