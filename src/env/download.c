/* SPDX-License-Identifier: Apache-2.0
 *
 * libmicrohttpd gives each client a thread, which pulls the body. A producer pushes it, so it runs in a child
 * process and writes to a pipe: first the HTTP status as an unsigned, then the body. */
#include "env/download.h"

#include "base/time_text.h"

#include <errno.h>
#include <microhttpd.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

/* The timeouts keep a client that is silent, or stops reading, from holding one of the few places. */
enum { HEAD_TIMEOUT_S = 2, SEND_TIMEOUT_S = 30, CLIENTS_MAX = 4, PARENT_CHECK_MS = 200, BLOCK_BYTES = 65536 };

struct server {
    const struct download_route *routes;
    int client_limit_ms;
    void *context;
};

struct client {
    struct MHD_Connection *connection;
    char *query;
    pid_t producer; /* 0: none runs */
    int pipe;
};

struct output {
    FILE *pipe;
    bool has_status;
};

static bool write_as(struct output *output, unsigned status, const void *bytes, size_t length)
{
    if (!output->has_status)
        (void)fwrite(&status, sizeof status, 1, output->pipe);
    output->has_status = true;
    return fwrite(bytes, 1, length, output->pipe) == length && fflush(output->pipe) == 0;
}

static bool write_body(void *output, const void *bytes, size_t length)
{
    return write_as(output, MHD_HTTP_OK, bytes, length);
}

/* The child dies with its client's thread, or of SIGALRM at the limit. It exits with 0 if the body is whole.
 */
[[noreturn]] static void produce(const struct server *server, const struct download_route *route,
                                 const char *query, int pipe)
{
    const struct itimerval limit = {
        .it_value = {server->client_limit_ms / 1000, server->client_limit_ms % 1000 * US_PER_MS}};
    ENSURE(prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && setitimer(ITIMER_REAL, &limit, NULL) == 0);
    for (int fd = STDERR_FILENO + 1; fd < FD_SETSIZE; fd++) /* such as the pipes of other clients */
        if (fd != pipe)
            close(fd);
    struct output output = {.pipe = fdopen(pipe, "w")};
    struct error *err = NULL;
    int r = route->produce(server->context, query, write_body, &output, &err);
    if (r == 0 || output.has_status)
        _exit(r < 0 || !write_body(&output, "", 0));
    const char *line = xasprintf("%s\n", error_text(err));
    unsigned status = r == -ERROR_USAGE ? MHD_HTTP_BAD_REQUEST : MHD_HTTP_INTERNAL_SERVER_ERROR;
    _exit(!write_as(&output, status, line, strlen(line)));
}

/* An error at the end leaves out the last chunk, which tells the client that the body is cut. */
static ssize_t read_pipe(void *context, uint64_t, char *bytes, size_t room)
{
    struct client *client = context;
    /* The wait for the producer does not count against the client. */
    MHD_set_connection_option(client->connection, MHD_CONNECTION_OPTION_TIMEOUT, 0U);
    ssize_t length = read(client->pipe, bytes, room);
    MHD_set_connection_option(client->connection, MHD_CONNECTION_OPTION_TIMEOUT, (unsigned)SEND_TIMEOUT_S);
    if (length != 0)
        return length > 0 ? length : MHD_CONTENT_READER_END_WITH_ERROR;
    int status = -1;
    (void)waitpid(client->producer, &status, 0);
    client->producer = 0;
    return status == 0 ? MHD_CONTENT_READER_END_OF_STREAM : MHD_CONTENT_READER_END_WITH_ERROR;
}

static enum MHD_Result respond(const struct client *client, unsigned status, struct MHD_Response *response)
{
    ENSURE(response);
    MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE,
                            status == MHD_HTTP_OK ? "application/octet-stream" : "text/plain; charset=utf-8");
    MHD_add_response_header(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
    enum MHD_Result result = MHD_queue_response(client->connection, status, response);
    MHD_destroy_response(response);
    return result;
}

