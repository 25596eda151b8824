/* SPDX-License-Identifier: Apache-2.0
 *
 * Edits in history: once each, across restarts and failovers. tests/e2e/changes checks the actors. */
#include "controller_scene.h"

#define STRATEGY(members) "{\"spec\":{\"updateStrategy\":{" members "}}}"
#define OPERATIONS "SELECT group_concat(kind || ':' || coalesce(outcome, 'open'), ' ') FROM operation"
#define NEWEST(kind, member)                                                                                 \
    "SELECT detail ->> '$." member "' FROM entry WHERE kind = 'begin' AND action = '" kind                   \
    "' ORDER BY seq DESC"

static void assert_edits(struct scene *scene, const char *kinds)
{
    pass(scene, 60 * US_PER_S);
    assert_string_equal(
        sql(scene,
            "SELECT coalesce(group_concat(kind, ' '), '') FROM operation WHERE steps = 0 AND ended_us"),
        kinds);
}

static int64_t count_events(struct scene *scene, const char *reason)
{
    CLEANUP_JSON cJSON *list = sim_server_get(scene->server, "/api/v1/namespaces/default/events");
    int64_t count = 0;
    const cJSON *event = NULL;
    cJSON_ArrayForEach (event, json_get(list, "items"))
        if (str_equal(json_str(event, "reason"), reason))
            count += json_int64_or(event, "count", 1);
    return count;
}

static void start_settled(struct scene *scene)
{
    start_idle_set(scene, 3, 1);
    assert_edits(scene, "");
}

static void restart(struct scene *scene)
{
    kill_program(&scene->program);
    start(scene);
}

static void quick_edits_are_recorded_once_each(void **state)
{
    struct scene *scene = *state;
    start_settled(scene);
    patch_set(scene, STRATEGY("\"pause\":true"));
    patch_set(scene, STRATEGY("\"pause\":false"));
    patch_set(scene, STRATEGY("\"pause\":true,\"rollingUpdate\":{\"partition\":2},\"maxUnavailable\":2"));
    assert_edits(scene, "pause resume pause partition edit");
    restart(scene);
    assert_edits(scene, "pause resume pause partition edit");
    assert_int_equal(count_events(scene, "Paused"), 2);
    assert_int_equal(count_events(scene, "Resumed"), 1);
    assert_int_equal(count_events(scene, "PartitionChanged"), 1);
}

static void an_edit_that_is_found_again_keeps_its_identity_and_event(void **state)
{
    struct scene *scene = *state;
    start_settled(scene);
    fault(scene, "403,verb=patch,resource=neosets/status,times=0");
    patch_set(scene, STRATEGY("\"pause\":true"));
    assert_edits(scene, "pause");
    restart(scene);
    pass(scene, 60 * US_PER_S);
    assert_string_equal(
        sql(scene, "SELECT count(DISTINCT detail ->> 'identity') FROM entry WHERE action = 'pause'"), "1");
    assert_int_equal(count_events(scene, "Paused"), 1);
}

static void edits_without_a_controller_are_found(void **state)
{
    struct scene *scene = *state;
    start_settled(scene);
    set_image(scene, "mysql:8.1");
    assert_edits(scene, "");
    CLEANUP_FREE char *first = xstrdup(sql(scene, NEWEST("rollout", "identity")));
    kill_program(&scene->program);
    patch_set(scene, STRATEGY("\"partition\":1"));
    set_image(scene, "mysql:8.0");
    start(scene);
    assert_edits(scene, "partition undo");
    assert_string_equal(sql(scene, NEWEST("rollout", "undo")), "1");
    assert_string_equal(sql(scene, NEWEST("rollout", "changes[0].from")), "mysql:8.1");
    assert_int_equal(count_events(scene, "RolledBack"), 1);
    set_image(scene, "mysql:8.1");
    pass(scene, 60 * US_PER_S);
    assert_string_not_equal(sql(scene, NEWEST("rollout", "identity")), first);
}

static void the_status_of_an_older_controller_yields_no_false_edit(void **state)
{
    struct scene *scene = *state;
    start_settled(scene);
    patch_set(scene, STRATEGY("\"pause\":true,\"partition\":1"));
    assert_edits(scene, "pause partition");
    kill_program(&scene->program);
    merge(scene, SET_PATH "/status", "{\"status\":{\"observedSpec\":null}}");
    size_t writes = sim_server_write_count(scene->server);
    start(scene);
    assert_edits(scene, "pause partition");
    assert_int_equal(sim_server_write_count(scene->server), writes);
    kill_program(&scene->program);
    patch_set(scene, STRATEGY("\"pause\":false"));
    start(scene);
    assert_edits(scene, "pause partition resume");
}

