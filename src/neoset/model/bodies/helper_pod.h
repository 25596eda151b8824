/* SPDX-License-Identifier: Apache-2.0
 *
 * What prefetch pods and hook pods copy from a pod template, so that they are admitted where it is. No I/O.
 */
#pragma once

#include "base/json.h"

/* No single size passes every quota and policy, so these are tried in order. */
enum helper_size {
    HELPER_SIZE_NONE,
    HELPER_SIZE_ZERO, /* a compute quota demands explicit values; zero fits a full quota and a full node */
    HELPER_SIZE_SMALL,
    HELPER_SIZE_FULL, /* the requests and limits of the original container */
    HELPER_SIZE_COUNT,
};
void helper_set_size(cJSON *container, const cJSON *original, enum helper_size size);

/* The container or init container of a pod spec whose field has this value, or NULL. */
const cJSON *helper_find_container(const cJSON *spec, const char *key, const char *value);
/* Skips a field that is absent or null. */
void helper_copy_field(cJSON *to, const cJSON *from, const char *key);
/* From one pod spec to another: the service account, pull secrets, runtime class and priority class. */
void helper_copy_credentials(cJSON *to, const cJSON *from);
/* Likewise the security context, tolerations and node selector. */
void helper_copy_placement(cJSON *to, const cJSON *from);
/* An image that one pod spec can pull, the other can pull too. */
bool helper_pulls_alike(const cJSON *one, const cJSON *other);