static enum MHD_Result refuse(const struct client *client, unsigned status, const char *line)
{
    return respond(client, status,
                   MHD_create_response_from_buffer(strlen(line), (void *)line, MHD_RESPMEM_MUST_COPY));
}

static enum MHD_Result serve(const struct server *server, const struct download_route *route,
                             struct client *client)
{
    int ends[2];
    if (pipe(ends) < 0)
        return MHD_NO;
    client->pipe = ends[0];
    client->producer = fork();
    if (client->producer == 0)
        produce(server, route, client->query, ends[1]);
    close(ends[1]);
    unsigned status = 0;
    if (client->producer < 0 || read_pipe(client, 0, (char *)&status, sizeof status) != sizeof status)
        return MHD_NO;
    return respond(client, status,
                   MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, BLOCK_BYTES, read_pipe, client, NULL));
}

static enum MHD_Result on_request(void *context, struct MHD_Connection *connection, const char *path,
                                  const char *method, const char *, const char *,
                                  size_t *, // NOLINT(readability-non-const-parameter)
                                  void **client)
{
    const struct server *server = context;
    /* A web page can reach a forwarded port through its own host name (DNS rebinding), and must not get the
     * download. */
    const char *host = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_HOST) ?: "";
    if (!str_starts_with(host, "127.0.0.1:") && strcasestr(host, "localhost:") != host)
        return refuse(*client, MHD_HTTP_FORBIDDEN, "the host must be 127.0.0.1 or localhost\n");
    for (const struct download_route *route = server->routes; route->path; route++)
        if (str_equal(method, MHD_HTTP_METHOD_GET) && str_equal(route->path, path))
            return serve(server, route, *client);
    CLEANUP_FREE char *hint = xasprintf("not found: try GET %s\n", server->routes->path);
    return refuse(*client, MHD_HTTP_NOT_FOUND, hint);
}

static void *on_begin(void *, const char *target, struct MHD_Connection *connection)
{
    const char *mark = target ? strchr(target, '?') : NULL;
    struct client *client = xmalloc(sizeof(*client));
    *client = (struct client){.connection = connection, .query = xstrdup(mark ? mark + 1 : ""), .pipe = -1};
    return client;
}

static void on_end(void *, struct MHD_Connection *, void **slot, enum MHD_RequestTerminationCode)
{
    CLEANUP_FREE struct client *client = *slot;
    if (client->producer > 0 && kill(client->producer, SIGKILL) == 0)
        (void)waitpid(client->producer, NULL, 0);
    if (client->pipe >= 0)
        close(client->pipe);
    free(client->query);
}

int download_serve(unsigned port, const struct download_route *routes, int client_limit_ms, void *context,
                   struct error **err)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const pid_t parent = getppid();
    struct server server = {.routes = routes, .client_limit_ms = client_limit_ms, .context = context};
    /* With select() and MHD_USE_ITC, a client beyond the limit waits. With poll(), it would be refused. */
    struct MHD_Daemon *daemon =
        MHD_start_daemon(MHD_USE_THREAD_PER_CONNECTION | MHD_USE_INTERNAL_POLLING_THREAD | MHD_USE_ITC, 0,
                         NULL, NULL, on_request, &server, MHD_OPTION_SOCK_ADDR, &address,
                         MHD_OPTION_CONNECTION_LIMIT, (unsigned)CLIENTS_MAX, MHD_OPTION_CONNECTION_TIMEOUT,
                         (unsigned)HEAD_TIMEOUT_S, MHD_OPTION_URI_LOG_CALLBACK, on_begin, NULL,
                         MHD_OPTION_NOTIFY_COMPLETED, on_end, NULL, MHD_OPTION_END);
    if (!daemon)
        return error_set_errno(err, errno, "cannot listen on 127.0.0.1:%u", port);
    while (getppid() == parent)
        usleep(PARENT_CHECK_MS * US_PER_MS);
    MHD_stop_daemon(daemon);
    return 0;
}
