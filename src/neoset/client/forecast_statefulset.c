/* SPDX-License-Identifier: Apache-2.0
 *
 * What Kubernetes' StatefulSet controller does: it creates missing pods, deletes surplus ones, and then
 * recreates every outdated pod from the highest ordinal down to the partition. Under OrderedReady, a pod that
 * is not Ready stops all of that, even if the new template would repair it. */
#include "neoset/client/forecast_template.h"

#include "base/json_make.h"
#include "base/redact.h"
#include "kube/manifest.h"
#include "kube/spec_lists.h"
#include "neoset/model/rules/quota.h"

struct statefulset {
    const struct forecast_input *input;
    struct forecast *forecast;
    const char *name;
    struct neoset_spec spec; /* a NeoSet has all of a StatefulSet's settings */
    const cJSON *template;
    bool counts_unavailable; /* the feature gate MaxUnavailableStatefulSet is on */
    const cJSON **desired;   /* the pods by ordinal, from spec.start */
    struct ordinals surplus;
    cJSON *changes;        /* by revision: what differs from the new template, or "" */
    const cJSON *awaited;  /* the pod that the rows from here on wait for, or NULL */
    int new_index;         /* of a pod that gets the new template, or -1 */
    const cJSON *replaced; /* the first pod that is deleted for an update, or NULL */
    bool adds_pod;
    bool stops_all; /* the strategy Recreate deletes all outdated pods at once, Ready or not */
};

/* --- pods ----------------------------------------------------------------------------------------------- */

static bool is_foreign(const struct statefulset *set, const cJSON *pod)
{
    return kube_object_controller(pod) &&
           !kube_object_is_controlled_by(pod, kube_object_uid(set->input->object));
}

static bool has_terminated(const cJSON *pod)
{
    return IS_ONE_OF(json_str(pod, "status", "phase"), "Failed", "Succeeded");
}

/* A missing or terminated pod is replaced, and the plan assumes that its replacement becomes Ready. */
static bool stays_unready(const cJSON *pod)
{
    return pod && !has_terminated(pod) && !kube_object_condition_is_true(pod, "Ready");
}

static char *pod_name(const struct statefulset *set, int ordinal)
{
    return xasprintf("%s-%d", set->name, ordinal);
}

static void find_pods(struct statefulset *set)
{
    JSON_EACH (pod, set->input->pods) {
        const char *name = kube_object_name(pod);
        int ordinal = 0;
        if (!name || !neoset_is_pod_name_of(set->name, name, &ordinal) || kube_object_is_deleting(pod))
            continue;
        bool is_desired = spec_has_ordinal(&set->spec, ordinal);
        if (is_desired && is_foreign(set, pod))
            forecast_add(set->forecast, FORECAST_REFUSED, name, "the pod belongs to another controller");
        else if (is_desired)
            set->desired[ordinal - set->spec.start] = pod;
        else if (!is_foreign(set, pod))
            ordinals_add(&set->surplus, ordinal);
    }
}

/* Returns whether the row is held. */
static bool hold_if_waiting(struct statefulset *set, struct forecast_row *row)
{
    if (!set->awaited || set->stops_all)
        return false;
    CLEANUP_FREE char *cause = xasprintf("%s is not Ready", kube_object_name(set->awaited));
    set->forecast->waiting_actions |= 1U << row->action;
    forecast_hold(row, cause);
    return true;
}

/* --- revisions ------------------------------------------------------------------------------------------ */

/* The caller frees it. NULL if the revision is unknown. */
static cJSON *template_of(const struct forecast_input *input, const char *revision)
{
    /* For the update revision, the live StatefulSet's template is used. The stored revision may lack defaults
     * that a newer API server adds, and those would look like a change. */
    if (str_equal(revision, json_str(input->live, "status", "updateRevision")) &&
        json_int64_or(json_get(input->live, "status"), "observedGeneration", 0) ==
            kube_object_generation(input->live))
        return json_copy(json_get(input->live, "spec", "template"));
    const cJSON *stored = json_get(kube_object_find(input->revisions, revision), "data", "spec", "template");
    cJSON *template = stored ? json_copy(stored) : NULL;
    if (template)
        json_remove(template, "$patch");
    return template;
}

static const cJSON *rolling_update(const cJSON *object)
{
    return json_get(object, "spec", "updateStrategy", "rollingUpdate");
}

/* The current revision if a new pod at this index starts on it; NULL if it gets the new template. Without
 * rollingUpdate, Kubernetes takes status.currentReplicas for the partition here. */
