/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/secrets/pass.h"

#include "base/json_make.h"
#include "base/time_text.h"
#include "control/change.h"
#include "control/manager/notice.h"
#include "control/preconditions.h"
#include "control/resolve.h"
#include "gitlab/secrets/fill.h"
#include "gitlab/secrets/spec.h"
#include "gitlab/secrets/status.h"
#include "journal/history.h"
#include "kube/list.h"
#include "kube/object.h"
#include "kube/status.h"

#define READ_TIMEOUT_US (10 * US_PER_S)
#define OPERATION "secrets"
enum { KEY_NAMES_MAX = 600 };

struct secrets_pass {
    struct secrets_pass_options options;
    const struct manager_services *services;
    struct kube_call *call;
    struct kube_list *list;
    cJSON *resource;
    cJSON *recorded; /* see secrets_status_recorded() */
    cJSON *targets;
    cJSON *versions;
    cJSON *live;
    const cJSON *target; /* the Secret being read or filled */
    bool target_written;
    struct secrets_fill fill;
    struct secrets_status status;
    enum secrets_result result;
    /* While this is set, the background thread owns the trees above and the loop may only set cancelled. */
    bool in_background;
    atomic_bool cancelled;
};

static void fill_target(struct secrets_pass *pass);
static void read_target(struct secrets_pass *pass);

static const char *target_name(const struct secrets_pass *pass)
{
    return json_str(pass->target, "name");
}

static const cJSON *labels_of(const cJSON *object)
{
    return json_get(object, "metadata", "labels");
}

static void pass_free(void *context)
{
    struct secrets_pass *pass = context;
    json_delete(pass->resource);
    json_delete(pass->recorded);
    json_delete(pass->targets);
    json_delete(pass->versions);
    json_delete(pass->live);
    secrets_fill_done(&pass->fill);
    secrets_status_done(&pass->status);
    free(pass);
}

void secrets_pass_cancel(struct secrets_pass *pass)
{
    if (!pass)
        return;
    kube_call_cancel(pass->services->client, &pass->call);
    kube_list_cancel(&pass->list);
    gateway_forget(pass->services->gateway, pass);
    pass->cancelled = true;
    if (!pass->in_background)
        pass_free(pass);
}

static void finish(struct secrets_pass *pass, enum secrets_result result)
{
    struct secrets_pass_options options = pass->options;
    secrets_pass_cancel(pass);
    options.done(options.context, result);
}

static void log_warning(const struct secrets_pass *pass, const char *text)
{
    CLEANUP_FREE char *object =
        kube_object_ref_text(KUBE_GITLABSECRETS, pass->options.namespace, pass->options.name);
    manager_report(pass->options.manager, REPORT_WARNING, object, "%s", text);
}

static struct notice notice_of(const struct secrets_pass *pass, enum notice_kind kind, const char *reason,
                               const char *text)
{
    struct event_subject subject = {KUBE_GITLABSECRETS, pass->options.namespace, pass->options.name,
                                    kube_object_uid(pass->resource)};
    return (struct notice){.kind = kind, .subject = subject, .reason = reason, .message = text};
}

static void announce(const struct secrets_pass *pass, enum notice_kind kind, const char *reason,
                     const char *text)
{
    const struct notice notice = notice_of(pass, kind, reason, text);
    notice_announce(pass->options.manager, &notice);
}

/* The status has at most one problem. */
static void record_problem(const struct secrets_pass *pass)
{
    CLEANUP_JSON cJSON *lasting = json_new_array();
    if (pass->status.reason) {
        const struct notice notice =
            notice_of(pass, NOTICE_BLOCKER, pass->status.reason, pass->status.message);
        notice_record(pass->options.manager, &notice);
        json_append_str(lasting, notice.reason);
    }
    notice_end_problems(pass->options.manager,
                        &(struct kube_ref){KUBE_GITLABSECRETS, pass->options.namespace, pass->options.name},
                        lasting);
}

