/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/cache/update_annotation.h"

#include "base/time_text.h"
#include "neoset/model/cache/object_read.h"

struct in_place_state *in_place_state_make(struct intern *pool, const char *target, int64_t at_us)
{
    struct in_place_state *state = xcalloc(1, sizeof(*state));
    state->pool = pool;
    state->revision = intern_get(pool, target);
    state->at_us = at_us;
    return state;
}

void container_resizes_free(struct container_resize *resizes, size_t count)
{
    EACH (resize, resizes, count) {
        free(resize->container);
        free(resize->container_id);
    }
    free(resizes);
}

void in_place_state_free(struct in_place_state *state)
{
    if (!state)
        return;
    EACH_MUTABLE (baseline, state->containers, state->container_count) {
        intern_put(state->pool, baseline->name);
        intern_put(state->pool, baseline->image);
        intern_put(state->pool, baseline->image_id);
        free(baseline->container_id);
        EACH (attempt, baseline->attempts, baseline->attempt_count) {
            intern_put(state->pool, attempt->image);
            intern_put(state->pool, attempt->image_id);
        }
        free(baseline->attempts);
    }
    free(state->containers);
    container_resizes_free(state->resizes, state->resize_count);
    intern_put(state->pool, state->revision);
    free(state->pod_uid);
    free(state->step);
    free(state->witness);
    free(state);
}

const struct container_baseline *in_place_state_container(const struct in_place_state *state,
                                                          const char *name)
{
    return state ? FIND(each, state->containers, state->container_count, str_equal(each->name, name)) : NULL;
}

static const char *value_or_null(const char *text)
{
    return text && *text && !str_equal(text, "none") ? text : NULL;
}

struct container_baseline *in_place_state_add(struct in_place_state *state, const char *name,
                                              const char *image, const char *container_id,
                                              const char *image_id, bool settled)
{
    PRE(state->container_count < UINT8_MAX);
    return APPEND(state->containers, state->container_count,
                  (struct container_baseline){
                      .name = intern_get(state->pool, name),
                      .image = intern_get(state->pool, image),
                      .image_id = intern_get(state->pool, value_or_null(image_id)),
                      .container_id = xstrdup_or_null(value_or_null(container_id)),
                      .settled = settled,
                  });
}

void container_baseline_try(struct in_place_state *state, struct container_baseline *baseline,
                            const char *image, const char *image_id, bool never_ran)
{
    image_id = value_or_null(image_id);
    EACH_MUTABLE (attempt, baseline->attempts, baseline->attempt_count) {
        if (!str_equal(attempt->image, image))
            continue;
        if (image_id) {
            intern_put(state->pool, attempt->image_id);
            attempt->image_id = intern_get(state->pool, image_id);
            attempt->never_ran = false;
        }
        return;
    }
    /* At the limit, the last attempt's imageID becomes unknown. That is safe, because an unknown image never
     * verifies an update. */
    if (baseline->attempt_count >= STATE_ATTEMPTS_MAX) {
        struct image_attempt *last = &baseline->attempts[baseline->attempt_count - 1];
        intern_put(state->pool, last->image_id);
        *last = (struct image_attempt){.image = last->image};
        return;
    }
    APPEND(baseline->attempts, baseline->attempt_count,
           (struct image_attempt){
               .image = intern_get(state->pool, image),
               .image_id = intern_get(state->pool, image_id),
               .never_ran = never_ran && !image_id,
           });
}

const struct container_resize *in_place_state_resize(const struct in_place_state *state,
                                                     const char *container)
{
    if (!state)
        return NULL;
    return FIND(resize, state->resizes, state->resize_count, str_equal(resize->container, container));
}

void in_place_state_add_resize(struct in_place_state *state, const struct container_resize *resize)
{
    if (state->resize_count == UINT8_MAX)
        return;
    struct container_resize *copy = APPEND(state->resizes, state->resize_count, *resize);
    copy->container = xstrdup(resize->container);
    copy->container_id = xstrdup_or_null(resize->container_id);
}

static void parse_resize(struct in_place_state *state, const cJSON *node)
{
    const cJSON *from = json_get(node, "from"), *original = json_get(node, "original");
    if (!node->string || !from || in_place_state_resize(state, node->string))
        return;
    CLEANUP_FREE char *container_id = xstrdup_or_null(json_str(node, "containerID"));
    in_place_state_add_resize(state, &(struct container_resize){
                                         .container = node->string,
                                         .original = resources_read(original ?: from),
                                         .from = resources_read(from),
                                         .to = resources_read(json_get(node, "to")),
                                         .restarts = json_bool_or(node, "restarts", false),
                                         .container_id = container_id,
                                     });
}

