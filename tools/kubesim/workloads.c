/* SPDX-License-Identifier: Apache-2.0
 *
 * Deployments, DaemonSets and Jobs as stored objects. Nothing creates their pods: kubesim_mark() writes the
 * status that their controllers would end with. */
#include "kubesim/actor.h"
#include "kubesim/kinds.h"

static void template_defaults(struct call *call, cJSON *object)
{
    (void)call;
    cJSON *template = json_ensure_object(json_ensure_object(object, "spec"), "template");
    pod_spec_set_defaults(json_ensure_object(template, "spec"), true);
}

/* Takes value. */
static void set_default(cJSON *object, const char *key, cJSON *value)
{
    if (json_get(object, key))
        json_delete(value);
    else
        json_add_item(object, key, value);
}

/* Helm 3 crashes on a strategy that names RollingUpdate and lacks these numbers. Takes both. */
static void strategy_defaults(cJSON *strategy, cJSON *max_unavailable, cJSON *max_surge)
{
    CLEANUP_JSON cJSON *unused = json_new_object();
    bool is_rolling = str_equal(json_str(strategy, "type"), "RollingUpdate");
    cJSON *rolling = is_rolling ? json_ensure_object(strategy, "rollingUpdate") : unused;
    set_default(rolling, "maxUnavailable", max_unavailable);
    set_default(rolling, "maxSurge", max_surge);
}

static void deployment_defaults(struct call *call, cJSON *object)
{
    template_defaults(call, object);
    set_default(json_get(object, "spec"), "replicas", json_new_int64(1));
    strategy_defaults(json_path(object, "spec", "strategy", NULL), json_new_str("25%"), json_new_str("25%"));
}

static void daemonset_defaults(struct call *call, cJSON *object)
{
    template_defaults(call, object);
    strategy_defaults(json_path(object, "spec", "updateStrategy", NULL), json_new_int64(1),
                      json_new_int64(0));
}

static void job_defaults(struct call *call, cJSON *object)
{
    template_defaults(call, object);
    set_default(json_get(object, "spec"), "backoffLimit", json_new_int64(6));
}

static void validate_spec(const cJSON *object, const cJSON *old, const char *immutable, struct causes *causes)
{
    pod_spec_validate(json_path(object, "spec", "template", "spec", NULL), "spec.template.spec", causes);
    const cJSON *value = json_path(object, "spec", immutable, NULL);
    CLEANUP_FREE char *field = xasprintf("spec.%s", immutable);
    if (!value)
        causes_add(causes, CAUSE_REQUIRED, field, NULL, "%s", "");
    else if (old && !json_equal(value, json_path(old, "spec", immutable, NULL)))
        causes_add_node(causes, CAUSE_INVALID, field, value, "field is immutable");
}

static void workload_validate(struct call *call, const cJSON *object, const cJSON *old, struct causes *causes)
{
    (void)call;
    validate_spec(object, old, "selector", causes);
}

static void job_validate(struct call *call, const cJSON *object, const cJSON *old, struct causes *causes)
{
    (void)call;
    if (str_equal(json_path_str(object, "spec", "template", "spec", "restartPolicy", NULL), "Always"))
        causes_add(causes, CAUSE_REQUIRED, "spec.template.spec.restartPolicy", NULL,
                   "valid values: \"OnFailure\", \"Never\"");
    validate_spec(object, old, "template", causes);
}

const struct kind_hooks deployment_hooks = {.set_defaults = deployment_defaults,
                                            .validate = workload_validate};
const struct kind_hooks daemonset_hooks = {.set_defaults = daemonset_defaults, .validate = workload_validate};
const struct kind_hooks job_hooks = {.set_defaults = job_defaults, .validate = job_validate};

static void add_job_status(const struct kubesim *sim, cJSON *status, bool succeeded)
{
    char now[TIME_TEXT_SIZE];
    sim_time_text(sim, now);
    cJSON *condition = json_new_object();
    json_add_str(condition, "type", succeeded ? "Complete" : "Failed");
    json_add_str(condition, "status", "True");
    json_add_str(condition, "reason", succeeded ? "CompletionsReached" : "BackoffLimitExceeded");
    json_add_str(condition, "message",
                 succeeded ? "Reached expected number of succeeded pods"
                           : "Job has reached the specified backoff limit");
    json_add_str(condition, "lastTransitionTime", now);
    json_append_item(json_add_array(status, "conditions"), condition);
    json_add_int64(status, succeeded ? "succeeded" : "failed", 1);
    if (succeeded)
        json_add_str(status, "completionTime", now);
}

