/* SPDX-License-Identifier: Apache-2.0
 *
 * What prefetch pods and hook pods copy from a pod template, so that they are admitted where it is. No I/O.
 */
#pragma once

#include "base/json.h"

/* No single pod passes every quota and policy, so these are tried in order. All but the first have probes
 * where the workload has them, because a policy may demand them. Such a probe never runs. */
enum helper_form {
    HELPER_PLAIN,
    HELPER_PROBES,
    HELPER_ZERO,  /* a compute quota demands explicit values; zero fits a full quota and a full node */
    HELPER_SMALL, /* 100m CPU and 128Mi of memory */
    HELPER_FULL,  /* the requests and limits of the original container */
    HELPER_FORM_COUNT,
};
/* Gives a helper's container that form. `workload` is the pod spec to imitate, and `original` the name of a
 * container in it. Both may be NULL. */
void helper_set_form(cJSON *container, const cJSON *workload, const char *original, enum helper_form form);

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
