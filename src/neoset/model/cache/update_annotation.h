/* SPDX-License-Identifier: Apache-2.0
 *
 * The format of what an in-place update stores on a pod: the annotation apps.neo.io/in-place-state and the
 * message of the readiness gate's condition. completion.h explains their use. Strings marked "pool" are
 * interned. */
#pragma once

#include "base/json.h"
#include "neoset/model/cache/intern.h"
#include "neoset/model/rules/resources.h"

enum { STATE_ATTEMPTS_MAX = 32, STATE_TEXT_MAX = 64 * 1024 };

/* The image of an update that was superseded before it was verified. */
struct image_attempt {
    const char *image;    /* pool */
    const char *image_id; /* pool; NULL: not known */
    bool never_ran;
};

/* A container with an unverified image change, as it was before the oldest such change. */
struct container_baseline {
    const char *name;     /* pool */
    const char *image;    /* of the live spec; pool */
    const char *image_id; /* pool; NULL: none or unknown */
    char *container_id;   /* NULL: none */
    bool settled;         /* the container was running, and the kubelet had observed the spec */
    uint8_t attempt_count;
    struct image_attempt *attempts;
};

/* A change of one container's CPU or memory. It owns its strings. */
struct container_resize {
    char *container;
    struct resources original; /* the pod's values on the revision that its label names */
    struct resources from; /* its values before this resize; other ones if it replaces an earlier resize */
    struct resources to;
    bool restarts;      /* its resizePolicy restarts the container */
    char *container_id; /* before the oldest unverified resize; NULL for an init container */
};
void container_resizes_free(struct container_resize *resizes, size_t count);

struct in_place_state {
    struct intern *pool;
    char *step; /* key of the step that wrote the annotation; NULL until the gateway adds it */
    /* The key of an earlier update whose witness is still valid because no image has changed since, or
     * NULL. */
    char *witness;
    char *pod_uid;        /* of the pod to be patched; not kept by in_place_state_parse() */
    const char *revision; /* revision name; pool */
    int64_t at_us;        /* wall clock */
    int restarts;         /* the sum over all containers at that time */
    bool gate_was_false;  /* the readiness gate was False when the pod was patched */
    bool is_rollback;     /* the patch returned containers to a revision that had been available */
    /* Only the annotation was written. The update itself follows, and changes the revision label. */
    bool is_announcement;
    uint8_t container_count;
    uint8_t resize_count;
    struct container_baseline *containers;
    struct container_resize *resizes; /* of an announcement */
};

/* An empty state for an update to the revision `target`. The caller frees it. */
struct in_place_state *in_place_state_make(struct intern *pool, const char *target, int64_t at_us);
/* NULL if text is malformed, or was written for another pod: a restore from a backup copies annotations. Up
 * to version 0.3 the text named no pod. The caller frees the result. */
struct in_place_state *in_place_state_parse(struct intern *pool, const char *text, const char *pod_uid);
/* Compact JSON with sorted keys and without `step`, which the gateway adds. The caller frees it. */
char *in_place_state_print(const struct in_place_state *state);
void in_place_state_free(struct in_place_state *state);
const struct container_baseline *in_place_state_container(const struct in_place_state *state,
                                                          const char *name);
/* Appends a baseline, of at most 255. container_id and image_id may be NULL. */
struct container_baseline *in_place_state_add(struct in_place_state *state, const char *name,
                                              const char *image, const char *container_id,
                                              const char *image_id, bool settled);
/* state may be NULL. */
const struct container_resize *in_place_state_resize(const struct in_place_state *state,
                                                     const char *container);
/* Appends a copy, of at most 255. */
void in_place_state_add_resize(struct in_place_state *state, const struct container_resize *resize);
/* Records a superseded image. A known image_id or never_ran is not overwritten by an unknown one. */
void container_baseline_try(struct in_place_state *state, struct container_baseline *baseline,
                            const char *image, const char *image_id, bool never_ran);

/* The message of the gate's condition. With a witness (completion.h) it is
 * {"containers":{"mysql":"containerd://...","log":"none"},"step":KEY,"update":KEY}. When the gate closes it
 * is {"target":REVISION,"verified":KEY}. The members point into tree, and are NULL if absent. */
struct gate_message {
    cJSON *tree;
    const char *step;        /* the key of the step that wrote the message */
    const char *update;      /* the key of the in-place update that the kubelet had observed */
    const char *revision;    /* the revision that the pod was taken out of service for */
    const char *verified;    /* the key of the last verified update */
    const cJSON *containers; /* container name -> containerID or "none" */
};
/* False if the controller did not write this text. Call gate_message_done() in both cases. */
bool gate_message_parse(const char *text, struct gate_message *ret);
void gate_message_done(struct gate_message *message);
