/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/admission.h"

#include "kube/object.h"
#include "kube/response.h"
#include "neoset/controller/dry_runs.h"
#include "neoset/model/bodies/body.h"
#include "neoset/model/bodies/hook_pod.h"
#include "neoset/model/bodies/prefetch_pod.h"

void ctl_admission_ask(struct ctl_session *session, const struct unjournaled_request *request,
                       kube_done *answered, void *context)
{
    bool creates_pod = request->resource == KUBE_POD && !request->name;
    CLEANUP_JSON cJSON *pod = creates_pod ? json_copy(request->body) : NULL;
    body_drop_owner_block(pod);
    struct unjournaled_request own = *request;
    own.body = pod ? pod : request->body;
    own.timeout_us = request->timeout_us ? request->timeout_us : session->server->timeout_us;
    ctl_session_ask(session, &own, answered, context);
}

/* --- pods ----------------------------------------------------------------------------------------------- */

void ctl_verdict_done(struct ctl_verdict *verdict)
{
    free(STEAL(verdict->words));
}

static void take_verdict(void *context, const struct kube_answer *response)
{
    struct ctl_verdict *verdict = context;
    verdict->lacks_permission = kube_lacks_permission(response);
    verdict->state =
        verdict->lacks_permission ? DRY_RUN_INCOMPLETE : dry_run_note_template(NULL, NULL, NULL, response, 0);
    verdict->code = response->code != ERROR_NONE ? response->code : ERROR_FAILED;
    verdict->words = response->outcome == KUBE_OK ? NULL : kube_answer_words(response);
}

static struct ctl_verdict try_create(struct ctl_session *session, enum kube_resource resource,
                                     const cJSON *object)
{
    const struct unjournaled_request request = {.kind = UNJOURNALED_DRY_RUN,
                                                .method = "POST",
                                                .resource = resource,
                                                .namespace = kube_object_namespace(object),
                                                .content_type = KUBE_JSON,
                                                .body = object};
    struct ctl_verdict verdict = {.state = DRY_RUN_INCOMPLETE};
    ctl_admission_ask(session, &request, take_verdict, &verdict);
    return verdict;
}

struct ctl_verdict ctl_try_pod(struct ctl_session *session, const cJSON *pod)
{
    return try_create(session, KUBE_POD, pod);
}

struct ctl_verdict ctl_try_hook(struct ctl_session *session, const struct cached_set *set,
                                enum hook_kind kind)
{
    CLEANUP_FREE char *name = xasprintf("%s" NEOSET_HOOK_INFIX "try", set->name);
    const struct hook_run run = {.ordinal = set->spec.start, .kind = kind, .attempt = 1, .pod = name};
    CLEANUP_JSON cJSON *forms = hook_pod_forms(set, &run, (struct hook_target){0});
    struct ctl_verdict verdict = {.state = DRY_RUN_REJECTED};
    for (const cJSON *pod = forms->child; pod && verdict.state == DRY_RUN_REJECTED; pod = pod->next) {
        ctl_verdict_done(&verdict);
        verdict = ctl_try_pod(session, pod);
    }
    return verdict;
}

/* --- the messages of policies --------------------------------------------------------------------------- */

/* The controller stores only a denial's summary, which names the policy. This keeps the policy's full message
 * under that summary. A later message replaces an earlier one, because the last form of a hook's pod is the
 * one that counts. */
void ctl_note_denial(cJSON *denials, const struct kube_answer *response)
{
    CLEANUP_FREE char *words = kube_answer_words(response);
    const char *message = response->outcome == KUBE_OK ? NULL : kube_denial_message(words);
    if (message && !strstr(response->summary, message))
        json_set_str(denials, response->summary, message);
}

/* The message of the policy that the text names, or NULL. One policy's name may be the start of another's, so
 * the longest match wins. */
static const char *find_denial(const cJSON *denials, const char *text)
{
    const cJSON *found = NULL;
    JSON_EACH (denial, denials)
        if (strstr(text, denial->string) && (!found || strlen(denial->string) > strlen(found->string)))
            found = denial;
    return found ? found->valuestring : NULL;
}

void ctl_quote_denials(const cJSON *denials, struct forecast *forecast)
{
    EACH_MUTABLE (row, forecast->rows, forecast->count) {
        const char *message = find_denial(denials, row->why);
        if (message)
            forecast_note(row, "the policy says: %s", message);
    }
}

/* --- repeating what the controller was denied ----------------------------------------------------------- */

struct repetition {
    struct ctl_session session;
    cJSON *denials;
    cJSON *sentences;
    bool lacks_permission;
    kube_done *done; /* of the forecast's request */
    void *context;
    bool is_answered;
};

static void forecast_answered(void *context, const struct kube_answer *response)
{
    struct repetition *repetition = context;
    repetition->lacks_permission |= kube_lacks_permission(response);
    repetition->is_answered = !kube_lacks_permission(response);
    ctl_note_denial(repetition->denials, response);
    if (repetition->is_answered)
        repetition->done(repetition->context, response);
}

