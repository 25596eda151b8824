/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/cache/ordinals.h"

/* The index of ordinal, or where it would be inserted. */
static size_t find(const struct ordinals *list, int ordinal)
{
    size_t low = 0, high = list->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (list->items[middle] < ordinal)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool ordinals_has(const struct ordinals *list, int ordinal)
{
    size_t at = find(list, ordinal);
    return at < list->count && list->items[at] == ordinal;
}

void ordinals_add(struct ordinals *list, int ordinal)
{
    size_t at = find(list, ordinal);
    if (at < list->count && list->items[at] == ordinal)
        return;
    list->items = xreallocarray(list->items, list->count + 1, sizeof(*list->items));
    memmove(list->items + at + 1, list->items + at, (list->count - at) * sizeof(*list->items));
    list->items[at] = ordinal;
    list->count++;
}

void ordinals_remove(struct ordinals *list, int ordinal)
{
    size_t at = find(list, ordinal);
    if (at == list->count || list->items[at] != ordinal)
        return;
    memmove(list->items + at, list->items + at + 1, (list->count - at - 1) * sizeof(*list->items));
    list->count--;
}

size_t ordinals_count(const struct ordinals *list, int first, int end)
{
    return find(list, end) - find(list, first);
}

void ordinals_copy(struct ordinals *to, const struct ordinals *from)
{
    *to = (struct ordinals){.count = from->count};
    if (from->count == 0)
        return;
    to->items = xreallocarray(NULL, from->count, sizeof(*to->items));
    memcpy(to->items, from->items, from->count * sizeof(*to->items));
}

bool ordinals_equal(const struct ordinals *a, const struct ordinals *b)
{
    return a->count == b->count &&
           (a->count == 0 || memcmp(a->items, b->items, a->count * sizeof(*a->items)) == 0);
}

void ordinals_done(struct ordinals *list)
{
    free(list->items);
    *list = (struct ordinals){0};
}

void ordinals_read(struct ordinals *list, const cJSON *array)
{
    if (!cJSON_IsArray(array))
        return;
    JSON_EACH (item, array) {
        int64_t number = -1;
        if (json_node_int64(item, &number) && number >= 0 && number <= INT32_MAX)
            ordinals_add(list, (int)number);
    }
}

void ordinals_write(cJSON *array, const struct ordinals *list, const struct ordinals *among)
{
    for (size_t i = 0; i < list->count; i++)
        if (!among || ordinals_has(among, list->items[i]))
            json_append_int64(array, list->items[i]);
}

/* --- own revisions -------------------------------------------------------------------------------------- */

const char *own_revision_of(const struct own_revisions *own, int ordinal)
{
    EACH (item, own->items, own->count)
        if (ordinals_has(&item->ordinals, ordinal))
            return item->name;
    return NULL;
}

static struct ordinals *find_own(const struct own_revisions *own, const char *name)
{
    EACH_MUTABLE (item, own->items, own->count)
        if (str_equal(item->name, name))
            return &item->ordinals;
    return NULL;
}

static struct ordinals *need_own(struct own_revisions *own, const char *name)
{
    struct ordinals *known = find_own(own, name);
    return known ? known
                 : &APPEND(own->items, own->count, (struct own_revision){.name = xstrdup(name)})->ordinals;
}

void own_revision_set(struct own_revisions *own, int ordinal, const char *name)
{
    EACH_MUTABLE (item, own->items, own->count)
        if (!str_equal(item->name, name))
            ordinals_remove(&item->ordinals, ordinal);
    if (name)
        ordinals_add(need_own(own, name), ordinal);
}

bool own_revisions_name(const struct own_revisions *own, const char *name)
{
    const struct ordinals *ordinals = find_own(own, name);
    return ordinals && ordinals->count > 0;
}

void own_revisions_read(struct own_revisions *own, const cJSON *array)
{
    JSON_EACH (item, array)
        if (json_str(item, "revision"))
            ordinals_read(need_own(own, json_str(item, "revision")), json_get(item, "ordinals"));
}

void own_revisions_write(cJSON *status, const char *key, const struct own_revisions *own)
{
    cJSON *array = NULL;
    for (size_t i = 0; i < own->count; i++) {
        if (own->items[i].ordinals.count == 0)
            continue;
        cJSON *item = json_new_object();
        ordinals_write(json_add_array(item, "ordinals"), &own->items[i].ordinals, NULL);
        json_add_str(item, "revision", own->items[i].name);
        array = array ? array : json_add_array(status, key);
        json_append_item(array, item);
    }
}

void own_revisions_copy(struct own_revisions *to, const struct own_revisions *from)
{
    *to = (struct own_revisions){0};
    EACH (item, from->items, from->count)
        ordinals_copy(need_own(to, item->name), &item->ordinals);
}

bool own_revisions_within(const struct own_revisions *a, const struct own_revisions *b)
{
    EACH (item, a->items, a->count)
        for (size_t k = 0; k < item->ordinals.count; k++)
            if (!str_equal(item->name, own_revision_of(b, item->ordinals.items[k])))
                return false;
    return true;
}

void own_revisions_done(struct own_revisions *own)
{
    EACH_MUTABLE (item, own->items, own->count) {
        free(item->name);
        ordinals_done(&item->ordinals);
    }
    free(own->items);
}
