/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/cache/ordinals.h"

/* The index of ordinal, or where it would be inserted. */
static size_t find(const struct ordinals *list, int ordinal)
{
    return COUNT_LEADING(list->items, list->count, each, *each < ordinal);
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
    EACH (ordinal, list->items, list->count)
        if (!among || ordinals_has(among, *ordinal))
            json_append_int64(array, *ordinal);
}

/* --- own revisions -------------------------------------------------------------------------------------- */

const char *own_revision_of(const struct own_revisions *own, int ordinal)
{
    EACH (revision, own->items, own->count)
        if (ordinals_has(&revision->ordinals, ordinal))
            return revision->name;
    return NULL;
}

static struct ordinals *find_own(const struct own_revisions *own, const char *name)
{
    EACH_MUTABLE (revision, own->items, own->count)
        if (str_equal(revision->name, name))
            return &revision->ordinals;
    return NULL;
}

static struct ordinals *need_own(struct own_revisions *own, const char *name)
{
    struct ordinals *known = find_own(own, name);
    return known ?: &APPEND(own->items, own->count, (struct own_revision){.name = xstrdup(name)})->ordinals;
}

void own_revision_set(struct own_revisions *own, int ordinal, const char *name)
{
    EACH_MUTABLE (revision, own->items, own->count)
        if (!str_equal(revision->name, name))
            ordinals_remove(&revision->ordinals, ordinal);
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
    EACH (revision, own->items, own->count) {
        if (revision->ordinals.count == 0)
            continue;
        cJSON *item = json_new_object();
        ordinals_write(json_add_array(item, "ordinals"), &revision->ordinals, NULL);
        json_add_str(item, "revision", revision->name);
        array = array ?: json_add_array(status, key);
        json_append_item(array, item);
    }
}

void own_revisions_copy(struct own_revisions *to, const struct own_revisions *from)
{
    *to = (struct own_revisions){0};
    EACH (revision, from->items, from->count)
        ordinals_copy(need_own(to, revision->name), &revision->ordinals);
}

bool own_revisions_within(const struct own_revisions *a, const struct own_revisions *b)
{
    EACH (revision, a->items, a->count)
        EACH (ordinal, revision->ordinals.items, revision->ordinals.count)
            if (!str_equal(revision->name, own_revision_of(b, *ordinal)))
                return false;
    return true;
}

void own_revisions_done(struct own_revisions *own)
{
    EACH_MUTABLE (revision, own->items, own->count) {
        free(revision->name);
        ordinals_done(&revision->ordinals);
    }
    free(own->items);
}
