/* SPDX-License-Identifier: Apache-2.0
 *
 * Serves the working directory over HTTPS on loopback, with ETags, until it is killed. It writes its address
 * to the file "url", its authority to "ca.pem", and "STATUS PATH" for each request to stdout.
 *
 * FILE.fault replaces the response for FILE. It holds "hang", "endless", or "STATUS [LOCATION]". */
#include "env/file.h"
#include "hostile_server.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

static void send_head(struct hostile_connection *connection, const char *path, long status,
                      const char *headers)
{
    printf("%ld %s%s\n", status, path,
           strstr(hostile_last_request(connection), "Authorization:") ? " authorized" : "");
    CLEANUP_FREE char *head = xasprintf("HTTP/1.1 %ld X\r\nConnection: close\r\n%s\r\n\r\n", status, headers);
    hostile_send_text(connection, head);
}

static void send_fault(struct hostile_connection *connection, const char *path, const char *fault)
{
    if (str_equal(fault, "hang")) {
        hostile_wait_for_close(connection);
    } else if (str_equal(fault, "endless")) {
        CLEANUP_FREE char *block = xasprintf("#%16000s\n", "");
        send_head(connection, path, 200, "Content-Type: text/plain");
        hostile_send_forever(connection, block);
    } else {
        char *location = NULL;
        long status = strtol(fault, &location, 10);
        CLEANUP_FREE char *headers = xasprintf("Content-Length: 0\r\nLocation:%s", location);
        send_head(connection, path, status, headers);
    }
}

static void send_file(struct hostile_connection *connection, const char *path)
{
    CLEANUP_BUF struct buf content = BUF_INIT(128 << 20);
    struct file_status status;
    if (real_stat_file(NULL, path, &status, NULL) < 0 || real_read_file(NULL, path, &content, NULL) < 0) {
        send_fault(connection, path, "404");
        return;
    }
    CLEANUP_FREE char *condition = xasprintf("If-None-Match: \"%" PRIx64 "\"", status.stamp);
    CLEANUP_FREE char *headers =
        xasprintf("Content-Length: %zu\r\nETag: \"%" PRIx64 "\"", content.length, status.stamp);
    bool unchanged = strstr(hostile_last_request(connection), condition) != NULL;
    send_head(connection, path, unchanged ? 304 : 200, headers);
    if (!unchanged)
        hostile_send(connection, buf_text(&content), content.length);
}

static void serve(struct hostile_connection *connection, void *context)
{
    (void)context;
    if (!hostile_read_request(connection) || !str_starts_with(hostile_last_request(connection), "GET /"))
        return;
    const char *target = hostile_last_request(connection) + strlen("GET /");
    CLEANUP_FREE char *path = xstrndup(target, strcspn(target, " ?"));
    if (path[0] == '/' || strstr(path, ".."))
        return;
    CLEANUP_FREE char *fault_path = xasprintf("%s.fault", path);
    CLEANUP_BUF struct buf fault = BUF_INIT(4096);
    if (real_read_file(NULL, fault_path, &fault, NULL) < 0) {
        send_file(connection, path);
        return;
    }
    buf_trim_end(&fault);
    send_fault(connection, path, buf_text(&fault));
}

int main(void)
{
    ENSURE(signal(SIGPIPE, SIG_IGN) != SIG_ERR && setvbuf(stdout, NULL, _IOLBF, 0) == 0);
    struct hostile_identity authority;
    struct hostile_identity identity;
    hostile_identity_make(&authority, "test authority", NULL, NULL, -1, 2);
    hostile_identity_make(&identity, "charts", "IP:127.0.0.1,DNS:localhost", &authority, -1, 2);
    CLEANUP_FREE char *url =
        hostile_url(hostile_start(&(struct hostile_options){.serve = serve, .identity = &identity}));
    ENSURE(real_write_file(NULL, "ca.pem", 0644, authority.certificate_pem, strlen(authority.certificate_pem),
                           NULL) == 0);
    ENSURE(real_write_file(NULL, "url", 0644, url, strlen(url), NULL) == 0);
    pause();
    return 0;
}
