/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/pod_log.h"

#include "base/time_text.h"
#include "kube/object.h"
#include "neoset/client/view_database.h"

/* The API server gets a log from the kubelet, and an unresponsive kubelet may be the very problem that `why`
 * has to report. So it waits only briefly for the log. */
#define TAIL_TIMEOUT_US (5 * US_PER_S)
enum { LINE_BYTES_MAX = 4096, BYTES_PER_LINE = 8192, HOOK_LINES = 10 };

struct reading {
    struct ctl_server *server;
    const struct ctl_session *session; /* NULL: only the tail */
    pod_log_line *each;
    void *context;
    struct kube_call *call;
    struct buf line;
    char *problem;
};

static void end_line(struct reading *reading)
{
    buf_trim_end(&reading->line);
    reading->each(reading->context, buf_text(&reading->line));
    buf_clear(&reading->line);
}

static bool on_data(void *context, const char *bytes, size_t length)
{
    struct reading *reading = context;
    for (size_t i = 0; i < length; i++) {
        if (bytes[i] == '\0')
            buf_add_text(&reading->line, "\\x00");
        else if (bytes[i] != '\n')
            buf_add_char(&reading->line, bytes[i]);
        if (bytes[i] == '\n' || reading->line.length >= LINE_BYTES_MAX)
            end_line(reading);
    }
    return true;
}

static void on_done(void *context, const struct kube_answer *answer)
{
    struct reading *reading = context;
    reading->call = NULL;
    reading->problem = answer->outcome == KUBE_OK ? NULL : kube_answer_words(answer);
    env_stop(reading->server->env);
}

static int read_log(struct reading reading, const cJSON *pod, const struct pod_log_part *part,
                    struct error **err)
{
    struct ctl_server *server = reading.server;
    CLEANUP_FREE char *path = kube_path(KUBE_POD, server->namespace, kube_object_name(pod), "log");
    if (part->container)
        kube_path_add_query(&path, "container", part->container);
    if (part->is_previous)
        kube_path_add_query(&path, "previous", "true");
    if (part->since_us > 0) {
        char since[TIME_TEXT_SIZE];
        time_format_seconds(part->since_us, since);
        kube_path_add_query(&path, "sinceTime", since);
    }
    if (reading.session) {
        kube_path_add_query(&path, "follow", "true");
    } else {
        CLEANUP_FREE char *lines = xasprintf("%d", part->lines);
        kube_path_add_query(&path, "tailLines", lines);
        /* The limit cuts off the end, where a program says why it exited. */
        CLEANUP_FREE char *bytes = xasprintf("%d", part->lines * BYTES_PER_LINE);
        kube_path_add_query(&path, "limitBytes", bytes);
    }
    reading.line = (struct buf)BUF_INIT(SIZE_MAX);
    int64_t timeout_us = reading.session ? 0 : MIN(server->timeout_us, TAIL_TIMEOUT_US);
    reading.call = kube_get_stream(server->client, path, timeout_us, on_data, on_done, &reading);
    while (reading.call && !(reading.session && ctl_session_is_over(reading.session)))
        env_run(server->env);
    kube_call_cancel(server->client, &reading.call);
    if (reading.line.length > 0)
        end_line(&reading);
    buf_done(&reading.line);
    CLEANUP_FREE char *problem = reading.problem;
    return problem ? error_set(err, ERROR_FAILED, "the log cannot be read: %s", problem) : 0;
}

int pod_log_tail(struct ctl_server *server, const cJSON *pod, const struct pod_log_part *part,
                 pod_log_line *each, void *context, struct error **err)
{
    return read_log((struct reading){.server = server, .each = each, .context = context}, pod, part, err);
}

int hook_log_tail(struct ctl_server *server, const cJSON *pod, pod_log_line *each, void *context,
                  struct error **err)
{
    const struct pod_log_part part = {.container = json_str(hook_object_status(pod), "name"),
                                      .lines = HOOK_LINES};
    return pod_log_tail(server, pod, &part, each, context, err);
}

int hook_log_follow(const struct ctl_session *session, const cJSON *pod, pod_log_line *each, void *context,
                    struct error **err)
{
    const struct pod_log_part part = {.container = json_str(hook_object_status(pod), "name")};
    return read_log(
        (struct reading){.server = session->server, .session = session, .each = each, .context = context},
        pod, &part, err);
}
