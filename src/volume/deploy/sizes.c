/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/deploy/sizes.h"

#include "base/json_make.h"
#include "journal/history.h"
#include "kube/manifest.h"
#include "kube/object.h"
#include "kube/spec_lists.h"
#include "volume/converge/recreate.h"
#include "volume/earlier.h"
#include "volume/finalizers.h"
#include "volume/quantity.h"
#include "volume/survey.h"

#include <inttypes.h>

#define SPACES " \t\r\n"

/* Trims in place. */
static char *trimmed(char *text)
{
    size_t length = strlen(text);
    while (length > 0 && strchr(SPACES, text[length - 1]))
        text[--length] = '\0';
    return text + strspn(text, SPACES);
}

/* Adds one TEMPLATE=SIZE to `declared`. Returns what is wrong with it, or NULL. An error never quotes the
 * annotation, which may hold anything. */
static const char *add_entry(const cJSON *set, char *entry, cJSON *declared)
{
    char *size = strchr(entry, '=');
    if (!size)
        return "is not TEMPLATE=SIZE";
    *size++ = '\0';
    const char *name = trimmed(entry);
    const cJSON *template = kube_object_find(kube_claim_templates(set), name);
    if (!template)
        return "names none of the volumeClaimTemplates";
    if (kube_object_find(declared, name))
        return "names a claim template again";
    struct quantity quantity;
    size = trimmed(size);
    if (quantity_parse(size, strlen(size), &quantity, NULL) < 0 || quantity_sign(&quantity) <= 0)
        return "has no valid size, such as 500Mi or 20Gi";
    /* A size below the template's is normal if the admission policy wrote it for a rollback. If a person
     * wrote it, the unit is probably missing, as in data=20. */
    CLEANUP_JSON cJSON *node = json_new_str(size);
    if (!kube_object_annotation(set, SIZES_BY_ANNOTATION) &&
        volume_size_compare(node, volume_request(template)) < 0)
        return "is below the size of its claim template";
    CLEANUP_FREE char *stored = quantity_echo(size);
    json_append_item(declared,
                     json_make("{metadata: {name: %s}, spec: {resources: {requests: {storage: %s}}}}", name,
                               stored ?: size));
    return NULL;
}

int sizes_read(const cJSON *set, cJSON **ret_declared, struct error **err)
{
    CLEANUP_JSON cJSON *templates = json_new_array();
    CLEANUP_FREE char *text = xstrdup(kube_object_annotation(set, SIZES_ANNOTATION) ?: "");
    char *rest = *trimmed(text) ? text : NULL;
    for (int place = 1; rest; place++) {
        const char *problem = add_entry(set, strsep(&rest, ","), templates);
        const char *example = kube_object_name(cJSON_GetArrayItem(kube_claim_templates(set), 0));
        if (problem)
            return error_set(err, ERROR_INVALID,
                             "entry %d of the annotation " SIZES_ANNOTATION
                             " %s, so no PVC is expanded. Write it like %s=20Gi, with commas between claim "
                             "templates",
                             place, problem, example ?: "data");
    }
    for (cJSON *item = templates->child, *next = NULL; item; item = next) {
        next = item->next;
        const cJSON *live = kube_object_find(kube_claim_templates(set), kube_object_name(item));
        if (volume_size_compare(volume_request(item), volume_request(live)) < 0)
            json_delete(cJSON_DetachItemViaPointer(templates, item));
    }
    cJSON *declared = json_copy(set);
    json_set_item(json_ensure_object(declared, "spec"), "volumeClaimTemplates", STEAL(templates));
    *ret_declared = declared;
    return 0;
}

int sizes_move_to_templates(cJSON *set, struct error **err)
{
    CLEANUP_JSON cJSON *declared = NULL;
    int r = sizes_read(set, &declared, err);
    recreate_raise_sizes(set, declared);
    return r;
}

