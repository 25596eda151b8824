/* SPDX-License-Identifier: Apache-2.0 */
/* Timing and caching of pulls, in virtual time. tests/data/release/pulls covers real signatures and real
 * HTTPS. */
#include "chart_scene.h"

#include "gitlab/release/chart/shared.h"

#define CACHED "/tmp/gitlab-operator-charts/gitlab-9.9.1.tgz"
#define KEYRING                                                                                              \
    "-----BEGIN PGP PUBLIC KEY BLOCK-----\nComment: a\n\na2V5cw==\n=AAAA\n-----END PGP PUBLIC KEY "          \
    "BLOCK-----\n"

enum { HANG = -1 };

/* Serves the files of the simulated disk. */
static struct server {
    int status; /* instead of the file */
    const char *location;
    unsigned requests;
    unsigned not_modified;
} server;

static void serve(UNUSED void *context, struct env_sim_call *call)
{
    const char *file = env_sim_file_get(scene.env, call->path);
    server.requests++;
    if (server.status == HANG) {
        env_sim_http_freeze(call);
    } else if (server.status || !file) {
        env_sim_http_answer(call, server.status ? server.status : 404,
                            &(struct http_header){"Location", server.location}, 1, NULL, 0);
    } else {
        CLEANUP_FREE char *etag = chart_digest(file, strlen(file));
        bool same = str_equal(env_sim_http_header(call, "If-None-Match"), etag);
        server.not_modified += same;
        env_sim_http_answer(call, same ? 304 : 200, &(struct http_header){"ETag", etag}, 1, file,
                            same ? 0 : strlen(file));
    }
}

static void configure(const char *name, const char *value)
{
    env_sim_variable_set(scene.env, name, value);
    restart();
}

static int make_repository(void **state)
{
    static const struct env_sim_http_ops ops = {.request = serve};
    make_scene(state);
    server = (struct server){0};
    env_sim_http(scene.env, &ops, NULL);
    CLEANUP_FREE char *archive = fake_helm_archive("9.9.1", SECRET);
    CLEANUP_FREE char *digest = chart_digest(archive, strlen(archive));
    CLEANUP_FREE char *provenance =
        xasprintf("-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA512\n\n"
                  "keywords:\n- - git\nname: gitlab\nversion: 9.9.1\n\n...\n"
                  "files:\n  gitlab-9.9.1.tgz: sha256:%s\n"
                  "-----BEGIN PGP SIGNATURE-----\n\nAAAA\n-----END PGP SIGNATURE-----\n",
                  digest);
    env_sim_file_put(scene.env, "/files/a.tgz", archive);
    env_sim_file_put(scene.env, "/files/a.tgz.prov", provenance);
    env_sim_file_put(scene.env, "/stable/index.yaml",
                     "apiVersion: v1\nentries:\n  gitlab:\n"
                     "  - {version: 9.9.1, urls: [../files/a.tgz]}\n"
                     "  - {version: 9.10.0, urls: ['http://127.0.0.1/a.tgz']}\n");
    env_sim_file_put(scene.env, "/keyring", KEYRING);
    configure("DYNAMIC_CHART_KEYRING", "/keyring");
    configure("ENABLE_DYNAMIC_CHART_PULL", NULL);
    return 0;
}

static void test_releases_share_one_pull(UNUSED void **state)
{
    assert_renders("9.8.4");
    assert_int_equal(server.requests, 0);
    start_render("9.9.1");
    scene.request.name = "second";
    assert_renders("9.9.1");
    wait_seconds(120);
    assert_renders("9.9.1");
    assert_int_equal(server.requests, 3);
    assert_int_equal(scene.helm.verifications, 1);
    assert_string_equal(env_sim_file_get(scene.env, "/state/archives/gitlab-9.9.1.tgz.keyring"), "keys");
}