/* Ends the pass with a problem that status does not show. */
static void give_up(struct secrets_pass *pass, enum secrets_result result, const char *problem)
{
    struct secrets_memory *memory = pass->options.memory;
    if (!str_equal(memory->problem, problem))
        log_warning(pass, problem);
    str_replace(&memory->problem, problem);
    json_delete(STEAL(memory->versions));
    finish(pass, result);
}

static void end_operation(const struct secrets_pass *pass, const char *outcome, const char *reason)
{
    gateway_end_operation(pass->services->gateway, OPERATION, KUBE_GITLABSECRETS, pass->options.namespace,
                          pass->options.name, outcome, reason);
}

/* NULL unless the pass follows an edit: a Secret that was deleted is restored at nobody's request. */
static cJSON *operation_detail(const cJSON *resource)
{
    int64_t generation = kube_object_generation(resource);
    if (generation <= 0 || kube_observed_generation(resource) >= generation)
        return NULL;
    struct change *change = change_observe(&(struct change_observer){0}, resource, false, 0);
    cJSON *detail = change_describe_whole(change);
    change_free(change);
    CLEANUP_FREE char *identity = xasprintf("%s/%lld", kube_object_uid(resource), (long long)generation);
    json_add_str(detail, HISTORY_IDENTITY, identity);
    return detail;
}

/* existing gives the preconditions; it is NULL for a create. */
static int submit(struct secrets_pass *pass, struct step_request *request, const cJSON *existing,
                  step_done *done)
{
    request->uid = xstrdup_or_null(kube_object_uid(existing));
    request->version = xstrdup_or_null(kube_object_version(existing));
    request->fingerprint = xstrdup(request->reason);
    request->field_manager = xstrdup("gitlabsecrets-controller");
    request->operation_detail = operation_detail(pass->resource);
    request->operation_kind = xstrdup(OPERATION);
    request->operation_resource = KUBE_GITLABSECRETS;
    request->operation_namespace = xstrdup(pass->options.namespace);
    request->operation_name = xstrdup(pass->options.name);
    int result = gateway_submit(pass->services->gateway, request, done, pass);
    if (result == 0)
        journal_commit(pass->services->journal);
    return result;
}

static bool is_stored_object(const cJSON *object)
{
    return kube_object_uid(object) && preconditions_version_is_real(kube_object_version(object));
}

/* --- status --- */

static void complete(struct secrets_pass *pass)
{
    struct secrets_memory *memory = pass->options.memory;
    record_problem(pass);
    str_replace(&memory->problem, pass->status.message);
    json_delete(STEAL(memory->versions));
    if (pass->result == SECRETS_DONE && pass->targets) {
        memory->versions = STEAL(pass->versions);
        json_delete(memory->labels);
        memory->labels = labels_of(pass->resource) ? json_copy(labels_of(pass->resource)) : NULL;
    }
    if (pass->result != SECRETS_WRITE_UNCONFIRMED)
        end_operation(pass, pass->status.reason ? "failed" : "completed", pass->status.message);
    finish(pass, pass->result);
}

static void annotation_written(void *context, const struct step_outcome *outcome)
{
    struct secrets_pass *pass = context;
    if (outcome->kind != JOURNAL_APPLIED) {
        CLEANUP_FREE char *text = xasprintf(
            "Cannot set the annotation " SECRETS_RECORD_ANNOTATION ", without which a restored GitLabSecrets "
            "generates new keys: %s",
            *outcome->summary ? outcome->summary : "the write was not confirmed");
        announce(pass, NOTICE_WARNING, "WriteFailed", text);
        pass->result = MAX(pass->result, outcome->kind == JOURNAL_REJECTED ? SECRETS_WRITE_FAILED
                                                                           : SECRETS_WRITE_UNCONFIRMED);
    }
    complete(pass);
}

/* It follows the status, so that a policy which refuses the annotation does not keep GitLab from starting.
 * stored: the GitLabSecrets as it is now. */
