/* SPDX-License-Identifier: Apache-2.0
 *
 * The pod that pulls images to a node. It has one container per image, with a command that does not exist. */
#pragma once

#include "neoset/model/cache/object.h"

struct prefetch_image {
    const char *container;
    const char *image;
    enum pull_policy policy;
};

/* No single pod passes every admission policy, so these are tried in order. */
enum prefetch_form {
    PREFETCH_MINIMAL, /* restricted security context; uses no CPU or memory quota */
    PREFETCH_SMALL,   /* the template's security context, tolerations, probes and labels; small requests */
    PREFETCH_FULL,    /* the same, with the template's requests and limits */
    PREFETCH_FORM_COUNT,
};

/* The prefetch pod for updating `workload` to `template`. The caller frees it. */
cJSON *prefetch_pod(const struct cached_set *set, const cJSON *template, const char *name,
                    const struct cached_pod *workload, const struct prefetch_image *images, size_t count,
                    enum prefetch_form form);
/* The images to pull before a pod of template `from` (NULL: unknown) is recreated from `to`. The caller frees
 * the array; its strings belong to `to`. */
struct prefetch_image *prefetch_recreation_images(const cJSON *from, const cJSON *to, size_t *ret_count);
/* A pod of the hook's template may be scheduled to any node that runs a pod of the workload's. */
bool prefetch_may_share_node(const cJSON *hook, const cJSON *workload);