static bool dry_run_for_forecast(void *context, const struct unjournaled_request *request, kube_done *done,
                                 void *done_context)
{
    struct repetition *repetition = context;
    repetition->done = done;
    repetition->context = done_context;
    ctl_admission_ask(&repetition->session, request, forecast_answered, repetition);
    return repetition->is_answered;
}

static void add_sentence(struct repetition *repetition, const char *message)
{
    if (message && !json_has_str(repetition->sentences, message))
        json_append_str(repetition->sentences, message);
}

/* The planner's own dry runs: those of a new template, a patch, the hooks of an update and an expansion. */
static void repeat_checks(struct repetition *repetition, const cJSON *object, const cJSON *pods)
{
    struct ctl_server *server = repetition->session.server;
    CLEANUP_JSON cJSON *revisions = NULL, *claims = NULL;
    (void)ctl_list_revisions(server, &revisions, NULL);
    (void)ctl_list(server, KUBE_CLAIM, server->namespace, NULL, "PVCs", &claims, NULL);
    const struct forecast_input input = {.object = object,
                                         .live = object,
                                         .pods = pods,
                                         .claims = claims,
                                         .revisions = revisions,
                                         .has_defaults = true,
                                         .wall_us = kube_client_server_us(server->client),
                                         .dry_run = dry_run_for_forecast,
                                         .context = repetition};
    CLEANUP_FORECAST struct forecast forecast = {0};
    forecast_neoset_volumes(&input, &forecast);
    forecast_neoset_pods(&input, &forecast);
    EACH (row, forecast.rows, forecast.count)
        add_sentence(repetition, find_denial(repetition->denials, row->why));
}

/* Takes the verdict. */
static void add_verdict(struct repetition *repetition, struct ctl_verdict verdict)
{
    repetition->lacks_permission |= verdict.lacks_permission;
    add_sentence(repetition, verdict.words ? kube_denial_message(verdict.words) : NULL);
    ctl_verdict_done(&verdict);
}

static void repeat_prefetch(struct repetition *repetition, const struct cached_set *set, const char *node)
{
    CLEANUP_JSON cJSON *template = body_parse(set->template_text);
    CLEANUP_FREE char *name = xasprintf("%s" NEOSET_PREFETCH_INFIX "try", set->name);
    size_t count = 0;
    CLEANUP_FREE struct prefetch_image *images = prefetch_recreation_images(NULL, template, &count);
    CLEANUP_JSON cJSON *pod =
        prefetch_pod(set, template, name, &(struct cached_pod){.node = node}, images, count, PREFETCH_FULL);
    add_verdict(repetition, ctl_try_pod(&repetition->session, pod));
}

/* What the controller creates without a dry run: a lost pod, its PVCs, an owed hook and a prefetch pod. */
static void repeat_creates(struct repetition *repetition, const cJSON *object, const cJSON *pods)
{
    CLEANUP_INTERN struct intern *pool = intern_make();
    CLEANUP_CACHED_SET struct cached_set *set = cached_set_make(pool, object);
    if (!set || set->problem)
        return;
    const char *revision = json_str(object, "status", "updateRevision");
    CLEANUP_JSON cJSON *pod =
        body_pod(set, set->template_text, revision ? revision : set->name, set->spec.start, NULL);
    add_verdict(repetition, ctl_try_pod(&repetition->session, pod));
    EACH (claim_template, set->claim_templates, set->claim_template_count) {
        CLEANUP_JSON cJSON *claim = body_claim(set, claim_template, set->spec.start);
        add_verdict(repetition, try_create(&repetition->session, KUBE_CLAIM, claim));
    }
    for (enum hook_kind kind = 0; kind < HOOK_KIND_COUNT; kind++)
        if (set->hooks[kind].template_text)
            add_verdict(repetition, ctl_try_hook(&repetition->session, set, kind));
    const char *node = json_str(cJSON_GetArrayItem(pods, 0), "spec", "nodeName");
    if (node && !repetition->sentences->child)
        repeat_prefetch(repetition, set, node);
}

cJSON *ctl_repeat_denials(struct ctl_server *server, const cJSON *object, const cJSON *pods)
{
    CLEANUP_FREE char *status = json_get(object, "status") ? json_print(json_get(object, "status")) : NULL;
    if (!status || !kube_is_admission_denial(status) || !kube_object_uid(object))
        return NULL;
    CLEANUP_JSON cJSON *denials = json_new_object();
    struct repetition repetition = {.denials = denials, .sentences = json_new_array()};
    ctl_session_open_dry(&repetition.session, server,
                         &(struct kube_ref){KUBE_NEOSET, server->namespace, kube_object_name(object)},
                         (struct ctl_limit){server->timeout_us, "--request-timeout"});
    repeat_checks(&repetition, object, pods);
    if (!repetition.sentences->child)
        repeat_creates(&repetition, object, pods);
    if (!repetition.sentences->child)
        json_append_str(repetition.sentences,
                        repetition.lacks_permission
                            ? "its message is not stored, and you lack the permission to repeat the request "
                              "as a dry run. Ask a user who may edit pods here to run this command"
                            : "its message is not stored, and your own dry runs were not denied. The policy "
                              "has changed, or it treats the controller differently");
    ctl_session_close(&repetition.session, NULL, NULL, NULL);
    return repetition.sentences;
}
