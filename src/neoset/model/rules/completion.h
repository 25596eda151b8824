/* SPDX-License-Identifier: Apache-2.0
 *
 * Verifies from one version of a pod that an in-place update is complete. No I/O.
 *
 * The kubelet posts status only when a pod sync begins, and it kills, pulls and starts within that sync. So
 * status can show a dead container as running and ready. Each simpler rule (a new imageID, the image's name,
 * a new containerID) has a counterexample in tests/unit/neoset/replay/traces. Four conditions must hold:
 *
 * 1. The kubelet has observed the spec: observedGeneration equals generation.
 *
 * 2. Each container in the update annotation is running, started and ready. Either it is the container from
 * before the update (the baseline) and its image is unchanged, or it has a new containerID.
 *
 * 3. A new container was started from the latest spec. One of these shows that:
 *
 * - Witness: once 1 holds, the controller writes the current containerIDs into the readiness gate's message.
 * A container that is not listed there started later. A later change of labels does not affect this.
 *
 * - Handshake: the gate was False at the patch and was set True after 1 held, and Ready is now True. The sync
 * that saw the gate began after the one that restarted the containers.
 *
 * - Content, if no handshake is possible: the running image is the spec's, and cannot be an earlier one.
 *
 * 4. `started` was seen False, or the startup probe has had time to run. A new container inherits the old
 * one's probe results.
 *
 * An old kubelet (1.33 and earlier) has no observedGeneration, so content decides. But a new tag for the same
 * digest looks like a crash of the old image just before the kubelet saw the patch. In that case the
 * controller sets the gate from False to Unknown. The kubelet quotes that status in Ready's message, which
 * shows that it has also seen the earlier patch. That replaces 1, and the handshake follows. */
#pragma once

#include "neoset/model/cache/object.h"
#include "neoset/model/observed/observations.h"

enum completion_wait {
    COMPLETION_NOTHING,   /* done */
    COMPLETION_KUBELET,   /* the kubelet has not observed the spec */
    COMPLETION_CONTAINER, /* a container is not running, started and ready, or is still the old one */
    COMPLETION_AMBIGUOUS, /* the container is ready, but may run an earlier spec */
    COMPLETION_STARTUP,   /* `started` may be inherited from the old container */
};

struct completion {
    bool seen; /* condition 1 holds */
    bool done;
    bool ambiguous; /* any container, not only the first, waits with COMPLETION_AMBIGUOUS */
    enum completion_wait waiting;
    const char *container; /* the first unverified container, or NULL; borrowed from the pod */
    int64_t again_boot_us; /* when to check again without a pod change; INT64_MAX: never */
};

/* observation may be NULL. A pod without the update annotation is done. */
void completion_check(const struct cached_pod *pod, const struct pod_observation *observation,
                      int64_t boot_us, struct completion *ret);

/* Whether condition 1 holds. */
bool completion_is_seen(const struct cached_pod *pod);
/* How long a new container can show the result of the old one's startup probe. */
int64_t completion_startup_limit_us(const struct cached_container *container);
/* Whether condition 4 holds for a container that has an ID. Lowers *again_boot_us if only time is missing. */
bool completion_has_started_up(const struct cached_container *container,
                               const struct pod_observation *observation, int64_t boot_us,
                               int64_t *again_boot_us);
/* The witness for this version of the pod: {"main":"containerd://...","log":"none"}. The caller frees it. */
cJSON *completion_witness(const struct cached_pod *pod);
/* The reported container predates the last patch, so its crash is not the new image's. For messages only. */
bool completion_is_previous(const struct cached_pod *pod, const struct cached_container *container);
/* A container that is known to have started from the last patch and has exited since, or NULL. is_verified:
 * the update was complete at some time. */
const struct cached_container *completion_find_exited(const struct cached_pod *pod, bool is_verified);
/* The kubelet has posted status, but no observedGeneration (1.33 and earlier). */
bool completion_is_old_kubelet(const struct cached_pod *pod);
/* An old kubelet is known to have seen the last patch. */
bool completion_is_acknowledged(const struct cached_pod *pod);

struct image_change {
    const char *container;
    const char *image;
};

/* The update annotation for the next patch. It has the baseline of each container with an unverified change.
 * verified: the pod's previous update was verified. If not, each container is checked, and one with a startup
 * probe counts as unverified when seen is NULL. The caller frees the result. */
struct in_place_state *completion_baselines(const struct cached_pod *pod, bool verified,
                                            const struct pod_observation *seen, int64_t boot_us,
                                            const char *target, const struct image_change *changes,
                                            size_t change_count, int64_t wall_us);

/* Strips "docker.io/library/" or "docker.io/", and adds ":latest" if there is no tag or digest. The caller
 * frees the result. */
char *completion_normal_image(const char *image);
