/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/admission.h"

#include "neoset/model/template.h"

cJSON *admission_result(const cJSON *sent, const cJSON *admitted)
{
    static const char *const maps[] = {"labels", "annotations"};
    cJSON *result = json_new_object();
    const cJSON *spec = json_get(admitted, "spec");
    json_add_item(result, "spec", spec ? json_copy(spec) : json_new_object());
    cJSON *metadata = json_add_object(result, "metadata");
    for (size_t i = 0; i < ARRAY_SIZE(maps); i++) {
        cJSON *added = json_add_object(metadata, maps[i]);
        const cJSON *own = json_path(sent, "metadata", maps[i], NULL), *member = NULL;
        cJSON_ArrayForEach (member, json_path(admitted, "metadata", maps[i], NULL)) {
            if (member->string && !str_equal(json_str(own, member->string), member->valuestring))
                json_set_item(added, member->string, json_copy(member));
        }
    }
    return result;
}

/* A copy of node in which null replaces each value that differs between first and again. */
static cJSON *without_noise(const cJSON *node, const cJSON *first, const cJSON *again)
{
    if (!first || !again || json_equal(first, again))
        return json_copy(node);
    if (!node->child)
        return cJSON_CreateNull();
    cJSON *copy = cJSON_IsObject(node) ? json_new_object() : json_new_array();
    const cJSON *a = first->child, *b = again->child, *child = NULL;
    cJSON_ArrayForEach (child, node) {
        if (cJSON_IsObject(node))
            json_set_item(
                copy, child->string,
                without_noise(child, json_get(first, child->string), json_get(again, child->string)));
        else
            json_append_item(copy, without_noise(child, a, b));
        a = a ? a->next : NULL;
        b = b ? b->next : NULL;
    }
    return copy;
}

char *admission_difference(const cJSON *results)
{
    PRE(cJSON_GetArraySize(results) == ADMISSION_RUNS);
    const cJSON *first = results->child, *changed = first->next, *again = changed->next;
    CLEANUP_JSON cJSON *before = without_noise(first, first, again);
    CLEANUP_JSON cJSON *after = without_noise(changed, first, again);
    return template_first_difference(before, after);
}
