/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/cache/rollout_status.h"

#include "neoset/model/cache/object_read.h"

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
} fields[] = {
#define X(type, member, key) {FIELD_##type, offsetof(struct rollout_status, member), key},
    NEOSET_ROLLOUT_FIELDS(X)
#undef X
};

#define VALUE(type, rollout, field) (*(ROLLOUT_TYPE_##type *)(void *)((char *)(rollout) + (field)->offset))

static cJSON *copy_object(const cJSON *node)
{
    return cJSON_IsObject(node) ? json_copy(node) : NULL;
}

void rollout_status_read(struct rollout_status *ret, const cJSON *status)
{
    *ret = (struct rollout_status){0};
    EACH (field, fields, ARRAY_SIZE(fields)) {
        const char *text = json_str(status, field->key);
        if (field->type == FIELD_TEXT)
            VALUE(TEXT, ret, field) = text && *text ? xstrdup(text) : NULL;
        else if (field->type == FIELD_FLAG)
            VALUE(FLAG, ret, field) = json_bool_or(status, field->key, false);
        else if (field->type == FIELD_NUMBER)
            VALUE(NUMBER, ret, field) = object_read_int(status, field->key, 0, 0);
        else if (field->type == FIELD_REVISIONS)
            own_revisions_read(&VALUE(REVISIONS, ret, field), json_get(status, field->key));
        else if (field->type == FIELD_OBJECT)
            VALUE(OBJECT, ret, field) = copy_object(json_get(status, field->key));
        else if (field->type == FIELD_HOOKS)
            hook_runs_read(&VALUE(HOOKS, ret, field), json_get(status, field->key));
        else
            ordinals_read(&VALUE(ORDINALS, ret, field), json_get(status, field->key));
    }
    ret->present = ret->update_revision != NULL;
    ret->previous_start = object_read_int(status, "previousStart", 0, -1);
    /* Without currentPartition, no pod may be updated. */
    ret->current_partition = object_read_int(status, "currentPartition", 0, INT32_MAX);
    /* An older status lacks gatedOrdinals, so no selected pod is known to have been Ready before its update.
     * All count as gated then, and none is waited for behind another controller's readiness gate. */
    if (!json_get(status, "gatedOrdinals"))
        ordinals_copy(&ret->gated, &ret->selected);
}

void rollout_status_copy(struct rollout_status *to, const struct rollout_status *from)
{
    *to = *from;
    EACH (field, fields, ARRAY_SIZE(fields)) {
        if (field->type == FIELD_TEXT)
            VALUE(TEXT, to, field) = xstrdup_or_null(VALUE(TEXT, from, field));
        else if (field->type == FIELD_ORDINALS)
            ordinals_copy(&VALUE(ORDINALS, to, field), &VALUE(ORDINALS, from, field));
        else if (field->type == FIELD_REVISIONS)
            own_revisions_copy(&VALUE(REVISIONS, to, field), &VALUE(REVISIONS, from, field));
        else if (field->type == FIELD_OBJECT)
            VALUE(OBJECT, to, field) = copy_object(VALUE(OBJECT, from, field));
        else if (field->type == FIELD_HOOKS)
            hook_runs_copy(&VALUE(HOOKS, to, field), &VALUE(HOOKS, from, field));
    }
}

/* Only the selected pods of gatedOrdinals are stored. */
static bool is_gated_equal(const struct rollout_status *a, const struct rollout_status *b)
{
    EACH (ordinal, a->selected.items, a->selected.count)
        if (ordinals_has(&a->gated, *ordinal) != ordinals_has(&b->gated, *ordinal))
            return false;
    return true;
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
    if (field->type == FIELD_REVISIONS)
        return own_revisions_within(&a->own, &b->own) && own_revisions_within(&b->own, &a->own);
    if (&VALUE(ORDINALS, a, field) == &a->gated)
        return is_gated_equal(a, b);
    return ordinals_equal(&VALUE(ORDINALS, a, field), &VALUE(ORDINALS, b, field));
}

/* These changes are not worth a write of their own, so they go with the next one. Decisions are safe without
 * previousStart, and with a revisionReusedTime that the ControllerRevision has recorded too. */
static bool can_wait(const struct field *field, const struct rollout_status *a,
                     const struct rollout_status *b)
{
    if (field->offset == offsetof(struct rollout_status, previous_start))
        return a->previous_start < 0;
    return field->offset == offsetof(struct rollout_status, reused_time) && !b->reused_time;
}

const char *rollout_status_difference(const struct rollout_status *a, const struct rollout_status *b)
{
    EACH (field, fields, ARRAY_SIZE(fields))
        if (!is_equal(field, a, b) && !can_wait(field, a, b))
            return field->key;
    return NULL;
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
    ordinals_write(json_add_array(status, field->key), list,
                   list == &rollout->gated ? &rollout->selected : NULL);
}

static bool is_absent(const struct rollout_status *rollout, const struct field *field)
{
    if (field->type == FIELD_OBJECT)
        return !VALUE(OBJECT, rollout, field);
    if (field->type == FIELD_TEXT) {
        char *const *text = &VALUE(TEXT, rollout, field);
        bool may_be_absent = text == &rollout->cold_start || text == &rollout->reused_time ||
                             text == &rollout->postponed_under;
        return may_be_absent && !*text;
    }
    return field->type == FIELD_NUMBER && VALUE(NUMBER, rollout, field) < 0;
}

cJSON *rollout_status_json(const struct rollout_status *rollout)
{
    cJSON *status = json_new_object();
    EACH (field, fields, ARRAY_SIZE(fields)) {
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
            own_revisions_write(status, field->key, &VALUE(REVISIONS, rollout, field));
        else if (field->type == FIELD_OBJECT)
            json_add_item(status, field->key, json_copy(VALUE(OBJECT, rollout, field)));
        else if (VALUE(HOOKS, rollout, field).count > 0)
            json_add_item(status, field->key, hook_runs_json(&VALUE(HOOKS, rollout, field)));
    }
    return status;
}

static void add_nulls(cJSON *patch, const cJSON *old)
{
    JSON_EACH (member, old) {
        cJSON *next = json_get(patch, member->string);
        if (!next)
            json_add_item(patch, member->string, cJSON_CreateNull());
        else if (cJSON_IsObject(next) && cJSON_IsObject(member))
            add_nulls(next, member);
    }
}

void rollout_status_add_removals(cJSON *status, const struct rollout_status *stored)
{
    /* The lists of done, selected and gated ordinals are always written, so no patch has to remove them. They
     * can be long, so they are left out of the comparison. */
    struct rollout_status rest = *stored;
    rest.done = rest.selected = rest.gated = (struct ordinals){0};
    CLEANUP_JSON cJSON *old = rollout_status_json(&rest);
    add_nulls(status, old);
}

void rollout_status_done(struct rollout_status *rollout)
{
    EACH (field, fields, ARRAY_SIZE(fields)) {
        if (field->type == FIELD_TEXT)
            free(VALUE(TEXT, rollout, field));
        else if (field->type == FIELD_ORDINALS)
            ordinals_done(&VALUE(ORDINALS, rollout, field));
        else if (field->type == FIELD_REVISIONS)
            own_revisions_done(&VALUE(REVISIONS, rollout, field));
        else if (field->type == FIELD_OBJECT)
            json_delete(VALUE(OBJECT, rollout, field));
        else if (field->type == FIELD_HOOKS)
            hook_runs_done(&VALUE(HOOKS, rollout, field));
    }
    *rollout = (struct rollout_status){0};
}
