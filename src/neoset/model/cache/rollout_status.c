/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/cache/rollout_status.h"

#include "neoset/model/cache/object_read.h"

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

static void read_ordinals(struct ordinals *list, const cJSON *array)
{
    const cJSON *item = NULL;
    if (!cJSON_IsArray(array))
        return;
    cJSON_ArrayForEach (item, array) {
        int64_t number = -1;
        if (json_node_int64(item, &number) && number >= 0 && number <= INT32_MAX)
            ordinals_add(list, (int)number);
    }
}

static void write_ordinals(cJSON *array, const struct ordinals *list, const struct ordinals *among)
{
    for (size_t i = 0; i < list->count; i++)
        if (!among || ordinals_has(among, list->items[i]))
            json_append_int64(array, list->items[i]);
}

/* --- own revisions -------------------------------------------------------------------------------------- */

const char *own_revision_of(const struct own_revisions *own, int ordinal)
{
    for (size_t i = 0; i < own->count; i++)
        if (ordinals_has(&own->items[i].ordinals, ordinal))
            return own->items[i].name;
    return NULL;
}

static struct ordinals *find_own(const struct own_revisions *own, const char *name)
{
    for (size_t i = 0; i < own->count; i++)
        if (str_equal(own->items[i].name, name))
            return &own->items[i].ordinals;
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
    for (size_t i = 0; i < own->count; i++)
        if (!str_equal(own->items[i].name, name))
            ordinals_remove(&own->items[i].ordinals, ordinal);
    if (name)
        ordinals_add(need_own(own, name), ordinal);
}

bool own_revisions_name(const struct own_revisions *own, const char *name)
{
    const struct ordinals *ordinals = find_own(own, name);
    return ordinals && ordinals->count > 0;
}

static void read_own(struct own_revisions *own, const cJSON *array)
{
    const cJSON *item = NULL;
    cJSON_ArrayForEach (item, array)
        if (json_str(item, "revision"))
            read_ordinals(need_own(own, json_str(item, "revision")), json_get(item, "ordinals"));
}

static void write_own(cJSON *status, const char *key, const struct own_revisions *own)
{
    cJSON *array = NULL;
    for (size_t i = 0; i < own->count; i++) {
        if (own->items[i].ordinals.count == 0)
            continue;
        cJSON *item = json_new_object();
        write_ordinals(json_add_array(item, "ordinals"), &own->items[i].ordinals, NULL);
        json_add_str(item, "revision", own->items[i].name);
        array = array ? array : json_add_array(status, key);
        json_append_item(array, item);
    }
}

static void copy_own(struct own_revisions *to, const struct own_revisions *from)
{
    *to = (struct own_revisions){0};
    for (size_t i = 0; i < from->count; i++)
        ordinals_copy(need_own(to, from->items[i].name), &from->items[i].ordinals);
}

static bool keeps_own(const struct own_revisions *a, const struct own_revisions *b)
{
    for (size_t i = 0; i < a->count; i++)
        for (size_t k = 0; k < a->items[i].ordinals.count; k++)
            if (!str_equal(a->items[i].name, own_revision_of(b, a->items[i].ordinals.items[k])))
                return false;
    return true;
}

static void free_own(struct own_revisions *own)
{
    for (size_t i = 0; i < own->count; i++) {
        free(own->items[i].name);
        ordinals_done(&own->items[i].ordinals);
    }
    free(own->items);
}

/* --- the fields ----------------------------------------------------------------------------------------- */

