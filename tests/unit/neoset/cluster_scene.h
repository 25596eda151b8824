/* SPDX-License-Identifier: Apache-2.0
 *
 * Short ways to edit and read the cluster and the journal of controller_scene.h. Request bodies are YAML. */
#pragma once

#include "controller_scene.h"

#include "base/yaml.h"
#include "kube/object.h"

#define V1 "/api/v1/namespaces/default"
#define APPS "/apis/apps/v1/namespaces/default"

static struct {
    struct scene *scene;
    cJSON *texts; /* owns the strings that helpers return */
} cluster;

static inline const char *keep_text(char *text)
{
    cJSON *item = json_new_str(text);
    json_append_item(cluster.texts, item);
    free(text);
    return item->valuestring;
}
#define TEXT(...) keep_text(xasprintf(__VA_ARGS__))

static inline cJSON *from_yaml(const char *text)
{
    cJSON *tree = NULL;
    CLEANUP_ERROR struct error *err = NULL;
    if (yaml_parse_one(text, strlen(text), "test", &tree, &err) < 0)
        fail_msg("%s", error_text(err));
    return tree;
}

#define assert_contains(text, part)                                                                          \
    do {                                                                                                     \
        if (!strstr(text, part))                                                                             \
            fail_msg("\"%s\" is not in: %s", part, text);                                                    \
    } while (0)

static inline void run_for(int seconds)
{
    sim_server_poke(cluster.scene->server);
    pass(cluster.scene, seconds * US_PER_S);
}

static inline void request(const char *method, const char *path, const char *content_type, const char *yaml)
{
    CLEANUP_JSON cJSON *body = from_yaml(yaml);
    CLEANUP_JSON cJSON *answer = NULL;
    if (sim_server_ask(cluster.scene->server, method, path, content_type, keep_text(json_print(body)),
                       &answer) >= 300)
        fail_msg("%s %s: %s", method, path, json_str(answer, "message"));
}

static inline void create(const char *collection, const char *yaml)
{
    request("POST", TEXT("%s?fieldManager=kubectl-create", collection), KUBE_JSON, yaml);
}

static inline void edit_as(const char *manager, const char *path, const char *yaml)
{
    request("PATCH", TEXT("%s?fieldManager=%s", path, manager),
            strstr(path, "gitlab.com") ? KUBE_MERGE : KUBE_STRATEGIC, yaml);
}

static inline void edit(const char *path, const char *yaml)
{
    edit_as("kubectl-edit", path, yaml);
}

static inline void delete_object(const char *path)
{
    request("DELETE", path, KUBE_JSON,
            "{apiVersion: v1, kind: DeleteOptions, propagationPolicy: Background}");
}

/* The value at "a.b.c": a string as it is, anything else as JSON, "" when absent. In a list, a step is the
 * name or type of an item. */
static inline const char *field(const char *path, const char *steps)
{
    CLEANUP_JSON cJSON *object = sim_server_get(cluster.scene->server, path);
    CLEANUP_FREE char *copy = xstrdup(steps);
    const cJSON *node = object;
    for (char *rest = copy; node && rest;) {
        const char *step = strsep(&rest, ".");
        const cJSON *item = node->child;
        while (item && !str_equal(json_str(item, "name"), step) && !str_equal(json_str(item, "type"), step))
            item = item->next;
        node = cJSON_IsArray(node) ? item : json_get(node, step);
    }
    if (!node)
        return "";
    return keep_text(cJSON_IsString(node) ? xstrdup(node->valuestring) : json_print(node));
}

static inline const char *uid_of(const char *path)
{
    return field(path, "metadata.uid");
}

static inline bool exists(const char *path)
{
    return *uid_of(path) != '\0';
}

static inline const char *events(void)
{
    return field(V1 "/events", "items");
}

static inline const char *history(void)
{
    return TEXT("%s",
                sql(cluster.scene, "SELECT group_concat(kind || ' ' || coalesce(outcome, 'open'), ', ') FROM "
                                   "(SELECT kind, outcome FROM operation ORDER BY id)"));
}

/* Journal entries that satisfy an SQL condition. */
static inline long entries(const char *condition)
{
    return strtol(sql(cluster.scene, TEXT("SELECT count(*) FROM entry WHERE %s", condition)), NULL, 10);
}

static inline void assert_no_writes_for(int seconds)
{
    size_t writes = sim_server_write_count(cluster.scene->server);
    run_for(seconds);
    assert_int_equal(sim_server_write_count(cluster.scene->server), writes);
}

static inline void cluster_begin(struct scene *scene)
{
    cluster.scene = scene;
    cluster.texts = json_new_array();
}

static inline int cluster_teardown(void **state)
{
    json_delete(cluster.texts);
    return teardown(state);
}

#define SCENARIO(name) static void name([[maybe_unused]] void **state)