static void write_annotation(struct secrets_pass *pass, const cJSON *stored)
{
    CLEANUP_FREE char *text = secrets_status_annotation(&pass->status);
    if (!pass->status.secrets ||
        str_equal(text ?: "", kube_object_annotation(stored, SECRETS_RECORD_ANNOTATION) ?: "")) {
        complete(pass);
        return;
    }
    struct step_request *request = step_request_make(STEP_PATCH_METADATA, KUBE_GITLABSECRETS,
                                                     pass->options.namespace, pass->options.name);
    request->reason = xstrdup("Record the keys that must not be generated again");
    request->body = json_make("{metadata: {annotations: {%s: %p}}}", SECRETS_RECORD_ANNOTATION,
                              text ? json_new_str(text) : cJSON_CreateNull());
    if (submit(pass, request, stored, annotation_written) < 0)
        give_up(pass, SECRETS_WRITE_UNCONFIRMED,
                "The annotation is postponed: writes are paused, or another one is in flight.");
}

static void status_written(void *context, const struct step_outcome *outcome)
{
    struct secrets_pass *pass = context;
    if (outcome->kind != JOURNAL_APPLIED) {
        CLEANUP_FREE char *problem = xasprintf("Cannot patch gitlabsecrets/status: %s", outcome->summary);
        give_up(pass, outcome->kind == JOURNAL_REJECTED ? SECRETS_WRITE_FAILED : SECRETS_WRITE_UNCONFIRMED,
                problem);
        return;
    }
    if (pass->status.reason)
        announce(pass, NOTICE_BLOCKER, pass->status.reason, pass->status.message);
    if (is_stored_object(outcome->object))
        write_annotation(pass, outcome->object);
    else
        finish(pass, SECRETS_WRITE_UNCONFIRMED);
}

static void write_status(struct secrets_pass *pass)
{
    CLEANUP_JSON cJSON *status =
        secrets_status_build(&pass->status, pass->resource, env_wall_us(pass->services->env));
    if (step_is_contained(status, json_get(pass->resource, "status"))) {
        write_annotation(pass, pass->resource);
        return;
    }
    struct step_request *request =
        step_request_make(STEP_ADVANCE, KUBE_GITLABSECRETS, pass->options.namespace, pass->options.name);
    request->subresource = xstrdup("status");
    request->reason =
        pass->status.reason ? xasprintf("not Ready: %s", pass->status.reason) : xstrdup("Ready");
    request->body = json_make("{status: %p}", STEAL(status));
    if (submit(pass, request, pass->resource, status_written) < 0)
        give_up(pass, SECRETS_WRITE_UNCONFIRMED,
                "The status write is postponed: writes are paused, or another one is in flight.");
}

/* A problem of the whole resource. The recorded units stay. */
static void write_failure(struct secrets_pass *pass, const char *reason, char *message)
{
    pass->status.reason = reason;
    pass->status.message = message;
    write_status(pass);
}

/* --- writing Secrets --- */

static void next_target(struct secrets_pass *pass)
{
    secrets_status_add(&pass->status, target_name(pass), pass->fill.units, pass->fill.reason,
                       pass->fill.message);
    pass->target = pass->target->next;
    pass->target_written = false;
    fill_target(pass);
}

static void write_failed(struct secrets_pass *pass, enum secrets_result result, const char *why)
{
    pass->result = MAX(pass->result, result);
    if (!pass->fill.data->child) {
        /* A Secret that lacks only labels is ready. */
        CLEANUP_FREE char *text = xasprintf("Cannot label Secret %s: %s", target_name(pass), why);
        announce(pass, NOTICE_WARNING, "WriteFailed", text);
    } else if (!pass->fill.reason) {
        pass->fill.reason = "WriteFailed";
        pass->fill.message =
            xasprintf("Cannot %s the Secret (%s). The controller retries. If this persists, check its "
                      "permissions and the namespace's quotas and admission webhooks.",
                      json_get(pass->live, target_name(pass)) ? "patch" : "create", why);
    }
    next_target(pass);
}

