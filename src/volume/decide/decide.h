/* SPDX-License-Identifier: Apache-2.0
 *
 * Decides what larger volumeClaimTemplates require: which PVCs to expand, and whether to recreate the
 * StatefulSet, whose templates are immutable. If the resize is impossible, it lists every obstacle.
 * tests/unit/volume/cases has a case for each rule. No I/O.
 *
 * It compares only volumeClaimTemplates. The caller detects changes to other immutable fields with a
 * server-side dry run. */
#pragma once

#include "volume/quantity.h"

/* X(name, word in tables and JSON, message, is refused until a user acts)
 * The first rule that applies gives the outcome. OTHER_IMMUTABLE comes only from the dry run. */
#define VOLUME_OUTCOMES(X)                                                                                   \
    X(NOTHING, "nothing", "no volume grows", false)                                                          \
    X(GROW, "grow", "volumes grow", false)                                                                   \
    X(BAD_INPUT, "bad-input", "the manifest cannot be used", false)                                          \
    X(TEMPLATE_CHANGED, "template-changed",                                                                  \
      "a volumeClaimTemplate changed in a way other than a larger storage request", true)                    \
    X(SHRINK, "shrink", "a volume cannot shrink", true)                                                      \
    X(CLAIM_AMBIGUOUS, "claim-ambiguous", "a claim can belong to another StatefulSet, too", true)            \
    X(NOT_EXPANDABLE, "not-expandable", "the claim's storage class does not allow volume expansion", true)   \
    X(NOT_BOUND, "not-bound", "a claim is not bound, and only a bound one can grow", false)                  \
    X(OTHER_IMMUTABLE, "other-immutable",                                                                    \
      "the StatefulSet changes an immutable field other than its volume sizes", true)

enum volume_outcome {
#define X(name, word, reason, refused) VOLUME_##name,
    VOLUME_OUTCOMES(X)
#undef X
};

/* A template, PVC or StatefulSet, with its planned change or its problem. The item owns its strings. Sizes
 * and values have their original spelling. */
struct volume_item {
    char *name;
    char *template;   /* of a PVC */
    char *class;      /* of a PVC: its StorageClass, or NULL */
    char *attributes; /* of a PVC: volume_attributes_of() */
    char *field;      /* the field with the problem, such as "spec.accessModes"; NULL: the whole item */
    char *from;       /* live; NULL: absent */
    char *to;         /* declared; NULL: absent */
    char *problem;    /* a message, or NULL */
    char *uid;        /* of a PVC: the precondition for its patch, or NULL */
    char *version;
    struct quantity from_size; /* where from and to are sizes */
    struct quantity to_size;
};

struct volume_items {
    struct volume_item *items;
    size_t count;
};

struct volume_decision {
    enum volume_outcome outcome;
    char *namespace; /* NULL: the manifest names none (BAD_INPUT) */
    char *name;
    struct volume_items grown;   /* GROW: templates in the order of the manifest */
    struct volume_items claims;  /* GROW, volume_decide_claims(): PVCs to expand, by name */
    struct volume_items refused; /* other outcomes: every obstacle */
    struct volume_items lagging; /* NOTHING, GROW: PVCs smaller than an unchanged template; only reported */
    struct volume_items terminating; /* GROW: PVCs skipped because they are terminating */
    struct volume_items skipped;     /* volume_decide(): PVCs that may be another workload's (ownership.h) */
    struct volume_items unprotected; /* volume_decide(): PVCs to annotate before the StatefulSet is deleted */
    bool recreate;                   /* GROW: the StatefulSet must be recreated */
    bool awaits_binding; /* NOT_BOUND: each such PVC is Pending and a desired pod's, so waiting is enough */
    bool recoverable; /* SHRINK: an expansion failed and no volume has reached the smaller size, so `neosetctl
                         resize recover` can undo it */
};

/* Everything is borrowed. Arrays are the items of list responses. */
struct volume_input {
    const cJSON *desired; /* the manifest */
    const cJSON *live;    /* NULL: there is no such StatefulSet */
    const cJSON *claims;  /* PVCs; those in other namespaces are ignored */
    const cJSON *
        others; /* the namespace's StatefulSets, with or without this one and with or without spec; or NULL */
    const cJSON *pods;    /* the namespace's pods, to see which PVCs they mount; or NULL */
    const cJSON *classes; /* StorageClasses; if NULL, only a PVC without a class is refused */
    const cJSON *events;  /* of failed expansions; or NULL. Only sizes_progress_make() reads them */
};

