/* SPDX-License-Identifier: Apache-2.0 */
#include "control/preconditions.h"

bool preconditions_version_is_real(const char *version)
{
    return version && *version && strcmp(version, "0") != 0;
}

static bool is_method(enum step_kind kind, const char *method)
{
    return strcmp(step_kind_info(kind)->method, method) == 0;
}

static cJSON *delete_options(cJSON *body, const char *uid, const char *version)
{
    json_set_str(body, "apiVersion", "v1");
    json_set_str(body, "kind", "DeleteOptions");
    cJSON *preconditions = json_ensure_object(body, "preconditions");
    json_set_str(preconditions, "uid", uid);
    json_set_str(preconditions, "resourceVersion", version);
    return body;
}

cJSON *preconditions_orphan_delete(const char *uid, const char *version, bool dry_run)
{
    cJSON *body = delete_options(json_new_object(), uid, version);
    json_set_str(body, "propagationPolicy", "Orphan");
    if (dry_run)
        json_append_str(json_add_array(body, "dryRun"), "All");
    return body;
}

cJSON *preconditions_eviction(const char *pod, const char *uid, const char *version)
{
    cJSON *body = json_new_object();
    json_add_str(body, "apiVersion", "policy/v1");
    json_add_str(body, "kind", "Eviction");
    json_add_str(json_add_object(body, "metadata"), "name", pod);
    cJSON *preconditions = json_add_object(json_add_object(body, "deleteOptions"), "preconditions");
    if (uid)
        json_add_str(preconditions, "uid", uid);
    if (version)
        json_add_str(preconditions, "resourceVersion", version);
    return body;
}

static cJSON *delete_body(const struct step_request *request)
{
    if (request->kind == STEP_ORPHAN_DELETE) {
        PRE(request->body == NULL);
        return preconditions_orphan_delete(request->uid, request->version, false);
    }
    return delete_options(request->body ? json_copy(request->body) : json_new_object(), request->uid,
                          request->version);
}

static cJSON *patch_body(const struct step_request *request)
{
    cJSON *body = json_copy(request->body);
    cJSON *metadata = json_ensure_object(body, "metadata");
    json_set_str(metadata, "uid", request->uid);
    json_set_str(metadata, "resourceVersion", request->version);
    return body;
}

char *preconditions_make_bytes(const struct step_request *request, const char *key)
{
    CLEANUP_JSON cJSON *body = NULL;
    if (request->kind == STEP_EVICT)
        body = preconditions_eviction(request->name, request->uid, request->version);
    else if (is_method(request->kind, "DELETE"))
        body = delete_body(request);
    else if (!step_creates(request->kind))
        body = patch_body(request);
    else
        body = json_copy(request->body);
    step_kind_info(request->kind)->stamp(body, key);
    return json_print(body);
}

static int check_pair(const cJSON *holder, const char *what, struct error **err)
{
    const char *uid = json_str(holder, "uid");
    if (!uid || !*uid)
        return error_set(err, ERROR_INVALID, "refusing to send %s without a uid", what);
    if (!preconditions_version_is_real(json_str(holder, "resourceVersion")))
        return error_set(err, ERROR_INVALID, "refusing to send %s without a resourceVersion", what);
    return 0;
}

/* Unknown members are refused. The API server ignores a misspelt one, and the garbage collector would then
 * delete the dependents. */
int preconditions_check_orphan_delete(const cJSON *body, bool dry_run, struct error **err)
{
    JSON_EACH (member, body)
        if (!IS_ONE_OF(member->string, "apiVersion", "kind", "preconditions", "propagationPolicy", "dryRun"))
            return error_set(err, ERROR_INVALID, "refusing to send an orphan delete with %s", member->string);
    const cJSON *dry = json_get(body, "dryRun");
    bool is_dry = cJSON_GetArraySize(dry) == 1 && cJSON_IsString(dry->child) &&
                  strcmp(dry->child->valuestring, "All") == 0;
    if (dry_run ? !is_dry : dry != NULL)
        return error_set(err, ERROR_INVALID, "refusing to send an orphan delete with the wrong dryRun value");
    if (!str_equal(json_str(body, "propagationPolicy"), "Orphan"))
        return error_set(err, ERROR_INVALID,
                         "refusing to send an orphan delete without propagationPolicy Orphan");
    if (!str_equal(json_str(body, "kind"), "DeleteOptions"))
        return error_set(err, ERROR_INVALID, "refusing to send a delete without DeleteOptions");
    return check_pair(json_get(body, "preconditions"), "a delete", err);
}

static int check_create(const cJSON *body, const char *name, struct error **err)
{
    const cJSON *metadata = json_get(body, "metadata");
    /* With a fixed name, a create that is sent twice cannot make two objects. The body may also have a
     * generateName, as pods do, because the API server ignores that if there is a name. */
    if (!str_equal(json_str(metadata, "name"), name))
        return error_set(err, ERROR_INVALID, "refusing to send a create without a fixed name");
    if (json_get(metadata, "resourceVersion") || json_get(metadata, "uid"))
        return error_set(err, ERROR_INVALID, "refusing to send a create with uid or resourceVersion");
    return 0;
}

int preconditions_check(enum step_kind kind, const char *name, const char *bytes, size_t length,
                        struct error **err)
{
    CLEANUP_JSON cJSON *body = NULL;
    int result = json_parse(bytes, length, &body, err);
    if (result < 0)
        return result;
    if (step_creates(kind))
        return check_create(body, name, err);
    if (is_method(kind, "PATCH"))
        return check_pair(json_get(body, "metadata"), "a patch", err);
    if (kind == STEP_EVICT)
        return check_pair(json_get(body, "deleteOptions", "preconditions"), "an eviction", err);
    if (kind == STEP_ORPHAN_DELETE)
        return preconditions_check_orphan_delete(body, false, err);
    ENSURE(is_method(kind, "DELETE"));
    if (!str_equal(json_str(body, "kind"), "DeleteOptions"))
        return error_set(err, ERROR_INVALID, "refusing to send a delete without DeleteOptions");
    return check_pair(json_get(body, "preconditions"), "a delete", err);
}
