/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/claim_protection.h"

#include "base/json_make.h"
#include "kube/object.h"

/* The options, each of which is put in front of those that its annotation already has. Pods and revisions get
 * no Delete=false, because deleting the Argo CD application must still delete them. */
static const struct {
    const char *annotation, *option;
    bool is_for_orphans; /* a deleted application must take its pods along */
} protections[] = {
    {"argocd.argoproj.io/sync-options", "Delete=false", false},
    {"argocd.argoproj.io/sync-options", "Prune=false", true},
    {"argocd.argoproj.io/compare-options", "IgnoreExtraneous", true},
};

/* Options are separated by commas, and may have white space around them. Of "Prune=true,Prune=false", Argo CD
 * may read only the first. */
static bool has_option(const char *options, const char *option)
{
    static const char blank[] = " \t\r\n";
    size_t key_length = strcspn(option, "=") + (strchr(option, '=') != NULL);
    for (const char *at = options; at; at = strchr(at, ',')) {
        at += *at == ',';
        at += strspn(at, blank);
        if (strncmp(at, option, key_length) != 0)
            continue;
        if (!str_starts_with(at, option))
            return false;
        at += strlen(option);
        at += strspn(at, blank);
        return *at == ',' || *at == '\0';
    }
    return false;
}

static cJSON *find_missing(const cJSON *object, bool is_orphan)
{
    cJSON *missing = NULL;
    EACH (protection, protections, ARRAY_SIZE(protections)) {
        const char *key = protection->annotation, *options = json_str(missing, key);
        options = options ?: kube_object_annotation(object, key) ?: "";
        if ((is_orphan && !protection->is_for_orphans) || has_option(options, protection->option))
            continue;
        CLEANUP_FREE char *merged = xasprintf("%s%s%s", protection->option, *options ? "," : "", options);
        missing = missing ?: json_new_object();
        json_set_str(missing, key, merged);
    }
    return missing;
}

cJSON *claim_protection_missing(const cJSON *claim)
{
    return find_missing(claim, false);
}

cJSON *claim_protection_patch(cJSON *annotations)
{
    return json_make("{metadata: {annotations: %p}}", annotations);
}

void claim_protection_add(cJSON *claim)
{
    CLEANUP_JSON cJSON *missing = claim_protection_missing(claim);
    JSON_EACH (annotation, missing)
        json_set_item(json_ensure_object(json_get(claim, "metadata"), "annotations"), annotation->string,
                      json_copy(annotation));
}

cJSON *orphan_protection_patch(const cJSON *object, const cJSON *owner)
{
    if (kube_object_is_deleting(object) || !kube_object_is_controlled_by(object, kube_object_uid(owner)))
        return NULL;
    cJSON *missing = find_missing(object, true);
    return missing ? claim_protection_patch(missing) : NULL;
}
