/* SPDX-License-Identifier: Apache-2.0
 *
 * A step is one journaled write to the cluster. Its key, <run nonce>-<seq>, is put into the written object
 * where possible. A step whose response was lost is in doubt, and is resolved by reading the object
 * (README.md, "In doubt"). Reconcilers build step requests; only the gateway sends them. */
#pragma once

#include "journal/entry.h"
#include "kube/client.h"

struct step_doubt;

/* Puts the step key into a request body. */
typedef void step_stamp(cJSON *body, const char *key);

/* Where each one puts the key:
 *   annotation  metadata.annotations["apps.neo.io/step"]
 *   in_place    there, and in member "step" of the JSON in the annotation "apps.neo.io/in-place-state"
 *   gate        the message of the condition "apps.neo.io/in-place-ready": in member "step" if the
 *               message is a JSON object, else as the suffix " (step KEY)"
 *   none        nowhere: the written values, or the object's absence, identify the step */
step_stamp step_stamp_annotation, step_stamp_in_place, step_stamp_gate, step_stamp_none;

#define STEP_ANNOTATION "apps.neo.io/step"
#define STEP_STATE_ANNOTATION "apps.neo.io/in-place-state"
#define STEP_GATE_CONDITION "apps.neo.io/in-place-ready"
#define STEP_SETTLE_ANNOTATION "apps.neo.io/settle"

/* What the live object shows about a step in doubt. */
enum step_verdict {
    STEP_APPLIED,
    STEP_OVERTAKEN,   /* the object was replaced or deleted, or another client made the change */
    STEP_REJECTED,    /* a create whose name is taken by another owner's object */
    STEP_ABSENT,      /* not applied, and its precondition can never hold again */
    STEP_OPEN,        /* may still be applied: send it again or block it */
    STEP_UNCONFIRMED, /* may have been applied, but cannot be any more; recorded as overtaken */
};
/* object comes from the API server, never from a cache. It is NULL after a 404. */
typedef enum step_verdict step_resolve(const struct step_doubt *doubt, const cJSON *object);

/* resolve.c has one resolver for each row of the table in README.md. */
step_resolve step_resolve_create, step_resolve_create_shared, step_resolve_recreate, step_resolve_patch,
    step_resolve_grow, step_resolve_managers, step_resolve_gate, step_resolve_advance, step_resolve_delete,
    step_resolve_orphan_delete;
/* A user's manifest carries no key: the evidence is our managedFields entry. */
step_resolve step_resolve_apply, step_resolve_apply_new;
/* A patch of metadata without a key: the evidence is the values. */
step_resolve step_resolve_metadata;
/* pods/resize drops annotations: the evidence is the values. The body has the pod's metadata.generation. */
step_resolve step_resolve_resize;
/* The status of a PodDisruptionBudget: the evidence is the pod's entry in disruptedPods. */
step_resolve step_resolve_budget;

/* X(NAME, text in the journal, method, content type, journal stores the body, stamp, resolver)
 * A kind whose body can hold a user's text, such as an image or an annotation, must not store it. */
