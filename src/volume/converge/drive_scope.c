/* SPDX-License-Identifier: Apache-2.0
 *
 * Which objects a snapshot lists. If each of many resizes in one namespace listed all of its pods and PVCs,
 * their cost would grow with the square of their number. So a drive that knows the other StatefulSets' names
 * lists by the StatefulSet's matchLabels. As soon as another workload's objects could change the proof that a
 * PVC is the StatefulSet's (decide/ownership.h), it lists everything for the rest of the run.
 *
 * `resize expand` and a plan of many StatefulSets list everything, but keep only the related pods and PVCs.
 */
#include "volume/converge/drive_internal.h"

#include "kube/spec_lists.h"
#include "volume/backup.h"
#include "volume/decide/ownership.h"
#include "volume/deploy/sizes.h"
#include "volume/related.h"
#include "volume/survey.h"

bool drive_scope_take_set(struct drive *drive)
{
    const cJSON *set = drive->trees[SNAPSHOT_SET];
    if (drive->lists_all)
        return true;
    if (!set)
        return drive->selector != NULL;
    struct buf text = BUF_INIT(SIZE_MAX);
    JSON_EACH (label, json_get(set, "spec", "selector", "matchLabels"))
        if (label->string && cJSON_IsString(label))
            buf_addf(&text, "%s%s=%s", text.length > 0 ? "," : "", label->string, label->valuestring);
    free(drive->selector);
    drive->selector = buf_take(&text);
    return *drive->selector != '\0';
}

/* Whether another StatefulSet's PVCs could have the same names as this one's. Template "data-web" of
 * StatefulSet "db" and template "data" of "web-db" both give data-web-db-0. */
static bool may_share_names(const struct drive *drive, const cJSON *set)
{
    const char *name = drive->options.converge.name;
    JSON_EACH (template, kube_claim_templates(set)) {
        CLEANUP_FREE char *stem = xasprintf("%s-%s", kube_object_name(template) ?: "", name);
        for (const char *dash = strchr(stem, '-'); dash; dash = strchr(dash + 1, '-'))
            if (!str_equal(dash + 1, name) &&
                drive->options.has_statefulset(drive->options.context, dash + 1))
                return true;
    }
    return false;
}

/* The first snapshot lists every backup of the namespace. The later ones follow the one that matters. */
static void narrow_backups(struct drive *drive)
{
    const cJSON *set = drive->trees[SNAPSHOT_SET];
    const cJSON *backup =
        backup_find_for_resize(drive->trees[SNAPSHOT_REVISIONS], NULL, drive->options.converge.name, set);
    const char *uid = backup ? kube_object_label(backup, BACKUP_LABEL) : kube_object_uid(set);
    if (uid && !drive->backup_selector)
        drive->backup_selector = xasprintf(BACKUP_LABEL "=%s", uid);
}

/* Whether it does not matter whose the PVCs are, because none needs to be expanded or reported. Without this,
 * each new StatefulSet would list the whole namespace, since it has no pods yet to prove its PVCs. */
static bool has_nothing_to_prove(const struct drive *drive)
{
    const cJSON *set = drive->trees[SNAPSHOT_SET];
    if (kube_object_annotation(set, SIZES_ANNOTATION) || drive->options.converge.open_from ||
        backup_find_for_resize(drive->trees[SNAPSHOT_REVISIONS], NULL, kube_object_name(set), set))
        return false;
    CLEANUP_VOLUME_SURVEY struct volume_survey survey = {.how_to_lower = ""};
    volume_survey_add_set(&survey, set, drive->trees[SNAPSHOT_CLAIMS]);
    return !survey.too_small && !survey.expanding && !survey.infeasible;
}

bool drive_scope_suffices(struct drive *drive)
{
    cJSON *const *trees = drive->trees;
    if (drive->lists_all)
        return true;
    narrow_backups(drive);
    return !trees[SNAPSHOT_SET] || !trees[SNAPSHOT_CLAIMS] || has_nothing_to_prove(drive) ||
           (volume_mounts_its_claims(trees[SNAPSHOT_SET], trees[SNAPSHOT_CLAIMS], trees[SNAPSHOT_PODS]) &&
            !may_share_names(drive, trees[SNAPSHOT_SET]));
}

const char *drive_scope_selector(const struct drive *drive, enum snapshot_part part)
{
    if (drive->lists_all)
        return NULL;
    if (part == SNAPSHOT_BACKUPS)
        return drive->backup_selector ?: BACKUP_LABEL;
    return part == SNAPSHOT_REVISIONS || part == SNAPSHOT_PODS || part == SNAPSHOT_CLAIMS ? drive->selector
                                                                                          : NULL;
}

/* A whole resize is not filtered. Its pod list must be fresh at the delete, and small pages take longer. */
struct kube_list_filter drive_scope_filter(const struct drive *drive, enum snapshot_part part)
{
    const struct converge_options *converge = &drive->options.converge;
    if (part != SNAPSHOT_PODS && part != SNAPSHOT_CLAIMS)
        return (struct kube_list_filter){0};
    if (converge->goal.names_claims)
        return (struct kube_list_filter){volume_is_related_to_claims, converge->goal.sizes};
    if (converge->goal.only_expands || drive->options.shared_lists)
        return (struct kube_list_filter){volume_is_related_to_set, converge->name};
    return (struct kube_list_filter){0};
}
