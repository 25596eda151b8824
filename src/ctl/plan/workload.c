/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads a workload with its pods and dry-runs the manifest. neoset/client/forecast.h then
 * predicts the effects. */
#include "ctl/plan/workload.h"

#include "base/json_make.h"
#include "ctl/replace/rules.h"
#include "ctl/shared/admission.h"
#include "ctl/shared/any_object.h"
#include "kube/diff.h"
#include "kube/discovery.h"
#include "kube/response.h"
#include "kube/spec_lists.h"
#include "neoset/model/rules/defaults.h"
#include "observer/warnings.h"
#include "volume/converge/recreate.h"

/* --- reads ---------------------------------------------------------------------------------------------- */

void workload_fail(struct workload *workload, const char *sentence)
{
    if (workload->result == 0)
        workload->result = error_set(workload->err, ERROR_FAILED, "%s", sentence);
}

/* The object of this kind with the manifest's name, or NULL. */
static cJSON *get(struct workload *workload, enum kube_resource resource, bool is_needed)
{
    const struct apply_item *item = workload->item;
    const struct kube_ref ref = {resource, item->namespace, item->name};
    CLEANUP_ERROR struct error *own = NULL;
    cJSON *object = NULL;
    int r = ctl_get_object(workload->server, ref, &object, &own);
    if (r < 0 && r != -ERROR_NOT_FOUND && r != -ERROR_UNSUPPORTED && (is_needed || r != -ERROR_FORBIDDEN))
        workload_fail(workload, error_text(own));
    return object;
}

static cJSON *list(struct workload *workload, enum kube_resource resource, const char *selector)
{
    const char *namespace = workload->item->namespace;
    CLEANUP_FREE char *what =
        xasprintf("%s in namespace %s", kube_resource_info(resource)->plural, namespace);
    CLEANUP_ERROR struct error *own = NULL;
    cJSON *items = NULL;
    if (workload->result == 0 &&
        ctl_list(workload->server, resource, namespace, selector, what, &items, &own) < 0)
        workload_fail(workload, error_text(own));
    return items;
}

const cJSON *workload_list_once(struct workload *workload, enum kube_resource resource)
{
    CLEANUP_FREE char *key = xasprintf("%s/%s", workload->item->namespace, kube_resource_id(resource));
    cJSON *items = json_get(workload->shared->lists, key);
    if (!items && (items = list(workload, resource, NULL)) != NULL)
        json_add_item(workload->shared->lists, key, items);
    return items;
}

/* Kubernetes has not computed the status of a new or changed PodDisruptionBudget, so only its selector
 * counts. */
static struct budget *declared_budget(const char *name, const cJSON *manifest)
{
    CLEANUP_JSON cJSON *object = json_copy(manifest);
    json_remove(json_get(object, "metadata"), "generation");
    json_remove(object, "status");
    json_add_int64(json_add_object(object, "status"), "disruptionsAllowed", NEOSET_REPLICAS_MAX);
    return budget_make(name, object, 0, NULL, 0);
}

/* The PodDisruptionBudget that the NeoSet names. NULL also if it is unreadable. */
static struct budget *read_budget(struct workload *workload)
{
    const char *name = json_str(workload->object, "spec", "updateStrategy", "podDisruptionBudget");
    const char *namespace = workload->item->namespace;
    if (!name || !*name)
        return NULL;
    CLEANUP_FREE char *path = kube_path(KUBE_BUDGET, namespace, name, NULL);
    CLEANUP_JSON cJSON *object = NULL;
    int r = ctl_get(workload->server, path, "the PodDisruptionBudget", &object, NULL);
    workload->forecast->is_unchecked |= r < 0 && r != -ERROR_NOT_FOUND;
    EACH (item, workload->apply->items, workload->apply->count)
        if (item->resource == KUBE_BUDGET && str_equal(item->namespace, namespace) &&
            str_equal(item->name, name) &&
            !json_equal(json_get(item->manifest->object, "spec"), json_get(object, "spec")))
            return declared_budget(name, item->manifest->object);
    if (r == -ERROR_NOT_FOUND)
        return budget_make(name, NULL, 404, "not found", 0);
    return object ? budget_make(name, object, 0, NULL, 0) : NULL;
}