static const char *start_revision(const struct statefulset *set, int index)
{
    const cJSON *status = json_get(set->input->live, "status");
    int64_t partition = set->spec.strategy == NEOSET_ON_DELETE ? 0 : set->spec.partition;
    if (set->spec.strategy == NEOSET_ROLLING_UPDATE && !cJSON_IsObject(rolling_update(set->input->object)))
        partition = json_int64_or(status, "currentReplicas", 0);
    return index < partition ? json_str(status, "currentRevision") : NULL;
}

/* What an update of the pod at this index changes, or "". */
static const char *change_at(struct statefulset *set, int index)
{
    const cJSON *pod = set->desired[index];
    bool is_new = !pod || has_terminated(pod);
    const char *revision = is_new ? start_revision(set, index) : kube_object_label(pod, KUBE_REVISION_LABEL);
    if (is_new && !revision)
        return "";
    revision = revision ?: "(none)";
    if (!json_get(set->changes, revision)) {
        CLEANUP_JSON cJSON *from = template_of(set->input, revision);
        CLEANUP_FREE char *change = from ? forecast_template_change(set->input, from)
                                         : xasprintf("its revision %s is not known", revision);
        json_add_str(set->changes, revision, change);
    }
    return json_str(set->changes, revision);
}

/* --- scaling -------------------------------------------------------------------------------------------- */

static void add_creation(struct statefulset *set, int index)
{
    CLEANUP_FREE char *pod = pod_name(set, set->spec.start + index);
    const char *revision = start_revision(set, index);
    CLEANUP_JSON cJSON *current = revision ? template_of(set->input, revision) : NULL;
    const cJSON *first = json_first(json_get(current ?: set->template, "spec", "containers"));
    CLEANUP_FREE char *image = redact_image(json_str(first, "image"));
    struct forecast_row *row =
        set->desired[index]
            ? forecast_add(set->forecast, FORECAST_RECREATE, pod, "the pod has terminated")
            : forecast_add(set->forecast, FORECAST_CREATE, pod, "image %s", image ?: "unknown");
    (void)hold_if_waiting(set, row);
    if (!*change_at(set, index)) {
        set->new_index = index;
        /* A terminating pod still counts against a quota, but its replacement waits for it. */
        set->adds_pod = set->adds_pod || !kube_object_find(set->input->pods, pod);
    }
}

static void add_creations(struct statefulset *set)
{
    for (int index = 0; index < set->spec.replicas; index++) {
        const cJSON *pod = set->desired[index];
        if (!pod || has_terminated(pod))
            add_creation(set, index);
        else if (!set->awaited && set->spec.management == NEOSET_ORDERED_READY && stays_unready(pod))
            set->awaited = pod;
    }
}

static const cJSON *surplus_pod(const struct statefulset *set, size_t position)
{
    CLEANUP_FREE char *name = pod_name(set, set->surplus.items[position]);
    return kube_object_find(set->input->pods, name);
}

/* Under OrderedReady, a surplus pod that is not Ready is deleted only if every pod below it is Ready. */
static void add_deletions(struct statefulset *set)
{
    size_t first_unready = 0;
    while (first_unready < set->surplus.count &&
           kube_object_condition_is_true(surplus_pod(set, first_unready), "Ready"))
        first_unready++;
    for (size_t i = set->surplus.count; i-- > 0;) {
        const cJSON *pod = surplus_pod(set, i);
        struct forecast_row *row = forecast_add(set->forecast, FORECAST_DELETE, kube_object_name(pod),
                                                "scale to %d", set->spec.replicas);
        JSON_EACH (template, kube_claim_templates(set->input->object))
            if (set->spec.delete_claims_scaled && kube_object_name(template))
                forecast_note(row, "deletes PVC %s-%s", kube_object_name(template), row->target);
        bool is_above_unready = set->spec.management == NEOSET_ORDERED_READY && i > first_unready;
        if (!set->awaited && is_above_unready && !kube_object_condition_is_true(pod, "Ready"))
            set->awaited = pod;
        (void)hold_if_waiting(set, row);
    }
}

/* --- updates -------------------------------------------------------------------------------------------- */

/* With the feature gate, Parallel first deletes every outdated pod that is not Ready, whatever maxUnavailable
 * is. Before Kubernetes 1.37 it waits for them. */
static bool goes_first(struct statefulset *set, int index)
{
    return set->counts_unavailable && set->input->server_minor >= 37 &&
           set->spec.management == NEOSET_PARALLEL && set->spec.strategy == NEOSET_ROLLING_UPDATE &&
           index >= set->spec.partition && stays_unready(set->desired[index]) && *change_at(set, index);
}

/* Without rollingUpdate, a deleted pod returns on the current revision if more pods than its index still have
 * that revision. It is then outdated and not Ready, so Kubernetes deletes it again. */