#define STEP_KINDS(X)                                                                                        \
    X(CREATE_POD, "create-pod", "POST", KUBE_JSON, false, step_stamp_annotation, step_resolve_create)        \
    X(CREATE_CLAIM, "create-claim", "POST", KUBE_JSON, false, step_stamp_annotation,                         \
      step_resolve_create_shared)                                                                            \
    X(CREATE_REVISION, "create-revision", "POST", KUBE_JSON, false, step_stamp_annotation,                   \
      step_resolve_create_shared)                                                                            \
    X(UPDATE_IN_PLACE, "update-in-place", "PATCH", KUBE_STRATEGIC, false, step_stamp_in_place,               \
      step_resolve_patch)                                                                                    \
    X(PATCH, "patch", "PATCH", KUBE_MERGE, false, step_stamp_annotation, step_resolve_patch)                 \
    X(ADOPT, "adopt", "PATCH", KUBE_STRATEGIC, true, step_stamp_annotation, step_resolve_patch)              \
    X(RELEASE, "release", "PATCH", KUBE_STRATEGIC, true, step_stamp_annotation, step_resolve_patch)          \
    X(GATE, "gate", "PATCH", KUBE_STRATEGIC, true, step_stamp_gate, step_resolve_gate)                       \
    X(ADVANCE, "advance", "PATCH", KUBE_MERGE, true, step_stamp_none, step_resolve_advance)                  \
    X(DELETE, "delete", "DELETE", KUBE_JSON, true, step_stamp_none, step_resolve_delete)                     \
    X(ORPHAN_DELETE, "orphan-delete", "DELETE", KUBE_JSON, true, step_stamp_none,                            \
      step_resolve_orphan_delete)                                                                            \
    X(CREATE_NEOSET, "create-neoset", "POST", KUBE_JSON, false, step_stamp_annotation, step_resolve_create)  \
    X(CREATE_STATEFULSET, "create-statefulset", "POST", KUBE_JSON, false, step_stamp_annotation,             \
      step_resolve_recreate)                                                                                 \
    X(GROW_CLAIM, "grow-claim", "PATCH", KUBE_MERGE, true, step_stamp_annotation, step_resolve_grow)         \
    X(RESTORE_TEMPLATE, "restore-template", "PATCH", KUBE_STRATEGIC, false, step_stamp_annotation,           \
      step_resolve_patch)                                                                                    \
    X(RESTORE_MANAGERS, "restore-managers", "PATCH", KUBE_MERGE, true, step_stamp_none,                      \
      step_resolve_managers)                                                                                 \
    X(APPLY, "apply", "PATCH", KUBE_APPLY, false, step_stamp_none, step_resolve_apply)                       \
    X(APPLY_NEW, "apply-new", "PATCH", KUBE_APPLY, false, step_stamp_none, step_resolve_apply_new)           \
    X(CREATE_HOOK, "create-hook", "POST", KUBE_JSON, false, step_stamp_annotation, step_resolve_create)      \
    X(CREATE_SECRET, "create-secret", "POST", KUBE_JSON, false, step_stamp_annotation,                       \
      step_resolve_recreate)                                                                                 \
    X(EXTEND_SECRET, "extend-secret", "PATCH", KUBE_MERGE, false, step_stamp_annotation, step_resolve_patch) \
    X(PATCH_METADATA, "patch-metadata", "PATCH", KUBE_MERGE, true, step_stamp_none, step_resolve_metadata)   \
    X(REMOVE_FINALIZER, "remove-finalizer", "PATCH", KUBE_MERGE, true, step_stamp_none,                      \
      step_resolve_metadata)                                                                                 \
    X(TAKE_FIELDS, "take-fields", "PATCH", KUBE_MERGE, true, step_stamp_none, step_resolve_metadata)         \
    X(RESIZE_POD, "resize-pod", "PATCH", KUBE_STRATEGIC, true, step_stamp_none, step_resolve_resize)         \
    X(RESERVE, "reserve", "PATCH", KUBE_MERGE, true, step_stamp_none, step_resolve_budget)                   \
    X(UNRESERVE, "unreserve", "PATCH", KUBE_MERGE, true, step_stamp_none, step_resolve_budget)               \
    X(EVICT, "evict", "POST", KUBE_JSON, true, step_stamp_none, step_resolve_delete)                         \
    X(BLOCK, "block", "PATCH", KUBE_MERGE, true, step_stamp_annotation, step_resolve_patch)

#define KUBE_JSON "application/json"
#define KUBE_MERGE "application/merge-patch+json"
#define KUBE_STRATEGIC "application/strategic-merge-patch+json"
#define KUBE_APPLY "application/apply-patch+yaml"

/* An operation groups the steps of one change. The gateway accepts only these kinds and outcomes, and
 * neoset-audit checks its filters against them. */