static void test_a_bad_signature_is_retried_in_ten_minutes(UNUSED void **state)
{
    scene.helm.verify_error = "unknown entity";
    for (int pass = 0; pass < 20; pass++) {
        assert_fails("9.9.1", "ChartPullFailed", "9.9.1: the signature does not verify: unknown entity");
        scene.helm.verify_error = NULL;
        wait_seconds(30);
    }
    assert_int_equal(server.requests, 3);
    assert_int_equal(scene.helm.templates, 0);
    assert_null(env_sim_file_get(scene.env, CACHED));
    assert_renders("9.9.1");
}

static void test_a_changed_keyring_counts_at_once(UNUSED void **state)
{
    assert_renders("9.9.1");
    scene.helm.verify_error = "revoked key";
    env_sim_file_put(scene.env, "/keyring", KEYRING KEYRING);
    assert_fails("9.9.1", "ChartPullFailed", "revoked key");
    scene.helm.verify_error = NULL;
    server.status = 503;
    env_sim_file_put(scene.env, "/keyring", KEYRING);
    assert_renders("9.9.1");
}

static void test_an_altered_cache_is_not_rendered(UNUSED void **state)
{
    assert_renders("9.9.1");
    CLEANUP_FREE char *altered = fake_helm_archive("9.9.1", SECRET "type: altered\n");
    env_sim_file_put(scene.env, CACHED, altered);
    server.status = 503;
    assert_fails("9.9.1", "ChartPullFailed", "503");
    assert_contains(reply("message"), "cached copy failed verification");
    server.status = 0;
    wait_seconds(60);
    assert_renders("9.9.1");
    assert_int_equal(scene.helm.templates, 2);
    assert_string_not_equal(env_sim_file_get(scene.env, CACHED), altered);
}

static void test_refused_pulls(UNUSED void **state)
{
    assert_fails("9.9.9", "ChartPullFailed", "index does not list it");
    assert_fails("9.10.0", "ChartPullFailed", "DYNAMIC_CHART_ALLOW_HTTP");
    scene.helm.version = "v3.19.0";
    restart();
    assert_fails("9.9.1", "ChartPullFailed", "Helm v3.19.0 may accept expired");
    assert_renders("9.8.4");
    assert_int_equal(server.requests, 1);
}

static void test_a_hanging_repository_delays_nothing_that_runs(UNUSED void **state)
{
    assert_renders("9.9.1");
    env_sim_file_put(scene.env, CACHED, NULL);
    server.status = HANG;
    restart();
    charts_keep(scene.charts, "team", "main", "9.9.1");
    int64_t began_us = env_boot_us(scene.env);
    start_render("9.10.0");
    assert_renders("9.9.1");
    assert_lists("RepositoryUnreachable", "");
    assert_true(env_boot_us(scene.env) - began_us < 5 * US_PER_S);
    await_reply();
    assert_string_equal(reply("reason"), "ChartPullFailed");
    assert_true(env_boot_us(scene.env) - began_us < 31 * US_PER_S);
}

static void test_releases_share_one_304(UNUSED void **state)
{
    for (int round = 0; round < 2; round++) {
        for (int release = 0; release < 20; release++)
            assert_lists("Listed", "9.10.0 9.9.1");
        wait_seconds(60);
    }
    assert_int_equal(server.requests, 2);
    assert_int_equal(server.not_modified, 1);
    assert_int_equal(json_int64_or(scene.reply, "obtainable", 0), 3);
}