const cJSON *workload_read_quotas(struct workload *workload)
{
    const char *namespace = workload->item->namespace;
    EACH (item, workload->apply->items, workload->apply->count)
        if (item->resource == KUBE_QUOTA && item->result == APPLY_CHANGED &&
            str_equal(item->namespace, namespace))
            return NULL;
    CLEANUP_FREE char *key = xasprintf("%s/%s", namespace, kube_resource_id(KUBE_QUOTA));
    cJSON *items = json_get(workload->shared->lists, key);
    if (!items &&
        ctl_list(workload->server, KUBE_QUOTA, namespace, NULL, "ResourceQuotas", &items, NULL) == 0)
        json_add_item(workload->shared->lists, key, items);
    return items;
}

static int read_server_minor(struct workload *workload)
{
    int minor = ctl_server_minor(workload->server);
    workload->forecast->is_unchecked |= minor == 0;
    return minor;
}

/* --- dry runs ------------------------------------------------------------------------------------------- */

static bool awaits_prerequisite(const struct workload *workload, const struct unjournaled_request *request,
                                const struct kube_answer *answer)
{
    const cJSON *claim =
        request->resource == KUBE_CLAIM ? kube_object_find(workload->input.claims, request->name) : NULL;
    struct rejection rejection = {workload->item, request->resource, answer->message,
                                  claim ? volume_class_of(claim) : NULL};
    /* A 409 for a pod means that admission has passed and only the name is taken, so it is no rejection. */
    return answer->outcome != KUBE_OK && answer->http != 409 &&
           plan_awaits_prerequisite(workload->shared, &rejection);
}

struct question {
    struct workload *workload;
    const struct unjournaled_request *request;
    kube_done *done;
    void *context;
    bool is_answered;
};

static void answered(void *context, const struct kube_answer *answer)
{
    struct question *question = context;
    struct workload *workload = question->workload;
    const struct unjournaled_request *request = question->request;
    if (answer->outcome != KUBE_OK && !apply_is_about_the_object(answer)) {
        CLEANUP_FREE char *what = xasprintf(
            "the dry run of a %s for %s", kube_resource_info(request->resource)->kind, workload->item->name);
        CLEANUP_FREE char *sentence = kube_answer_sentence(answer, what);
        workload_fail(workload, sentence);
    } else if (!kube_lacks_permission(answer) && !awaits_prerequisite(workload, request, answer)) {
        question->is_answered = true;
        ctl_note_denial(workload->denials, answer);
        question->done(question->context, answer);
    }
}

bool workload_dry_run(void *context, const struct unjournaled_request *request, kube_done *done,
                      void *done_context)
{
    struct workload *workload = context;
    struct question question = {workload, request, done, done_context, false};
    if (workload->result == 0)
        ctl_admission_ask(&workload->apply->session, request, answered, &question);
    return question.is_answered;
}

static bool is_statefulset(const struct workload *workload)
{
    return workload->item->resource == KUBE_STATEFULSET;
}

/* False, with a row, if a StatefulSet's immutable field changes. Older API servers do not name the field. */
static bool keeps_immutable_fields(struct workload *workload)
{
    CLEANUP_FREE char *fields = is_statefulset(workload) && workload->live
                                    ? recreate_changed_fields(workload->manifest, workload->live)
                                    : NULL;
    if (fields && *fields)
        forecast_add(workload->forecast, FORECAST_REFUSED, NULL, "an immutable field changes: %s", fields);
    return !fields || !*fields;
}

static const char *after_last(const char *text, const char *marker)
{
    const char *rest = NULL;
    for (const char *at = text; (at = strstr(at, marker)) != NULL;)
        rest = at += strlen(marker);
    return rest;
}

/* If the API server cannot decode a patch, its error quotes the whole object before it names the field. A
 * plan must print no values, so only the end is shown. */
static void add_rejection(struct forecast *forecast, const struct kube_answer *answer)
{
    bool is_undecoded = kube_answer_has_cause_field(answer, "patch");
    const char *unknown = is_undecoded ? after_last(answer->message, ": strict decoding error: ") : NULL;
    const char *mistyped = is_undecoded ? after_last(answer->message, " into Go struct field ") : NULL;
    CLEANUP_FREE char *summary = apply_rejection_summary(answer);
    if (unknown || mistyped)
        forecast_add(forecast, FORECAST_REFUSED, NULL, "%s%.200s",
                     unknown ? "" : "a value of the wrong type for ", unknown ? unknown : mistyped);
    else
        forecast_add(forecast, FORECAST_REFUSED, NULL, "%s", summary);
}

static void object_answered(void *context, const struct kube_answer *answer)
{
    struct workload *workload = context;
    if (answer->outcome == KUBE_OK && kube_object_name(answer->body)) {
        json_delete(workload->object);
        workload->object = json_copy(answer->body);
        workload->input.has_defaults = true;
    } else if (answer->http != 422 || keeps_immutable_fields(workload)) {
        add_rejection(workload->forecast, answer);
    }
}

