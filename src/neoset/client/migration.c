/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/client/migration.h"

#include "base/buf.h"
#include "kube/manifest.h"
#include "kube/object.h"
#include "neoset/model/bodies/revision.h"
#include "neoset/model/cache/object.h"
#include "neoset/model/rules/defaults.h"
#include "volume/backup.h"

#include <inttypes.h>

#define RETENTION "persistentVolumeClaimRetentionPolicy"
enum { TEXT_MAX = 1 << 20, NAME_BYTES_MAX = 52, COLLISIONS_MAX = 20, REFUSALS_MAX = 200 };

/* --- lists ---------------------------------------------------------------------------------------------- */

static void add(struct migration_list *list, const char *format, ...) __attribute__((format(printf, 2, 3)));
static void add(struct migration_list *list, const char *format, ...)
{
    if (list->count >= REFUSALS_MAX)
        return;
    va_list args;
    va_start(args, format);
    APPEND(list->items, list->count, xvasprintf(format, args));
    va_end(args);
}

void migration_list_done(struct migration_list *list)
{
    for (size_t i = 0; i < list->count; i++)
        free(list->items[i]);
    free(list->items);
    *list = (struct migration_list){0};
}

char *migration_list_text(const struct migration_list *list)
{
    struct buf text = BUF_INIT(TEXT_MAX);
    for (size_t i = 0; i < list->count; i++)
        buf_addf(&text, "%s%s", i > 0 ? "; " : "", list->items[i]);
    return buf_take(&text);
}

/* --- what cannot be carried over ------------------------------------------------------------------------ */

static bool is_absent(const cJSON *node)
{
    return !node || cJSON_IsNull(node) || ((cJSON_IsObject(node) || cJSON_IsArray(node)) && !node->child);
}

/* Refuses each non-empty member of object that is not in the NULL-terminated list `known`. */
static void refuse_unknown(const cJSON *object, const char *path, const char *const *known,
                           struct migration_list *ret)
{
    const cJSON *member = NULL;
    cJSON_ArrayForEach (member, object) {
        size_t i = 0;
        while (known[i] && strcmp(known[i], member->string) != 0)
            i++;
        if (!known[i] && !is_absent(member))
            add(ret, "%s.%s: a NeoSet has no such field", path, member->string);
    }
}

static void refuse_metadata(const cJSON *statefulset, struct migration_list *ret)
{
    const cJSON *metadata = json_get(statefulset, "metadata");
    const char *name = kube_object_name(statefulset);
    if (strchr(name, '.'))
        add(ret, "metadata.name: %s has a dot, which is not allowed in a NeoSet name", name);
    if (strlen(name) > NAME_BYTES_MAX)
        add(ret, "metadata.name: %s is longer than the %d characters allowed in a NeoSet name", name,
            NAME_BYTES_MAX);
    const cJSON *owner = NULL;
    cJSON_ArrayForEach (owner, json_get(metadata, "ownerReferences"))
        add(ret, "metadata.ownerReferences: the StatefulSet is owned by %s %s, which would recreate it",
            json_str(owner, "kind") ? json_str(owner, "kind") : "?",
            json_str(owner, "name") ? json_str(owner, "name") : "?");
    const cJSON *finalizer = NULL;
    cJSON_ArrayForEach (finalizer, json_get(metadata, "finalizers"))
        if (cJSON_IsString(finalizer))
            add(ret, "metadata.finalizers: %s would block deletion of the StatefulSet",
                finalizer->valuestring);
}

static void refuse_strategy(const cJSON *strategy, struct migration_list *ret)
{
    static const char *const members[] = {"type", "rollingUpdate", NULL};
    static const char *const rolling[] = {"partition", "maxUnavailable", NULL};
    const char *type = json_str(strategy, "type");
    if (type && !str_equal(type, "RollingUpdate") && !str_equal(type, "OnDelete"))
        add(ret, "spec.updateStrategy.type: %s is not supported", type);
    refuse_unknown(strategy, "spec.updateStrategy", members, ret);
    refuse_unknown(json_get(strategy, "rollingUpdate"), "spec.updateStrategy.rollingUpdate", rolling, ret);
}