static const struct field {
    enum {
        FIELD_TEXT,
        FIELD_FLAG,
        FIELD_NUMBER,
        FIELD_ORDINALS,
        FIELD_REVISIONS,
        FIELD_OBJECT,
        FIELD_HOOKS
    } type;
    size_t offset;
    const char *key;
    bool is_optional;
} fields[] = {
#define X(type, member, key, is_optional)                                                                    \
    {FIELD_##type, offsetof(struct rollout_status, member), key, is_optional},
    NEOSET_ROLLOUT_FIELDS(X)
#undef X
};

#define FOR_EACH_FIELD(field)                                                                                \
    for (const struct field *field = fields; field < fields + ARRAY_SIZE(fields); field++)
#define VALUE(type, rollout, field) (*(ROLLOUT_TYPE_##type *)(void *)((char *)(rollout) + (field)->offset))

static cJSON *copy_object(const cJSON *node)
{
    return cJSON_IsObject(node) ? json_copy(node) : NULL;
}

void rollout_status_read(struct rollout_status *ret, const cJSON *status)
{
    *ret = (struct rollout_status){0};
    FOR_EACH_FIELD (field) {
        const char *text = json_str(status, field->key);
        if (field->type == FIELD_TEXT)
            VALUE(TEXT, ret, field) = text && *text ? xstrdup(text) : NULL;
        else if (field->type == FIELD_FLAG)
            VALUE(FLAG, ret, field) = json_bool_or(status, field->key, false);
        else if (field->type == FIELD_NUMBER)
            VALUE(NUMBER, ret, field) = object_read_int(status, field->key, 0, field->is_optional ? -1 : 0);
        else if (field->type == FIELD_REVISIONS)
            read_own(&VALUE(REVISIONS, ret, field), json_get(status, field->key));
        else if (field->type == FIELD_OBJECT)
            VALUE(OBJECT, ret, field) = copy_object(json_get(status, field->key));
        else if (field->type == FIELD_HOOKS)
            hook_runs_read(&VALUE(HOOKS, ret, field), json_get(status, field->key));
        else
            read_ordinals(&VALUE(ORDINALS, ret, field), json_get(status, field->key));
    }
    ret->present = ret->update_revision != NULL;
    /* Without currentPartition, no pod may be updated. */
    ret->current_partition = object_read_int(status, "currentPartition", 0, INT32_MAX);
    /* Without gatedOrdinals, no pod is known to have been Ready. */
    if (!json_get(status, "gatedOrdinals"))
        ordinals_copy(&ret->gated, &ret->selected);
}

void rollout_status_copy(struct rollout_status *to, const struct rollout_status *from)
{
    *to = *from;
    FOR_EACH_FIELD (field) {
        if (field->type == FIELD_TEXT)
            VALUE(TEXT, to, field) = xstrdup_or_null(VALUE(TEXT, from, field));
        else if (field->type == FIELD_ORDINALS)
            ordinals_copy(&VALUE(ORDINALS, to, field), &VALUE(ORDINALS, from, field));
        else if (field->type == FIELD_REVISIONS)
            copy_own(&VALUE(REVISIONS, to, field), &VALUE(REVISIONS, from, field));
        else if (field->type == FIELD_OBJECT)
            VALUE(OBJECT, to, field) = copy_object(VALUE(OBJECT, from, field));
        else if (field->type == FIELD_HOOKS)
            hook_runs_copy(&VALUE(HOOKS, to, field), &VALUE(HOOKS, from, field));
    }
}

static bool is_equal(const struct field *field, const struct rollout_status *a,
                     const struct rollout_status *b)
{
    if (field->type == FIELD_TEXT)
        return str_equal(VALUE(TEXT, a, field), VALUE(TEXT, b, field));
    if (field->type == FIELD_FLAG)
        return VALUE(FLAG, a, field) == VALUE(FLAG, b, field);
    if (field->type == FIELD_NUMBER)
        return VALUE(NUMBER, a, field) == VALUE(NUMBER, b, field);
    if (field->type == FIELD_HOOKS)
        return hook_runs_equal(&VALUE(HOOKS, a, field), &VALUE(HOOKS, b, field));
    if (field->type == FIELD_OBJECT)
        return VALUE(OBJECT, a, field) == VALUE(OBJECT, b, field) ||
               cJSON_Compare(VALUE(OBJECT, a, field), VALUE(OBJECT, b, field), true);
    return ordinals_equal(&VALUE(ORDINALS, a, field), &VALUE(ORDINALS, b, field));
}

const char *rollout_status_difference(const struct rollout_status *a, const struct rollout_status *b)
{
    FOR_EACH_FIELD (field)
        if (!field->is_optional && !is_equal(field, a, b))
            return field->key;
    /* A CRD that has stored previousStart also stores a new entry. */
    if (!keeps_own(&a->own, &b->own) || (a->previous_start >= 0 && !keeps_own(&b->own, &a->own)))
        return "ownRevisions";
    if (a->previous_start >= 0 && a->previous_start != b->previous_start)
        return "previousStart";
    return a->scaled_away.count > b->scaled_away.count ? "scaledAwayOrdinals" : NULL;
}

bool rollout_status_equal(const struct rollout_status *a, const struct rollout_status *b)
{
    return !rollout_status_difference(a, b);
}

static void add_ordinals(cJSON *status, const struct rollout_status *rollout, const struct field *field)
{
    const struct ordinals *list = &VALUE(ORDINALS, rollout, field);
    if ((list == &rollout->scaled_away || list == &rollout->postponed) && list->count == 0)
        return;
    write_ordinals(json_add_array(status, field->key), list,
                   list == &rollout->gated ? &rollout->selected : NULL);
}

static bool is_absent(const struct rollout_status *rollout, const struct field *field)
{
    if (field->type == FIELD_OBJECT)
        return !VALUE(OBJECT, rollout, field);
    return field->is_optional && ((field->type == FIELD_TEXT && !VALUE(TEXT, rollout, field)) ||
                                  (field->type == FIELD_NUMBER && VALUE(NUMBER, rollout, field) < 0));
}

cJSON *rollout_status_json(const struct rollout_status *rollout)
{
    cJSON *status = json_new_object();
    FOR_EACH_FIELD (field) {
        if (is_absent(rollout, field))
            continue;
        if (field->type == FIELD_TEXT)
            json_add_str(status, field->key, VALUE(TEXT, rollout, field) ? VALUE(TEXT, rollout, field) : "");
        else if (field->type == FIELD_FLAG)
            json_add_bool(status, field->key, VALUE(FLAG, rollout, field));
        else if (field->type == FIELD_NUMBER)
            json_add_int64(status, field->key, VALUE(NUMBER, rollout, field));
        else if (field->type == FIELD_ORDINALS)
            add_ordinals(status, rollout, field);
        else if (field->type == FIELD_REVISIONS)
            write_own(status, field->key, &VALUE(REVISIONS, rollout, field));
        else if (field->type == FIELD_OBJECT)
            json_add_item(status, field->key, json_copy(VALUE(OBJECT, rollout, field)));
        else if (VALUE(HOOKS, rollout, field).count > 0)
            json_add_item(status, field->key, hook_runs_json(&VALUE(HOOKS, rollout, field)));
    }
    return status;
}

static void add_nulls(cJSON *patch, const cJSON *old)
{
    const cJSON *member = NULL;
    cJSON_ArrayForEach (member, old) {
        cJSON *next = json_get(patch, member->string);
        if (!next)
            json_add_item(patch, member->string, cJSON_CreateNull());
        else if (cJSON_IsObject(next) && cJSON_IsObject(member))
            add_nulls(next, member);
    }
}

void rollout_status_add_removals(cJSON *status, const struct rollout_status *stored)
{
    /* These lists are long, and never absent. */
    struct rollout_status rest = *stored;
    rest.done = rest.selected = rest.gated = (struct ordinals){0};
    CLEANUP_JSON cJSON *old = rollout_status_json(&rest);
    add_nulls(status, old);
}

void rollout_status_done(struct rollout_status *rollout)
{
    FOR_EACH_FIELD (field) {
        if (field->type == FIELD_TEXT)
            free(VALUE(TEXT, rollout, field));
        else if (field->type == FIELD_ORDINALS)
            ordinals_done(&VALUE(ORDINALS, rollout, field));
        else if (field->type == FIELD_REVISIONS)
            free_own(&VALUE(REVISIONS, rollout, field));
        else if (field->type == FIELD_OBJECT)
            json_delete(VALUE(OBJECT, rollout, field));
        else if (field->type == FIELD_HOOKS)
            hook_runs_done(&VALUE(HOOKS, rollout, field));
    }
    *rollout = (struct rollout_status){0};
}
