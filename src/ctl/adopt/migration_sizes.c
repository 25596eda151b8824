/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/adopt/migration_sizes.h"

#include "kube/manifest.h"
#include "kube/object.h"
#include "kube/spec_lists.h"
#include "volume/converge/recreate.h"
#include "volume/deploy/sizes.h"
#include "volume/earlier.h"
#include "volume/survey.h"

static void set_size(cJSON *template, const char *size)
{
    json_set_str(json_get(template, "spec", "resources", "requests"), "storage", size);
}

/* The NeoSet should have the sizes of the user's manifest. The admission policy lists each size that was
 * deployed among the earlier sizes. A declared size that is not listed was set by hand, and is not taken. */
void migration_sizes_take_deployed(cJSON *statefulset)
{
    CLEANUP_JSON cJSON *declared = NULL;
    if (!kube_object_annotation(statefulset, SIZES_BY_ANNOTATION) ||
        sizes_read(statefulset, &declared, NULL) < 0)
        return;
    const char *earlier = kube_object_annotation(statefulset, SIZES_EARLIER_ANNOTATION);
    JSON_EACH_MUTABLE (template, kube_claim_templates(statefulset)) {
        const char *name = kube_object_name(template);
        const char *size =
            name ? recreate_size(kube_object_find(kube_claim_templates(declared), name)) : NULL;
        if (volume_request(template) && earlier_sizes_include(earlier, name, size))
            set_size(template, size);
    }
}

char *migration_sizes_adopted(const cJSON *statefulset)
{
    const char *earlier = kube_object_annotation(statefulset, SIZES_EARLIER_ANNOTATION);
    CLEANUP_JSON cJSON *raised = json_copy(statefulset);
    (void)sizes_move_to_templates(raised, NULL); /* adopt refuses a garbled annotation */
    CLEANUP_FREE char *templates = recreate_sizes_text(statefulset), *volumes = recreate_sizes_text(raised);
    if (earlier)
        return xasprintf("%s,%s,%s", earlier, templates, volumes);
    return str_equal(templates, volumes) ? NULL : xasprintf("%s,%s", templates, volumes);
}

int migration_sizes_convert(cJSON *manifest, struct error **err)
{
    migration_sizes_take_deployed(manifest);
    CLEANUP_FREE char *before = recreate_sizes_text(manifest);
    int r = sizes_move_to_templates(manifest, err);
    CLEANUP_FREE char *after = recreate_sizes_text(manifest);
    if (!str_equal(before, after))
        kube_set_annotation(manifest, MIGRATION_CONVERTED_SIZES, before);
    return r;
}

/* Declares again the sizes that the volumes have beyond the claim templates. A declared size below its claim
 * template's would be invalid. One above the NeoSet's accepted size would expand volumes that the user has
 * replaced with smaller ones. So both are left out. */
void migration_sizes_return(const cJSON *neoset, cJSON *statefulset)
{
    CLEANUP_JSON cJSON *declared =
        earlier_sizes_latest(kube_object_annotation(neoset, SIZES_ANNOTATION)
                                 ?: kube_object_annotation(statefulset, SIZES_ANNOTATION));
    CLEANUP_JSON cJSON *converted =
        earlier_sizes_latest(kube_object_annotation(neoset, MIGRATION_CONVERTED_SIZES));
    cJSON *annotations = json_get(statefulset, "metadata", "annotations");
    json_remove(annotations, SIZES_ANNOTATION);
    json_remove(annotations, SIZES_BY_ANNOTATION);
    JSON_EACH_MUTABLE (template, kube_claim_templates(statefulset)) {
        const char *name = kube_object_name(template) ?: "";
        const cJSON *size = json_get(declared, name);
        const cJSON *accepted = json_get(neoset, "status", "acceptedStorage", name);
        if (!size || !volume_request(template))
            continue;
        if (json_get(converted, name) && volume_size_compare(size, volume_request(template)) == 0)
            set_size(template, json_str(converted, name));
        if (volume_size_compare(size, volume_request(template)) <= 0 ||
            (accepted && volume_size_compare(size, accepted) > 0))
            continue;
        CLEANUP_FREE char *list =
            earlier_sizes_add(kube_object_annotation(statefulset, SIZES_ANNOTATION), name, size->valuestring);
        kube_set_annotation(statefulset, SIZES_ANNOTATION, list);
    }
}