static void refuse_claim(const cJSON *claim, int index, struct migration_list *ret)
{
    static const char *const members[] = {"apiVersion", "kind", "metadata", "spec", "status", NULL};
    static const char *const spec[] = {"accessModes", "selector",      "resources",
                                       "volumeName",  "volumeMode",    "storageClassName",
                                       "dataSource",  "dataSourceRef", "volumeAttributesClassName",
                                       NULL};
    static const char *const resources[] = {"requests", "limits", NULL};
    static const char *const amounts[] = {"storage", NULL};
    const char *name = json_path_str(claim, "metadata", "name", NULL);
    CLEANUP_FREE char *path = name ? xasprintf("spec.volumeClaimTemplates[%s]", name)
                                   : xasprintf("spec.volumeClaimTemplates[%d]", index);
    const cJSON *node = json_get(claim, "spec");
    refuse_unknown(claim, path, members, ret);
    CLEANUP_FREE char *in_spec = xasprintf("%s.spec", path);
    refuse_unknown(node, in_spec, spec, ret);
    CLEANUP_FREE char *in_resources = xasprintf("%s.spec.resources", path);
    refuse_unknown(json_get(node, "resources"), in_resources, resources, ret);
    for (size_t i = 0; resources[i]; i++) {
        CLEANUP_FREE char *in_amounts = xasprintf("%s.%s", in_resources, resources[i]);
        refuse_unknown(json_path(node, "resources", resources[i], NULL), in_amounts, amounts, ret);
    }
}

static void refuse_template(const cJSON *template, struct migration_list *ret)
{
    static const char *const members[] = {"metadata", "spec", NULL};
    static const char *const lost[] = {"finalizers", "ownerReferences"};
    refuse_unknown(template, "spec.template", members, ret);
    for (size_t i = 0; i < ARRAY_SIZE(lost); i++)
        if (!is_absent(json_path(template, "metadata", lost[i], NULL)))
            add(ret, "spec.template.metadata.%s: a NeoSet does not copy this field to its pods", lost[i]);
}

void migration_refuse(const cJSON *statefulset, struct migration_list *ret)
{
    static const char *const members[] = {"replicas",        "selector",
                                          "template",        "volumeClaimTemplates",
                                          "serviceName",     "podManagementPolicy",
                                          "updateStrategy",  "revisionHistoryLimit",
                                          "minReadySeconds", RETENTION,
                                          "ordinals",        NULL};
    static const char *const retention[] = {"whenDeleted", "whenScaled", NULL};
    static const char *const ordinals[] = {"start", NULL};
    const cJSON *spec = json_get(statefulset, "spec");
    *ret = (struct migration_list){0};
    refuse_metadata(statefulset, ret);
    refuse_unknown(spec, "spec", members, ret);
    if (json_int64_or(spec, "replicas", 1) > NEOSET_REPLICAS_MAX)
        add(ret, "spec.replicas: a NeoSet has at most %d replicas", NEOSET_REPLICAS_MAX);
    refuse_template(json_get(spec, "template"), ret);
    int index = 0;
    const cJSON *claim = NULL;
    cJSON_ArrayForEach (claim, json_get(spec, "volumeClaimTemplates"))
        refuse_claim(claim, index++, ret);
    refuse_strategy(json_get(spec, "updateStrategy"), ret);
    refuse_unknown(json_get(spec, RETENTION), "spec." RETENTION, retention, ret);
    refuse_unknown(json_get(spec, "ordinals"), "spec.ordinals", ordinals, ret);
}

/* --- metadata of deployment tools ----------------------------------------------------------------------- */

static const char *const metadata_maps[] = {"labels", "annotations"};

bool migration_is_tracked_by_argo(const cJSON *statefulset)
{
    const cJSON *entry = NULL;
    cJSON_ArrayForEach (entry, json_path(statefulset, "metadata", "managedFields", NULL)) {
        const char *manager = json_str(entry, "manager");
        if (manager && str_starts_with(manager, "argocd"))
            return true;
    }
    return kube_object_label(statefulset, "argocd.argoproj.io/instance") ||
           kube_object_annotation(statefulset, "argocd.argoproj.io/tracking-id");
}

