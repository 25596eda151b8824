/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads and merges kubeconfig files (kubeconfig.c), and turns one context into a kube_config (context.c).
 * Only config.c uses this; other code calls kube_config_load(). */
#pragma once

#include "base/json.h"
#include "kube/config.h"

enum { KUBECONFIG_MAX = 8 * 1024 * 1024 }; /* bytes of one file */

struct kubeconfig;

struct kubeconfig *kubeconfig_make(void);
void kubeconfig_free(struct kubeconfig *merged);
DEFINE_CLEANUP(cleanup_kubeconfig, struct kubeconfig, kubeconfig_free);
#define CLEANUP_KUBECONFIG __attribute__((cleanup(cleanup_kubeconfig)))

/* Adds the text of one file, which is YAML, JSON or empty. Values from earlier files take precedence. path
 * appears in messages, and relative paths in the file are resolved from its directory. */
int kubeconfig_add(struct kubeconfig *merged, const char *path, const char *text, size_t length,
                   struct error **err);
/* Whether no file has defined an entry or a current-context. */
bool kubeconfig_is_empty(const struct kubeconfig *merged);

enum kubeconfig_section { KUBECONFIG_CLUSTER, KUBECONFIG_USER, KUBECONFIG_CONTEXT, KUBECONFIG_SECTION_COUNT };

/* A named cluster, user or context; everything is borrowed from the merged configuration. */
struct kubeconfig_entry {
    const char *name;
    const cJSON *value; /* an object */
    const char *file;   /* the file that defines it */
    const char *folder; /* that file's directory */
};

/* False when there is none of that name. */
bool kubeconfig_find(const struct kubeconfig *merged, enum kubeconfig_section section, const char *name,
                     struct kubeconfig_entry *ret);
/* NULL when no file sets it. */
const char *kubeconfig_current_context(const struct kubeconfig *merged);
/* For messages: the files that were merged, as "a.yaml, b.yaml", and up to twenty names of a section, or ""
 * if it has none. The caller frees the text. */
char *kubeconfig_files_text(const struct kubeconfig *merged);
char *kubeconfig_names_text(const struct kubeconfig *merged, enum kubeconfig_section section);

/* Sets *ret to the borrowed string at key, or to NULL if it is absent, null or empty. Any other type is an
 * error. `where` names the object in the message, such as "user 'admin' of /home/a/.kube/config". */
int kubeconfig_text(const cJSON *object, const char *key, const char *where, const char **ret,
                    struct error **err);

/* Resolves the context that options select, and reads its certificate files. The caller frees *ret. */
int kubeconfig_resolve(const struct kubeconfig *merged, struct env *env,
                       const struct kube_config_options *options, struct kube_config **ret,
                       struct error **err);