void patch_add_operation(cJSON *patch, const char *path, const cJSON *value)
{
    if (value)
        json_append_item(patch, json_make("{op: add, path: %s, value: %p}", path, json_copy(value)));
}

static cJSON *patch_body(struct workload *workload)
{
    cJSON *spec = json_get(workload->object, "spec");
    /* A StatefulSet's volumeClaimTemplates are immutable, so statefulset_volumes.c checks them
     * instead. */
    const cJSON *templates = kube_claim_templates(workload->live);
    if (is_statefulset(workload))
        json_remove(spec, "volumeClaimTemplates");
    if (is_statefulset(workload) && templates)
        json_add_item(spec, "volumeClaimTemplates", json_copy(templates));
    cJSON *patch = json_new_array();
    patch_add_operation(patch, "/spec", spec);
    patch_add_operation(patch, "/metadata/labels", json_get(workload->object, "metadata", "labels"));
    patch_add_operation(patch, "/metadata/annotations",
                        json_get(workload->object, "metadata", "annotations"));
    return patch;
}

/* Sets workload->object, from the API server if possible. */
static void check_object(struct workload *workload)
{
    const struct apply_item *item = workload->item;
    const cJSON *live = workload->live;
    workload->object = live ? deployed_object(workload->manifest, live) : json_copy(workload->manifest);
    if (!live) { /* it may have been exported from a cluster */
        json_remove(workload->object, "status");
        json_remove(json_get(workload->object, "metadata"), "resourceVersion");
    }
    CLEANUP_JSON cJSON *body = live ? patch_body(workload) : json_copy(workload->object);
    struct unjournaled_request request = {.kind = UNJOURNALED_DRY_RUN,
                                          .method = live ? "PATCH" : "POST",
                                          .resource = item->resource,
                                          .namespace = item->namespace,
                                          .name = live ? item->name : NULL,
                                          .content_type = live ? JSON_PATCH : KUBE_JSON,
                                          .is_strict = true,
                                          .body = body};
    if (!item->is_untried && workload_dry_run(workload, &request, object_answered, workload)) {
        workload->input.dry_run = workload_dry_run;
    } else {
        workload->forecast->is_unchecked = true;
        (void)keeps_immutable_fields(workload);
    }
    if (!kube_object_uid(workload->object))
        json_set_str(json_get(workload->object, "metadata"), "uid", "new");
}

/* --- the workload --------------------------------------------------------------------------------------- */

/* False, with a row, if the name is taken in a way that a deployment would not survive. */
static bool check_name(struct workload *workload)
{
    const char *name = workload->item->name;
    struct forecast *forecast = workload->forecast;
    CLEANUP_JSON cJSON *other = is_statefulset(workload) ? get(workload, KUBE_NEOSET, false)
                                : workload->live         ? NULL
                                                         : get(workload, KUBE_STATEFULSET, false);
    if (other && is_statefulset(workload))
        forecast_add(forecast, FORECAST_REFUSED, NULL,
                     "a NeoSet has this name: pass the manifests through `neosetctl convert`, or run "
                     "`neosetctl adopt --undo %s` first",
                     name);
    else if (other)
        forecast_add(forecast, FORECAST_REFUSED, NULL,
                     "a StatefulSet has this name: run `neosetctl adopt statefulset/%s` first", name);
    else if (kube_object_is_deleting(workload->live))
        forecast_add(forecast, FORECAST_REFUSED, NULL, "the object is being deleted: wait until it is gone");
    return forecast->count == 0 && workload->result == 0;
}

struct differences {
    bool has_defaults;
    char *first; /* its path */
    size_t others;
};

/* Without a dry run, the deployed object lacks the API server's defaults. A field that only the live object
 * has may be such a default, so it does not count as a change. */
static void note_difference(void *context, const struct kube_difference *difference)
{
    struct differences *found = context;
    if (!difference->after && !found->has_defaults)
        return;
    if (found->first)
        found->others++;
    else
        found->first = xstrdup(difference->path);
}

/* An adopted NeoSet has the defaults that its StatefulSet's templates got, and its manifest does not. They
 * are removed on both sides, or they would show as changes. */
static cJSON *spec_without_defaults(const cJSON *set)
{
    cJSON *spec = json_copy(json_get(set, "spec"));
    if (json_get(spec, "template"))
        json_set_item(spec, "template", defaults_normalise_template(json_get(spec, "template")));
    JSON_EACH_MUTABLE (claim, json_get(spec, "volumeClaimTemplates")) {
        json_remove(claim, "apiVersion");
        json_remove(claim, "kind");
        json_remove(claim, "status");
        if (str_equal(json_str(claim, "spec", "volumeMode"), "Filesystem"))
            json_remove(json_get(claim, "spec"), "volumeMode");
    }
    return spec;
}