static bool is_helm_release(const cJSON *statefulset)
{
    return kube_object_annotation(statefulset, "meta.helm.sh/release-name") &&
           !migration_is_tracked_by_argo(statefulset);
}

/* Argo CD prunes an object that has such a key and is not in its repository. */
static bool is_tracking(const cJSON *statefulset, const char *key)
{
    return str_equal(key, "argocd.argoproj.io/instance") ||
           str_equal(key, "argocd.argoproj.io/tracking-id") ||
           (str_equal(key, "app.kubernetes.io/instance") && !is_helm_release(statefulset));
}

/* The labels or annotations of set that move between statefulset and its NeoSet. */
static cJSON *carried_metadata(const cJSON *set, const char *map, const cJSON *statefulset)
{
    cJSON *carried = json_new_object();
    const cJSON *member = NULL;
    cJSON_ArrayForEach (member, json_path(set, "metadata", map, NULL))
        if (!is_tracking(statefulset, member->string) && !str_starts_with(member->string, "apps.neo.io/") &&
            !str_equal(member->string, MIGRATION_LAST_APPLIED))
            json_add_item(carried, member->string, json_copy(member));
    return carried;
}

/* Client-side apply removes only the fields that this annotation lists. */
static void carry_last_applied(const cJSON *statefulset, cJSON *neoset)
{
    const char *text = kube_object_annotation(statefulset, MIGRATION_LAST_APPLIED);
    CLEANUP_JSON cJSON *applied = NULL;
    if (!text || json_parse(text, strlen(text), &applied, NULL) < 0 || !json_get(applied, "kind"))
        return;
    json_set_str(applied, "apiVersion", json_str(neoset, "apiVersion"));
    json_set_str(applied, "kind", json_str(neoset, "kind"));
    CLEANUP_FREE char *converted = json_print(applied);
    json_set_str(json_path(neoset, "metadata", "annotations", NULL), MIGRATION_LAST_APPLIED, converted);
}

/* The partition and maxUnavailable of node, where they differ from the defaults. The caller owns the result.
 */
static cJSON *rollout_limits(const cJSON *node)
{
    cJSON *limits = json_new_object();
    if (json_int64_or(node, "partition", 0) != 0)
        json_add_item(limits, "partition", json_copy(json_get(node, "partition")));
    if (json_get(node, "maxUnavailable") && json_int64_or(node, "maxUnavailable", 0) != 1)
        json_add_item(limits, "maxUnavailable", json_copy(json_get(node, "maxUnavailable")));
    return limits;
}

void migration_notes(const cJSON *statefulset, struct migration_list *ret)
{
    *ret = (struct migration_list){0};
    const char *manager = kube_object_label(statefulset, "app.kubernetes.io/managed-by");
    const char *name = kube_object_name(statefulset);
    if (manager)
        add(ret, "%s manages the StatefulSet: replace it with the NeoSet there before you deploy again",
            manager);
    else
        add(ret,
            "replace the StatefulSet with the NeoSet in your chart or repository before you deploy again");
    add(ret, "point any autoscaler of StatefulSet %s at NeoSet %s", name, name);
    CLEANUP_JSON cJSON *limits =
        rollout_limits(json_path(statefulset, "spec", "updateStrategy", "rollingUpdate", NULL));
    const cJSON *limit = NULL;
    cJSON_ArrayForEach (limit, limits)
        add(ret,
            "spec.updateStrategy.%s keeps today's value: it applies whenever your manifest omits "
            "rollingUpdate.%s",
            limit->string, limit->string);
    if (is_helm_release(statefulset)) {
        add(ret, "with Helm 3, change only apiVersion and kind in that upgrade: it skips other changes");
        add(ret, "the NeoSet gets " MIGRATION_HELM_POLICY "=keep, so no Helm upgrade or rollback deletes it");
    }
    for (size_t i = 0; i < ARRAY_SIZE(metadata_maps); i++) {
        const cJSON *member = NULL;
        cJSON_ArrayForEach (member, json_path(statefulset, "metadata", metadata_maps[i], NULL))
            if (is_tracking(statefulset, member->string))
                add(ret, "the %s %s is not copied: a GitOps tool that tracks it might prune the NeoSet",
                    i == 0 ? "label" : "annotation", member->string);
    }
}

