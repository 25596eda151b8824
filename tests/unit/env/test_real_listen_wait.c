/* SPDX-License-Identifier: Apache-2.0
 *
 * Which requests the real listener lets wait for their response. */
#include "base/time_text.h"
#include "env/env.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

enum { CLIENTS_MAX = 3 };

struct scene {
    struct env *env;
    int waiting, answered; /* requests, by their first call of the handler */
    int clients;
    bool was_seen[CLIENTS_MAX];
};

/* The path is "/" and the number of the client. */
static int wait_if_allowed(void *context, const struct listen_request *request, struct listen_response *)
{
    struct scene *scene = context;
    bool *was_seen = &scene->was_seen[request->path[1] - '0'];
    if (!*was_seen && request->may_wait)
        scene->waiting++;
    else if (!*was_seen)
        scene->answered++;
    *was_seen = true;
    if (scene->waiting + scene->answered == scene->clients)
        env_stop(scene->env);
    return request->may_wait ? LISTEN_NOT_YET : 200;
}

/* The clients send their requests while the event loop does not run, as when it is busy for delay_ms. */
static struct scene serve(int clients, struct listen_spec spec, unsigned delay_ms)
{
    struct scene scene = {.env = env_real_make(), .clients = clients};
    unsigned port = 0;
    spec.address = "127.0.0.1:0";
    spec.ret_port = &port;
    assert_int_equal(env_listen(scene.env, &spec, wait_if_allowed, &scene, NULL), 0);
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int sockets[CLIENTS_MAX];
    for (int i = 0; i < clients; i++) {
        sockets[i] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        assert_int_equal(connect(sockets[i], (const struct sockaddr *)&address, sizeof(address)), 0);
        CLEANUP_FREE char *request = xasprintf("GET /%d HTTP/1.1\r\nHost: localhost\r\n\r\n", i);
        assert_int_equal(send(sockets[i], request, strlen(request), MSG_NOSIGNAL), strlen(request));
    }
    usleep(delay_ms * 1000);
    env_run(scene.env);
    env_free(STEAL(scene.env));
    for (int i = 0; i < clients; i++)
        close(sockets[i]);
    return scene;
}

static void half_of_the_connections_may_wait(void **)
{
    struct scene scene =
        serve(3, (struct listen_spec){.connections_max = 4, .wait_max_us = 600 * US_PER_S}, 0);
    assert_int_equal(scene.waiting, 2);
    assert_int_equal(scene.answered, 1);
}

/* Its client's timeout has been running, and the response may take as long again. */
static void a_request_that_took_half_the_time_to_arrive_may_not_wait(void **)
{
    struct scene scene = serve(1, (struct listen_spec){.wait_max_us = 2 * US_PER_S}, 1100);
    assert_int_equal(scene.answered, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(half_of_the_connections_may_wait),
        cmocka_unit_test(a_request_that_took_half_the_time_to_arrive_may_not_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
