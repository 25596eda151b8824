/* SPDX-License-Identifier: Apache-2.0
 *
 * What a template change does to a pod. This is the only place that decides it: the planner acts on the
 * result, and the commands ask the planner. No I/O. */
#pragma once

#include "neoset/model/observed/admission.h"
#include "neoset/model/rules/resize.h"
#include "neoset/model/rules/template.h"

/* Tells `neosetctl convert` which hooks to add. It means nothing to a pod, so it never restarts one. */
#define NEOSET_PRESET_ANNOTATION "apps.neo.io/preset"

/* The most disruptive part of an update. */
enum change_method {
    CHANGE_NONE,     /* the templates are equal: only the revision label is patched */
    CHANGE_METADATA, /* labels, annotations and the images of finished init containers are patched */
    CHANGE_RESIZE,   /* CPU or memory changes, and no container restarts */
    CHANGE_RESTART,  /* the spec is patched, and the changed containers restart */
    CHANGE_RECREATE, /* the pod is deleted and created again */
};

struct change_input {
    enum neoset_strategy strategy;
    struct in_place_options options;
    /* From the pod's revision to the update revision. NULL if the pod's revision is unknown. */
    const struct template_diff *diff;
    /* The rest describes the live pod. Leave it zero to classify the templates alone. */
    const struct cached_pod *pod;
    const cJSON *revision_images;   /* those of the pod's revision, by container name */
    bool lacks_gate;                /* the NeoSet asks for the readiness gate, and the pod has none */
    bool lacks_claim;               /* it predates a claim template, so a new pod would lose its data */
    bool has_other_service;         /* see cached_pod_has_other_service() */
    bool relies_on_foreign_gate;    /* the pod has another controller's readiness gate, which counts */
    bool is_unverified;             /* an earlier update of the pod is unfinished */
    const char *in_place_suspended; /* why this rollout restarts no more containers in place, or NULL */
    bool inherits_started;          /* startup_is_inherited() for this cluster */
    struct resize_progress resize;  /* from resize_check() */
    /* The results of the checks in admission.h. */
    struct admission images, injection, patch, resize_admission;
};

struct pod_change {
    enum change_method method;
    bool leaves_service;            /* a container restarts, or may: the pod is taken out of service first */
    bool depends_on_server_version; /* through the input's inherits_started */
    /* What to patch, so that the pod equals a new one. Its images start from the live pod's, and its labels
     * and annotations belong to the input's diff. */
    struct template_diff patch;
    /* The resizes that must be verified before the patch. One whose values do not change was sent already. */
    struct container_resize *resizes;
    size_t resize_count;
    char **reasons; /* why the pod is recreated; messages quote the first */
    size_t reason_count;
};

struct pod_change pod_change_classify(const struct change_input *input);
/* At least one value of change->resizes is not in the pod's spec yet. */
bool pod_change_sends_resize(const struct pod_change *change);
/* For a change that recreates the pod: the fields of inPlaceUpdateStrategy that would keep it, such as
 * "keepInitResults: [chown], onChecksumChange: RestartWithImage". NULL if none would. The caller frees it. */
char *pod_change_advice(const struct change_input *input);
void pod_change_done(struct pod_change *change);
#define CLEANUP_POD_CHANGE __attribute__((cleanup(pod_change_done)))