static bool returns_outdated(struct statefulset *set, int index)
{
    if (cJSON_IsObject(rolling_update(set->input->object)))
        return false;
    const char *current = json_str(set->input->live, "status", "currentRevision");
    int staying = 0;
    for (int other = 0; other < set->spec.replicas; other++)
        staying += set->desired[other] && !goes_first(set, other) &&
                   str_equal(kube_object_label(set->desired[other], KUBE_REVISION_LABEL), current);
    return index < staying;
}

/* How many pods are recreated at a time. With the feature gate, every pod that stays unready counts. From
 * Kubernetes 1.38, maxUnavailable ignores the pods below the partition, also in a percentage. */
static int find_batch_size(struct statefulset *set)
{
    if (!set->counts_unavailable)
        return 1;
    int first = set->input->server_minor >= 38 ? MIN(set->spec.partition, set->spec.replicas) : 0;
    int room = pod_share_of(set->spec.unavailable_share, set->spec.replicas - first);
    for (int index = first; !set->awaited && index < set->spec.replicas; index++) {
        bool is_repaired = goes_first(set, index) && !returns_outdated(set, index);
        if (stays_unready(set->desired[index]) && !is_repaired && --room == 0)
            set->awaited = set->desired[index];
    }
    return room;
}

/* NULL if the spec holds the update back. */
static struct forecast_row *add_update(struct statefulset *set, int index)
{
    CLEANUP_FREE char *name = pod_name(set, set->spec.start + index);
    struct forecast_row *row =
        forecast_add(set->forecast, FORECAST_RECREATE, name, "%s", change_at(set, index));
    set->new_index = index;
    if (forecast_hold_by_spec(row, &set->spec, index < set->spec.partition))
        return NULL;
    set->replaced = set->replaced ?: set->desired[index];
    return row;
}

/* Returns how many there are. */
static int add_first_updates(struct statefulset *set)
{
    int count = 0;
    for (int index = set->spec.replicas; index-- > 0;) {
        struct forecast_row *row = goes_first(set, index) ? add_update(set, index) : NULL;
        if (!row)
            continue;
        row->batch = 1;
        forecast_note(row, "not Ready, so it goes first");
        if (returns_outdated(set, index))
            forecast_note(row, "Kubernetes keeps recreating it from the old template, until you set "
                               "updateStrategy.rollingUpdate.partition to 0");
        count++;
    }
    return count;
}

static void add_updates(struct statefulset *set)
{
    int batch_size = find_batch_size(set), first_count = add_first_updates(set);
    int started = MIN(first_count, batch_size);
    for (int index = set->spec.replicas; index-- > 0;) {
        const cJSON *pod = set->desired[index];
        if (!*change_at(set, index)) {
            /* Without the feature gate, Parallel waits only for the pods that it has passed. */
            if (!set->awaited && !set->counts_unavailable && stays_unready(pod))
                set->awaited = pod;
            continue;
        }
        struct forecast_row *row = goes_first(set, index) ? NULL : add_update(set, index);
        if (!row)
            continue;
        if (set->stops_all) {
            row->batch = 1;
            forecast_note(row, "all pods stop before the new ones start");
            continue;
        }
        if (!hold_if_waiting(set, row))
            row->batch = 1 + started++ / batch_size;
        else if (pod == set->awaited)
            forecast_note(row, "delete it after the apply, or Kubernetes keeps waiting");
    }
}

/* --- admission ------------------------------------------------------------------------------------------ */

/* A PVC replaces the pod's volume of its template's name. */
static void add_claim_volumes(const struct statefulset *set, cJSON *pod)
{
    const cJSON *templates = kube_claim_templates(set->input->object);
    cJSON *spec = json_get(pod, "spec"), *volumes = json_new_array();
    JSON_EACH (template, templates) {
        const char *name = kube_object_name(template);
        if (!name)
            continue;
        CLEANUP_FREE char *claim = xasprintf("%s-%s", name, kube_object_name(pod));
        json_append_item(volumes,
                         json_make("{name: %s, persistentVolumeClaim: {claimName: %s}}", name, claim));
    }
    JSON_EACH (own, json_get(spec, "volumes"))
        if (!kube_object_find(templates, json_str(own, "name")))
            json_append_item(volumes, json_copy(own));
    json_set_item(spec, "volumes", volumes);
}

