/* SPDX-License-Identifier: Apache-2.0
 *
 * Server-side dry runs that show what admission does to a pod. The planner asks for a check, the controller
 * sends it, and the observations keep the result under the check's key. No I/O. */
#pragma once

#include "base/json.h"

enum admission_kind {
    ADMISSION_NO_CHECK,
    /* One create. Finds the images that a new pod gets, which a registry mirror may have rewritten. */
    ADMISSION_IMAGES,
    /* Three creates: with the old metadata and resources, the new, and the old again. Finds out whether they
     * change what is injected, such as a mesh sidecar or a heap size. Values that differ between the first
     * and the third (random names, timestamps) are ignored. */
    ADMISSION_INJECTION,
    /* Three creates likewise, with the old spec, the new, and the old. Finds out whether admission makes the
     * same pod of both (rules/admitted_template.h). */
    ADMISSION_SAME_POD,
    /* One patch of a live pod. Finds out whether it is accepted, and leaves the expected images. */
    ADMISSION_PATCH,
    /* The same for pods/resize, which must also change CPU and memory as sent, and in no other way. A
     * LimitRange that is newer than the pod adds its defaults to every container. */
    ADMISSION_RESIZE,
    /* Creates of a hook's pod in each of its forms, until one is accepted. */
    ADMISSION_HOOK,
};

struct admission_check {
    enum admission_kind kind;
    char *key;
    cJSON *bodies;   /* an array: the pods, or the patch */
    char *pod;       /* for a patch: the pod's name */
    cJSON *images;   /* for a patch: the expected image by container name */
    char *resources; /* for a patch: the pod's, as a list of resources.h */
};
void admission_check_copy(struct admission_check *to, const struct admission_check *from);
void admission_check_done(struct admission_check *check);

enum admission_state {
    ADMISSION_UNCHECKED,
    ADMISSION_FAILING,  /* a dry run did not complete, and is retried */
    ADMISSION_REJECTED, /* for a create, a full quota is enough */
    ADMISSION_INVALID,  /* a patch was rejected with 422, or a resize for another reason than a limit */
    ADMISSION_SAME,
    ADMISSION_DIFFERS,
};

struct admission {
    enum admission_state state;
    const char *detail;    /* the field or container that differs, or the API server's error; or NULL */
    const cJSON *images;   /* the result of ADMISSION_IMAGES, by container name; or NULL */
    int64_t since_boot_us; /* when the result came; for ADMISSION_FAILING, the first failure in a row */
    int form;              /* of ADMISSION_HOOK: the last enum helper_form that was answered */
};

/* The API server's message is that of a quota or a LimitRange, which would reject a new pod too. Their
 * responses have no reason or cause of their own. */
bool admission_exceeds_limit(const char *message);
/* The message is that of an admission plugin whose cache is not filled yet, as after a restart of the API
 * server. Such a 403 has no cause of its own either, and says nothing about the request. */
bool admission_is_not_ready(const char *message);

/* The caller frees each result below. */

char *admission_images_key(const char *revision);
/* By name, the images in `admitted` of the containers and init containers that `sent` has. Each is a pod or a
 * pod template. */
cJSON *admission_images(const cJSON *sent, const cJSON *admitted);
/* For ADMISSION_INJECTION: gives the pod `before` the spec of `after`, but keeps its resources. A rewritten
 * image then makes no difference. */
void admission_level_spec(cJSON *before, const cJSON *after);
/* The bodies of ADMISSION_SAME_POD. Takes both pods. */
cJSON *admission_same_pod_bodies(cJSON *before, cJSON *after);
/* Compares the responses to all of the check's requests. Returns what differs, or NULL. */
char *admission_difference(const struct admission_check *check, const cJSON *responses);