/* The labels or annotations without the name of the release, or NULL if nothing else is left. That name
 * changes with any template of the group, so it is no change of this NeoSet. */
static cJSON *own_metadata(const cJSON *set, const char *map)
{
    const cJSON *all = json_get(set, "metadata", map);
    CLEANUP_JSON cJSON *own = cJSON_IsObject(all) ? json_copy(all) : json_new_object();
    json_remove(own, NEOSET_RELEASE_ANNOTATION);
    return own->child ? STEAL(own) : NULL;
}

static void add_other_change(struct workload *workload)
{
    static const char *const maps[] = {"labels", "annotations"};
    CLEANUP_JSON cJSON *live = spec_without_defaults(workload->live);
    CLEANUP_JSON cJSON *deployed = spec_without_defaults(workload->object);
    struct differences found = {.has_defaults = workload->input.has_defaults};
    kube_diff_specs(live, deployed, note_difference, &found);
    CLEANUP_FREE char *first = found.first;
    CLEANUP_FREE char *more = found.others > 0 ? xasprintf(", and %zu more", found.others) : xstrdup("");
    if (first && workload->forecast->count == 0)
        forecast_add(workload->forecast, FORECAST_PATCH, NULL, "%s changes%s; no pod changes", first, more);
    for (size_t i = 0; i < ARRAY_SIZE(maps) && workload->forecast->count == 0; i++) {
        CLEANUP_JSON cJSON *after = own_metadata(workload->object, maps[i]);
        CLEANUP_JSON cJSON *before = own_metadata(workload->live, maps[i]);
        if (after && !json_equal(after, before))
            forecast_add(workload->forecast, FORECAST_PATCH, NULL, "metadata.%s changes; no pod changes",
                         maps[i]);
    }
}

/* The warning Events of each pod whose sandbox is not ready, by UID. They show that a pod lacks a ConfigMap.
 * If the user may not list Events, such a pod is shown in its usual turn. */
static cJSON *read_events(struct workload *workload)
{
    cJSON *events = json_new_object();
    JSON_EACH (pod, workload->pods) {
        const char *uid = kube_object_uid(pod), *namespace = kube_object_namespace(pod);
        const cJSON *sandbox = kube_object_condition(pod, "PodReadyToStartContainers");
        if (!uid || !namespace || !str_equal(json_str(sandbox, "status"), "False"))
            continue;
        CLEANUP_FREE char *path = pod_warnings_path(namespace, uid);
        cJSON *found = NULL;
        if (ctl_get(workload->server, path, "Events", &found, NULL) == 0)
            json_set_item(events, uid, found);
    }
    return events;
}

static void add_rows(struct workload *workload)
{
    struct forecast_input *input = &workload->input;
    struct forecast *forecast = workload->forecast;
    CLEANUP_FREE char *selector = set_view_selector(workload->object);
    input->object = workload->object;
    input->live = workload->live;
    input->pods = workload->pods = selector ? list(workload, KUBE_POD, selector) : NULL;
    input->revisions = workload_list_once(workload, KUBE_REVISION);
    input->wall_us = kube_client_server_us(workload->server->client);
    if (!workload->live)
        forecast_add(forecast, FORECAST_CREATE, NULL, "created");
    else
        input->server_minor = read_server_minor(workload);
    if (is_statefulset(workload)) {
        if (workload->live)
            workload_add_statefulset_volumes(workload);
        if (!forecast_has(forecast, FORECAST_REFUSED))
            forecast_statefulset_pods(input, forecast);
    } else {
        if (cJSON_GetArraySize(kube_claim_templates(input->object)) > 0) {
            input->claims = workload_list_once(workload, KUBE_CLAIM);
            input->quotas = workload_read_quotas(workload);
            forecast_neoset_volumes(input, forecast);
        }
        struct budget *budget = read_budget(workload);
        CLEANUP_JSON cJSON *others = deployed_group(workload->apply, workload->item, workload->object);
        input->budget = budget;
        input->others = others;
        CLEANUP_JSON cJSON *events = read_events(workload);
        input->events = events;
        forecast_neoset_pods(input, forecast);
        budget_free(budget);
    }
    if (forecast->count == 0)
        add_other_change(workload);
}

