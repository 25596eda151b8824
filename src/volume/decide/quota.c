/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/decide/quota.h"

#include "kube/object.h"

enum { TEXT_MAX = 1 << 16 };

static const char storage[] = "requests.storage";
static const char of_class[] = ".storageclass.storage.k8s.io/requests.storage";

/* As the API server decides it: one of the PVC's classes must match. No other scope selects a PVC. */
static bool matches_scope(const struct volume_item *claim, const char *scope, const char *operation,
                          const cJSON *values)
{
    if (!str_equal(scope, "VolumeAttributesClass"))
        return false;
    bool is_in = str_equal(operation, "In"), is_not_in = str_equal(operation, "NotIn");
    if (!claim->attributes)
        return is_not_in || str_equal(operation, "DoesNotExist");
    CLEANUP_FREE char *names = xstrdup(claim->attributes);
    for (char *rest = names; rest && (is_in || is_not_in);)
        if (json_has_str(values, strsep(&rest, " ")) == is_in)
            return true;
    return str_equal(operation, "Exists");
}

static bool is_in_scope(const cJSON *quota, const struct volume_item *claim)
{
    JSON_EACH (scope, json_get(quota, "spec", "scopes"))
        if (!matches_scope(claim, scope->valuestring, "Exists", NULL))
            return false;
    JSON_EACH (scope, json_get(quota, "spec", "scopeSelector", "matchExpressions"))
        if (!matches_scope(claim, json_str(scope, "scopeName"), json_str(scope, "operator"),
                           json_get(scope, "values")))
            return false;
    return true;
}

/* The total added storage of the quota's PVCs of one StorageClass, or of all if class is NULL. */
static struct quantity growth_of_class(const cJSON *quota, const struct volume_items *claims,
                                       const char *class, size_t class_length)
{
    struct quantity sum = {.format = QUANTITY_BINARY};
    EACH (claim, claims->items, claims->count) {
        bool counts = !class || (claim->class && strlen(claim->class) == class_length &&
                                 memcmp(claim->class, class, class_length) == 0);
        if (counts && is_in_scope(quota, claim) && quantity_compare(&claim->to_size, &claim->from_size) > 0)
            sum.nano += claim->to_size.nano - claim->from_size.nano;
    }
    return sum;
}

/* To two decimals. What is left is rounded down and what is needed up, so the two never read the same. */
static double gibibytes(const struct quantity *size, bool rounds_up)
{
    const unsigned __int128 step = (unsigned __int128)10000000 << 30; /* 0.01Gi in nano-units */
    unsigned __int128 hundredths = size->nano / step + (rounds_up && size->nano % step != 0);
    return (double)hundredths / 100;
}

static void look_at(const cJSON *quota, const char *name, const struct quantity *needed, struct buf *text)
{
    struct quantity hard, used;
    const cJSON *status = json_get(quota, "status");
    if (needed->nano == 0 || !quantity_of(json_get(status, "hard", name), &hard) ||
        !quantity_of(json_get(status, "used", name), &used) || hard.negative || used.negative)
        return;
    struct quantity left = hard;
    left.nano = hard.nano > used.nano ? hard.nano - used.nano : 0;
    if (quantity_compare(needed, &left) <= 0)
        return;
    buf_addf(text, "%sResourceQuota %s has %.15gGi of %s left, but the PVCs need %.15gGi more",
             text->length > 0 ? "; " : "", kube_object_name(quota), gibibytes(&left, false), name,
             gibibytes(needed, true));
}

char *quota_shortage(const cJSON *quotas, const struct volume_items *claims)
{
    CLEANUP_BUF struct buf text = BUF_INIT(TEXT_MAX);
    JSON_EACH (quota, quotas) {
        if (!kube_object_name(quota))
            continue;
        JSON_EACH (limit, json_get(quota, "status", "hard")) {
            const char *name = limit->string;
            bool is_of_class = str_ends_with(name, of_class);
            if (!is_of_class && strcmp(name, storage) != 0)
                continue;
            size_t length = is_of_class ? strlen(name) - strlen(of_class) : 0;
            struct quantity needed = growth_of_class(quota, claims, is_of_class ? name : NULL, length);
            look_at(quota, name, &needed, &text);
        }
    }
    return text.length > 0 ? buf_take(&text) : NULL;
}
