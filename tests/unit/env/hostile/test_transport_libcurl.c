/* SPDX-License-Identifier: Apache-2.0
 *
 * The real transport at the edges of libcurl: resets, its own failures, its resolver and its limits. */
#include "hostile_client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>
#include <curl/curl.h>
#include <dlfcn.h>
#include <netdb.h>
#include <poll.h>
#include <stdatomic.h>
#include <sys/wait.h>
#include <unistd.h>

static bool fails_next_action;
static atomic_bool may_answer;
static atomic_bool is_resolving;

CURLMcode curl_multi_socket_action(CURLM *multi_handle, curl_socket_t s, int ev_bitmask, int *running_handles)
{
    CURLMcode (*real)(CURLM *, curl_socket_t, int, int *) = dlsym(RTLD_NEXT, "curl_multi_socket_action");
    if (fails_next_action) {
        fails_next_action = false;
        return CURLM_INTERNAL_ERROR;
    }
    return real(multi_handle, s, ev_bitmask, running_handles);
}

/* A name server that never responds. The tests' servers have addresses, which need no lookup. */
int getaddrinfo(const char *name, const char *service, const struct addrinfo *req, struct addrinfo **pai)
{
    (void)name, (void)service, (void)req, (void)pai;
    is_resolving = true;
    sleep(60);
    _exit(1);
}

enum { BODY_BYTES = 30000 }; /* more than libcurl reads at once, and less than a socket holds */

static void serve_and_reset(struct hostile_connection *connection, void *context)
{
    if (!hostile_read_request(connection))
        return;
    while (!may_answer && hostile_pause(connection, 1))
        ;
    hostile_answer(connection, 201, context);
    hostile_reset(connection);
}

/* Blocks until a socket of this process has an error. */
static void await_reset(void)
{
    struct pollfd all[64] = {0};
    for (size_t i = 0; i < ARRAY_SIZE(all); i++)
        all[i].fd = (int)i + STDERR_FILENO + 1;
    for (int tries = 0; tries < 60000; tries++) {
        assert_true(poll(all, ARRAY_SIZE(all), 0) >= 0);
        for (size_t i = 0; i < ARRAY_SIZE(all); i++)
            if (all[i].revents & POLLERR)
                return;
        usleep(1000);
    }
    fail_msg("no reset arrived");
}

static void a_response_before_a_reset_is_delivered(void **state)
{
    (void)state;
    static char body[BODY_BYTES + 1];
    memset(body, 'x', BODY_BYTES);
    CLEANUP_HOSTILE_SCENE struct hostile_scene scene;
    hostile_scene_begin(&scene, &(struct hostile_options){.serve = serve_and_reset, .context = body});
    size_t left = 1;
    CLEANUP_HEARD struct heard heard;
    heard_init(&heard, scene.env);
    heard.left = &left;
    heard_submit(&heard, &scene.post);
    hostile_scene_run_until(&scene, 1);
    may_answer = true;
    await_reset();
    heard_wait(scene.env, &left);
    assert_int_equal(heard.answer.status, 201);
    assert_true(heard.answer.body_whole);
    assert_int_equal(heard.answer.body_length, BODY_BYTES);
}

static void a_failure_of_libcurl_ends_its_requests_and_the_next_works(void **state)
{
    (void)state;
    CLEANUP_HOSTILE_SCENE struct hostile_scene scene;
    hostile_scene_begin(&scene, &(struct hostile_options){.serve = hostile_serve_ok});
    fails_next_action = true;
    CLEANUP_HEARD struct heard failed = heard_from(scene.env, &scene.post);
    assert_int_equal(failed.answer.outcome, HTTP_NOT_SENT);
    assert_non_null(strstr(failed.answer.problem, "libcurl failed"));
    CLEANUP_HEARD struct heard next = heard_from(scene.env, &scene.post);
    assert_int_equal(next.answer.status, 200);
}

/* In a process of its own, which takes the resolver's thread with it. */
static void nothing_waits_for_a_stalled_lookup(void **state)
{
    (void)state;
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        struct env *env = env_real_make();
        struct http_server server = {.base_url = xstrdup("http://stalled.invalid")};
        struct http_request get = heard_get(&server);
        get.timeout_us = 200000;
        for (int tries = 0; tries < 100 && !is_resolving; tries++) {
            CLEANUP_HEARD struct heard heard = heard_from(env, &get);
            ENSURE(heard.answer.outcome == HTTP_NOT_SENT);
        }
        env_free(env);
        _exit(is_resolving ? 0 : 2);
    }
    int status = 0;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void serve_h2_silently(struct hostile_connection *connection, void *context)
{
    (void)context;
    hostile_serve_h2(connection, &(struct hostile_h2){0});
}

static void expect_all_watches_to_start(const struct hostile_options *options, const char *ca_pem)
{
    static struct heard watches[150];
    CLEANUP_HOSTILE_SCENE struct hostile_scene scene;
    hostile_scene_begin(&scene, options);
    str_replace(&scene.target.ca_pem, ca_pem);
    scene.get.pool = HTTP_POOL_WATCH;
    scene.get.timeout_us = 0;
    for (size_t i = 0; i < ARRAY_SIZE(watches); i++) {
        heard_init(&watches[i], scene.env);
        heard_submit(&watches[i], &scene.get);
        /* A request has 15 s to connect, in which a busy machine does not finish every handshake at once. */
        if ((i + 1) % 5 != 0)
            continue;
        hostile_scene_run_until(&scene, i + 1);
        assert_int_equal(hostile_request_count(scene.server), i + 1);
    }
    for (size_t i = 0; i < ARRAY_SIZE(watches); i++) {
        env_http_cancel(scene.env, &watches[i].http);
        heard_done(&watches[i]);
    }
    assert_int_equal(hostile_request_count(scene.server), ARRAY_SIZE(watches));
}

static void no_watch_waits_for_another(void **state)
{
    (void)state;
    expect_all_watches_to_start(&(struct hostile_options){.serve = hostile_serve_nothing}, NULL);
    struct hostile_identity identity;
    hostile_identity_make(&identity, "server", "IP:127.0.0.1", NULL, -1, 30);
    expect_all_watches_to_start(
        &(struct hostile_options){.serve = serve_h2_silently, .identity = &identity, .http2 = true},
        identity.certificate_pem);
    hostile_identity_done(&identity);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nothing_waits_for_a_stalled_lookup),
        cmocka_unit_test(a_response_before_a_reset_is_delivered),
        cmocka_unit_test(a_failure_of_libcurl_ends_its_requests_and_the_next_works),
        cmocka_unit_test(no_watch_waits_for_another),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
