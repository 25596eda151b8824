/* SPDX-License-Identifier: Apache-2.0 */
#include "requests.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utlist.h>

enum { OUTPUT_MAX_BYTES = 64 * 1024 * 1024 };
enum { FIELD_METHOD, FIELD_PATH, FIELD_CONTENT_TYPE, FIELD_BODY, FIELD_FILTER, FIELD_COUNT };

/* A gojq process that applies one filter to every document it is sent. libjq would save the process, but it
 * takes eight times as long to compile a filter, and its results differ from those on the other servers. */
struct filter {
    char *text;
    pid_t pid;
    FILE *input;
    FILE *output;
    struct filter *next;
};

struct requests {
    uv_poll_t poll;
    int listener;
    int port;
    struct kubesim *kubesim;
    struct http_front *front;
    struct filter *filters;
};

/* The last line of gojq's output for one document starts with one of these. */
#define MARK_DONE "\x1e"
#define MARK_ERROR "\x1f"

static struct filter *filter_start(const char *text)
{
    int input[2], output[2];
    ENSURE(pipe2(input, O_CLOEXEC) == 0 && pipe2(output, O_CLOEXEC) == 0);
    CLEANUP_FREE char *program =
        xasprintf("try ((%s\n), \"" MARK_DONE "\") catch \"" MARK_ERROR "\\(tojson)\"", text);
    char name[] = "gojq", options[] = "-rc";
    char *arguments[] = {name, options, program, NULL};
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, input[0], STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&actions, output[1], STDOUT_FILENO);
    struct filter *filter = xcalloc(1, sizeof(*filter));
    ENSURE(posix_spawnp(&filter->pid, name, &actions, NULL, arguments, environ) == 0);
    posix_spawn_file_actions_destroy(&actions);
    close(input[0]);
    close(output[1]);
    filter->text = xstrdup(text);
    filter->input = fdopen(input[1], "w");
    filter->output = fdopen(output[0], "r");
    ENSURE(filter->input && filter->output);
    return filter;
}

static void filter_free(struct filter *filter)
{
    fclose(filter->input);
    fclose(filter->output);
    waitpid(filter->pid, NULL, 0);
    free(filter->text);
    free(filter);
}

static struct filter *find_or_start_filter(struct requests *requests, const char *text)
{
    struct filter *filter = NULL;
    LL_FOREACH (requests->filters, filter)
        if (str_equal(filter->text, text))
            return filter;
    filter = filter_start(text);
    LL_PREPEND(requests->filters, filter);
    return filter;
}

/* Appends the results to output. Returns the error without a newline, or NULL. */
static char *filter_apply(struct filter *filter, const char *document, struct buf *output)
{
    fprintf(filter->input, "%s\n", document);
    fflush(filter->input);
    CLEANUP_FREE char *line = NULL;
    size_t size = 0;
    while (getline(&line, &size, filter->output) > 0) {
        if (str_starts_with(line, MARK_DONE))
            return NULL;
        if (str_starts_with(line, MARK_ERROR))
            return xasprintf("gojq: error: %.*s", (int)strcspn(line + 1, "\n"), line + 1);
        ENSURE(buf_add_text(output, line) == 0);
    }
    return xstrdup("gojq rejects the filter; see sim.log");
}

/* No virtual time passes during a request, so one that a fault delays is delivered at once. */
static void send_to_kubesim(struct kubesim *kubesim, char *const *fields, struct kubesim_response *ret)
{
    bool has_body = *fields[FIELD_BODY];
    struct kubesim_request request = {.method = fields[FIELD_METHOD],
                                      .path = fields[FIELD_PATH],
                                      .content_type = has_body ? fields[FIELD_CONTENT_TYPE] : NULL,
                                      .user_agent = "curl", /* the field manager on the other servers */
                                      .body = has_body ? fields[FIELD_BODY] : NULL,
                                      .body_length = strlen(fields[FIELD_BODY])};
    kubesim_handle(kubesim, &request, ret);
    if (ret->disposition != KUBESIM_HELD)
        return;
    kubesim_response_done(ret);
    request.no_faults = true;
    kubesim_handle(kubesim, &request, ret);
}

static void respond(struct requests *requests, char *const *fields, FILE *client)
{
    struct kubesim_response response;
    send_to_kubesim(requests->kubesim, fields, &response);
    http_front_pump(requests->front);
    CLEANUP_BUF struct buf output = BUF_INIT(OUTPUT_MAX_BYTES);
    CLEANUP_FREE char *error = NULL;
    if (response.disposition == KUBESIM_LOST)
        error = xstrdup("Empty reply from server");
    else if (*fields[FIELD_FILTER])
        error = filter_apply(find_or_start_filter(requests, fields[FIELD_FILTER]), response.body, &output);
    else
        ENSURE(buf_add(&output, response.body, response.body_length) == 0);
    /* The same words as curl's, because scenarios match them on every server. */
    if (response.disposition == KUBESIM_ANSWERED && response.status >= 400)
        fprintf(client, "The requested URL returned error: %d", response.status);
    else if (error)
        fputs(error, client);
    fprintf(client, "\n%s", buf_text(&output));
    kubesim_response_done(&response);
}

static void on_connection(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    struct requests *requests = poll->data;
    int fd = accept4(requests->listener, NULL, NULL, SOCK_CLOEXEC);
    if (fd < 0)
        return;
    FILE *client = fdopen(fd, "r+");
    ENSURE(client);
    char *fields[FIELD_COUNT] = {0};
    bool is_complete = true;
    for (int i = 0; i < FIELD_COUNT && is_complete; i++)
        is_complete = getdelim(&fields[i], &(size_t){0}, '\0', client) > 0;
    if (is_complete)
        respond(requests, fields, client);
    fclose(client);
    for (int i = 0; i < FIELD_COUNT; i++)
        free(fields[i]);
}

struct requests *requests_start(uv_loop_t *loop, struct kubesim *kubesim, struct http_front *front)
{
    signal(SIGPIPE, SIG_IGN); /* gojq exits on a filter that does not compile */
    struct requests *requests = xcalloc(1, sizeof(*requests));
    requests->kubesim = kubesim;
    requests->front = front;
    requests->listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t length = sizeof(address);
    ENSURE(requests->listener >= 0 && bind(requests->listener, (struct sockaddr *)&address, length) == 0);
    ENSURE(listen(requests->listener, SOMAXCONN) == 0);
    ENSURE(getsockname(requests->listener, (struct sockaddr *)&address, &length) == 0);
    requests->port = ntohs(address.sin_port);
    uv_poll_init(loop, &requests->poll, requests->listener);
    requests->poll.data = requests;
    uv_poll_start(&requests->poll, UV_READABLE, on_connection);
    return requests;
}

int requests_port(const struct requests *requests)
{
    return requests->port;
}

static void on_closed(uv_handle_t *handle)
{
    struct requests *requests = handle->data;
    close(requests->listener);
    free(requests);
}

void requests_stop(struct requests *requests)
{
    struct filter *filter = NULL, *next = NULL;
    LL_FOREACH_SAFE (requests->filters, filter, next)
        filter_free(filter);
    uv_close((uv_handle_t *)&requests->poll, on_closed);
}