/* Names the keys and never their values. */
static char *describe_write(const struct secrets_pass *pass)
{
    CLEANUP_BUF struct buf keys = BUF_INIT(KEY_NAMES_MAX);
    JSON_EACH (key, pass->fill.data)
        buf_addf(&keys, "%s%s", keys.length ? ", " : "", key->string);
    if (!keys.length)
        return xasprintf("Secret %s: copied the labels", target_name(pass));
    return xasprintf("Secret %s: generated %s%s", target_name(pass), buf_text(&keys),
                     keys.overflowed ? " and more" : "");
}

static void secret_written(void *context, const struct step_outcome *outcome)
{
    struct secrets_pass *pass = context;
    /* The gateway resolves a write in doubt, and a later pass reads the result. */
    gateway_forget(pass->services->gateway, pass);
    if (outcome->kind != JOURNAL_APPLIED || !is_stored_object(outcome->object)) {
        write_failed(pass,
                     outcome->kind == JOURNAL_REJECTED ? SECRETS_WRITE_FAILED : SECRETS_WRITE_UNCONFIRMED,
                     *outcome->summary ? outcome->summary : "the write was not confirmed");
        return;
    }
    CLEANUP_FREE char *text = describe_write(pass);
    if (pass->fill.data->child)
        announce(pass, NOTICE_MILESTONE, "Generated", text);
    json_set_item(pass->live, target_name(pass), json_copy(outcome->object));
    json_delete(STEAL(pass->versions));
    pass->target_written = true;
    fill_target(pass);
}

/* kubectl apply --prune and Argo CD delete an object that has their label and is not in their manifests. So
 * these labels are not copied to a generated Secret. */
static bool is_pruning_label(const char *key)
{
    return IS_ONE_OF(key, "applyset.kubernetes.io/part-of", "app.kubernetes.io/instance",
                     "argocd.argoproj.io/instance");
}

/* Each value is copied once. Otherwise two resources that share a Secret would relabel it on every pass. */
static cJSON *labels_to_copy(const struct secrets_pass *pass, const cJSON *secret)
{
    cJSON *labels = json_new_object();
    JSON_EACH (label, labels_of(pass->resource)) {
        if (is_pruning_label(label->string))
            continue;
        const char *present = json_str(labels_of(secret), label->string);
        const char *copied = json_str(pass->options.memory->labels, label->string);
        if (!present || (!str_equal(present, label->valuestring) && !str_equal(copied, label->valuestring)))
            json_add_item(labels, label->string, json_copy(label));
    }
    return labels;
}

/* No owner reference is set: deleting the GitLabSecrets must not delete encryption keys. Takes labels. */
static void write_secret(struct secrets_pass *pass, const cJSON *secret, cJSON *labels)
{
    struct step_request *request = step_request_make(secret ? STEP_EXTEND_SECRET : STEP_CREATE_SECRET,
                                                     KUBE_SECRET, pass->options.namespace, target_name(pass));
    request->reason = describe_write(pass);
    request->body = json_make("{metadata: {labels: %p}, data: %p}", labels, json_copy(pass->fill.data));
    if (!secret) {
        json_add_str(request->body, "apiVersion", "v1");
        json_add_str(request->body, "kind", "Secret");
        json_add_str(request->body, "type", json_str(pass->target, "type"));
        json_add_str(json_get(request->body, "metadata"), "name", target_name(pass));
    }
    int result = submit(pass, request, secret, secret_written);
    if (result == -ERROR_CONFLICT)
        write_failed(pass, SECRETS_WRITE_UNCONFIRMED,
                     "an earlier write is in doubt; see neoset-audit in-doubt");
    else if (result < 0)
        give_up(pass, SECRETS_WRITE_UNCONFIRMED,
                "Writes are paused. If this persists, check the journal's disk and /readyz.");
}

