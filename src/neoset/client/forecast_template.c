/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/client/forecast_template.h"

#include "kube/manifest.h"
#include "neoset/controller/dry_runs.h"
#include "neoset/model/rules/quota.h"

char *forecast_template_change(const struct forecast_input *input, const cJSON *from)
{
    const cJSON *to = json_get(input->object, "spec", "template");
    CLEANUP_FREE char *before = json_print(from), *after = json_print(to);
    struct forecast_row row = {.why = xstrdup("")};
    CLEANUP_TEMPLATE_DIFF struct template_diff diff;
    template_diff_make(before, after, &diff);
    forecast_note_patch(&row, &diff);
    if (diff.resources)
        forecast_note(&row, "%s changes", diff.resources);
    /* Kubernetes replaces pods for any difference in the stored template, even one that a NeoSet ignores,
     * such as an added request that equals its limit. That can be checked only if both templates have the API
     * server's defaults. */
    CLEANUP_FREE char *spelling =
        input->has_defaults && !*row.why && !diff.recreate ? template_first_difference(from, to) : NULL;
    if (spelling || (diff.recreate && !str_starts_with(diff.recreate, "metadata.")))
        forecast_note(&row, "%s changes", spelling ?: diff.recreate);
    return row.why;
}

cJSON *forecast_template_pod(const struct forecast_input *input, const char *name)
{
    static const char *const maps[] = {"labels", "annotations"};
    const cJSON *template = json_get(input->object, "spec", "template");
    cJSON *pod = kube_manifest(KUBE_POD, kube_object_namespace(input->object), name);
    for (size_t i = 0; i < ARRAY_SIZE(maps); i++)
        if (json_get(template, "metadata", maps[i]))
            json_add_item(json_get(pod, "metadata"), maps[i],
                          json_copy(json_get(template, "metadata", maps[i])));
    const cJSON *spec = json_get(template, "spec");
    json_add_item(pod, "spec", cJSON_IsObject(spec) ? json_copy(spec) : json_new_object());
    return pod;
}

struct trial {
    struct forecast *forecast;
    char *quota;
};

static void pod_answered(void *context, const struct kube_answer *response)
{
    struct trial *trial = context;
    enum dry_run_state state = dry_run_note_template(NULL, NULL, NULL, response, 0);
    if (state == DRY_RUN_REJECTED)
        forecast_add(trial->forecast, FORECAST_REFUSED, NULL, "a pod of the new template: %s",
                     response->summary);
    else if (state != DRY_RUN_ACCEPTED)
        trial->forecast->is_unchecked = true;
    else if (response->http == 403)
        trial->quota = xstrdup_or_null(strstr(response->message, QUOTA_EXCEEDED));
}

char *forecast_try_pod(const struct forecast_input *input, const cJSON *pod, struct forecast *forecast)
{
    struct trial trial = {.forecast = forecast};
    struct unjournaled_request request = {.kind = UNJOURNALED_DRY_RUN,
                                          .method = "POST",
                                          .resource = KUBE_POD,
                                          .namespace = kube_object_namespace(pod),
                                          .content_type = KUBE_JSON,
                                          .body = pod};
    if (!input->dry_run || !input->dry_run(input->context, &request, pod_answered, &trial))
        forecast->is_unchecked = true;
    return trial.quota;
}
