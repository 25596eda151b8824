/* SPDX-License-Identifier: Apache-2.0
 *
 * The GitLabSecrets reconciler against kubesim, in virtual time. The spec has no RSA keys, which are slow. */
#include "gitlab/secrets/controller.h"

#include "../neoset/controller_scene.h"

#include "gitlab/secrets/status.h"
#include "kube/object.h"
#include "kube/pem.h"

#define RESOURCES "/apis/apps.gitlab.com/v2alpha1/namespaces/default/gitlabsecrets"
#define RESOURCE RESOURCES "/gitlab"
#define SECRETS "/api/v1/namespaces/default/secrets"

static const char manifest[] = "apiVersion: apps.gitlab.com/v2alpha1\n"
                               "kind: GitLabSecrets\n"
                               "metadata: {name: gitlab, labels: {release: gitlab}}\n"
                               "spec:\n"
                               "  secrets:\n"
                               "  - {name: own, generators: [{type: random, key: password, length: 32}]}\n"
                               "  - {name: own, generators: [{type: random, key: token, length: 32}]}\n"
                               "  - name: rails\n"
                               "    generators:\n"
                               "    - {type: railsSecrets, key: secrets.yml, fields: [{path: db_key_base}]}\n"
                               "    - {type: random, key: token, length: 32}\n"
                               "  certificates:\n"
                               "  - {authority: {algorithm: ecdsa}, domain: example.com, tlsSecret: tls,\n"
                               "     caSecret: ca, caKey: pem, chainSecret: chain, chainKey: pem}\n";

static void apply(struct scene *scene, const char *path, const char *text)
{
    CLEANUP_FREE char *url = xasprintf("%s?fieldManager=person", path);
    assert_int_equal(sim_server_ask(scene->server, "PATCH", url, KUBE_APPLY, text, NULL), 201);
}

static void delete_object(struct scene *scene, const char *path)
{
    assert_int_equal(sim_server_ask(scene->server, "DELETE", path, NULL, NULL, NULL), 200);
}

static void create_objects(struct scene *scene)
{
    apply(scene, RESOURCE, manifest);
    apply(scene, SECRETS "/own",
          "apiVersion: v1\nkind: Secret\nmetadata: {name: own}\nstringData: {password: mine, extra: kept}");
}

static int setup_secrets(void **state)
{
    setup_with_kubelet(state, NULL);
    struct scene *scene = *state;
    sim_server_apply_file(scene->server, "deploy/gitlabcore/crd.yaml");
    create_objects(scene);
    return 0;
}

static void run_controller(struct scene *scene, int seconds)
{
    make_program(scene, &scene->program, scene->files.path, "pod-0");
    secrets_controller_add(scene->program.manager);
    manager_start(scene->program.manager);
    if (seconds)
        pass(scene, seconds * US_PER_S);
}

static bool is_ready(struct scene *scene)
{
    CLEANUP_JSON cJSON *resource = sim_server_get(scene->server, RESOURCE);
    return kube_object_condition_is_true(resource, "Ready");
}

static void assert_not_ready(struct scene *scene, const char *reason, const char *words)
{
    CLEANUP_JSON cJSON *resource = sim_server_get(scene->server, RESOURCE);
    const cJSON *ready = kube_object_condition(resource, "Ready");
    assert_non_null(ready);
    assert_string_equal(json_str(ready, "status"), "False");
    assert_string_equal(json_str(ready, "reason"), reason);
    assert_int_equal(json_int64_or(ready, "observedGeneration", 0), kube_object_generation(resource));
    if (!strstr(json_str(ready, "message"), words))
        fail_msg("%s", json_str(ready, "message"));
}

/* Every stored value, decoded, under "secret/key". */
static cJSON *stored_values(struct scene *scene)
{
    CLEANUP_JSON cJSON *list = sim_server_get(scene->server, SECRETS);
    cJSON *values = json_new_object();
    const cJSON *secret = NULL, *key = NULL;
    cJSON_ArrayForEach (secret, json_get(list, "items")) {
        cJSON_ArrayForEach (key, json_get(secret, "data")) {
            CLEANUP_FREE char *name = xasprintf("%s/%s", kube_object_name(secret), key->string);
            CLEANUP_FREE char *text = NULL;
            assert_int_equal(kube_base64_decode(key->valuestring, name, &text, NULL), 0);
            json_add_str(values, name, text);
        }
    }
    return values;
}

