/* SPDX-License-Identifier: Apache-2.0
 *
 * Aggregated discovery and metadata-only lists, against a scripted server. */
#include "../control/scene.h"

#include "kube/catalog.h"
#include "kube/list.h"

#define DOCUMENT(group, versions)                                                                            \
    "{\"kind\":\"APIGroupDiscoveryList\",\"items\":[{\"metadata\":{" group "},\"versions\":[" versions "]}]" \
    "}"
#define SERVES(version, plural, kind)                                                                        \
    "{\"version\":\"" version "\",\"resources\":[{\"resource\":\"no-kind\"},{\"resource\":\"" plural         \
    "\",\"scope\":\"Namespaced\",\"verbs\":[\"list\"],\"responseKind\":{\"kind\":\"" kind "\"}}]}"
#define CORE DOCUMENT("", SERVES("v1", "pods", "Pod"))
#define TOYS(versions) DOCUMENT("\"name\":\"a.example\"", versions)
#define BOTH TOYS(SERVES("v2", "toys", "Toy") "," SERVES("v1", "toys", "Toy"))
#define ALL_NAMES "a.example/v1,a.example/v1/Toy,a.example/v2,a.example/v2/Toy,v1,v1/Pod"

static void note_result(void *context, const char *problem)
{
    str_replace(context, problem ? problem : "ok");
}

/* body NULL: not modified. */
static void serve(struct scene *scene, const char *path, const char *body)
{
    struct env_sim_call *call = scene_expect(scene, "GET", path);
    if (!body)
        assert_string_equal(env_sim_http_header(call, "If-None-Match"), path);
    env_sim_http_answer(call, body ? 200 : 304, &(struct http_header){"ETag", path}, 1, body ? body : "",
                        body ? strlen(body) : 0);
    scene_settle(scene);
}

static void refresh(struct scene *scene, struct kube_catalog *catalog, const char *core, const char *groups,
                    const char *expected)
{
    CLEANUP_FREE char *result = NULL;
    kube_catalog_refresh(catalog, note_result, &result);
    serve(scene, "/api", core);
    serve(scene, "/apis", groups);
    serve(scene, "/version", "{\"gitVersion\":\"v1.34.2-gke.1\"}");
    assert_string_equal(result, "ok");
    CLEANUP_FREE char *names = kube_catalog_api_versions(catalog);
    assert_string_equal(names, expected);
}

static void kinds_survive_unmodified_and_stale_responses(void **state)
{
    struct scene *scene = *state;
    struct kube_catalog *catalog = kube_catalog_make(scene->client);
    refresh(scene, catalog, CORE, BOTH, ALL_NAMES);
    refresh(scene, catalog, NULL, NULL, ALL_NAMES);
    assert_string_equal(kube_catalog_server_version(catalog), "1.34.2");
    enum kube_resource resource;
    assert_int_equal(kube_catalog_find_kind(catalog, "a.example", "Toy", &resource), 0);
    assert_string_equal(kube_resource_info(resource)->version, "v2");
    size_t count = 0;
    const struct kube_catalog_kind *kinds = kube_catalog_kinds(catalog, &count);
    assert_int_equal(count, 3);
    assert_true(kinds[1].is_preferred && !kinds[2].is_preferred && kinds[1].can_list && !kinds[1].can_delete);

    refresh(scene, catalog, NULL, TOYS("{\"version\":\"v1\",\"freshness\":\"Stale\"}"),
            "a.example/v1,a.example/v1/Toy,v1,v1/Pod");
    assert_string_equal(kube_catalog_stale(catalog), "a.example/v1");
    assert_int_equal(kube_catalog_find(catalog, "a.example/v1", "Toy", &resource), 0);
    assert_int_equal(kube_catalog_find(catalog, "a.example/v2", "Toy", &resource), -ERROR_NOT_FOUND);
    refresh(scene, catalog, NULL, TOYS(""), "v1,v1/Pod");
    assert_null(kube_catalog_stale(catalog));
    kube_catalog_free(catalog);
}

static void callers_share_a_refresh_and_a_failure_loses_nothing(void **state)
{
    struct scene *scene = *state;
    struct kube_catalog *catalog = kube_catalog_make(scene->client);
    refresh(scene, catalog, CORE, BOTH, ALL_NAMES);
    char *results[3] = {0};
    for (size_t i = 0; i < ARRAY_SIZE(results); i++)
        kube_catalog_refresh(catalog, note_result, &results[i]);
    kube_catalog_forget(catalog, &results[1]);
    serve(scene, "/api", "{\"kind\":\"APIVersions\"}");
    scene_expect_none_for(scene, US_PER_S);
    assert_string_equal(
        results[0],
        "API discovery failed at /api: unexpected response; Kubernetes 1.27 or later is required");
    assert_null(results[1]);
    assert_string_equal(results[2], results[0]);
    refresh(scene, catalog, NULL, NULL, ALL_NAMES);
    free(results[0]);
    free(results[2]);
    kube_catalog_free(catalog);
}

static void take_items(void *context, cJSON *items, const struct kube_answer *answer)
{
    (void)answer;
    *(cJSON **)context = items;
}

static void a_metadata_list_keeps_managed_fields(void **state)
{
    struct scene *scene = *state;
    CLEANUP_JSON cJSON *items = NULL;
    kube_list_metadata_start(scene->client, KUBE_SECRET, "db", "a=b", US_PER_S, take_items, &items);
    struct env_sim_call *call = scene_expect(scene, "GET", "/db/secrets?limit=500&labelSelector=a%3Db");
    assert_non_null(strstr(env_sim_http_header(call, "Accept"), "as=PartialObjectMetadataList"));
    scene_answer(scene, call, 200, "{\"items\":[{\"metadata\":{\"managedFields\":[{}]}}]}");
    assert_non_null(json_path(cJSON_GetArrayItem(items, 0), "metadata", "managedFields", NULL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        scene_test(kinds_survive_unmodified_and_stale_responses),
        scene_test(callers_share_a_refresh_and_a_failure_loses_nothing),
        scene_test(a_metadata_list_keeps_managed_fields),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
