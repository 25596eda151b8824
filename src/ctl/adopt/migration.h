/* SPDX-License-Identifier: Apache-2.0
 *
 * Converts a StatefulSet to a NeoSet that owns the same pods, and back (deploy/docs/migrating.md). See also
 * volume/backup.h and volume/pods_settled.h. No I/O. The caller frees the returned strings and trees. */
#pragma once

#include "neoset/model/bodies/edit.h"
#include "neoset/model/cache/object.h"

#define MIGRATION_LAST_APPLIED "kubectl.kubernetes.io/last-applied-configuration"
#define MIGRATION_HELM_POLICY "helm.sh/resource-policy"

/* Messages without full stops, in the order of the object's fields. */
struct migration_list {
    char **items;
    size_t count;
};
void migration_list_done(struct migration_list *list);
#define CLEANUP_MIGRATION_LIST __attribute__((cleanup(migration_list_done)))
/* "a; b; c" */
char *migration_list_text(const struct migration_list *list);

/* Lists what prevents the conversion, by field path: what a NeoSet lacks, or what would recreate the
 * StatefulSet. */
void migration_refuse(const cJSON *statefulset, struct migration_list *ret);
/* Lists advice for the user. */
void migration_notes(const cJSON *statefulset, struct migration_list *ret);
/* A paused NeoSet of the same name, annotated with the StatefulSet's uid. */
cJSON *migration_neoset(const cJSON *statefulset);
/* The uid in that annotation, or NULL. *ret_is_gone: the annotation says that the StatefulSet was deleted. */
char *migration_adopts(const cJSON *neoset, bool *ret_is_gone);
/* The annotation's value after the StatefulSet's deletion. */
char *migration_adopts_gone(const char *uid);
/* Lists the fields of sent.spec that the API server pruned, as it does under an older CRD. */
void migration_not_kept(const cJSON *sent, const cJSON *answered, struct migration_list *ret);
/* The merge patch that updates the NeoSet's spec after the StatefulSet changed. NULL if none is needed. */
cJSON *migration_neoset_patch(const cJSON *neoset, const cJSON *statefulset);

/* Whether the ControllerRevision's template is semantically equal to the set's, so that adoption restarts no
 * pod. */
bool migration_means(const cJSON *revision, const cJSON *set);

/* The StatefulSet's manifest backup, annotated as adopted. neoset, if not NULL, becomes its owner. */
cJSON *migration_kept(const cJSON *statefulset, const cJSON *neoset);

/* Whether the StatefulSet belongs to a Helm release. Argo CD keeps no release. */
bool migration_is_helm_release(const cJSON *statefulset);
/* If set belongs to a Helm release, annotates it so that no upgrade or rollback to the other kind deletes it.
 */
void migration_protect_from_helm(cJSON *set);

/* The StatefulSet that runs the NeoSet's pods. adopted is the StatefulSet that the NeoSet replaced, or NULL.
 */
cJSON *migration_statefulset(const cJSON *neoset, const cJSON *adopted);
/* Lists why the NeoSet cannot be replaced. */
void migration_refuse_return(const cJSON *neoset, struct migration_list *ret);
/* Lists the NeoSet's settings that the result of migration_statefulset() lacks. */
void migration_lost_on_return(const cJSON *neoset, const cJSON *statefulset, struct migration_list *ret);
/* Whether this is an orphaned revision that the NeoSet `name` created. */
bool migration_is_left_over(const cJSON *revision, const char *name);