/* Linear in the number of PVCs, apart from sorting their names. */
void volume_decide(const struct volume_input *input, struct volume_decision *ret);
/* The same rules for `resize expand`, which keeps the claim templates. So nothing is recreated, and the PVCs
 * of an unchanged template are expanded too. Each PVC stands on its own: `claims` lists those that can be
 * expanded, and `refused` all others, with their remedies. The outcome is GROW, even with no PVC to expand,
 * unless the sizes are refused or every PVC is. */
void volume_decide_expansion(const struct volume_input *input, struct volume_decision *ret);
/* Stands in for the manifest when a user names the PVCs. Each has a claim template of its own name, and needs
 * no proof that it is the workload's. sizes is as in "data-db-0=2Gi,data-db-2=2Gi". The caller frees it. */
cJSON *volume_named_claims(const cJSON *workload, const char *sizes);
/* Whether it is a result of that. */
bool volume_names_claims(const cJSON *desired);
/* For a NeoSet, whose templates are mutable: ignores `live` and recreates nothing. `claims` lists the PVCs
 * that can be expanded, even if others cannot. The outcome is the first reason why one cannot, and `refused`
 * lists the PVCs with that reason. Without such a reason the outcome is GROW or NOTHING. */
void volume_decide_claims(const struct volume_input *input, struct volume_decision *ret);
void volume_decision_done(struct volume_decision *decision);
#define CLEANUP_VOLUME_DECISION __attribute__((cleanup(volume_decision_done)))

/* Whether the PVC's name matches one of the set's volumeClaimTemplates. */
bool volume_is_claim_of(const cJSON *claim, const cJSON *set);
/* For such a PVC: its ordinal is among the StatefulSet's replicas. */
bool volume_is_claim_in_use(const cJSON *claim, const cJSON *set);

/* The PVC's StorageClass, or NULL. The deprecated annotation overrides storageClassName. */
const char *volume_class_of(const cJSON *claim);
/* The VolumeAttributesClasses that a PVC asks for, has, or is changing to, separated by spaces. A quota
 * charges it to each. NULL if there is none. The caller frees it. */
char *volume_attributes_of(const cJSON *claim);

const char *volume_outcome_word(enum volume_outcome outcome);
const char *volume_outcome_reason(enum volume_outcome outcome);
/* Whether a user must change the manifest or the cluster first (exit code 2). */
bool volume_outcome_is_refused(enum volume_outcome outcome);

/* One line with the StatefulSet and its planned changes, or with the reason for the refusal and every
 * obstacle. The caller frees it. */
char *volume_decision_text(const struct volume_decision *decision);
/* The same without the set's name. */
char *volume_decision_words(const struct volume_decision *decision);
/* Names each PVC that volume_decide_expansion() has refused; NULL if there is none. The caller frees it. */
char *volume_decision_refused_text(const struct volume_decision *decision);
/* Names each skipped PVC and the reason; NULL if there is none. The caller frees it. */
char *volume_decision_skipped_text(const struct volume_decision *decision);
/* The same for the PVCs that are smaller than an unchanged template, with the remedy. */
char *volume_decision_lagging_text(const struct volume_decision *decision);
/* What to do instead of a refused change of volumeAttributesClassName, or NULL. The caller frees it. */
char *volume_decision_attributes_advice(const struct volume_decision *decision);
/* The kubectl command that gives a PVC its planned size. The caller frees it. */
char *volume_resize_command(const char *namespace, const struct volume_item *claim);
/* For `-o json`: {namespace, name, outcome, reason, recreate, recoverable, grown, claims, refused, lagging,
 * terminating, skipped}. The caller frees it. */
cJSON *volume_decision_json(const struct volume_decision *decision);

/* Adds an item that has only a name. The pointer is valid until the next call. */
struct volume_item *volume_items_add(struct volume_items *items, const char *name);
/* Moves from->items[index] to the end of `to`, which may be the same list, and returns it. */
struct volume_item *volume_items_move(struct volume_items *from, size_t index, struct volume_items *to);
/* NULL if no item has this name. */
const struct volume_item *volume_items_find(const struct volume_items *items, const char *name);
/* By name. */
void volume_items_sort(struct volume_items *items);