static cJSON *new_pod(const struct statefulset *set, int ordinal)
{
    const cJSON *object = set->input->object;
    CLEANUP_FREE char *name = pod_name(set, ordinal), *index = xasprintf("%d", ordinal);
    cJSON *pod = forecast_template_pod(set->input, name);
    cJSON *metadata = json_get(pod, "metadata"), *labels = json_ensure_object(metadata, "labels");
    json_set_str(labels, NEOSET_POD_NAME_LABEL, name);
    json_set_str(labels, NEOSET_INDEX_LABEL, index);
    CLEANUP_FREE char *revision = xasprintf("%s-plan", set->name);
    json_set_str(labels, KUBE_REVISION_LABEL, revision);
    cJSON *owner = kube_owner_reference(KUBE_STATEFULSET, set->name, kube_object_uid(object), false);
    json_set_item(owner, "controller", cJSON_CreateTrue());
    json_append_item(json_add_array(metadata, "ownerReferences"), owner);
    json_set_str(json_get(pod, "spec"), "hostname", name);
    if (json_str(object, "spec", "serviceName"))
        json_set_str(json_get(pod, "spec"), "subdomain", json_str(object, "spec", "serviceName"));
    add_claim_volumes(set, pod);
    return pod;
}

/* The API server accepts a StatefulSet whose pods admission or a quota would reject. Kubernetes then deletes
 * a pod and cannot replace it. So one new pod is dry-run here. */
static void check_new_pod(const struct statefulset *set)
{
    CLEANUP_JSON cJSON *pod = new_pod(set, set->spec.start + set->new_index);
    CLEANUP_FREE char *quota = forecast_try_pod(set->input, pod, set->forecast);
    CLEANUP_FREE char *freed = quota_usage(json_get(set->replaced, "spec"));
    if (!quota)
        return;
    /* A scale-down comes before the updates and frees more of the quota than `freed`. So a replacement is
     * refused for the quota only if there is no scale-down. */
    bool frees_only_one_pod = set->replaced && set->surplus.count == 0;
    if (set->adds_pod || (frees_only_one_pod && !quota_fits_after_delete(quota, freed)))
        forecast_add(set->forecast, FORECAST_REFUSED, NULL, "a pod of the new template: %.500s", quota);
}

/* --- the StatefulSet ------------------------------------------------------------------------------------ */

static void gate_answered(void *context, const struct kube_answer *response)
{
    if (response->outcome == KUBE_OK)
        *(bool *)context = json_get(rolling_update(response->body), "maxUnavailable") != NULL;
}

/* The API server fills in rollingUpdate.maxUnavailable only if the feature gate is on. Many charts set only
 * the type, so a dry run adds rollingUpdate. Failing that, the gate has its default. */
static bool counts_unavailable(const struct forecast_input *input)
{
    const cJSON *stored = input->has_defaults || !input->live ? input->object : input->live;
    if (cJSON_IsObject(rolling_update(stored)))
        return json_get(rolling_update(stored), "maxUnavailable") != NULL;
    bool is_on = input->server_minor >= 37;
    CLEANUP_JSON cJSON *patch =
        json_make("{spec: {updateStrategy: {type: RollingUpdate, rollingUpdate: {}}}}");
    struct unjournaled_request request = {.kind = UNJOURNALED_DRY_RUN,
                                          .method = "PATCH",
                                          .resource = KUBE_STATEFULSET,
                                          .namespace = kube_object_namespace(input->live),
                                          .name = kube_object_name(input->live),
                                          .content_type = KUBE_MERGE,
                                          .body = patch};
    if (input->live && input->dry_run)
        (void)input->dry_run(input->context, &request, gate_answered, &is_on);
    return is_on;
}

void forecast_statefulset_pods(const struct forecast_input *input, struct forecast *forecast)
{
    const cJSON *spec = json_get(input->object, "spec");
    struct statefulset set = {.input = input,
                              .forecast = forecast,
                              .name = kube_object_name(input->object),
                              .template = json_get(spec, "template"),
                              .counts_unavailable = counts_unavailable(input),
                              .new_index = -1};
    CLEANUP_FREE char *problem = cJSON_IsObject(set.template) ? NULL : xstrdup("spec.template is required.");
    neoset_spec_read(spec, &set.spec, &problem, &problem);
    if (problem) {
        forecast_add(forecast, FORECAST_REFUSED, NULL, "%.*s", (int)strlen(problem) - 1, problem);
        return;
    }
    set.changes = json_new_object();
    set.desired = xcalloc((size_t)set.spec.replicas + 1, sizeof(const cJSON *));
    find_pods(&set);
    for (int index = 0; set.spec.strategy == NEOSET_RECREATE && index < set.spec.replicas; index++)
        set.stops_all |= *change_at(&set, index) != '\0';
    if (!forecast_has(forecast, FORECAST_REFUSED)) {
        add_creations(&set);
        add_deletions(&set);
        add_updates(&set);
    }
    if (set.new_index >= 0)
        check_new_pod(&set);
    ordinals_done(&set.surplus);
    free(set.desired);
    json_delete(set.changes);
}
