/* SPDX-License-Identifier: Apache-2.0
 *
 * Grafana's rollout-operator updates the sets of one rollout group in the order of their names. */
#include "ctl/shared/other_tools/internal.h"

#include "neoset/model/rules/turn.h"

/* The group's next name after this one, or NULL. Some zones may have been adopted already. */
static const char *next_zone(struct other_tools *tools, const cJSON *set, const char *after)
{
    static const enum kube_resource kinds[] = {KUBE_STATEFULSET, KUBE_NEOSET};
    const char *group = kube_object_label(set, ROLLOUT_GROUP_LABEL), *next = NULL;
    EACH (kind, kinds, ARRAY_SIZE(kinds)) {
        const cJSON *all = other_tools_objects(tools, kube_resource_info(*kind), kube_object_namespace(set));
        JSON_EACH (other, all) {
            const char *name = kube_object_name(other);
            if (name && str_equal(kube_object_label(other, ROLLOUT_GROUP_LABEL), group) &&
                strcmp(name, after) > 0 && (!next || strcmp(name, next) < 0))
                next = name;
        }
    }
    return next;
}

/* Where the endings for updateStrategy.order begin in the names. Each keeps the last word that the names
 * share, as in "zone-a", because "a" alone would also match "kafka". */
static size_t ending_offset(const char *first, const char *last)
{
    size_t word = 0, previous = 0;
    for (size_t i = 0; first[i] && first[i] == last[i]; i++) {
        if (first[i] == '-') {
            previous = word;
            word = i + 1;
        }
    }
    return previous;
}

char *other_tools_zone_order(struct other_tools *tools, const cJSON *set)
{
    const char *names[ORDER_MAX];
    size_t count = 0;
    for (const char *name = next_zone(tools, set, ""); name; name = next_zone(tools, set, name)) {
        if (count == ORDER_MAX)
            return NULL;
        names[count++] = name;
    }
    if (count < ORDER_MIN)
        return NULL;
    size_t offset = ending_offset(names[0], names[count - 1]);
    CLEANUP_BUF struct buf text = BUF_INIT((size_t)ORDER_MAX * (OBJECT_NAME_MAX + 2));
    for (size_t i = 0; i < count; i++)
        buf_addf(&text, "%s%s", i > 0 ? ", " : "", names[i] + offset);
    return xasprintf("[%s]", buf_text(&text));
}