static void run_fill(void *context)
{
    struct secrets_pass *pass = context;
    secrets_fill_run(&pass->fill);
}

static void target_filled(void *context)
{
    struct secrets_pass *pass = context;
    pass->in_background = false;
    if (pass->cancelled) {
        pass_free(pass);
        return;
    }
    const cJSON *secret = json_get(pass->live, target_name(pass));
    CLEANUP_JSON cJSON *labels = labels_to_copy(pass, secret);
    if (!pass->fill.data->child && !(secret && labels->child))
        next_target(pass);
    else if (pass->target_written)
        write_failed(pass, SECRETS_WRITE_FAILED, "the API server did not store all that was sent");
    else
        write_secret(pass, secret, STEAL(labels));
}

static void fill_target(struct secrets_pass *pass)
{
    if (!pass->target) {
        write_status(pass);
        return;
    }
    secrets_fill_done(&pass->fill);
    pass->fill = (struct secrets_fill){
        .target = pass->target,
        .live = pass->live,
        .recorded = json_get(pass->recorded, target_name(pass)),
        .now_us = env_wall_us(pass->services->env),
        .cancelled = &pass->cancelled,
    };
    pass->in_background = true;
    env_background(pass->services->env, run_fill, target_filled, pass_free, pass);
}

/* --- reading --- */

static void get(struct secrets_pass *pass, enum kube_resource resource, const char *name, kube_done *done)
{
    CLEANUP_FREE char *path = kube_path(resource, pass->options.namespace, name, NULL);
    pass->call = kube_get(pass->services->client, path, READ_TIMEOUT_US, done, pass);
}

/* Only a missing RBAC permission is written to the status. Any other failed read, as in an outage of the API
 * server, leaves the condition Ready as it is: a GitLabCore does nothing, not even a repair, while its
 * GitLabSecrets is not Ready. */
static void read_failed(struct secrets_pass *pass, const struct kube_answer *answer, const char *action)
{
    const char *namespace = pass->options.namespace;
    if (answer->http == 403 && pass->resource) {
        pass->result = SECRETS_READ_FAILED;
        write_failure(pass, "Forbidden",
                      xasprintf("The controller may not %s in namespace %s. Add it to neoset's chart value "
                                "gitlabcore.namespaces, or without Helm run: kubectl apply -n %s -f "
                                "/usr/share/neoset/gitlabcore/namespace-rbac.yaml",
                                action, namespace, namespace));
        return;
    }
    CLEANUP_FREE char *problem = xasprintf("Cannot %s: %s", action, answer->summary);
    give_up(pass, SECRETS_READ_FAILED, problem);
}

static void target_read(void *context, const struct kube_answer *answer)
{
    struct secrets_pass *pass = context;
    pass->call = NULL;
    if (answer->outcome == KUBE_OK && is_stored_object(answer->body)) {
        json_add_item(pass->live, target_name(pass), json_copy(answer->body));
    } else if (!str_equal(answer->reason, "NotFound")) {
        read_failed(pass, answer, "get secrets");
        return;
    }
    /* If the Secret has changed since the list, the listed versions are not those that this pass checked.
     * They are dropped, so that the next pass reads the Secrets again. */
    if (!str_equal(kube_object_version(json_get(pass->live, target_name(pass))),
                   json_str(pass->versions, target_name(pass))))
        json_delete(STEAL(pass->versions));
    pass->target = pass->target->next;
    read_target(pass);
}

static void read_target(struct secrets_pass *pass)
{
    if (pass->target) {
        get(pass, KUBE_SECRET, target_name(pass), target_read);
        return;
    }
    pass->status.secrets = json_new_array();
    pass->target = pass->targets->child;
    fill_target(pass);
}

/* Nothing is generated while the owning GitLabCore is suspended. A restore deletes Secrets and creates them
 * again, and must not find generated ones in their place. */
