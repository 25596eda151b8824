/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks, before the first write, the permissions that later stages need. A resize would be stuck half done
 * if it deleted the StatefulSet and then could not release a pod or delete the backup.
 *
 * Each check is a dry run of the write itself, not an access review, so it covers resourceNames, quotas and
 * admission. The object to patch or delete may not exist yet, but only an authorized user gets a 404. */
#include "volume/converge/internal.h"

#include "control/preconditions.h"
#include "kube/response.h"
#include "volume/replicas.h"

#include <inttypes.h>

static const struct {
    const char *method;
    enum kube_resource resource;
    const char *permission;
} permissions[] = {
    {"POST", KUBE_REVISION, "create controllerrevisions.apps"},
    {"PATCH", KUBE_REVISION, "patch controllerrevisions.apps"},
    {"DELETE", KUBE_REVISION, "delete controllerrevisions.apps"},
    {"PATCH", KUBE_POD, "patch pods"},
    /* Needed only without a manifest, since the dry-run apply is also a patch of the StatefulSet. */
    {"PATCH", KUBE_STATEFULSET, "patch statefulsets.apps"},
};

bool has_permissions_to_check(const struct converge *converge)
{
    size_t count = ARRAY_SIZE(permissions) - (converge->has_manifest ? 1 : 0);
    return converge->decision.recreate && converge->checks.permission < count;
}

const char *permission_name(const struct converge *converge)
{
    return permissions[converge->checks.permission].permission;
}

static cJSON *body_of(const struct converge *converge)
{
    const char *method = permissions[converge->checks.permission].method;
    if (str_equal(method, "POST"))
        return backup_object(converge->checks.manifest);
    if (str_equal(method, "DELETE"))
        return preconditions_orphan_delete(converge->checks.uid, converge->checks.version, true);
    return json_new_object();
}

/* A Role may list resourceNames, so use real names. The first pod is one that may have to be released. */
static char *name_of(const struct converge *converge, enum kube_resource resource)
{
    if (resource == KUBE_STATEFULSET)
        return xstrdup(converge->name);
    if (resource == KUBE_REVISION)
        return backup_name(converge->checks.manifest);
    return xasprintf("%s-%" PRId64, converge->name, replicas_first_ordinal(converge->checks.manifest));
}

struct unjournaled_request check_rbac_request(struct converge *converge)
{
    const char *method = permissions[converge->checks.permission].method;
    enum kube_resource resource = permissions[converge->checks.permission].resource;
    bool is_patch = str_equal(method, "PATCH");
    CLEANUP_FREE char *name = name_of(converge, resource);
    struct unjournaled_request request =
        converge_dry_run(converge, method, str_equal(method, "POST") ? NULL : name,
                         is_patch ? KUBE_MERGE : KUBE_JSON, body_of(converge));
    request.resource = resource;
    if (str_equal(method, "DELETE"))
        request.kind = UNJOURNALED_DRY_DELETE;
    return request;
}

/* Authorization runs before admission, so a webhook's denial shows that RBAC allows the request. */
static bool is_by_webhook(const struct kube_answer *answer)
{
    return answer->http == 403 && str_starts_with(answer->message, "admission webhook ");
}

/* Authorization runs before all other checks. If the pod exists, a webhook may reject the patch or not
 * support dry runs, but the permission is then granted. */
static bool is_about_the_pod(const struct kube_answer *answer)
{
    return answer->http == 400 || answer->http == 422 || is_by_webhook(answer) ||
           kube_is_admission_denial(answer->message);
}

static enum check_verdict judge_permission(const struct converge *converge, const struct kube_answer *answer)
{
    bool is_pod = permissions[converge->checks.permission].resource == KUBE_POD;
    /* If a webhook for pods is down, the PVCs are still expanded, because a disk may be full. pod_dry_run.c
     * meets that webhook again before the StatefulSet is deleted. */
    if (is_pod && kube_is_webhook_failure(answer))
        return CHECK_PASSED;
    bool is_allowed = answer->outcome == KUBE_REFUSED &&
                      (answer->http == 404 || answer->http == 409 || (is_pod && is_about_the_pod(answer)));
    return is_allowed ? CHECK_PASSED : check_apply(answer);
}

void check_rbac_response(struct converge *converge, const struct kube_answer *answer, int64_t)
{
    if (!check_passes(converge, judge_permission(converge, answer), answer))
        return;
    converge->checks.permission++;
    continue_first_checks(converge);
}
