/* SPDX-License-Identifier: Apache-2.0 */
#include "control/apply_step.h"

#include "base/sha256.h"
#include "kube/fields.h"
#include "kube/object.h"

const cJSON *apply_step_entry(const cJSON *object, const char *field_manager)
{
    return kube_fields_entry(json_get(object, "metadata", "managedFields"), field_manager, "Apply");
}

const char *apply_step_time(const cJSON *object, const char *field_manager)
{
    return json_str(apply_step_entry(object, field_manager), "time") ?: "";
}

/* A digest of a Secret would let a reader of the journal test guesses of its values. */
static char *fingerprint_of(struct env *env, const struct apply_step *apply)
{
    uint8_t digest[SHA256_SIZE];
    size_t length = SHA256_SIZE / 2;
    if (step_is_secret(apply->resource)) {
        length = 8;
        env_random(env, digest, length);
    } else {
        CLEANUP_FREE char *text = json_print_sorted(apply->object);
        sha256_once(text, strlen(text), digest);
    }
    CLEANUP_FREE char *hex = hex_encode(digest, length);
    return xasprintf("apply=%s", hex);
}

struct step_request *apply_step_make(struct env *env, const struct apply_step *apply)
{
    const char *uid = kube_object_uid(apply->live);
    struct step_request *request =
        step_request_make(uid ? STEP_APPLY : STEP_APPLY_NEW, apply->resource,
                          kube_object_namespace(apply->object), kube_object_name(apply->object));
    request->uid = xstrdup_or_null(uid);
    request->version = xstrdup_or_null(kube_object_version(apply->live));
    request->body = json_copy(apply->object);
    request->field_manager = xstrdup(apply->field_manager);
    request->applied_before = xstrdup(apply_step_time(apply->live, apply->field_manager));
    request->is_forced = apply->is_forced;
    request->fingerprint = fingerprint_of(env, apply);
    request->reason = xstrdup_or_null(apply->reason);
    request->operation_kind = xstrdup(apply->operation_kind);
    request->operation_resource = apply->operation_object.resource;
    request->operation_namespace = xstrdup_or_null(apply->operation_object.namespace);
    request->operation_name = xstrdup(apply->operation_object.name);
    return request;
}