static void workload_done(struct workload *workload)
{
    json_delete(workload->live);
    json_delete(workload->object);
    json_delete(workload->pods);
    json_delete(workload->denials);
}
#define CLEANUP_WORKLOAD __attribute__((cleanup(workload_done)))

/* Reads the live object. The workload must not move afterwards. */
static void workload_begin(struct workload *workload, struct plan_shared *shared,
                           const struct apply_item *item, struct forecast *forecast, struct error **err)
{
    struct apply *apply = shared->apply;
    *workload = (struct workload){.apply = apply,
                                  .server = apply->wanted->server,
                                  .item = item,
                                  .manifest = item->manifest->object,
                                  .forecast = forecast,
                                  .shared = shared,
                                  .denials = json_new_object(),
                                  .input.context = workload,
                                  .err = err};
    workload->live = get(workload, item->resource, true);
    if (workload->live && deployed_may_reset_replicas(workload->manifest, workload->live))
        apply_say(apply,
                  "warning: %s no longer sets spec.replicas: the plan keeps the live value, but your "
                  "deployment tool may reset it to 1",
                  item->name);
}

static void warn_of_unmounted_claim(const struct workload *workload)
{
    CLEANUP_FREE char *text = template_unmounted_warning(json_get(workload->object, "spec"));
    if (text)
        apply_say(workload->apply, "warning: %s: %s", workload->item->name, text);
}

/* Whether the VolumeAttributesClass is known to be missing. False if this deployment creates it, or if the
 * user may not check. */
static bool lacks_attributes_class(const struct workload *workload, const char *name)
{
    static const char kind[] = "VolumeAttributesClass";
    EACH (item, workload->apply->items, workload->apply->count)
        if (str_equal(json_str(item->manifest->object, "kind"), kind) && str_equal(item->name, name))
            return false;
    CLEANUP_JSON cJSON *class = NULL;
    int r = ctl_get_any(workload->server, "storage.k8s.io", kind, NULL, name, &class, NULL);
    return r == -ERROR_NOT_FOUND || r == -ERROR_UNSUPPORTED;
}

static void warn_of_missing_attributes_classes(const struct workload *workload)
{
    JSON_EACH (template, kube_claim_templates(workload->object)) {
        const char *name = json_str(template, "spec", "volumeAttributesClassName");
        if (!name || !*name || !lacks_attributes_class(workload, name))
            continue;
        apply_say(workload->apply,
                  "warning: %s: there is no VolumeAttributesClass %s, so a new PVC may stay Pending. Create "
                  "it first",
                  workload->item->name, name);
    }
}

static void warn_of_attributes_classes(const struct workload *workload)
{
    if (is_statefulset(workload) || !workload->input.claims)
        return;
    struct set_view set;
    set_view_make(workload->object, &set);
    CLEANUP_JSON cJSON *differences = replacement_differences(&set, workload->object, workload->input.claims);
    JSON_EACH (claim, differences) {
        const char *patch = json_str(claim, "patch"), *advice = json_str(claim, "advice");
        if (!patch && !advice)
            continue;
        apply_say(workload->apply,
                  "warning: %s: volumeAttributesClassName applies only to new PVCs, not to %s%s%s",
                  workload->item->name, json_str(claim, "name"), patch ? ". To change it, run: " : ": ",
                  patch ?: advice);
    }
}

int plan_workload(struct plan_shared *shared, const struct apply_item *item, struct forecast *forecast,
                  struct error **err)
{
    CLEANUP_WORKLOAD struct workload workload;
    workload_begin(&workload, shared, item, forecast, err);
    if (check_name(&workload))
        check_object(&workload);
    if (forecast->count == 0 && workload.result == 0)
        add_rows(&workload);
    ctl_quote_denials(workload.denials, forecast);
    warn_of_unmounted_claim(&workload);
    warn_of_missing_attributes_classes(&workload);
    warn_of_attributes_classes(&workload);
    if (workload.object && workload.result == 0 && item->resource == KUBE_NEOSET)
        other_tools_warn(&shared->tools, workload.object);
    return workload.result;
}

int plan_deployment(struct plan_shared *shared, const struct apply_item *item, struct forecast *forecast,
                    struct error **err)
{
    CLEANUP_WORKLOAD struct workload workload;
    workload_begin(&workload, shared, item, forecast, err);
    if (!workload.live)
        return workload.result;
    check_object(&workload);
    workload.input.object = workload.object;
    workload.input.live = workload.live;
    if (forecast->count == 0 && workload.result == 0)
        forecast_rollout(&workload.input, forecast);
    ctl_quote_denials(workload.denials, forecast);
    return workload.result;
}
