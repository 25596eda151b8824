/* SPDX-License-Identifier: Apache-2.0
 *
 * What a release needs of kubesim: marked workloads and aggregated discovery. */
#include "world.h"

#define JOBS "/apis/batch/v1/namespaces/default/jobs"
#define DEPLOYMENTS "/apis/apps/v1/namespaces/default/deployments"

static int apply_job(struct world *world, const char *outcome, const char *image)
{
    CLEANUP_FREE char *path = xasprintf(JOBS "/%s?fieldManager=test", outcome);
    CLEANUP_FREE char *body =
        xasprintf("apiVersion: batch/v1\nkind: Job\n"
                  "metadata: {name: %s, annotations: {kubesim/outcome: %s}}\n"
                  "spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: %s}]}}}",
                  outcome, outcome, image);
    return patch(world, path, APPLY, body);
}

static const cJSON *status_of(struct world *world, const char *path)
{
    assert_int_equal(ask(world, "GET", path, NULL), 200);
    return json_get(world->body, "status");
}

static const char *condition_of(struct world *world, const char *path)
{
    return json_str(cJSON_GetArrayItem(json_get(status_of(world, path), "conditions"), 0), "type") ?: "";
}

static void jobs_end_as_annotated(void **state)
{
    (void)state;
    WORLD world = world_make();
    kubesim_mark_automatically(world->sim, 5000000);
    assert_int_equal(apply_job(world, "ok", "a"), 201);
    assert_int_equal(apply_job(world, "fail", "a"), 201);
    assert_int_equal(apply_job(world, "hold", "a"), 201);
    pass(world, 4);
    assert_string_equal(condition_of(world, JOBS "/ok"), "");
    pass(world, 2);
    assert_string_equal(condition_of(world, JOBS "/ok"), "Complete");
    assert_string_equal(condition_of(world, JOBS "/fail"), "Failed");
    assert_string_equal(condition_of(world, JOBS "/hold"), "");
    assert_int_equal(apply_job(world, "ok", "a"), 200);
    assert_int_equal(apply_job(world, "ok", "b"), 422);
}

static void a_deployment_is_ready_only_when_marked(void **state)
{
    (void)state;
    WORLD world = world_make();
    const char *body = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\n"
                       "spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, "
                       "spec: {containers: [{name: c, image: i}]}}}";
    assert_int_equal(patch(world, DEPLOYMENTS "/web?fieldManager=test", APPLY, body), 201);
    pass(world, 60);
    assert_null(json_get(status_of(world, DEPLOYMENTS "/web"), "availableReplicas"));
    assert_int_equal(patch(world, DEPLOYMENTS "/web/scale", MERGE, "{\"spec\":{\"replicas\":3}}"), 200);
    assert_true(kubesim_mark(world->sim, "Deployment", "default", "web", true));
    const cJSON *status = status_of(world, DEPLOYMENTS "/web");
    assert_int_equal(json_int64_or(status, "availableReplicas", 0), 3);
    assert_int_equal(json_int64_or(status, "observedGeneration", 0), 2);
}

static void discovery_is_not_modified_until_a_kind_is_added(void **state)
{
    (void)state;
    WORLD world = world_make();
    struct kubesim_request request = {
        .method = "GET",
        .path = "/apis",
        .accept = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"};
    assert_int_equal(ask_raw(world, &request), 200);
    CLEANUP_FREE char *etag = xstrdup(world->response.etag);
    request.if_none_match = etag;
    assert_int_equal(ask_raw(world, &request), 304);
    make_widgets(world);
    assert_int_equal(ask_raw(world, &request), 200);
    assert_non_null(strstr(world->response.body, "\"resource\":\"widgets\""));
    kubesim_set_stale_group(world->sim, "ex.io");
    assert_int_equal(ask_raw(world, &request), 200);
    assert_null(strstr(world->response.body, "widgets"));
    assert_non_null(strstr(world->response.body, "Stale"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(jobs_end_as_annotated),
        cmocka_unit_test(a_deployment_is_ready_only_when_marked),
        cmocka_unit_test(discovery_is_not_modified_until_a_kind_is_added),
    };
    return cmocka_run_group_tests_name("workloads", tests, NULL, NULL);
}