#define RELEASES                                                                                             \
    "SELECT group_concat(concat, '; ') FROM (SELECT printf('%s %s > %s %s', detail ->> "                     \
    "'$.from_release.revision',"                                                                             \
    " detail ->> '$.from_release.chart', detail ->> '$.release.revision', detail ->> '$.release.chart')"     \
    " AS concat FROM entry WHERE kind = 'begin' AND action = 'rollout')"

static void deploy_chart(struct scene *scene, const char *manager, const char *chart, const char *subdomain)
{
    CLEANUP_FREE char *path = xasprintf(SET_PATH "?fieldManager=%s", manager);
    CLEANUP_FREE char *patch = xasprintf("{\"metadata\":{\"labels\":{\"helm.sh/chart\":\"%s\"}},"
                                         "\"spec\":{\"template\":{\"spec\":{\"subdomain\":\"%s\"}}}}",
                                         chart, subdomain);
    merge(scene, path, patch);
    pass(scene, 60 * US_PER_S);
}

static void each_template_is_a_release_with_its_chart(void **state)
{
    struct scene *scene = *state;
    start_settled(scene);
    patch_set(scene, STRATEGY("\"partition\":2"));
    set_image(scene, "mysql:8.1");
    assert_edits(scene, "partition");
    deploy_chart(scene, "helm", "db-1", "a");
    deploy_chart(scene, "helm", "db-2", "b");
    deploy_chart(scene, "neosetctl", "db-2", "a"); /* an undo leaves the label */
    deploy_chart(scene, "helm", "db-3", "b");
    assert_string_equal(sql(scene, RELEASES),
                        "1  > 2 ; 2  > 3 db-1; 3 db-1 > 4 db-2; 4 db-2 > 5 db-1; 5 db-1 > 6 db-3");
    assert_string_equal(sql(scene, NEWEST("rollout", "restores")), "4");
    assert_string_equal(sql(scene, "SELECT count(*) FROM operation WHERE outcome = 'superseded'"), "4");
}

static void only_an_edit_of_the_replicas_is_a_scale(void **state)
{
    struct scene *scene = *state;
    start_settled(scene);
    assert_int_equal(sim_server_ask(scene->server, "DELETE", PODS_PATH "/mysql-2", NULL, NULL, NULL), 200);
    pass(scene, 120 * US_PER_S);
    patch_set(scene, "{\"spec\":{\"replicas\":4}}");
    pass(scene, 60 * US_PER_S);
    assert_string_equal(sql(scene, OPERATIONS), "scale:completed repair:completed scale:completed");
}

static void an_edit_by_hand_after_an_undo_keeps_the_restored_chart(void **state)
{
    struct scene *scene = *state;
    start_settled(scene);
    deploy_chart(scene, "helm", "db-1", "a");
    deploy_chart(scene, "helm", "db-2", "b");
    int64_t changed_us = strtoll(sql(scene, NEWEST("rollout", "changed_us")), NULL, 10);
    assert_true(strtoll(sql(scene, NEWEST("rollout", "seen_us")), NULL, 10) - changed_us < 2 * US_PER_S);
    deploy_chart(scene, "neosetctl", "db-2", "a");
    deploy_chart(scene, "kubectl-edit", "db-2", "c");
    assert_string_equal(sql(scene, NEWEST("rollout", "release.chart")), "db-1");
}

static void a_scale_up_without_a_stored_baseline_is_no_repair(void **state)
{
    struct scene *scene = *state;
    start_settled(scene);
    kill_program(&scene->program);
    merge(scene, SET_PATH "/status", "{\"status\":{\"observedSpec\":null}}");
    patch_set(scene, "{\"spec\":{\"replicas\":4}}");
    start(scene);
    pass(scene, 60 * US_PER_S);
    assert_string_equal(sql(scene, OPERATIONS), "scale:completed scale:completed");
}