/* All keys are there, the certificates belong together, and the earlier values are unchanged. */
static void assert_complete(struct scene *scene, const cJSON *earlier)
{
    CLEANUP_JSON cJSON *values = stored_values(scene);
    assert_int_equal(cJSON_GetArraySize(values), 10);
    assert_string_equal(json_str(values, "own/password"), "mine");
    assert_string_equal(json_str(values, "ca/pem"), json_str(values, "tls/ca.crt"));
    CLEANUP_FREE char *chain = xasprintf("%s%s", json_str(values, "ca/pem"), json_str(values, "tls/tls.crt"));
    assert_string_equal(json_str(values, "chain/pem"), chain);
    const cJSON *value = NULL;
    cJSON_ArrayForEach (value, earlier)
        assert_string_equal(json_str(values, value->string), value->valuestring);
    assert_nothing_is_open(scene);
}

/* As a backup tool restores it: with its metadata, and without its status. */
static void restore(struct scene *scene, const char *collection, cJSON *backup)
{
    json_remove(backup, "status");
    json_remove(json_get(backup, "metadata"), "resourceVersion");
    json_remove(json_get(backup, "metadata"), "uid");
    CLEANUP_FREE char *text = json_print(backup);
    assert_int_equal(sim_server_ask(scene->server, "POST", collection, KUBE_JSON, text, NULL), 201);
}

static void start_over(struct scene *scene)
{
    delete_object(scene, RESOURCE);
    pass(scene, US_PER_S);
    delete_object(scene, SECRETS);
    create_objects(scene);
}

static void an_unchanged_pass_makes_two_reads(void **state)
{
    struct scene *scene = *state;
    run_controller(scene, 45);
    assert_true(is_ready(scene));
    assert_complete(scene, NULL);
    assert_history_agrees(scene);
    struct kubesim_counts before = kubesim_count(sim_server_kubesim(scene->server));
    int64_t seq = journal_next_seq(scene->program.journal);
    pass(scene, 30 * US_PER_S);
    struct kubesim_counts after = kubesim_count(sim_server_kubesim(scene->server));
    assert_int_equal(after.requests - before.requests, 2);
    assert_int_equal(after.writes, before.writes);
    assert_int_equal(journal_next_seq(scene->program.journal), seq);
}

static void secrets_get_the_labels_and_outlive_the_resource(void **state)
{
    struct scene *scene = *state;
    run_controller(scene, 5);
    CLEANUP_JSON cJSON *values = stored_values(scene);
    merge(scene, RESOURCE,
          "{\"metadata\":{\"labels\":{\"release\":\"new\",\"applyset.kubernetes.io/part-of\":\"a\","
          "\"app.kubernetes.io/instance\":\"b\",\"argocd.argoproj.io/instance\":\"c\"}}}");
    pass(scene, US_PER_S);
    delete_object(scene, RESOURCE);
    pass(scene, 60 * US_PER_S);
    assert_complete(scene, values);
    CLEANUP_JSON cJSON *tls = sim_server_get(scene->server, SECRETS "/tls");
    assert_string_equal(kube_object_label(tls, "release"), "new");
    assert_int_equal(cJSON_GetArraySize(json_path(tls, "metadata", "labels", NULL)), 1);
    assert_string_equal(json_str(tls, "type"), "kubernetes.io/tls");
}

static void tokens_and_derived_values_return_within_a_period(void **state)
{
    struct scene *scene = *state;
    run_controller(scene, 35);
    CLEANUP_JSON cJSON *values = stored_values(scene);
    json_remove(values, "own/token");
    merge(scene, SECRETS "/own", "{\"data\":{\"token\":null}}");
    delete_object(scene, SECRETS "/ca");
    delete_object(scene, SECRETS "/chain");
    pass(scene, 30 * US_PER_S);
    assert_complete(scene, values);
}