/* --- the NeoSet ----------------------------------------------------------------------------------------- */

static void copy_member(const cJSON *from, cJSON *to, const char *key)
{
    const cJSON *node = json_get(from, key);
    if (node && !cJSON_IsNull(node))
        json_set_item(to, key, json_copy(node));
}

static cJSON *claims_of(const cJSON *spec)
{
    cJSON *claims = json_new_array();
    const cJSON *claim = NULL;
    cJSON_ArrayForEach (claim, json_get(spec, "volumeClaimTemplates")) {
        cJSON *copy = json_copy(claim);
        json_remove(copy, "status");
        json_remove(json_get(copy, "metadata"), "creationTimestamp");
        json_append_item(claims, copy);
    }
    return claims;
}

static cJSON *strategy_of(const cJSON *spec)
{
    /* The flat fields, so that a later change in either spelling takes effect. */
    cJSON *strategy = rollout_limits(json_path(spec, "updateStrategy", "rollingUpdate", NULL));
    const char *type = json_path_str(spec, "updateStrategy", "type", NULL);
    json_add_str(strategy, "type", type ? type : "RollingUpdate");
    /* A StatefulSet waits for every readiness gate. */
    json_add_str(json_add_object(strategy, "inPlaceUpdateStrategy"), "readiness", "Ready");
    /* No pod is updated until all are adopted and known to be on the NeoSet's revision. */
    json_add_bool(strategy, "pause", true);
    return strategy;
}

static cJSON *template_of(const cJSON *spec)
{
    cJSON *template = json_copy(json_get(spec, "template"));
    json_remove(json_get(template, "metadata"), "creationTimestamp");
    return template;
}

static cJSON *spec_of(const cJSON *statefulset)
{
    static const char *const same[] = {"replicas",        "selector", "serviceName", "podManagementPolicy",
                                       "minReadySeconds", "ordinals", RETENTION,     "revisionHistoryLimit"};
    const cJSON *from = json_get(statefulset, "spec");
    cJSON *spec = json_new_object();
    for (size_t i = 0; i < ARRAY_SIZE(same); i++)
        copy_member(from, spec, same[i]);
    json_add_item(spec, "template", template_of(from));
    json_add_item(spec, "volumeClaimTemplates", claims_of(from));
    json_add_item(spec, "updateStrategy", strategy_of(from));
    return spec;
}

cJSON *migration_neoset(const cJSON *statefulset)
{
    cJSON *neoset =
        kube_manifest(KUBE_NEOSET, kube_object_namespace(statefulset), kube_object_name(statefulset));
    cJSON *metadata = json_get(neoset, "metadata");
    for (size_t i = 0; i < ARRAY_SIZE(metadata_maps); i++) {
        CLEANUP_JSON cJSON *map = carried_metadata(statefulset, metadata_maps[i], statefulset);
        if (map->child)
            json_add_item(metadata, metadata_maps[i], STEAL(map));
    }
    json_add_str(json_ensure_object(metadata, "annotations"), NEOSET_ADOPTS_ANNOTATION,
                 kube_object_uid(statefulset));
    /* Helm reads this from the live object, and Helm 3 writes nothing to one that is new to the release. */
    if (is_helm_release(statefulset))
        json_set_str(json_get(metadata, "annotations"), MIGRATION_HELM_POLICY, "keep");
    carry_last_applied(statefulset, neoset);
    json_add_item(neoset, "spec", spec_of(statefulset));
    return neoset;
}

char *migration_adopts(const cJSON *neoset, bool *ret_is_gone)
{
    const char *text = kube_object_annotation(neoset, NEOSET_ADOPTS_ANNOTATION);
    *ret_is_gone = text && str_ends_with(text, NEOSET_ADOPTS_GONE);
    size_t length = text ? strlen(text) - (*ret_is_gone ? strlen(NEOSET_ADOPTS_GONE) : 0) : 0;
    return text ? xstrndup(text, length) : NULL;
}

char *migration_adopts_gone(const char *uid)
{
    return xasprintf("%s%s", uid, NEOSET_ADOPTS_GONE);
}

