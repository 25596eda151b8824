/* SPDX-License-Identifier: Apache-2.0
 *
 * Reports whether the release's PVCs have the rendered size. The storage driver may respond long after a
 * resize has ended, so every pass reads the PVCs. */
#include "gitlab/release/plan/volumes.h"
#include "gitlab/release/controller/pass.h"
#include "kube/status.h"
#include "volume/expansion.h"

static enum progress survey_volumes(struct pass *pass, const struct object_set *plan,
                                    struct volume_survey *survey)
{
    EACH_OBJECT (object, plan) {
        const struct response *claims = NULL;
        if (object->ref.resource != KUBE_CLAIM && object->ref.resource != KUBE_STATEFULSET)
            continue;
        AWAIT(pass_list(pass, KUBE_CLAIM, object->namespace, NULL, &claims));
        volume_survey_add(survey, plan, object, claims->body);
    }
    return DONE;
}

enum progress volumes_check_candidate(struct pass *pass)
{
    if (!release_condition_is_failure(kube_object_condition(pass->core, VOLUMES_CONVERGED)))
        return DONE;
    CLEANUP_VOLUME_SURVEY struct volume_survey survey = {0};
    AWAIT(survey_volumes(pass, pass->chart, &survey));
    if (!survey.wants_infeasible)
        return DONE;
    return pass_because(pass, FAILED,
                        "It keeps a volume size that the storage driver cannot provide; see "
                        "VolumesConverged. Lower the size in spec.chart.values.");
}

/* The reasons are those of a NeoSet. *ret_detail may be NULL. */
static const char *reason_of(const struct pass *pass, const struct volume_survey *survey,
                             const char **ret_detail)
{
    const char *resize = resize_state(pass->release);
    const struct {
        const char *reason;
        const char *detail;
    } findings[] = {
        {VOLUMES_INFEASIBLE, survey->infeasible},
        {"Resizing", survey->expanding},
        {"Growing", str_equal(resize, "Resizing") ? survey->too_small : NULL},
        {"Refused", str_equal(resize, "Failed") ? survey->too_small : NULL},
        {VOLUMES_UNVERIFIED, survey->too_small ?: survey->unbound},
    };
    EACH (finding, findings, ARRAY_SIZE(findings)) {
        *ret_detail = finding->detail;
        if (*ret_detail)
            return finding->reason;
    }
    *ret_detail = survey->excessive;
    return VOLUMES_AS_DECLARED;
}

static void set_condition(struct pass *pass, const char *reason, const char *message)
{
    /* If this pass may not apply the current spec, the PVCs may have been compared with an earlier one. The
     * condition then keeps its observedGeneration, so that a failure is not blamed on a new spec that may be
     * the fix. */
    int64_t generation =
        pass->scope == SCOPE_CONVERGE
            ? kube_object_generation(pass->core)
            : json_int64_or(kube_object_condition(pass->core, VOLUMES_CONVERGED), "observedGeneration", 1);
    release_condition_add(pass->conditions, VOLUMES_CONVERGED, str_equal(reason, VOLUMES_AS_DECLARED), reason,
                          message, generation);
    if (str_equal(reason, VOLUMES_UNVERIFIED))
        json_set_str(json_get(pass->conditions, VOLUMES_CONVERGED), "status", "Unknown");
}

/* How long VolumesConverged has been False. It is read from the status, so that a restart does not reset
 * it. */
static int64_t unconverged_us(const struct pass *pass)
{
    const cJSON *condition = kube_object_condition(pass->core, VOLUMES_CONVERGED);
    int64_t since_us = 0;
    if (!str_equal(json_str(condition, "status"), "False") ||
        !kube_read_time(condition, "lastTransitionTime", &since_us))
        return 0;
    return env_wall_us(pass->services->env) - since_us;
}

/* A StatefulSet that was recreated with larger templates keeps its old PVCs. Its manifest then needs no
 * change, so no apply would expand them. */
static void expand_small_claims(struct pass *pass, const struct object_set *plan)
{
    EACH_OBJECT (object, plan) {
        const struct response *claims = NULL;
        CLEANUP_VOLUME_SURVEY struct volume_survey survey = {0};
        if (object->ref.resource == KUBE_STATEFULSET &&
            pass_list(pass, KUBE_CLAIM, object->namespace, NULL, &claims) == DONE)
            volume_survey_add(&survey, plan, object, claims->body);
        if (survey.too_small)
            resize_expand_claims(pass, object);
    }
}

bool task_check_volumes(struct pass *pass)
{
    if (!pass->release->plan)
        return true;
    CLEANUP_VOLUME_SURVEY struct volume_survey survey = {.waited_us = unconverged_us(pass)};
    enum progress progress = survey_volumes(pass, pass->release->plan, &survey);
    if (progress == FAILED)
        set_condition(pass, VOLUMES_UNVERIFIED, pass->why);
    if (progress == DONE)
        pass->release->observed.volume_state = survey.infeasible  ? "Failed"
                                               : survey.expanding ? "Resizing"
                                                                  : NULL;
    if (progress != DONE || (survey.count == 0 && !kube_object_condition(pass->core, VOLUMES_CONVERGED)))
        return progress != PENDING;
    if (survey.too_small && pass->scope == SCOPE_CONVERGE && pass->is_applied)
        expand_small_claims(pass, pass->release->plan);
    const char *detail = NULL, *reason = reason_of(pass, &survey, &detail);
    CLEANUP_FREE char *count = growth_describe_progress(survey.done, survey.count);
    CLEANUP_FREE char *message = survey.infeasible
                                     ? xasprintf("%s.", detail)
                                     : xasprintf("%s%s%s.", count, detail ? "; " : "", detail ?: "");
    set_condition(pass, reason, message);
    if (str_equal(reason, VOLUMES_AS_DECLARED))
        resize_announce_expanded(pass->release);
    return true;
}