static void a_lost_encryption_key_is_reported_until_it_is_restored(void **state)
{
    struct scene *scene = *state;
    run_controller(scene, 5);
    CLEANUP_JSON cJSON *values = stored_values(scene);
    CLEANUP_JSON cJSON *backup = sim_server_get(scene->server, SECRETS "/rails");
    kill_program(&scene->program);
    delete_object(scene, SECRETS "/rails");
    /* The record must survive a restart and a failed pass. */
    fault(scene, "403,verb=list,resource=secrets");
    run_controller(scene, 1);
    assert_not_ready(scene, "Forbidden", "list secrets in namespace default");
    pass(scene, 90 * US_PER_S);
    assert_not_ready(scene, "ValueLost", "Secret rails: secrets.yml:production.db_key_base is missing");

    restore(scene, SECRETS, backup);
    pass(scene, 31 * US_PER_S);
    assert_true(is_ready(scene));
    assert_complete(scene, values);
}

static void a_restored_resource_waits_for_its_keys(void **state)
{
    struct scene *scene = *state;
    run_controller(scene, 5);
    /* 0.13 left no annotation. */
    merge(scene, RESOURCE, "{\"metadata\":{\"annotations\":null}}");
    pass(scene, 35 * US_PER_S);
    CLEANUP_JSON cJSON *values = stored_values(scene);
    CLEANUP_JSON cJSON *resource = sim_server_get(scene->server, RESOURCE);
    CLEANUP_JSON cJSON *keys = sim_server_get(scene->server, SECRETS "/rails");
    delete_object(scene, RESOURCE);
    delete_object(scene, SECRETS "/rails");
    restore(scene, RESOURCES, resource);
    pass(scene, 60 * US_PER_S);
    assert_not_ready(scene, "ValueLost", "db_key_base is missing");
    restore(scene, SECRETS, keys);
    pass(scene, 31 * US_PER_S);
    assert_true(is_ready(scene));
    assert_complete(scene, values);
}

static void a_refused_annotation_only_warns(void **state)
{
    struct scene *scene = *state;
    fault(scene, "403,verb=patch,resource=gitlabsecrets/,times=0");
    run_controller(scene, 30);
    assert_true(is_ready(scene));
    assert_non_null(strstr(scene->program.said, "Cannot set the annotation"));
    kubesim_fault_clear(sim_server_kubesim(scene->server));
    pass(scene, 60 * US_PER_S);
    CLEANUP_JSON cJSON *resource = sim_server_get(scene->server, RESOURCE);
    assert_non_null(kube_object_annotation(resource, SECRETS_RECORD_ANNOTATION));
}

static void a_certificate_is_not_issued_beside_an_old_ca(void **state)
{
    struct scene *scene = *state;
    run_controller(scene, 5);
    delete_object(scene, SECRETS "/tls");
    pass(scene, 30 * US_PER_S);
    assert_not_ready(scene, "ValueLost", "tls.key");
    delete_object(scene, RESOURCE);
    apply(scene, RESOURCE, manifest);
    pass(scene, US_PER_S);
    assert_not_ready(scene, "IncompleteSecret", "key pem of Secret ca");
    delete_object(scene, SECRETS "/ca");
    delete_object(scene, SECRETS "/chain");
    pass(scene, 30 * US_PER_S);
    assert_complete(scene, NULL);
}

static void a_key_written_during_a_pass_is_kept(void **state)
{
    struct scene *scene = *state;
    fault(scene, "late=3s,verb=patch,resource=secrets");
    run_controller(scene, 1);
    merge(scene, SECRETS "/own", "{\"stringData\":{\"token\":\"theirs\"}}");
    apply(scene, SECRETS "/rails",
          "apiVersion: v1\nkind: Secret\nmetadata: {name: rails}\nstringData: {token: theirs}");
    CLEANUP_JSON cJSON *values = stored_values(scene);
    pass(scene, 20 * US_PER_S);
    assert_true(is_ready(scene));
    assert_complete(scene, values);
}

