/* SPDX-License-Identifier: Apache-2.0
 *
 * Shared by the files of this folder. template.c reads and compares volumeClaimTemplates, claim.c finds a
 * set's PVCs, decide.c applies the rules in order, and report.c formats the result. */
#pragma once

#include "volume/decide/decide.h"

struct volume_template {
    const cJSON *node; /* borrowed */
    const char *name;  /* borrowed */
    char *text;        /* the size as written, or NULL */
    struct quantity size;
};

struct volume_templates {
    struct volume_template *items;
    size_t count;
};

/* Reads a StatefulSet's volumeClaimTemplates. Adds each invalid value to bad: as `to` if the StatefulSet is
 * the declared one, else as `from`. */
void volume_templates_read(const cJSON *set, bool declared, struct volume_templates *ret,
                           struct volume_items *bad);
void volume_templates_done(struct volume_templates *templates);

/* Adds to changed the templates that were added, removed or reordered. */
void volume_templates_compare_names(const struct volume_templates *live,
                                    const struct volume_templates *declared, struct volume_items *changed);
/* Adds to changed each field, other than the storage request, that the API server would see as different. */
void volume_template_compare(const struct volume_template *live, const struct volume_template *declared,
                             struct volume_items *changed);

/* A template that PVCs are compared with. */
struct claim_target {
    const struct volume_template *template;
    bool grows; /* expand smaller PVCs; if false, report them as lagging */
};

/* The PVCs that are smaller than their templates. Each list is sorted by name. */
struct claim_survey {
    struct volume_items grow;           /* can be expanded */
    struct volume_items unreadable;     /* the request is not a quantity */
    struct volume_items ambiguous;      /* may belong to another StatefulSet */
    struct volume_items not_expandable; /* the StorageClass does not allow expansion */
    struct volume_items not_bound;      /* the API server rejects the expansion of an unbound PVC */
    struct volume_items terminating;
    struct volume_items lagging;
    size_t binding; /* how many of not_bound are Pending, and belong to a desired pod */
};

void volume_survey_claims(const struct volume_input *input, const struct claim_target *targets, size_t count,
                          struct claim_survey *ret);
void claim_survey_done(struct claim_survey *survey);
#define CLEANUP_CLAIM_SURVEY __attribute__((cleanup(claim_survey_done)))

/* Whether the template has PVCs and the capacity of each is below size. */
bool volume_claims_are_all_below(const struct volume_input *input, const char *template,
                                 const struct quantity *size);

void volume_items_done(struct volume_items *items);
#define CLEANUP_VOLUME_ITEMS __attribute__((cleanup(volume_items_done)))