static void add_workload_status(const cJSON *object, cJSON *status, bool ready)
{
    bool is_daemon = str_equal(json_str(object, "kind"), "DaemonSet");
    int64_t replicas = json_int64_or(json_get(object, "spec"), "replicas", 1);
    json_add_int64(status, "observedGeneration",
                   json_int64_or(json_get(object, "metadata"), "generation", 1));
    json_add_int64(status, is_daemon ? "desiredNumberScheduled" : "replicas", replicas);
    json_add_int64(status, is_daemon ? "updatedNumberScheduled" : "updatedReplicas", replicas);
    json_add_int64(status, is_daemon ? "numberReady" : "readyReplicas", ready ? replicas : 0);
    json_add_int64(status, is_daemon ? "numberAvailable" : "availableReplicas", ready ? replicas : 0);
    if (is_daemon)
        json_add_int64(status, "currentNumberScheduled", replicas);
    if (!str_equal(json_str(object, "kind"), "Deployment"))
        return;
    cJSON *condition = json_new_object();
    json_add_str(condition, "type", "Available");
    json_add_str(condition, "status", ready ? "True" : "False");
    json_append_item(json_add_array(status, "conditions"), condition);
    if (!ready)
        return;
    condition = json_copy(condition);
    json_set_str(condition, "type", "Progressing");
    json_add_str(condition, "reason", "NewReplicaSetAvailable");
    json_append_item(json_get(status, "conditions"), condition);
}

bool kubesim_mark(struct kubesim *sim, const char *kind_name, const char *namespace, const char *name,
                  bool succeeded)
{
    static const struct actor actor = {"kube-controller-manager", "system:kube-controller-manager"};
    bool is_job = str_equal(kind_name, "Job");
    const struct kind *kind = kind_find_by_name(sim, is_job ? "batch" : "apps", kind_name);
    PRE(kind);
    const struct object *object = store_find(kind, namespace, name);
    if (!object)
        return false;
    cJSON *patch = json_new_object();
    if (is_job)
        add_job_status(sim, json_add_object(patch, "status"), succeeded);
    else
        add_workload_status(object_tree(object), json_add_object(patch, "status"), succeeded);
    return actor_ask(sim, &actor, "PATCH", MERGE_TYPE, patch, "/apis/%s/v1/namespaces/%s/%s/%s/status",
                     kind->group, namespace, kind->plural, name) == 200;
}

static const char *outcome_of(const cJSON *object)
{
    return json_path_str(object, "metadata", "annotations", "kubesim/outcome", NULL);
}

static bool needs_mark(const struct kubesim *sim, const struct kind *kind, const cJSON *object)
{
    bool is_marked_kind = kind->hooks == &job_hooks || kind->hooks == &deployment_hooks ||
                          kind->hooks == &daemonset_hooks ||
                          (kind->hooks == &statefulset_hooks && !sim->options.statefulsets);
    if (!object || !is_marked_kind || meta_is_deleting(object) || str_equal(outcome_of(object), "hold"))
        return false;
    if (kind->hooks == &job_hooks)
        return !json_path(object, "status", "conditions", NULL);
    return json_int64_or(json_get(object, "status"), "observedGeneration", 0) !=
           json_int64_or(json_get(object, "metadata"), "generation", 1);
}

void kubesim_mark_automatically(struct kubesim *sim, int64_t delay_us)
{
    sim->mark_delay_us = delay_us;
    sim->mark_due_us = delay_us < 0 ? INT64_MAX : sim_now_us(sim) + delay_us;
}

void workloads_note(struct kubesim *sim, const struct kind *kind, const cJSON *object)
{
    if (sim->mark_delay_us >= 0 && needs_mark(sim, kind, object))
        sim->mark_due_us = sim_now_us(sim) + sim->mark_delay_us;
}

void workloads_tick(struct kubesim *sim)
{
    if (sim->mark_due_us > sim_now_us(sim))
        return;
    sim->mark_due_us = INT64_MAX;
    for (size_t k = 0; k < sim->kind_count; k++) {
        const struct kind *kind = sim->kinds[k];
        for (size_t i = 0; i < kind->object_count; i++) {
            const cJSON *object = object_tree(kind->objects[i]);
            if (needs_mark(sim, kind, object))
                kubesim_mark(sim, kind->name, meta_str(object, "namespace"), meta_str(object, "name"),
                             !str_equal(outcome_of(object), "fail"));
        }
    }
}