static void parse_container(struct in_place_state *state, const cJSON *node)
{
    const char *image = json_str(node, "image");
    if (!image || state->container_count == UINT8_MAX)
        return;
    struct container_baseline *baseline =
        in_place_state_add(state, node->string, image, json_str(node, "containerID"),
                           json_str(node, "imageID"), json_bool_or(node, "settled", false));
    JSON_EACH (attempt, json_get(node, "tried")) {
        const char *tried = json_str(attempt, "image");
        if (tried)
            container_baseline_try(state, baseline, tried, json_str(attempt, "imageID"),
                                   json_bool_or(attempt, "neverRan", false));
    }
}

struct in_place_state *in_place_state_parse(struct intern *pool, const char *text, const char *pod_uid)
{
    CLEANUP_JSON cJSON *tree = NULL;
    size_t length = text ? strlen(text) : 0;
    if (length == 0 || length > STATE_TEXT_MAX || json_parse(text, length, &tree, NULL) < 0)
        return NULL;
    const char *target = json_str(tree, "target"), *uid = json_str(tree, "uid");
    if (!target || (uid && !str_equal(uid, pod_uid)))
        return NULL;
    struct in_place_state *state = in_place_state_make(pool, target, object_read_time(json_str(tree, "at")));
    state->step = xstrdup_or_null(json_str(tree, "step"));
    state->witness = xstrdup_or_null(json_str(tree, "witness"));
    state->gate_was_false = json_bool_or(tree, "drained", false);
    state->is_rollback = json_bool_or(tree, "rollback", false);
    state->restarts = object_read_int(tree, "restarts", 0, 0);
    JSON_EACH (node, json_get(tree, "containers"))
        if (node->string && !in_place_state_container(state, node->string))
            parse_container(state, node);
    state->is_announcement = json_bool_or(tree, "announced", false);
    JSON_EACH (node, json_get(tree, "resize"))
        parse_resize(state, node);
    return state;
}

static cJSON *container_json(const struct container_baseline *baseline)
{
    cJSON *node = json_new_object();
    json_add_str(node, "image", baseline->image);
    json_add_str(node, "containerID", baseline->container_id ?: "none");
    if (baseline->image_id)
        json_add_str(node, "imageID", baseline->image_id);
    json_add_bool(node, "settled", baseline->settled);
    if (baseline->attempt_count == 0)
        return node;
    cJSON *tried = json_add_array(node, "tried");
    EACH (attempt, baseline->attempts, baseline->attempt_count) {
        cJSON *item = json_new_object();
        json_add_str(item, "image", attempt->image);
        if (attempt->image_id)
            json_add_str(item, "imageID", attempt->image_id);
        if (attempt->never_ran)
            json_add_bool(item, "neverRan", true);
        json_append_item(tried, item);
    }
    return node;
}

static cJSON *resize_json(const struct container_resize *resize)
{
    cJSON *node = json_new_object();
    if (!resources_equal(&resize->original, &resize->from))
        json_add_item(node, "original", resources_json(&resize->original, NULL));
    json_add_item(node, "from", resources_json(&resize->from, NULL));
    json_add_item(node, "to", resources_json(&resize->to, NULL));
    if (resize->restarts)
        json_add_bool(node, "restarts", true);
    if (resize->container_id)
        json_add_str(node, "containerID", resize->container_id);
    return node;
}

char *in_place_state_print(const struct in_place_state *state)
{
    CLEANUP_JSON cJSON *tree = json_new_object();
    json_add_str(tree, "target", state->revision);
    char at[TIME_TEXT_SIZE];
    time_format_seconds(state->at_us, at);
    json_add_str(tree, "at", at);
    json_add_bool(tree, "drained", state->gate_was_false);
    json_add_int64(tree, "restarts", state->restarts);
    if (state->pod_uid)
        json_add_str(tree, "uid", state->pod_uid);
    if (state->is_rollback)
        json_add_bool(tree, "rollback", true);
    if (state->witness)
        json_add_str(tree, "witness", state->witness);
    cJSON *containers = json_add_object(tree, "containers");
    EACH (container, state->containers, state->container_count)
        json_add_item(containers, container->name, container_json(container));
    if (state->is_announcement)
        json_add_bool(tree, "announced", true);
    EACH (resize, state->resizes, state->resize_count)
        json_set_item(json_ensure_object(tree, "resize"), resize->container, resize_json(resize));
    return json_print_sorted(tree);
}

bool gate_message_parse(const char *text, struct gate_message *ret)
{
    *ret = (struct gate_message){0};
    size_t length = text ? strlen(text) : 0;
    if (length == 0 || length > STATE_TEXT_MAX || json_parse(text, length, &ret->tree, NULL) < 0)
        return false;
    ret->step = json_str(ret->tree, "step");
    ret->update = json_str(ret->tree, "update");
    ret->revision = json_str(ret->tree, "target");
    ret->verified = json_str(ret->tree, "verified");
    ret->containers = json_get(ret->tree, "containers");
    return cJSON_IsObject(ret->tree);
}

void gate_message_done(struct gate_message *message)
{
    json_delete(message->tree);
    *message = (struct gate_message){0};
}
