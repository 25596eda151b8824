/* SPDX-License-Identifier: Apache-2.0
 *
 * Shared by the files that pull images before an update; start at prefetch.c. The caller frees returned
 * strings. */
#pragma once

#include "neoset/plan/act/act.h"
#include "neoset/plan/prefetch.h"

/* A hook has credentials of its own, so its images get a prefetch pod of their own. */
enum prefetch_purpose { FOR_POD, FOR_AFTER_UPDATE, FOR_BEFORE_UPDATE, PURPOSE_COUNT };

/* The images that one prefetch pod must pull. */
struct prefetch_need {
    const char *hook; /* whose images they are, or NULL */
    char *name;       /* of the prefetch pod */
    const char *node;
    cJSON *template;
    size_t image_count;
    struct prefetch_image *images; /* their strings belong to `template` or the update revision */
    const struct cached_pod *pod;  /* the pod of that name, whoever owns it; or NULL */
    const char *message;           /* the registry's error, or NULL */
    int64_t failing_boot_us;
};

/* prefetch_need.c */
/* False if there is nothing to pull, or prefetch is off. Call prefetch_need_done() in any case. */
bool prefetch_need_make(struct plan *plan, const struct slot *slot, enum prefetch_purpose purpose,
                        struct prefetch_need *ret);
void prefetch_need_done(struct prefetch_need *need);
/* "mysql:8.1" or "mysql:8.1 and 2 more". An image that several containers use counts once. */
char *prefetch_images_text(const struct prefetch_need *need);
/* With imagePullPolicy Always, a container needs the registry even if its image is on the node. */
bool prefetch_needs_registry(const struct prefetch_need *need);
bool prefetch_is_pulled(const struct plan *plan, const struct prefetch_need *need);
/* A prefetch pod without an owner was left by a deleted NeoSet of this name, so it counts as ours. */
bool prefetch_is_ours(const struct plan *plan, const struct cached_pod *pod);

/* prefetch_create.c */
struct step_request *prefetch_create_request(struct plan *plan, const struct slot *slot,
                                             const struct prefetch_need *need);
void prefetch_create(struct plan *plan, const struct slot *slot, const struct prefetch_need *need);
/* How long an update waits for its images. */
int64_t prefetch_limit_us(const struct plan *plan);
bool prefetch_fails_to_pull(const struct cached_pod *pod);
/* Why the prefetch pod cannot run, or NULL. A pull error is not an obstacle. */
char *prefetch_obstacle(struct plan *plan, const struct prefetch_need *need);

/* prefetch_wait.c */
/* is_held stops the clock. */
void prefetch_wait(struct plan *plan, const struct prefetch_need *need, bool is_held);
/* Keeps the wait for a prefetch pod, also for one to be created. False if the wait is over. */
bool prefetch_keep_waiting(struct plan *plan, const struct slot *slot, const struct prefetch_need *need);
void prefetch_report_waiting(struct plan *plan, const struct slot *slot, const struct prefetch_need *need,
                             const char *why);
void prefetch_report_skipped(struct plan *plan, const struct slot *slot, const struct prefetch_need *need,
                             const char *why);

/* prefetch_ahead.c */
/* kept has a flag for each prefetch pod of the snapshot. Sets those of the pods that it still needs. */
void prefetch_pull_ahead(struct plan *plan, bool *kept);
