/* SPDX-License-Identifier: Apache-2.0
 *
 * The real files without a loop, for programs that talk to no server: they start without the network's
 * libraries. Everything else uses env_read_file and env_write_file. */
#pragma once

#include "env/env.h"

/* As the env_ functions of the same names; env may be NULL. */
int real_read_file(struct env *env, const char *path, struct buf *ret, struct error **err);
int real_write_file(struct env *env, const char *path, unsigned mode, const void *bytes, size_t length,
                    struct error **err);
int real_stat_file(struct env *env, const char *path, struct file_status *ret, struct error **err);
int real_remove_file(struct env *env, const char *path, struct error **err);
int real_make_directory(struct env *env, const char *path, char **ret_absolute, struct error **err);
int real_list_directory(struct env *env, const char *path, env_directory_entry *each, void *context,
                        struct error **err);
