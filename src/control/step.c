/* SPDX-License-Identifier: Apache-2.0 */
#include "control/step.h"

static const struct step_kind_info kinds[STEP_KIND_COUNT] = {
#define X(name, text_, method_, content_type_, keep_, stamp_, resolve_)                                      \
    [STEP_##name] = {.text = text_,                                                                          \
                     .method = method_,                                                                      \
                     .content_type = content_type_,                                                          \
                     .keep_body = keep_,                                                                     \
                     .stamp = stamp_,                                                                        \
                     .resolve = resolve_},
    STEP_KINDS(X)
#undef X
};

const struct step_kind_info *step_kind_info(enum step_kind kind)
{
    PRE(kind < STEP_KIND_COUNT);
    return &kinds[kind];
}

bool step_is_secret(enum kube_resource resource)
{
    return str_equal(kube_resource_info(resource)->kind, "Secret");
}

bool step_posts(enum step_kind kind)
{
    return strcmp(step_kind_info(kind)->method, "POST") == 0 && kind != STEP_EVICT;
}

bool step_creates(enum step_kind kind)
{
    return step_posts(kind) || kind == STEP_APPLY_NEW;
}

/* A create has no precondition that a block could invalidate. A reservation cannot be blocked either, because
 * the controller may write only the status of a PodDisruptionBudget. A late reservation does no harm. */
bool step_is_blocked(enum step_kind kind)
{
    return !step_creates(kind) && kind != STEP_RESERVE && kind != STEP_UNRESERVE;
}

int step_kind_of_text(const char *text)
{
    for (int kind = 0; kind < STEP_KIND_COUNT; kind++)
        if (str_equal(kinds[kind].text, text))
            return kind;
    return -1;
}

#define X(word) word,
static const char *const operation_kinds[] = {OPERATION_KINDS(X) NULL};
static const char *const operation_outcomes[] = {OPERATION_OUTCOMES(X) NULL};
#undef X

bool step_is_operation_kind(const char *text)
{
    return str_is_listed(text, operation_kinds);
}

bool step_is_operation_outcome(const char *text)
{
    return str_is_listed(text, operation_outcomes);
}

/* --- stamps --------------------------------------------------------------------------------------------- */

void step_stamp_annotation(cJSON *body, const char *key)
{
    cJSON *metadata = json_ensure_object(body, "metadata");
    json_set_str(json_ensure_object(metadata, "annotations"), STEP_ANNOTATION, key);
}

/* text with its member "step" set to key, or NULL if text is not a JSON object. The caller frees it. */
static char *with_step_member(const char *text, const char *key)
{
    CLEANUP_JSON cJSON *tree = NULL;
    if (json_parse(text, strlen(text), &tree, NULL) < 0 || !cJSON_IsObject(tree))
        return NULL;
    json_set_str(tree, "step", key);
    return json_print(tree);
}

void step_stamp_in_place(cJSON *body, const char *key)
{
    step_stamp_annotation(body, key);
    cJSON *annotations = json_get(body, "metadata", "annotations");
    const char *state = json_str(annotations, STEP_STATE_ANNOTATION);
    if (!state)
        return;
    CLEANUP_FREE char *stamped = with_step_member(state, key);
    /* The planner wrote this annotation, so anything but a JSON object is a bug, not bad input. */
    ENSURE(stamped != NULL);
    json_set_str(annotations, STEP_STATE_ANNOTATION, stamped);
}

void step_stamp_gate(cJSON *body, const char *key)
{
    JSON_EACH_MUTABLE (condition, json_get(body, "status", "conditions")) {
        if (!str_equal(json_str(condition, "type"), STEP_GATE_CONDITION))
            continue;
        const char *message = json_str(condition, "message");
        CLEANUP_FREE char *stamped = message ? with_step_member(message, key) : NULL;
        if (!stamped)
            stamped =
                message && *message ? xasprintf("%s (step %s)", message, key) : xasprintf("step %s", key);
        json_set_str(condition, "message", stamped);
        return;
    }
    UNREACHABLE(); /* a gate step without the gate's condition */
}

void step_stamp_none(cJSON *, const char *)
{
}

/* --- requests ------------------------------------------------------------------------------------------- */

struct step_request *step_request_make(enum step_kind kind, enum kube_resource resource,
                                       const char *namespace, const char *name)
{
    PRE(kind < STEP_KIND_COUNT);
    struct step_request *request = xcalloc(1, sizeof(*request));
    request->kind = kind;
    request->resource = resource;
    request->namespace = xstrdup_or_null(namespace);
    request->name = xstrdup(name ?: "");
    return request;
}

void step_request_free(struct step_request *request)
{
    if (!request)
        return;
    char *const texts[] = {
        request->namespace,
        request->name,
        request->subresource,
        request->uid,
        request->version,
        request->fingerprint,
        request->reason,
        request->operation_kind,
        request->come_from,
        request->go_to,
        request->operation_namespace,
        request->operation_name,
        request->field_manager,
        request->applied_before,
    };
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        free(texts[i]);
    json_delete(request->body);
    json_delete(request->facts);
    json_delete(request->operation_detail);
    free(request);
}