#define OPERATION_KINDS(X)                                                                                   \
    X("rollout")                                                                                             \
    X("scale")                                                                                               \
    X("repair")                                                                                              \
    X("cleanup")                                                                                             \
    X("adopt")                                                                                               \
    X("resize")                                                                                              \
    X("settings")                                                                                            \
    X("apply")                                                                                               \
    X("undo")                                                                                                \
    X("settle")                                                                                              \
    X("install")                                                                                             \
    X("upgrade")                                                                                             \
    X("hooks")                                                                                               \
    X("secrets")                                                                                             \
    X("uninstall")                                                                                           \
    X("pause")                                                                                               \
    X("resume")                                                                                              \
    X("partition")                                                                                           \
    X("delete")                                                                                              \
    X("edit")                                                                                                \
    X("replace")
#define OPERATION_OUTCOMES(X)                                                                                \
    X("completed")                                                                                           \
    X("failed")                                                                                              \
    X("superseded")                                                                                          \
    X("cancelled")

bool step_is_operation_kind(const char *text);
bool step_is_operation_outcome(const char *text);

enum step_kind {
#define X(name, text, method, content_type, keep, stamp, resolve) STEP_##name,
    STEP_KINDS(X)
#undef X
        STEP_KIND_COUNT,
};

struct step_kind_info {
    const char *text;
    const char *method;
    const char *content_type;
    bool keep_body;
    step_stamp *stamp;
    step_resolve *resolve;
};
const struct step_kind_info *step_kind_info(enum step_kind kind);
int step_kind_of_text(const char *text); /* -1: unknown */
/* Neither the body of a write to this resource nor its digest may be stored. */
bool step_is_secret(enum kube_resource resource);
/* Whether the step creates an object, and so has no preconditions. */
bool step_creates(enum step_kind kind);
/* Whether a step that is no longer wanted is blocked. Otherwise it stays open until its horizon. */
bool step_is_blocked(enum step_kind kind);
/* Whether the step is a POST to the collection, with the name only in the body. */
bool step_posts(enum step_kind kind);

/* All pointers are borrowed for the call. */
struct step_outcome {
    int64_t step;
    enum step_kind step_kind;
    struct kube_ref target;           /* the object that the step writes */
    struct kube_ref operation_object; /* name is NULL if it is no longer known */
    const char *fingerprint;
    enum journal_kind kind; /* an outcome kind, or JOURNAL_UNKNOWN while the step is in doubt */
    int http;
    const cJSON *object; /* the newest known state of the object, or NULL */
    const char *summary; /* kube_answer.summary if rejected, else "" */
    const char *reason;  /* Status.reason if rejected, such as "Conflict", else "" */
};
typedef void step_done(void *context, const struct step_outcome *outcome);

/* The request owns all its strings and trees. */
struct step_request {
    enum step_kind kind;
    enum kube_resource resource;
    char *namespace;
    char *name;
    char *subresource; /* such as "status", or NULL */
    char *uid;         /* precondition; NULL only for creates */
    char *version;     /* precondition; NULL only for creates. Never "" or "0" */
    cJSON *body;       /* the gateway adds the step key, metadata.uid and metadata.resourceVersion */
    char *fingerprint; /* identifies the change, without time or key. An open step with the same fingerprint,
                          object, uid and version is sent again instead of blocked */
    char *reason;      /* for people: "mysql-4: image mysql:8.0 -> mysql:8.1" */
    cJSON *facts;      /* what reports need of the reason, as members of journal/history.h; or NULL */
    char *operation_kind;
    enum kube_resource operation_resource;
    char *operation_namespace;
    char *operation_name;
    char *come_from;
    char *go_to;
    cJSON *operation_detail; /* members of journal/history.h, stored if this step begins the operation */
    bool lowers_availability;
    /* The step only returns a pod to service, or recreates one that the controller deleted. On a full disk,
     * the journal's reserve is used only for such steps and for blocking a step that delays one. */
    bool restores_service;
    char *field_manager;  /* NULL: the gateway's */
    char *applied_before; /* of an apply: apply_step_time() of the live object */
    bool is_forced;       /* of an apply: take fields over from other managers */
    bool is_strict;       /* fieldValidation=Strict */
};
struct step_request *step_request_make(enum step_kind kind, enum kube_resource resource,
                                       const char *namespace, const char *name);
void step_request_free(struct step_request *request);
