/* SPDX-License-Identifier: Apache-2.0
 *
 * What Kubernetes' StatefulSet controller does: it creates missing pods, deletes surplus ones, and then
 * recreates every outdated pod from the highest ordinal down to the partition. */
#include "neoset/client/forecast.h"

#include "base/redact.h"

struct statefulset {
    const struct forecast_input *input;
    struct forecast *forecast;
    const char *name;
    struct neoset_spec spec; /* a NeoSet has all of a StatefulSet's settings */
    const cJSON *template;
    const cJSON **desired; /* the pods by ordinal, from spec.start */
    struct ordinals surplus;
    cJSON *changes; /* by revision: what differs from the new template, or "" */
};

static void find_pods(struct statefulset *set)
{
    const cJSON *pod = NULL;
    cJSON_ArrayForEach (pod, set->input->pods) {
        const char *name = kube_object_name(pod), *owner = kube_object_controller_uid(pod);
        size_t length = 0;
        int ordinal = 0;
        if (!name || !neoset_split_pod_name(name, &length, &ordinal) || length != strlen(set->name) ||
            !str_starts_with(name, set->name) || kube_object_is_deleting(pod) ||
            (owner && !str_equal(owner, kube_object_uid(set->input->object))))
            continue;
        if (spec_has_ordinal(&set->spec, ordinal))
            set->desired[ordinal - set->spec.start] = pod;
        else
            ordinals_add(&set->surplus, ordinal);
    }
}

static void add_deletion(struct statefulset *set, int ordinal)
{
    CLEANUP_FREE char *pod = xasprintf("%s-%d", set->name, ordinal);
    struct forecast_row *row =
        forecast_add(set->forecast, FORECAST_DELETE, pod, "scale to %d", set->spec.replicas);
    const cJSON *template = NULL;
    cJSON_ArrayForEach (template, json_path(set->input->object, "spec", "volumeClaimTemplates", NULL))
        if (set->spec.delete_claims_scaled && kube_object_name(template))
            forecast_note(row, "deletes PVC %s-%s", kube_object_name(template), pod);
}

/* The caller frees it. NULL if the revision is unknown. */
static cJSON *template_of(const struct forecast_input *input, const char *revision)
{
    /* A stored revision may lack the defaults that a newer API server adds to the StatefulSet. */
    if (str_equal(revision, json_path_str(input->live, "status", "updateRevision", NULL)) &&
        json_int64_or(json_get(input->live, "status"), "observedGeneration", 0) ==
            kube_object_generation(input->live))
        return json_copy(json_path(input->live, "spec", "template", NULL));
    const cJSON *stored =
        json_path(kube_object_find(input->revisions, revision), "data", "spec", "template", NULL);
    cJSON *template = stored ? json_copy(stored) : NULL;
    if (template)
        json_remove(template, "$patch");
    return template;
}

static void describe_change(const struct statefulset *set, const cJSON *from, struct forecast_row *row)
{
    CLEANUP_FREE char *before = json_print(from), *after = json_print(set->template);
    struct template_diff diff;
    template_diff_make(before, after, &diff);
    forecast_note_patch(row, &diff);
    if (diff.resources)
        forecast_note(row, "%s changes", diff.resources);
    /* Unlike a NeoSet, a StatefulSet tells apart templates that mean the same. */
    CLEANUP_FREE char *spelling = set->input->has_defaults && !*row->why && !diff.recreate
                                      ? template_first_difference(from, set->template)
                                      : NULL;
    if (spelling || (diff.recreate && !str_starts_with(diff.recreate, "metadata.")))
        forecast_note(row, "%s changes", spelling ? spelling : diff.recreate);
    template_diff_done(&diff);
}

static const char *change_of(struct statefulset *set, const cJSON *pod)
{
    const char *revision = kube_object_label(pod, KUBE_REVISION_LABEL);
    revision = revision ? revision : "(none)";
    if (!json_get(set->changes, revision)) {
        CLEANUP_JSON cJSON *from = template_of(set->input, revision);
        struct forecast_row row = {.why = xstrdup("")};
        if (from)
            describe_change(set, from, &row);
        else
            forecast_note(&row, "its revision %s is not known", revision);
        json_add_str(set->changes, revision, row.why);
        free(row.why);
    }
    return json_str(set->changes, revision);
}

static void add_creation(struct statefulset *set, int index)
{
    CLEANUP_FREE char *pod = xasprintf("%s-%d", set->name, set->spec.start + index);
    bool is_held = index < set->spec.partition && set->spec.strategy != NEOSET_ON_DELETE;
    const char *current = json_path_str(set->input->live, "status", "currentRevision", NULL);
    CLEANUP_JSON cJSON *held = is_held && current ? template_of(set->input, current) : NULL;
    const cJSON *first =
        cJSON_GetArrayItem(json_path(held ? held : set->template, "spec", "containers", NULL), 0);
    CLEANUP_FREE char *image = redact_image(json_str(first, "image"));
    forecast_add(set->forecast, FORECAST_CREATE, pod, "image %s", image ? image : "unknown");
}

static void add_updates(struct statefulset *set)
{
    int started = 0;
    for (int index = set->spec.replicas; index-- > 0;) {
        const cJSON *pod = set->desired[index];
        const char *change = pod ? change_of(set, pod) : "";
        if (!*change)
            continue;
        struct forecast_row *row =
            forecast_add(set->forecast, FORECAST_RECREATE, kube_object_name(pod), "%s", change);
        if (!forecast_hold_by_spec(row, &set->spec, index < set->spec.partition))
            row->batch = 1 + started++ / set->spec.max_unavailable;
    }
}

void forecast_statefulset_pods(const struct forecast_input *input, struct forecast *forecast)
{
    const cJSON *spec = json_get(input->object, "spec");
    struct statefulset set = {.input = input,
                              .forecast = forecast,
                              .name = kube_object_name(input->object),
                              .template = json_get(spec, "template")};
    CLEANUP_FREE char *problem = cJSON_IsObject(set.template) ? NULL : xstrdup("spec.template is required.");
    neoset_spec_read(spec, &set.spec, &problem, &problem);
    if (problem) {
        forecast_add(forecast, FORECAST_REFUSED, NULL, "%.*s", (int)strlen(problem) - 1, problem);
        return;
    }
    set.changes = json_new_object();
    set.desired = xcalloc((size_t)set.spec.replicas + 1, sizeof(const cJSON *));
    find_pods(&set);
    for (int index = 0; index < set.spec.replicas; index++)
        if (!set.desired[index])
            add_creation(&set, index);
    for (size_t i = set.surplus.count; i-- > 0;)
        add_deletion(&set, set.surplus.items[i]);
    add_updates(&set);
    ordinals_done(&set.surplus);
    free(set.desired);
    json_delete(set.changes);
}
