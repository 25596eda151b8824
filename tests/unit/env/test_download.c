/* SPDX-License-Identifier: Apache-2.0 */
#include "env/download.h"

#include <netinet/in.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static int produce_forever(void *context, const char *query, download_write *write_body, void *client,
                           struct error **err)
{
    (void)context;
    (void)query;
    (void)err;
    while (write_body(client, "x", 1))
        usleep(1000);
    return 0;
}

/* The query says when it fails. */
static int produce_once(void *context, const char *query, download_write *write_body, void *client,
                        struct error **err)
{
    (void)context;
    if (str_equal(query, "usage"))
        return error_set(err, ERROR_USAGE, "wrong scope");
    if (str_equal(query, "early"))
        return error_set(err, ERROR_FAILED, "no space");
    ENSURE(write_body(client, "body", 4));
    return str_equal(query, "late") ? error_set(err, ERROR_FAILED, "bad page") : 0;
}

static struct sockaddr_in free_address(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    CLEANUP_CLOSE int fd = socket(AF_INET, SOCK_STREAM, 0);
    ENSURE(fd >= 0 && bind(fd, (struct sockaddr *)&address, size) == 0);
    ENSURE(getsockname(fd, (struct sockaddr *)&address, &size) == 0);
    return address;
}

static int connect_to(const struct sockaddr_in *address)
{
    for (;; usleep(1000)) {
        int fd = socket(AF_INET, SOCK_STREAM, 0);
        ENSURE(fd >= 0);
        if (connect(fd, (const struct sockaddr *)address, sizeof *address) == 0)
            return fd;
        close(fd);
    }
}

static pid_t start_server(const struct sockaddr_in *address, int client_limit_ms)
{
    static const struct download_route routes[] = {{"/a", produce_forever}, {"/once", produce_once}, {0}};
    alarm(120); /* the body never ends */
    pid_t server = fork();
    ENSURE(server >= 0);
    if (server == 0)
        _exit(download_serve(ntohs(address->sin_port), routes, client_limit_ms, NULL, NULL) < 0);
    return server;
}

static int send_request(const struct sockaddr_in *address)
{
    static const char request[] = "GET /a HTTP/1.0\r\nHost: localhost:1\r\n\r\n";
    int fd = connect_to(address);
    assert_int_equal(send(fd, request, strlen(request), MSG_NOSIGNAL), strlen(request));
    return fd;
}

static void a_long_download_does_not_hold_up_others_and_ends_with_the_server(void **state)
{
    (void)state;
    const struct sockaddr_in address = free_address();
    pid_t server = start_server(&address, INT32_MAX);
    CLEANUP_CLOSE int first = send_request(&address);
    char bytes[4096];
    assert_true(recv(first, bytes, sizeof bytes, 0) > 0);
    for (int i = 0; i < 6; i++) {
        CLEANUP_CLOSE int other = send_request(&address);
        assert_true(recv(other, bytes, sizeof bytes, 0) > 0);
    }
    assert_int_equal(kill(server, SIGKILL), 0);
    assert_int_equal(waitpid(server, NULL, 0), server);
    while (recv(first, bytes, sizeof bytes, 0) > 0)
        continue;
}

static void a_client_that_keeps_reading_is_dropped_at_the_limit(void **state)
{
    (void)state;
    const struct sockaddr_in address = free_address();
    pid_t server = start_server(&address, 300);
    CLEANUP_CLOSE int fd = send_request(&address);
    char bytes[4096];
    while (recv(fd, bytes, sizeof bytes, 0) > 0)
        continue;
    int status = 0;
    assert_int_equal(kill(server, SIGKILL), 0);
    assert_int_equal(waitpid(server, &status, 0), server);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL); /* it was still serving */
}

static void a_failure_is_a_status_or_a_missing_last_chunk(void **state)
{
    (void)state;
    static const struct {
        const char *query, *status, *body;
        bool is_whole;
    } rows[] = {{"never", "HTTP/1.1 200", "body", true},
                {"usage", "HTTP/1.1 400", "wrong scope\n", true},
                {"early", "HTTP/1.1 500", "no space\n", true},
                {"late", "HTTP/1.1 200", "body", false}};
    const struct sockaddr_in address = free_address();
    pid_t server = start_server(&address, INT32_MAX);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        CLEANUP_CLOSE int fd = connect_to(&address);
        CLEANUP_FREE char *request = xasprintf(
            "GET /once?%s HTTP/1.1\r\nHost: localhost:1\r\nConnection: close\r\n\r\n", rows[i].query);
        assert_int_equal(send(fd, request, strlen(request), MSG_NOSIGNAL), strlen(request));
        char response[4096] = "";
        assert_true(recv(fd, response, sizeof response - 1, MSG_WAITALL) > 0);
        assert_true(str_starts_with(response, rows[i].status));
        assert_non_null(strstr(response, rows[i].body));
        assert_int_equal(str_ends_with(response, "\r\n0\r\n\r\n"), rows[i].is_whole);
    }
    assert_int_equal(kill(server, SIGKILL), 0);
    assert_int_equal(waitpid(server, NULL, 0), server);
}

static void a_fifth_client_waits_for_a_place(void **state)
{
    (void)state;
    const struct sockaddr_in address = free_address();
    pid_t server = start_server(&address, INT32_MAX);
    int clients[5];
    char byte = 0;
    for (size_t i = 0; i < ARRAY_SIZE(clients); i++)
        clients[i] = send_request(&address);
    for (size_t i = 0; i < ARRAY_SIZE(clients); i++) {
        assert_int_equal(recv(clients[i], &byte, 1, 0), 1);
        close(clients[i]);
    }
    assert_int_equal(kill(server, SIGKILL), 0);
    assert_int_equal(waitpid(server, NULL, 0), server);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failure_is_a_status_or_a_missing_last_chunk),
        cmocka_unit_test(a_fifth_client_waits_for_a_place),
        cmocka_unit_test(a_client_that_keeps_reading_is_dropped_at_the_limit),
        cmocka_unit_test(a_long_download_does_not_hold_up_others_and_ends_with_the_server)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
