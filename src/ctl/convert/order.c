/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/convert/order.h"

#include "base/json_index.h"
#include "base/sha256.h"
#include "kube/manifest.h"
#include "neoset/model/rules/turn.h"

static bool is_neoset(const cJSON *object)
{
    return str_starts_with(json_str(object, "apiVersion"), "apps.neo.io/") &&
           str_equal(json_str(object, "kind"), "NeoSet");
}

/* A StatefulSet counts too, because a second convert in the pipeline may still make it a NeoSet. */
static bool is_set(const cJSON *object)
{
    bool is_statefulset = str_equal(json_str(object, "apiVersion"), "apps/v1") &&
                          str_equal(json_str(object, "kind"), "StatefulSet");
    return kube_object_name(object) && (is_statefulset || is_neoset(object));
}

/* Returns how many there are. */
static size_t index_sets(const struct manifests *manifests, struct json_index *ret)
{
    size_t count = 0;
    EACH (manifest, manifests->items, manifests->count) {
        const cJSON *object = manifest->object;
        if (!is_set(object))
            continue;
        json_index_add(ret, object, "%s", kube_object_name(object));
        json_index_add(ret, object, "%s/%s", kube_object_name(object), kube_object_namespace(object) ?: "");
        count++;
    }
    return count;
}

/* A chart may give the namespace in some objects only, so a missing one matches any. */
static cJSON *find_member(const struct json_index *sets, const cJSON *beside, const char *name)
{
    const char *namespace = kube_object_namespace(beside);
    struct json_nodes found = json_index_find(sets, "%s/%s", name, namespace ?: "");
    if (found.count == 0)
        found = json_index_find(sets, "%s%s", name, namespace ? "/" : "");
    return found.count > 0 ? found.items[0] : NULL;
}

static const cJSON *order_of(const cJSON *set)
{
    const cJSON *order = json_get(set, "spec", "updateStrategy", "order");
    return cJSON_IsNull(order) ? NULL : order;
}

static cJSON *group_of(const cJSON *set)
{
    return order_group(order_of(set), kube_object_name(set));
}

/* --- checks --------------------------------------------------------------------------------------------- */

static int check_group(const struct json_index *sets, const cJSON *set, const cJSON *group, bool is_alone,
                       struct error **err)
{
    JSON_EACH (name, group) {
        const cJSON *member = find_member(sets, set, name->valuestring);
        CLEANUP_JSON cJSON *theirs = member ? group_of(member) : NULL;
        if (!member && !is_alone)
            return error_set(err, ERROR_INVALID,
                             "%s would wait for %s, which is not in the input. The entries of "
                             "spec.updateStrategy.order are endings of names, after one common prefix: "
                             "correct them, or convert all its sets together",
                             kube_object_name(set), name->valuestring);
        if (theirs && !cJSON_Compare(group, theirs, true))
            return error_set(err, ERROR_INVALID,
                             "%s and %s would wait for each other, because spec.updateStrategy.order gives "
                             "them different groups: give both the same list",
                             kube_object_name(set), name->valuestring);
    }
    return 0;
}

/* A set that matches no entry ignores the list, so that one patch suits all sets of a chart. But a list that
 * matches no set at all is mistyped. */
static bool matches_a_set(const struct manifests *manifests, const cJSON *order)
{
    EACH (manifest, manifests->items, manifests->count) {
        const cJSON *object = manifest->object;
        CLEANUP_JSON cJSON *group = is_set(object) ? order_group(order, kube_object_name(object)) : NULL;
        if (group)
            return true;
    }
    return false;
}

int convert_check_orders(const struct manifests *manifests, const bool *is_changed, struct error **err)
{
    CLEANUP_JSON_INDEX struct json_index sets = {0};
    bool is_alone = index_sets(manifests, &sets) == 1;
    const cJSON *matching = NULL;
    for (size_t i = 0; i < manifests->count; i++) {
        const cJSON *set = manifests->items[i].object, *order = is_changed[i] ? order_of(set) : NULL;
        if (!order)
            continue;
        if (!order_is_valid(order))
            return error_set(err, ERROR_INVALID,
                             "spec.updateStrategy.order of %s must list %d to %d distinct endings of the "
                             "sets' names in lower case, such as [secondary, primary]",
                             kube_object_name(set), ORDER_MIN, ORDER_MAX);
        CLEANUP_JSON cJSON *group = group_of(set);
        if (!group && !cJSON_Compare(order, matching, true) && !matches_a_set(manifests, order))
            return error_set(err, ERROR_INVALID,
                             "the input has no set whose name ends in an entry of spec.updateStrategy.order "
                             "of %s: correct the list",
                             kube_object_name(set));
        matching = order;
        int r = check_group(&sets, set, group, is_alone, err);
        if (r < 0)
            return r;
    }
    return 0;
}

/* --- the name of a release ------------------------------------------------------------------------------ */

/* One hash for each template of the group, so that the controller can tell which sets a deployment changes.
 * NULL if a set is absent or stays a StatefulSet, or the user names releases. */
static char *name_release(const struct json_index *sets, const cJSON *set, const cJSON *group)
{
    CLEANUP_BUF struct buf hashes = BUF_INIT(SIZE_MAX);
    JSON_EACH (name, group) {
        const cJSON *member = find_member(sets, set, name->valuestring);
        const cJSON *template = json_get(member, "spec", "template");
        const char *given = kube_object_annotation(member, NEOSET_RELEASE_ANNOTATION);
        if (!template || !is_neoset(member) || (given && !str_starts_with(given, NEOSET_RELEASE_PREFIX)))
            return NULL;
        CLEANUP_FREE char *text = json_print_sorted(template);
        uint8_t digest[SHA256_SIZE];
        sha256_once(text, strlen(text), digest);
        CLEANUP_FREE char *hex = hex_encode(digest, NEOSET_RELEASE_DIGITS / 2);
        buf_add_text(&hashes, hex);
    }
    return xasprintf(NEOSET_RELEASE_PREFIX "%s", buf_text(&hashes));
}

void convert_name_releases(struct manifests *manifests, bool *is_changed)
{
    CLEANUP_JSON_INDEX struct json_index sets = {0};
    CLEANUP_JSON_INDEX struct json_index converted = {0};
    (void)index_sets(manifests, &sets);
    for (size_t i = 0; i < manifests->count; i++)
        if (is_changed[i])
            json_index_add(&converted, manifests->items[i].object, "%s",
                           kube_object_name(manifests->items[i].object));
    for (size_t i = 0; i < manifests->count; i++) {
        cJSON *set = manifests->items[i].object;
        CLEANUP_JSON cJSON *group = is_set(set) ? group_of(set) : NULL;
        /* The group is named if this convert has converted any member. The others may be NeoSets already,
         * from an earlier convert. */
        bool has_converted =
            JSON_ANY(name, group, json_index_find(&converted, "%s", name->valuestring).count > 0);
        CLEANUP_FREE char *release = has_converted ? name_release(&sets, set, group) : NULL;
        if (!release)
            continue;
        kube_set_annotation(set, NEOSET_RELEASE_ANNOTATION, release);
        is_changed[i] = true;
    }
}