static void owner_read(void *context, const struct kube_answer *answer)
{
    struct secrets_pass *pass = context;
    pass->call = NULL;
    if (answer->outcome != KUBE_OK && answer->http != 404)
        read_failed(pass, answer, "get gitlabcores");
    else if (json_bool_or(json_get(answer->body, "spec"), "suspend", false))
        finish(pass, SECRETS_DONE);
    else
        read_target(pass);
}

static void secrets_listed(void *context, cJSON *items, const struct kube_answer *answer)
{
    struct secrets_pass *pass = context;
    pass->list = NULL;
    if (!items) {
        read_failed(pass, answer, "list secrets");
        return;
    }
    pass->versions = json_make("{GitLabSecrets: %s}", kube_object_version(pass->resource));
    JSON_EACH (target, pass->targets) {
        const char *version = kube_object_version(kube_object_find(items, json_str(target, "name")));
        if (version)
            json_set_str(pass->versions, json_str(target, "name"), version);
    }
    json_delete(items);
    if (json_equal(pass->versions, pass->options.memory->versions)) {
        finish(pass, SECRETS_DONE);
        return;
    }
    pass->target = pass->targets->child;
    const cJSON *owner = kube_object_controller(pass->resource);
    if (str_equal(json_str(owner, "kind"), "GitLabCore") && json_str(owner, "name"))
        get(pass, KUBE_GITLABCORE, json_str(owner, "name"), owner_read);
    else
        read_target(pass);
}

/* While the GitLabSecrets or one of its Secrets has an open step, no other write to that object is possible,
 * so keys generated now might be thrown away. The pass waits for that step, unless a step is parked: that one
 * can stay in doubt for long, and must not keep the other Secrets from being generated. */
static bool should_wait(const struct secrets_pass *pass)
{
    const struct gateway *gateway = pass->services->gateway;
    const char *namespace = pass->options.namespace;
    CLEANUP_FREE char *parked =
        gateway_parked_text(gateway, KUBE_GITLABSECRETS, namespace, pass->options.name);
    JSON_EACH (target, pass->targets)
        if (gateway_is_open(gateway, KUBE_SECRET, namespace, json_str(target, "name")))
            return !parked;
    return !parked && gateway_is_open(gateway, KUBE_GITLABSECRETS, namespace, pass->options.name);
}

static void resource_read(void *context, const struct kube_answer *answer)
{
    struct secrets_pass *pass = context;
    pass->call = NULL;
    if (answer->http == 404 || kube_object_is_deleting(answer->body)) {
        end_operation(pass, "cancelled", "the GitLabSecrets was deleted");
        record_problem(pass);
        finish(pass, SECRETS_GONE);
        return;
    }
    if (answer->outcome != KUBE_OK || !is_stored_object(answer->body)) {
        read_failed(pass, answer, "get gitlabsecrets");
        return;
    }
    pass->resource = json_copy(answer->body);
    pass->recorded = secrets_status_recorded(pass->resource);
    CLEANUP_ERROR struct error *err = NULL;
    if (secrets_spec_read(json_get(pass->resource, "spec"), &pass->targets, &err) < 0)
        write_failure(
            pass, "InvalidSpec",
            xasprintf("%s. Correct the spec, or the chart values that render it.", error_text(err)));
    else if (should_wait(pass))
        finish(pass, SECRETS_WAIT);
    else
        pass->list = kube_list_metadata_start(pass->services->client, KUBE_SECRET, pass->options.namespace,
                                              NULL, READ_TIMEOUT_US, secrets_listed, pass);
}

struct secrets_pass *secrets_pass_start(const struct secrets_pass_options *options)
{
    struct secrets_pass *pass = xcalloc(1, sizeof(*pass));
    pass->options = *options;
    pass->services = manager_services(options->manager);
    pass->live = json_new_object();
    get(pass, KUBE_GITLABSECRETS, options->name, resource_read);
    return pass;
}