bool sizes_are_below(const cJSON *set, const char *before)
{
    CLEANUP_JSON cJSON *lowered = json_new_object();
    CLEANUP_FREE char *list =
        xstrdup_or_null(before ?: kube_object_annotation(set, SIZES_EARLIER_ANNOTATION));
    for (char *rest = list; rest;) {
        CLEANUP_JSON cJSON *entry = earlier_sizes_latest(strsep(&rest, ","));
        const cJSON *size = entry->child;
        const cJSON *request =
            size ? volume_request(kube_object_find(kube_claim_templates(set), size->string)) : NULL;
        int order = request ? volume_size_compare(request, size) : 0;
        if (order < 0)
            json_set_str(lowered, size->string, size->valuestring);
        else if (order > 0)
            json_remove(lowered, size->string);
    }
    return lowered->child != NULL;
}

bool sizes_exceed(const cJSON *live, const cJSON *manifest)
{
    CLEANUP_JSON cJSON *declared = NULL;
    return !str_equal(kube_object_annotation(live, SIZES_ANNOTATION),
                      kube_object_annotation(manifest, SIZES_ANNOTATION)) &&
           sizes_read(live, &declared, NULL) == 0 && !recreate_has_sizes(manifest, declared);
}

bool sizes_allow_recreation(const cJSON *set)
{
    return kube_object_annotation(set, SIZES_BY_ANNOTATION) &&
           cJSON_GetArraySize(json_get(set, "metadata", "ownerReferences")) == 0;
}

char *sizes_version(const cJSON *set)
{
    return xasprintf("%s %" PRId64 " %d %d %d %s", kube_object_uid(set) ?: "", kube_object_generation(set),
                     kube_object_is_deleting(set), sizes_allow_recreation(set),
                     finalizers_include_foreign(set), kube_object_annotation(set, SIZES_ANNOTATION) ?: "");
}

/* Who declared the sizes. The admission policy names the field manager in SIZES_BY_ANNOTATION, because no
 * field manager owns an annotation that the policy sets. If a chart or a person set the sizes, managedFields
 * show who. */
static const char *declarer_of(const cJSON *set)
{
    const char *by = kube_object_annotation(set, SIZES_BY_ANNOTATION);
    JSON_EACH (entry, json_get(set, "metadata", "managedFields"))
        if (!by && json_get(entry, "fieldsV1", "f:metadata", "f:annotations", "f:" SIZES_ANNOTATION))
            by = json_str(entry, "manager");
    return by;
}

void sizes_describe(const cJSON *set, cJSON *detail)
{
    enum { NAME_BYTES_MAX = 128 }; /* the API server's limit for a field manager */
    const char *actor = declarer_of(set), *chart = kube_object_label(set, "helm.sh/chart");
    if (actor && strlen(actor) <= NAME_BYTES_MAX)
        json_set_str(detail, HISTORY_ACTOR, actor);
    if (chart)
        json_set_str(detail, HISTORY_CHART, chart);
}

void sizes_remember(cJSON *set, const cJSON *live)
{
    JSON_EACH (old, kube_claim_templates(live)) {
        const cJSON *new = kube_object_find(kube_claim_templates(set), kube_object_name(old));
        if (volume_size_compare(volume_request(new), volume_request(old)) <= 0)
            continue;
        const char *earlier = kube_object_annotation(set, SIZES_EARLIER_ANNOTATION);
        CLEANUP_FREE char *text =
            earlier_sizes_add(earlier, kube_object_name(old), volume_size_text(volume_request(old)));
        kube_set_annotation(set, SIZES_EARLIER_ANNOTATION, text);
    }
}

char *sizes_withdraw_command(const char *namespace, const char *name)
{
    return xasprintf("kubectl annotate sts/%s -n %s " SIZES_ANNOTATION "-", name, namespace);
}

char *sizes_declare_command(const char *namespace, const char *name, const char *sizes)
{
    return xasprintf("kubectl annotate --overwrite sts/%s -n %s " SIZES_ANNOTATION "=%s", name, namespace,
                     sizes);
}

char *sizes_template_advice(const char *namespace)
{
    return xasprintf(
        "To update the templates, which a GitOps tool reports as OutOfSync, suspend any automatic sync, run "
        "`neosetctl resize converge -n %s -f MANIFEST`, and sync again",
        namespace);
}