static void a_fix_is_not_blamed_for_a_crash_on_the_current_revision(void **state)
{
    struct scene *scene = *state;
    scene->with_lease = true;
    start_settled(scene);
    assert_true(kubelet_set_behaviour(sim_server_kubelet(scene->server), "crash"));
    assert_int_equal(sim_server_ask(scene->server, "DELETE", PODS_PATH "/mysql-2", NULL, NULL, NULL), 200);
    pass(scene, 50 * US_PER_S);
    kill_program(&scene->program);
    set_image(scene, "mysql:8.1");
    CLEANUP_FREE char *path = xasprintf("%s-other", scene->files.path);
    start_program(scene, &scene->program, path, "pod-1");
    pass(scene, 400 * US_PER_S);
    assert_string_equal(
        journal_fixture_sql(path,
                            "SELECT count(*) > 0 AND min(detail ->> 'predates' IS operation)"
                            " FROM entry WHERE action = 'trouble' AND detail ->> '$.release.revision' = 1"),
        "1");
}

static void a_new_leader_does_not_blame_a_rollback_for_the_crash(void **state)
{
    struct scene *scene = *state;
    scene->with_lease = true;
    start_settled(scene);
    set_image(scene, "mysql:crash");
    pass(scene, 50 * US_PER_S);
    assert_string_equal(
        sql(scene, "SELECT detail ->> '$.release.revision' FROM entry WHERE action = 'trouble'"), "2");
    kill_program(&scene->program);
    set_image(scene, "mysql:8.0");
    CLEANUP_FREE char *path = xasprintf("%s-other", scene->files.path);
    start_program(scene, &scene->program, path, "pod-1");
    pass(scene, 400 * US_PER_S);
    assert_string_equal(journal_fixture_sql(path, OPERATIONS), "undo:completed rollout:completed");
    assert_string_equal(
        journal_fixture_sql(path, "SELECT min(detail ->> 'predates' IS operation) FROM entry"
                                  " WHERE action IN ('down', 'trouble') AND detail ->> 'exit_code'"),
        "1");
}

static void scale_with_cause(struct scene *scene, int replicas, const char *cause)
{
    CLEANUP_FREE char *patch = xasprintf(
        "{\"metadata\":{\"annotations\":{\"kubernetes.io/change-cause\":\"%s\"}},\"spec\":{\"replicas\":%d}}",
        cause, replicas);
    patch_set(scene, patch);
    pass(scene, 60 * US_PER_S);
}

static int64_t stored_cause(struct scene *scene)
{
    CLEANUP_JSON cJSON *set = sim_server_get(scene->server, SET_PATH);
    const char *text = json_path_str(set, "status", "observedSpec", NULL);
    CLEANUP_JSON cJSON *stored = NULL;
    assert_int_equal(json_parse(text, strlen(text), &stored, NULL), 0);
    return json_int64_or(stored, "cause", 0);
}

/* The status is in the journal's request bodies, where such a hash would confirm a guess. */
static void the_status_has_no_hash_of_a_redacted_value(void **state)
{
    struct scene *scene = *state;
    start_settled(scene);
    scale_with_cause(scene, 4, "PASSWORD=one");
    int64_t first = stored_cause(scene);
    scale_with_cause(scene, 5, "PASSWORD=two");
    assert_int_equal(stored_cause(scene), first);
    assert_string_equal(sql(scene, NEWEST("scale", "cause")), "PASSWORD=[redacted]");
    restart(scene);
    assert_edits(scene, "");
    scale_with_cause(scene, 6, "more traffic");
    assert_int_not_equal(stored_cause(scene), first);
}

static void deploy_with_cause(struct scene *scene, const char *image, const char *cause)
{
    CLEANUP_FREE char *patch = xasprintf(
        "[{\"op\":\"add\",\"path\":\"/metadata/annotations\",\"value\":{\"kubernetes.io/"
        "change-cause\":\"%s\"}},"
        "{\"op\":\"replace\",\"path\":\"/spec/template/spec/containers/0/image\",\"value\":\"%s\"}]",
        cause, image);
    assert_int_equal(
        sim_server_ask(scene->server, "PATCH", SET_PATH, "application/json-patch+json", patch, NULL), 200);
    pass(scene, 60 * US_PER_S);
}

static void a_rollback_takes_only_a_new_cause(void **state)
{
    struct scene *scene = *state;
    start_settled(scene);
    deploy_with_cause(scene, "mysql:8.1", "winter sale");
    deploy_with_cause(scene, "mysql:8.2", "release 2");
    restart(scene);
    pass(scene, 10 * US_PER_S);
    deploy_with_cause(scene, "mysql:8.1", "winter sale");
    deploy_with_cause(scene, "mysql:8.2", "try again");
    assert_string_equal(sql(scene, "SELECT group_concat(coalesce(detail ->> 'cause', '-')) FROM entry"
                                   " WHERE kind = 'begin' AND action = 'rollout'"),
                        "winter sale,release 2,-,try again");
    CLEANUP_JSON cJSON *revisions =
        sim_server_get(scene->server, "/apis/apps/v1/namespaces/default/controllerrevisions");
    CLEANUP_FREE char *text = json_print(revisions);
    assert_non_null(strstr(text, "\"kubernetes.io/change-cause\":\"try again\""));
    assert_null(strstr(text, "release 2"));
    assert_null(strstr(text, "winter sale"));
}