static void add_pruned(const cJSON *sent, const cJSON *kept, const char *path, struct migration_list *ret)
{
    if (cJSON_IsObject(sent)) {
        const cJSON *member = NULL;
        cJSON_ArrayForEach (member, sent) {
            CLEANUP_FREE char *below = xasprintf("%s.%s", path, member->string);
            if (!is_absent(member))
                add_pruned(member, json_get(kept, member->string), below, ret);
        }
    } else if (cJSON_IsArray(sent) && cJSON_GetArraySize(sent) == cJSON_GetArraySize(kept)) {
        const cJSON *there = kept->child;
        int index = 0;
        for (const cJSON *item = sent->child; item; item = item->next, there = there->next, index++) {
            CLEANUP_FREE char *below = xasprintf("%s[%d]", path, index);
            add_pruned(item, there, below, ret);
        }
    } else if (!kept || !json_equal(sent, kept)) {
        add(ret, "%s: the API server drops this field; apply deploy/crd.yaml of this version", path);
    }
}

void migration_not_kept(const cJSON *sent, const cJSON *answered, struct migration_list *ret)
{
    *ret = (struct migration_list){0};
    add_pruned(json_get(sent, "spec"), json_get(answered, "spec"), "spec", ret);
}

/* Sets the rollout limits that the StatefulSet no longer has to null. Ignores defaults that the API server
 * added to the NeoSet. */
cJSON *migration_neoset_patch(const cJSON *neoset, const cJSON *statefulset)
{
    CLEANUP_JSON cJSON *wanted = spec_of(statefulset);
    const cJSON *spec = json_get(neoset, "spec");
    CLEANUP_JSON cJSON *patch = json_new_object();
    const cJSON *member = NULL;
    cJSON_ArrayForEach (member, wanted) {
        struct migration_list differs = {0};
        add_pruned(member, json_get(spec, member->string), member->string, &differs);
        bool is_template = strcmp(member->string, "template") == 0;
        char ours[65], theirs[65];
        defaults_digest_template(json_get(wanted, "template"), ours);
        defaults_digest_template(json_get(spec, "template"), theirs);
        if (is_template ? strcmp(ours, theirs) != 0 : differs.count > 0)
            json_add_item(patch, member->string, json_copy(member));
        migration_list_done(&differs);
    }
    CLEANUP_JSON cJSON *limits = rollout_limits(json_get(spec, "updateStrategy"));
    cJSON_ArrayForEach (member, limits)
        if (!json_path(wanted, "updateStrategy", member->string, NULL))
            json_set_item(json_ensure_object(patch, "updateStrategy"), member->string, cJSON_CreateNull());
    if (!patch->child)
        return NULL;
    cJSON *body = json_new_object();
    json_add_item(body, "spec", STEAL(patch));
    return body;
}

static void digest_of_revision(const cJSON *revision, bool is_v1, char digest[static 65])
{
    CLEANUP_JSON cJSON *template = json_copy(json_path(revision, "data", "spec", "template", NULL));
    json_remove(template, "$patch");
    (is_v1 ? defaults_digest_template_v1 : defaults_digest_template)(template, digest);
}

bool migration_means(const cJSON *revision, const cJSON *set)
{
    char ours[65], theirs[65];
    if (!json_path(revision, "data", "spec", "template", NULL))
        return false;
    digest_of_revision(revision, false, ours);
    defaults_digest_template(json_path(set, "spec", "template", NULL), theirs);
    return strcmp(ours, theirs) == 0;
}

/* --- the manifest backup -------------------------------------------------------------------------------- */

cJSON *migration_kept(const cJSON *statefulset, const cJSON *neoset)
{
    cJSON *kept = backup_object(statefulset);
    cJSON *metadata = json_get(kept, "metadata");
    json_add_str(json_add_object(metadata, "annotations"), BACKUP_ADOPTED_BY, kube_object_name(statefulset));
    if (neoset) {
        /* Not a controller reference: it only makes a cascading delete of the NeoSet remove the backup. */
        cJSON *owner =
            kube_owner_reference(KUBE_NEOSET, kube_object_name(neoset), kube_object_uid(neoset), false);
        json_append_item(json_add_array(metadata, "ownerReferences"), owner);
    }
    return kept;
}