/* Every journal edge lies between two events. */
static void a_kill_after_any_event_loses_nothing(void **state)
{
    struct scene *scene = *state;
    int events = 0;
    run_controller(scene, 0);
    for (bool finished = false; !finished; events++) {
        for (int i = 0; i < events; i++)
            assert_true(env_sim_step(scene->world));
        finished = is_ready(scene);
        kill_program(&scene->program);
        CLEANUP_JSON cJSON *values = stored_values(scene);
        run_controller(scene, 25);
        assert_true(is_ready(scene));
        assert_complete(scene, values);
        start_over(scene);
    }
    assert_true(events > 50);
    assert_history_agrees(scene);
}

static void a_fault_at_any_write_loses_nothing(void **state)
{
    static const char *const actions[] = {"lost", "drop", "late=12s", "409", "429", "500", "422"};
    struct scene *scene = *state;
    run_controller(scene, 0);
    for (size_t i = 0; i < ARRAY_SIZE(actions); i++) {
        for (int nth = 0; nth <= 5; nth++) {
            unsigned hits = kubesim_fault_hits(sim_server_kubesim(scene->server));
            CLEANUP_FREE char *spec = xasprintf("%s,resource=%s,nth=%d", actions[i],
                                                nth ? "secrets" : "gitlabsecrets/status", MAX(nth, 1));
            fault(scene, spec);
            pass(scene, US_PER_S);
            CLEANUP_JSON cJSON *values = stored_values(scene);
            pass(scene, 60 * US_PER_S);
            if (!is_ready(scene) || kubesim_fault_hits(sim_server_kubesim(scene->server)) != hits + 1)
                fail_msg("%s: %s", spec, scene->program.said);
            assert_complete(scene, values);
            start_over(scene);
        }
    }
}

static void slow_admission_only_delays_the_secrets(void **state)
{
    struct scene *scene = *state;
    fault(scene, "admission=33s,resource=*secrets,times=0");
    run_controller(scene, 0);
    pass(scene, 400 * US_PER_S);
    assert_true(is_ready(scene));
}

static void a_failing_write_backs_off_and_blocks_no_other_secret(void **state)
{
    static const int codes[] = {403, 409, 429, 500};
    struct scene *scene = *state;
    run_controller(scene, 0);
    for (size_t i = 0; i < ARRAY_SIZE(codes); i++) {
        unsigned hits = kubesim_fault_hits(sim_server_kubesim(scene->server));
        CLEANUP_FREE char *spec = xasprintf("%d,verb=create,resource=secrets,name=tls,times=0", codes[i]);
        fault(scene, spec);
        pass(scene, 900 * US_PER_S);
        assert_not_ready(scene, "WriteFailed", "Secret tls: Cannot create");
        assert_in_range(kubesim_fault_hits(sim_server_kubesim(scene->server)) - hits, 2, 12);
        CLEANUP_JSON cJSON *values = stored_values(scene);
        assert_non_null(json_get(values, "rails/token"));
        kubesim_fault_clear(sim_server_kubesim(scene->server));
        pass(scene, 310 * US_PER_S);
        assert_complete(scene, values);
        start_over(scene);
    }
}

static void an_outage_leaves_ready_alone(void **state)
{
    struct scene *scene = *state;
    run_controller(scene, 5);
    fault(scene, "503,verb=get,resource=secrets,times=0");
    pass(scene, 120 * US_PER_S);
    assert_true(is_ready(scene));
    assert_non_null(strstr(scene->program.said, "Cannot get secrets: 503"));
}

static void once_fails_on_an_immutable_secret(void **state)
{
    struct scene *scene = *state;
    merge(scene, SECRETS "/own", "{\"immutable\":true}");
    scene->once = true;
    run_controller(scene, 20);
    assert_not_ready(scene, "InvalidSecret", "immutable");
    assert_int_equal(scene->program.exit_code, 1);
}

static void an_invalid_spec_writes_no_secret(void **state)
{
    struct scene *scene = *state;
    merge(scene, RESOURCE, "{\"spec\":{\"secrets\":[{\"name\":\"a\",\"generators\":[{\"type\":\"rsa\"}]}]}}");
    run_controller(scene, 5);
    assert_not_ready(scene, "InvalidSpec", "spec.secrets[0]: generators[0]: key is required");
    assert_null(sim_server_get(scene->server, SECRETS "/tls"));
}