static void test_only_lasting_failures_clear_the_list(UNUSED void **state)
{
    const struct {
        int status;
        bool lasting;
        const char *location;
    } cases[] = {
        {HANG, false, NULL},
        {429, false, NULL},
        {503, false, NULL},
        {401, true, NULL},
        {403, true, NULL},
        {404, true, NULL},
        {200, true, NULL},
        {302, true, "index.yaml"},
        {302, true, "http://127.0.0.1/"},
        {302, true, "ftp://127.0.0.1/"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        server = (struct server){0};
        wait_seconds(60);
        assert_lists("Listed", "9.10.0 9.9.1");
        server = (struct server){.status = cases[i].status, .location = cases[i].location};
        wait_seconds(60);
        charts_list(scene.charts, on_listed, NULL);
        wait_seconds(31);
        assert_lists(cases[i].lasting ? "RepositoryInvalid" : "RepositoryUnreachable",
                     cases[i].lasting ? "" : "9.10.0 9.9.1");
    }
}

static void test_repository_urls(UNUSED void **state)
{
    const char *const bad[] = {"oci://127.0.0.1/stable", "127.0.0.1/stable",
                               "http://user:hunter2@127.0.0.1/stable"};
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
        configure("DYNAMIC_CHART_REPOSITORY", bad[i]);
        assert_lists("RepositoryInvalid", "");
        assert_null(strstr(reply("message"), "hunter2"));
    }
    assert_int_equal(server.requests, 0);
    configure("DYNAMIC_CHART_ALLOW_HTTP", "true");
    assert_renders("9.9.1");
    configure("DYNAMIC_CHART_REPOSITORY", "https://me@example.com:p@ss@127.0.0.1/stable");
    assert_lists("Listed", "9.10.0 9.9.1");
}

static bool is_cached_after(int minutes)
{
    for (int i = 0; i < minutes; i++) {
        wait_seconds(60);
        assert_renders("9.8.4");
    }
    return env_sim_file_get(scene.env, CACHED) != NULL;
}

static void test_eviction(UNUSED void **state)
{
    assert_renders("9.9.1");
    charts_keep(scene.charts, "team", "other", "9.9.1");
    assert_true(is_cached_after(60));
    configure("DYNAMIC_CHART_CACHE_TTL", "0");
    assert_true(is_cached_after(60));
    configure("DYNAMIC_CHART_CACHE_TTL", NULL);
    assert_true(is_cached_after(29));
    assert_false(is_cached_after(4));
    assert_null(env_sim_file_get(scene.env, CACHED ".prov"));
    assert_null(env_sim_file_get(scene.env, "/state/archives/gitlab-9.9.1.tgz"));
}

static void test_stopping_at_any_moment(UNUSED void **state)
{
    bool finished = false;
    for (int steps = 0; !finished; steps++) {
        scene.replies = 0;
        start_render("9.9.1");
        for (int i = 0; i < steps; i++)
            env_sim_step(scene.env);
        finished = scene.replies > 0;
        restart();
        wait_seconds(1);
        assert_int_equal(scene.replies, finished);
        assert_renders("9.9.1");
        free_scene(NULL);
        make_repository(NULL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_releases_share_one_pull, make_repository, free_scene),
        cmocka_unit_test_setup_teardown(test_a_bad_signature_is_retried_in_ten_minutes, make_repository,
                                        free_scene),
        cmocka_unit_test_setup_teardown(test_a_changed_keyring_counts_at_once, make_repository, free_scene),
        cmocka_unit_test_setup_teardown(test_an_altered_cache_is_not_rendered, make_repository, free_scene),
        cmocka_unit_test_setup_teardown(test_refused_pulls, make_repository, free_scene),
        cmocka_unit_test_setup_teardown(test_a_hanging_repository_delays_nothing_that_runs, make_repository,
                                        free_scene),
        cmocka_unit_test_setup_teardown(test_releases_share_one_304, make_repository, free_scene),
        cmocka_unit_test_setup_teardown(test_only_lasting_failures_clear_the_list, make_repository,
                                        free_scene),
        cmocka_unit_test_setup_teardown(test_repository_urls, make_repository, free_scene),
        cmocka_unit_test_setup_teardown(test_eviction, make_repository, free_scene),
        cmocka_unit_test_setup_teardown(test_stopping_at_any_moment, make_repository, free_scene),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