/* --- restoring the StatefulSet -------------------------------------------------------------------------- */

static const char *size_of(const cJSON *claim)
{
    return json_path_str(claim, "spec", "resources", "requests", "storage", NULL);
}

/* The manifest's claim templates with the NeoSet's sizes; NULL: no size differs. */
static cJSON *expanded_claims(const cJSON *neoset, const cJSON *manifest)
{
    const cJSON *kept = json_path(manifest, "spec", "volumeClaimTemplates", NULL);
    if (!kept)
        return NULL;
    CLEANUP_JSON cJSON *claims = json_copy(kept);
    bool any = false;
    cJSON *claim = NULL;
    cJSON_ArrayForEach (claim, claims) {
        const cJSON *now = NULL;
        cJSON_ArrayForEach (now, json_path(neoset, "spec", "volumeClaimTemplates", NULL)) {
            bool same_name = str_equal(json_path_str(now, "metadata", "name", NULL),
                                       json_path_str(claim, "metadata", "name", NULL));
            if (!same_name || !size_of(now) || str_equal(size_of(now), size_of(claim)))
                continue;
            any = true;
            cJSON *requests = json_path(claim, "spec", "resources", "requests", NULL);
            if (cJSON_IsObject(requests))
                json_set_str(requests, "storage", size_of(now));
        }
    }
    return any ? STEAL(claims) : NULL;
}

enum { SETTING_DEPTH = 3 };

/* The spec fields that both kinds have and that change without a rollout. maxUnavailable is left out: a limit
 * for in-place updates may be unsafe when pods are deleted. */
static const struct setting {
    const char *neoset[SETTING_DEPTH];
    const char *statefulset[SETTING_DEPTH];
    const char *absent; /* the default, as JSON */
} settings[] = {
    {{"replicas"}, {"replicas"}, "1"},
    {{"minReadySeconds"}, {"minReadySeconds"}, "0"},
    {{"revisionHistoryLimit"}, {"revisionHistoryLimit"}, "10"},
    {{"podManagementPolicy"}, {"podManagementPolicy"}, "\"OrderedReady\""},
    {{RETENTION, "whenDeleted"}, {RETENTION, "whenDeleted"}, "\"Retain\""},
    {{RETENTION, "whenScaled"}, {RETENTION, "whenScaled"}, "\"Retain\""},
};

/* Each top-level member of the patch replaces the manifest's, so it starts as a copy of that. */
static void return_setting(const struct setting *setting, const cJSON *neoset, const cJSON *manifest,
                           cJSON *patch)
{
    const char *const *from = setting->neoset, *const *to = setting->statefulset;
    CLEANUP_JSON cJSON *absent = NULL;
    ENSURE(json_parse(setting->absent, strlen(setting->absent), &absent, NULL) == 0);
    const cJSON *is = json_path(neoset, "spec", from[0], from[1], from[2], NULL);
    const cJSON *was = json_path(manifest, "spec", to[0], to[1], to[2], NULL);
    is = is ? is : absent;
    if (json_equal(is, was ? was : absent))
        return;
    if (!json_get(patch, to[0]))
        copy_member(json_get(manifest, "spec"), patch, to[0]);
    size_t last = 0;
    for (; last + 1 < SETTING_DEPTH && to[last + 1]; last++)
        patch = json_ensure_object(patch, to[last]);
    json_set_item(patch, to[last], json_copy(is));
}

static bool is_on_delete(const cJSON *set)
{
    return str_equal(json_path_str(set, "spec", "updateStrategy", "type", NULL), "OnDelete");
}

static void return_strategy(const cJSON *neoset, const cJSON *manifest, cJSON *patch)
{
    static const struct setting flat = {
        {"updateStrategy", "partition"}, {"updateStrategy", "rollingUpdate", "partition"}, "0"};
    static const struct setting nested = {{"updateStrategy", "rollingUpdate", "partition"},
                                          {"updateStrategy", "rollingUpdate", "partition"},
                                          "0"};
    bool is_nested =
        cJSON_IsNumber(json_path(neoset, "spec", "updateStrategy", "rollingUpdate", "partition", NULL));
    if (is_on_delete(neoset) != is_on_delete(manifest))
        json_add_str(json_add_object(patch, "updateStrategy"), "type",
                     is_on_delete(neoset) ? "OnDelete" : "RollingUpdate");
    if (!is_on_delete(neoset))
        return_setting(is_nested ? &nested : &flat, neoset, manifest, patch);
}

