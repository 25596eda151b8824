/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/resources.h"

#include "volume/quantity.h"

enum { MILLI = 1000, NANO_PER_MILLI = 1000000 };
/* Small enough that the values of 255 containers can be added: 32 TiB. */
#define MILLI_MAX (INT64_MAX / 256)

const char *resource_side(enum resource_key key)
{
    return key == REQUESTS_CPU || key == REQUESTS_MEMORY ? "requests" : "limits";
}

const char *resource_name(enum resource_key key)
{
    return resource_is_memory(key) ? "memory" : "cpu";
}

static int64_t to_milli(const struct quantity *value)
{
    if (value->negative || value->nano / NANO_PER_MILLI >= MILLI_MAX)
        return RESOURCE_INVALID;
    return (int64_t)((value->nano + NANO_PER_MILLI - 1) / NANO_PER_MILLI);
}

int64_t resource_read(const cJSON *node)
{
    if (!node || cJSON_IsNull(node))
        return RESOURCE_ABSENT;
    struct quantity value = {0};
    return quantity_of(node, &value) ? to_milli(&value) : RESOURCE_INVALID;
}

char *resource_text(enum resource_key key, int64_t milli)
{
    static const char *const binary[] = {"", "Ki", "Mi", "Gi", "Ti"};
    static const char *const decimal[] = {"", "k", "M", "G", "T"};
    if (milli % MILLI != 0)
        return xasprintf("%lldm", (long long)milli);
    int64_t count = milli / MILLI;
    bool is_binary = resource_is_memory(key) && count % 1024 == 0 && count % 1000000 != 0;
    int64_t base = is_binary ? 1024 : 1000;
    size_t power = 0;
    for (; count > 0 && count % base == 0 && power + 1 < ARRAY_SIZE(binary); power++)
        count /= base;
    return xasprintf("%lld%s", (long long)count, (is_binary ? binary : decimal)[power]);
}

static const cJSON *find_value(const cJSON *field, enum resource_key key)
{
    return json_get(field, resource_side(key), resource_name(key));
}

struct resources resources_read(const cJSON *field)
{
    struct resources values;
    for (enum resource_key key = 0; key < RESOURCE_KEY_COUNT; key++)
        values.milli[key] = resource_read(find_value(field, key));
    if (values.milli[REQUESTS_CPU] == RESOURCE_ABSENT)
        values.milli[REQUESTS_CPU] = values.milli[LIMITS_CPU];
    if (values.milli[REQUESTS_MEMORY] == RESOURCE_ABSENT)
        values.milli[REQUESTS_MEMORY] = values.milli[LIMITS_MEMORY];
    return values;
}

bool resources_equal(const struct resources *a, const struct resources *b)
{
    return memcmp(a->milli, b->milli, sizeof(a->milli)) == 0;
}

cJSON *resources_json(const struct resources *values, const struct resources *except)
{
    cJSON *field = json_new_object();
    for (enum resource_key key = 0; key < RESOURCE_KEY_COUNT; key++) {
        if (values->milli[key] < 0 || (except && except->milli[key] == values->milli[key]))
            continue;
        CLEANUP_FREE char *text = resource_text(key, values->milli[key]);
        json_add_str(json_ensure_object(field, resource_side(key)), resource_name(key), text);
    }
    return field;
}

static void remove_if_empty(cJSON *object, const char *key)
{
    const cJSON *member = json_get(object, key);
    if (cJSON_IsObject(member) && !member->child)
        json_remove(object, key);
}

void resources_remove(cJSON *container)
{
    cJSON *field = json_get(container, "resources");
    for (enum resource_key key = 0; key < RESOURCE_KEY_COUNT; key++) {
        if (find_value(field, key))
            json_remove(json_get(field, resource_side(key)), resource_name(key));
        remove_if_empty(field, resource_side(key));
    }
    remove_if_empty(container, "resources");
}

/* A line is "=db,100m,64Mi,,128Mi\n": the source's mark, the name, and the values by enum resource_key. */
static const char marks[] = {[RESOURCES_SPEC] = '=', [RESOURCES_STATUS] = '~'};

void resources_list_add(struct buf *list, enum resources_source source, const char *container,
                        const cJSON *field)
{
    if (!container || (!field && source == RESOURCES_STATUS))
        return;
    buf_add_char(list, marks[source]);
    buf_add_text(list, container);
    for (enum resource_key key = 0; key < RESOURCE_KEY_COUNT; key++) {
        const cJSON *value = find_value(field, key);
        buf_add_char(list, ',');
        buf_add_text(list, cJSON_IsString(value) ? value->valuestring : "");
    }
    buf_add_char(list, '\n');
}

static const char *next_line(const char *line)
{
    line += strcspn(line, "\n");
    return line + (*line == '\n');
}

char *resources_list_next_container(const char **rest)
{
    while (*rest && **rest) {
        const char *line = *rest;
        *rest = next_line(line);
        if (*line == marks[RESOURCES_SPEC] && !str_starts_with(line + 1, RESOURCES_OVERHEAD))
            return xstrndup(line + 1, strcspn(line + 1, ",\n"));
    }
    return NULL;
}

static const char *find_line(const char *list, char mark, const char *container)
{
    size_t length = strlen(container);
    for (const char *line = list; line && *line; line = next_line(line))
        if (*line == mark && strncmp(line + 1, container, length) == 0 && line[length + 1] == ',')
            return line + length + 1;
    return NULL;
}

bool resources_list_find(const char *list, enum resources_source source, const char *container,
                         struct resources *ret)
{
    const char *line = find_line(list, marks[source], container), *at = line;
    for (enum resource_key key = 0; key < RESOURCE_KEY_COUNT; key++) {
        ret->milli[key] = RESOURCE_ABSENT;
        if (!at || *at != ',')
            continue;
        size_t length = strcspn(++at, ",\n");
        struct quantity value = {0};
        if (length > 0)
            ret->milli[key] =
                quantity_parse(at, length, &value, NULL) < 0 ? RESOURCE_INVALID : to_milli(&value);
        at += length;
    }
    return line != NULL;
}