static void a_missing_crd_is_reported_and_awaited(void **state)
{
    struct scene *scene = *state;
    run_controller(scene, 5);
    const char *why = NULL;
    assert_true(manager_is_ready(scene->program.manager, &why));
    assert_non_null(strstr(scene->program.said, "gitlabcore.enabled"));
    sim_server_apply_file(scene->server, "deploy/gitlabcore/crd.yaml");
    create_objects(scene);
    pass(scene, 60 * US_PER_S);
    assert_true(is_ready(scene));
}

static void a_suspended_gitlabcore_stops_its_gitlabsecrets(void **state)
{
    static const char core[] = "/apis/apps.gitlab.com/v2alpha1/namespaces/default/gitlabcores/gitlab";
    struct scene *scene = *state;
    apply(scene, core,
          "{apiVersion: apps.gitlab.com/v2alpha1, kind: GitLabCore, metadata: {name: gitlab}, spec: "
          "{hostname: a.example.com, version: {version: 9.9.1}, suspend: true}}");
    CLEANUP_JSON cJSON *owner = sim_server_get(scene->server, core);
    CLEANUP_FREE char *patch = xasprintf("{\"metadata\":{\"ownerReferences\":[{\"apiVersion\":\"apps.gitlab."
                                         "com/v2alpha1\",\"kind\":\"GitLabCore\","
                                         "\"name\":\"gitlab\",\"uid\":\"%s\",\"controller\":true}]}}",
                                         kube_object_uid(owner));
    assert_int_equal(sim_server_ask(scene->server, "PATCH", RESOURCE, KUBE_MERGE, patch, NULL), 200);
    run_controller(scene, 60);
    assert_int_equal(sim_server_ask(scene->server, "GET", SECRETS "/rails", NULL, NULL, NULL), 404);
    assert_int_equal(
        sim_server_ask(scene->server, "PATCH", core, KUBE_MERGE, "{\"spec\":{\"suspend\":false}}", NULL),
        200);
    pass(scene, 60 * US_PER_S);
    assert_true(is_ready(scene));
}

int main(void)
{
    use_memory_for_journals();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_unchanged_pass_makes_two_reads, setup_secrets, teardown),
        cmocka_unit_test_setup_teardown(secrets_get_the_labels_and_outlive_the_resource, setup_secrets,
                                        teardown),
        cmocka_unit_test_setup_teardown(tokens_and_derived_values_return_within_a_period, setup_secrets,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_lost_encryption_key_is_reported_until_it_is_restored, setup_secrets,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_restored_resource_waits_for_its_keys, setup_secrets, teardown),
        cmocka_unit_test_setup_teardown(a_refused_annotation_only_warns, setup_secrets, teardown),
        cmocka_unit_test_setup_teardown(a_certificate_is_not_issued_beside_an_old_ca, setup_secrets,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_key_written_during_a_pass_is_kept, setup_secrets, teardown),
        cmocka_unit_test_setup_teardown(a_kill_after_any_event_loses_nothing, setup_secrets, teardown),
        cmocka_unit_test_setup_teardown(a_fault_at_any_write_loses_nothing, setup_secrets, teardown),
        cmocka_unit_test_setup_teardown(slow_admission_only_delays_the_secrets, setup_secrets, teardown),
        cmocka_unit_test_setup_teardown(a_failing_write_backs_off_and_blocks_no_other_secret, setup_secrets,
                                        teardown),
        cmocka_unit_test_setup_teardown(an_outage_leaves_ready_alone, setup_secrets, teardown),
        cmocka_unit_test_setup_teardown(once_fails_on_an_immutable_secret, setup_secrets, teardown),
        cmocka_unit_test_setup_teardown(an_invalid_spec_writes_no_secret, setup_secrets, teardown),
        cmocka_unit_test_setup_teardown(a_missing_crd_is_reported_and_awaited, setup, teardown),
        cmocka_unit_test_setup_teardown(a_suspended_gitlabcore_stops_its_gitlabsecrets, setup_secrets,
                                        teardown),
    };
    return cmocka_run_group_tests_name("secrets reconciler", tests, NULL, NULL);
}