/* Removes nothing: a NeoSet that the first release adopted never had the annotations. */
static void return_metadata(const cJSON *neoset, const cJSON *manifest, cJSON *patch)
{
    for (size_t i = 0; i < ARRAY_SIZE(metadata_maps); i++) {
        const char *map = metadata_maps[i];
        CLEANUP_JSON cJSON *carried = carried_metadata(neoset, map, manifest);
        json_remove(carried, MIGRATION_HELM_POLICY); /* the adoption added it */
        const cJSON *member = NULL;
        cJSON_ArrayForEach (member, carried)
            if (!str_equal(json_path_str(manifest, "metadata", map, member->string, NULL),
                           member->valuestring))
                copy_member(carried, json_ensure_object(json_ensure_object(patch, "metadata"), map),
                            member->string);
    }
}

cJSON *migration_return(const cJSON *neoset, const cJSON *manifest)
{
    CLEANUP_JSON cJSON *patch = json_new_object();
    for (size_t i = 0; i < ARRAY_SIZE(settings); i++)
        return_setting(&settings[i], neoset, manifest, patch);
    return_strategy(neoset, manifest, patch);
    return_metadata(neoset, manifest, patch);
    cJSON *claims = expanded_claims(neoset, manifest);
    if (claims)
        json_add_item(patch, "volumeClaimTemplates", claims);
    return patch->child ? STEAL(patch) : NULL;
}

void migration_refuse_return(const cJSON *neoset, const cJSON *manifest, struct migration_list *ret)
{
    char ours[65], theirs[65];
    *ret = (struct migration_list){0};
    defaults_digest_template(json_path(neoset, "spec", "template", NULL), ours);
    defaults_digest_template(json_path(manifest, "spec", "template", NULL), theirs);
    const char *name = kube_object_name(neoset);
    if (strcmp(ours, theirs) != 0)
        add(ret,
            "the pod template has changed since the adoption (`neosetctl undo %s` restores it, if its "
            "revision is still in the history)",
            name);
    int64_t start = json_int64_or(json_path(neoset, "spec", "ordinals", NULL), "start", 0);
    int64_t was = json_int64_or(json_path(manifest, "spec", "ordinals", NULL), "start", 0);
    if (start != was)
        add(ret, "spec.ordinals.start changed from %" PRId64 " to %" PRId64 ", so the pod names differ", was,
            start);
    if (kube_object_is_deleting(neoset))
        add(ret, "NeoSet %s is being deleted", name);
}

void migration_lost_on_return(const cJSON *neoset, struct migration_list *ret)
{
    static const char *const fields[] = {"primary", "podDisruptionBudget"};
    *ret = (struct migration_list){0};
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
        if (!is_absent(json_path(neoset, "spec", "updateStrategy", fields[i], NULL)))
            add(ret, "spec.updateStrategy.%s", fields[i]);
    if (!is_absent(json_path(neoset, "spec", "hooks", NULL)))
        add(ret, "spec.hooks");
}

bool migration_is_left_over(const cJSON *revision, const char *name)
{
    if (kube_object_controller(revision) || !kube_object_name(revision) ||
        !json_path(revision, "data", "spec", "template", NULL))
        return false;
    char digest[65], digest_v1[65];
    digest_of_revision(revision, false, digest);
    digest_of_revision(revision, true, digest_v1);
    for (int collisions = 0; collisions < COLLISIONS_MAX; collisions++) {
        CLEANUP_FREE char *own = revision_name(name, digest, collisions);
        CLEANUP_FREE char *own_v1 = revision_name(name, digest_v1, collisions);
        if (str_equal(own, kube_object_name(revision)) || str_equal(own_v1, kube_object_name(revision)))
            return true;
    }
    return false;
}