static void a_deletion_is_recorded_once(void **state)
{
    struct scene *scene = *state;
    start_settled(scene);
    patch_set(scene, "{\"metadata\":{\"finalizers\":[\"example.com/hold\"]}}");
    assert_int_equal(sim_server_ask(scene->server, "DELETE", SET_PATH, NULL, NULL, NULL), 200);
    assert_edits(scene, "delete");
    restart(scene);
    assert_edits(scene, "delete");
    patch_set(scene, "{\"metadata\":{\"finalizers\":null}}");
    assert_edits(scene, "delete");
    create_set(scene, 0, 1, "mysql:8.0");
    pass(scene, 60 * US_PER_S);
    assert_int_equal(sim_server_ask(scene->server, "DELETE", SET_PATH, NULL, NULL, NULL), 200);
    assert_edits(scene, "delete delete");
}

/* The leader dies in the middle of an operation, another journal finishes it, and the first leads again. */
static void assert_failover(struct scene *scene, const char *identity_sql, const char *finished)
{
    pass(scene, 300 * US_PER_MS);
    kill_program(&scene->program);
    merge(scene, PODS_PATH "/mysql-2", "{\"metadata\":{\"finalizers\":null}}");
    CLEANUP_FREE char *identity = xstrdup(sql(scene, identity_sql));
    assert_non_null(strstr(identity, "/2"));
    CLEANUP_FREE char *path = xasprintf("%s-other", scene->files.path);
    start_program(scene, &scene->program, path, "pod-1");
    pass(scene, 180 * US_PER_S);
    assert_string_equal(journal_fixture_sql(path, identity_sql), identity);
    assert_string_equal(journal_fixture_sql(path, OPERATIONS), finished);
    restart(scene);
    pass(scene, 180 * US_PER_S);
    assert_nothing_is_open(scene);
    assert_string_equal(
        sql(scene, "SELECT group_concat(action || coalesce(detail, ''), ' ') FROM entry WHERE kind = 'end'"),
        "completed superseded{\"handed_over\":true}");
}

static void a_rollout_keeps_its_identity_across_a_failover(void **state)
{
    struct scene *scene = *state;
    scene->with_lease = true;
    start_settled(scene);
    set_image(scene, "mysql:8.1");
    assert_failover(scene, NEWEST("rollout", "identity"), "rollout:completed");
}

static void a_new_leader_ends_an_operation_without_a_step(void **state)
{
    struct scene *scene = *state;
    scene->with_lease = true;
    start_settled(scene);
    merge(scene, PODS_PATH "/mysql-2", "{\"metadata\":{\"finalizers\":[\"example.com/hold\"]}}");
    patch_set(scene, "{\"spec\":{\"replicas\":2}}");
    assert_failover(scene, NEWEST("scale", "identity"), "scale:completed");
    CLEANUP_FREE char *other = xasprintf("%s-other", scene->files.path);
    assert_string_equal(journal_fixture_sql(other, "SELECT steps FROM operation"), "0");
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        scene_test(quick_edits_are_recorded_once_each),
        scene_test(an_edit_that_is_found_again_keeps_its_identity_and_event),
        scene_test(edits_without_a_controller_are_found),
        scene_test(the_status_of_an_older_controller_yields_no_false_edit),
        scene_test(each_template_is_a_release_with_its_chart),
        scene_test(only_an_edit_of_the_replicas_is_a_scale),
        scene_test(a_new_leader_does_not_blame_a_rollback_for_the_crash),
        scene_test(a_fix_is_not_blamed_for_a_crash_on_the_current_revision),
        scene_test(a_scale_up_without_a_stored_baseline_is_no_repair),
        scene_test(an_edit_by_hand_after_an_undo_keeps_the_restored_chart),
        scene_test(the_status_has_no_hash_of_a_redacted_value),
        scene_test(a_rollback_takes_only_a_new_cause),
        scene_test(a_deletion_is_recorded_once),
        scene_test(a_rollout_keeps_its_identity_across_a_failover),
        scene_test(a_new_leader_ends_an_operation_without_a_step),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
