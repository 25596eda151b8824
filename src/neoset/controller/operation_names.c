/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/controller/operation_names.h"

#include "journal/history.h"
#include "neoset/controller/releases.h"
#include "neoset/model/bodies/revision.h"

const struct journal_open_operation *operation_find_open(struct controller *controller,
                                                         const struct cached_set *set, const char *kind)
{
    return journal_open_operation_find(controller->journal, kind, kube_resource_id(KUBE_NEOSET),
                                       set->namespace, set->name);
}

void operation_add_identity(cJSON *detail, const char *key, const struct cached_set *set, int64_t generation)
{
    CLEANUP_FREE char *identity = xasprintf("%s/%lld", set->uid, (long long)generation);
    json_add_str(detail, key, identity);
}

cJSON *operation_journal_detail(const struct cached_set *set, const cJSON *detail)
{
    cJSON *result = detail ? json_copy(detail) : json_new_object();
    int64_t generation = 0;
    if (json_int64(detail, "generation", &generation))
        operation_add_identity(result, HISTORY_IDENTITY, set, generation);
    json_add_int64(result, HISTORY_REPLICAS, set->spec.replicas);
    json_remove(result, "generation");
    json_remove(result, INHERITED);
    json_remove(result, BEGUN);
    json_remove(result, RELEASE_CHART);
    return result;
}

void operation_name_release(struct controller *controller, const struct cached_set *set, const cJSON *edit,
                            cJSON *detail)
{
    struct release release = release_of_template(controller, set);
    release_describe(&release, json_str(edit, RELEASE_CHART), detail);
    /* A rollout to a new template begins before its revision is created. */
    CLEANUP_FREE char *new_name =
        revision_name(set->name, set->template_digest, set->rollout.collision_count);
    json_add_str(detail, HISTORY_CONTROLLER_REVISION, release.revision ? release.revision->name : new_name);
}

void operation_mark_begun(cJSON *detail)
{
    if (detail && !json_get(detail, BEGUN))
        json_add_bool(detail, BEGUN, true);
}

/* Whether the open rollout belongs to an earlier edit of the template. The planner names a rollout after the
 * first container's image, so a later edit that changes only a variable would seem to continue it. */
static bool is_of_earlier_release(struct controller *controller, const struct cached_set *set,
                                  const struct journal_open_operation *open, const cJSON *detail)
{
    int64_t generation = 0;
    if (!str_equal(open->action, "rollout") || !json_int64(detail, "generation", &generation))
        return false;
    if (json_get(detail, BEGUN)) /* the open rollout is this edit's own */
        return false;
    bool has_identity = open->detail && strstr(open->detail, set->uid);
    if (!has_identity)
        return false;
    CLEANUP_FREE char *identity = xasprintf("\"%s/%lld\"", set->uid, (long long)generation);
    /* Another generation alone does not make another release. A controller that died before it wrote the
     * status finds the same template again, under the generation of any later edit. So the revisions are
     * compared too. */
    CLEANUP_JSON cJSON *begun = object_parse(open->detail);
    struct release release = release_of_template(controller, set);
    /* A template that never got a revision leaves its number to the next one. */
    bool is_same_revision =
        json_int64_or(json_get(begun, HISTORY_RELEASE), HISTORY_REVISION, 0) == release.number &&
        (release.revision || json_equal(json_get(begun, HISTORY_CHANGES), json_get(detail, HISTORY_CHANGES)));
    return !strstr(open->detail, identity) && !is_same_revision;
}

/* The gateway refuses to end a rollout that has an open step. operation_describe_step() then asks again for
 * the next step. */
static void end_earlier_release(struct controller *controller, const struct cached_set *set,
                                const struct journal_open_operation *open, const cJSON *detail)
{
    CLEANUP_FREE char *failure = xstrdup_or_null(journal_operation_failure(controller->journal, open->seq));
    const char *reason = json_get(detail, HISTORY_UNDO) ? "undone" : "replaced";
    gateway_end_operation(controller->gateway, "rollout", KUBE_NEOSET, set->namespace, set->name,
                          failure ? "failed" : "superseded", failure ?: reason);
}

void operation_describe_step(struct controller *controller, const struct cached_set *set,
                             struct step_request *step, cJSON *detail, bool may_end_first)
{
    const struct journal_open_operation *open = operation_find_open(controller, set, step->operation_kind);
    bool continues = open && !may_end_first && str_equal(open->go_to, step->go_to ?: "");
    if (continues && is_of_earlier_release(controller, set, open, detail)) {
        end_earlier_release(controller, set, open, detail);
        if (operation_find_open(controller, set, step->operation_kind))
            return;
        continues = false;
    }
    operation_mark_begun(detail);
    if (continues)
        return;
    step->operation_detail = operation_journal_detail(set, detail);
    if (str_equal(step->operation_kind, "rollout"))
        operation_name_release(controller, set, detail, step->operation_detail);
    if (str_equal(step->operation_kind, "scale") && set->primary_text)
        json_add_bool(step->operation_detail, HISTORY_TRACKS_PRIMARY, true);
    if (!step->come_from)
        step->come_from = xstrdup_or_null(json_str(detail, HISTORY_FROM));
}

/* The NeoSet was just created: the operation comes from no edit, and no leader has begun it. */
static bool is_creation(const cJSON *scale)
{
    if (!scale || json_get(scale, HISTORY_CHANGES))
        return false;
    return !json_get(scale, BEGUN) && !json_get(scale, INHERITED);
}

bool operation_rename_adoption(struct controller *controller, const struct set_group *group,
                               struct step_request *step, const cJSON *scale)
{
    const struct cached_set *set = group->set;
    if (!str_equal(step->operation_kind, "scale") || !(is_creation(scale) || set->waits_for_pods))
        return false;
    /* A new pod or PVC is real scaling. */
    if (step->resource != KUBE_REVISION && step->resource != KUBE_NEOSET)
        return false;
    bool has_all_pods = set->spec.replicas != 0 && str_equal(step->come_from, step->go_to);
    if (!has_all_pods || operation_find_open(controller, set, "scale"))
        return false;
    str_replace(&step->operation_kind, "adopt");
    free(STEAL(step->come_from));
    free(STEAL(step->go_to));
    step->operation_detail = operation_journal_detail(set, scale);
    return true;
}

static bool has_surplus_pod(const struct set_group *group)
{
    return ANY(pod, group->pods, group->pod_count,
               !spec_has_ordinal(&group->set->spec, pod->cached->ordinal));
}

void operation_rename_repair(struct controller *controller, const struct set_group *group,
                             struct step_request *step)
{
    if (!str_equal(step->operation_kind, "scale") || !group->set->rollout.current_was_available)
        return;
    bool is_scaling = operation_find_open(controller, group->set, "scale") || has_surplus_pod(group);
    if (is_scaling)
        return;
    str_replace(&step->operation_kind, "repair");
    free(STEAL(step->come_from));
    free(STEAL(step->go_to));
}
