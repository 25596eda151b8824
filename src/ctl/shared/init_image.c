/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/init_image.h"

#include "kube/object.h"
#include "neoset/model/rules/change.h"

static bool is_image_of_container(const cJSON *template, const char *image)
{
    return JSON_ANY(container, json_get(template, "spec", "containers"),
                    image && str_equal(json_str(container, "image"), image));
}

static bool has_foreign_gate(const cJSON *template)
{
    return JSON_ANY(gate, json_get(template, "spec", "readinessGates"),
                    !str_equal(json_str(gate, "conditionType"), NEOSET_GATE));
}

/* Asks the planner's rules what a new tag of the image would do to a pod that has the readiness gate. The tag
 * goes to each container with that image, or only to those named `only`. */
static bool new_tag_recreates(const struct neoset_spec *spec, const cJSON *template, const char *image,
                              const char *only)
{
    static const char *const lists[] = {"containers", "initContainers"};
    CLEANUP_JSON cJSON *next = json_copy(template);
    CLEANUP_FREE char *next_image = xasprintf("%s-next", image);
    EACH (list, lists, ARRAY_SIZE(lists))
        JSON_EACH_MUTABLE (container, json_get(next, "spec", *list))
            if (only ? str_equal(json_str(container, "name"), only)
                     : str_equal(json_str(container, "image"), image))
                json_set_str(container, "image", next_image);
    CLEANUP_FREE char *from = json_print(template), *to = json_print(next);
    CLEANUP_TEMPLATE_DIFF struct template_diff diff;
    template_diff_make(from, to, &diff);
    CLEANUP_POD_CHANGE struct pod_change change = pod_change_classify(&(struct change_input){
        .strategy = spec->strategy,
        .options = spec->in_place,
        .diff = &diff,
        .relies_on_foreign_gate = spec->readiness != NEOSET_CONTAINERS && has_foreign_gate(template)});
    return change.method == CHANGE_RECREATE;
}

/* An init container that writes configuration is never listed: the new version would find the old files. */
static bool keeping_results_helps(const struct neoset_spec *spec, const cJSON *template, const char *image)
{
    struct neoset_spec keeping = *spec;
    JSON_EACH (init, json_get(template, "spec", "initContainers")) {
        const char *name = json_str(init, "name");
        if (name && !template_init_may_write_config(template, name))
            (void)in_place_keep_init(&keeping.in_place, name);
    }
    return !new_tag_recreates(&keeping, template, image, NULL);
}

char *ctl_init_image_warning(const cJSON *set)
{
    struct neoset_spec spec = {0};
    CLEANUP_FREE char *problem = NULL, *bad_setting = NULL;
    neoset_spec_read(json_get(set, "spec"), &spec, &problem, &bad_setting);
    if (spec.strategy == NEOSET_RECREATE || spec.strategy == NEOSET_ON_DELETE)
        return NULL;
    const cJSON *template = json_get(set, "spec", "template");
    JSON_EACH (init, json_get(template, "spec", "initContainers")) {
        const char *name = json_str(init, "name"), *image = json_str(init, "image");
        if (!name || !is_image_of_container(template, image) ||
            !new_tag_recreates(&spec, template, image, name))
            continue;
        const char *advice =
            keeping_results_helps(&spec, template, image)
                ? ". To keep them, see keepInitResults in the manual's page docs/reference/in-place.md"
                : "";
        return xasprintf("Each new tag will recreate the pods of NeoSet %s, because its init container %s "
                         "uses the same image%s",
                         kube_object_name(set), name, advice);
    }
    return NULL;
}
