/* SPDX-License-Identifier: Apache-2.0
 *
 * Drives src/gitlab/release/chart with real Helm, files and network, and no cluster. Settings come from the
 * environment, as for the controller. Usage: chart-client STATE-DIRECTORY
 *
 * Each line of stdin is a JSON command, answered by one line of JSON with the result and what it cost:
 *     {"render": "9.9.1", "spec": {...}, "running": true}
 *     {"list": 3}          as that many releases at once
 * "skipSeconds" in either first moves the clock on, past a back-off. */
#include "base/time_text.h"
#include "gitlab/release/chart/charts.h"
#include "gitlab/release/chart/values.h"

#include <stdio.h>
#include <time.h>

static const char api_versions[] =
    "v1,apps/v1,batch/v1/CronJob,autoscaling/v2/HorizontalPodAutoscaler,networking.k8s.io/v1/Ingress,policy/"
    "v1/PodDisruptionBudget";

static struct {
    struct env *env;
    const struct env_ops *real_ops;
    int64_t skipped_us;
    int64_t waiting;
    cJSON *reply;
    struct chart_render *render;
    struct env_timer *tick;
    int64_t ticked_us;
    int64_t stall_us;
} client;

static int64_t skipping_boot_us(struct env *env)
{
    return client.real_ops->boot_us(env) + client.skipped_us;
}

static int64_t cpu_us(void)
{
    struct timespec now;
    ENSURE(clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now) == 0);
    return now.tv_sec * US_PER_S + now.tv_nsec / 1000;
}

static void note_stall(void)
{
    int64_t now_us = env_boot_us(client.env);
    client.stall_us = MAX(client.stall_us, now_us - client.ticked_us);
    client.ticked_us = now_us;
}

static void on_tick(void *context)
{
    note_stall();
    client.tick = env_timer_start(client.env, US_PER_MS, on_tick, context);
}

static void reply_text(const char *key, const char *text)
{
    json_set_str(client.reply, key, text ? text : "");
}

static void on_rendered(void *context, const struct chart_result *result)
{
    (void)context;
    reply_text("reason", result->reason);
    reply_text("message", result->message);
    reply_text("warnings", result->warnings);
    reply_text("unstable", result->unstable);
    client.render = result->render ? chart_render_ref(result->render) : NULL;
    env_stop(client.env);
}

static void on_listed(void *context, const struct chart_listing *listing)
{
    (void)context;
    if (--client.waiting > 0)
        return;
    reply_text("reason", listing->reason);
    reply_text("message", listing->message);
    cJSON *versions = json_add_array(client.reply, "versions");
    for (size_t i = 0; i < listing->versions->count; i++)
        json_append_str(versions, listing->versions->items[i].text);
    env_stop(client.env);
}

static void start(struct charts *charts, const cJSON *command)
{
    client.waiting = json_int64_or(command, "list", 0);
    for (int64_t i = 0; i < client.waiting; i++)
        charts_list(charts, on_listed, NULL);
    if (client.waiting > 0)
        return;
    CLEANUP_JSON cJSON *values = chart_values(json_get(command, "spec"), NULL);
    const struct chart_request request = {.name = "gitlab",
                                          .namespace = "default",
                                          .version = json_str(command, "render"),
                                          .values = values,
                                          .kube_version = "v1.36.3",
                                          .api_versions = api_versions};
    PRE(request.version);
    if (json_bool_or(command, "running", false))
        charts_keep(charts, request.namespace, request.name, request.version);
    charts_render(charts, &request, on_rendered, NULL);
}

static void execute(struct charts *charts, const cJSON *command)
{
    client.reply = json_new_object();
    client.skipped_us += json_int64_or(command, "skipSeconds", 0) * US_PER_S;
    client.stall_us = 0;
    client.ticked_us = env_boot_us(client.env);
    int64_t began_us = client.ticked_us;
    int64_t began_cpu_us = cpu_us();
    on_tick(NULL);
    start(charts, command);
    env_run(client.env);
    note_stall();
    env_timer_cancel(client.env, &client.tick);
    json_add_int64(client.reply, "cpuUs", cpu_us() - began_cpu_us);
    json_add_int64(client.reply, "wallUs", client.ticked_us - began_us);
    json_add_int64(client.reply, "stallUs", client.stall_us);
    cJSON *objects = json_add_array(client.reply, "objects");
    if (client.render) {
        reply_text("gitlabVersion", client.render->gitlab_version);
        for (size_t i = 0; i < client.render->count; i++)
            json_append_item(objects, json_new_raw(client.render->objects[i].json));
    }
    CLEANUP_FREE char *line = json_print(client.reply);
    ENSURE(puts(line) >= 0 && fflush(stdout) == 0);
    chart_render_unref(STEAL(client.render));
    json_delete(STEAL(client.reply));
}

int main(int argc, char **argv)
{
    static struct env_ops ops;
    PRE(argc == 2);
    client.env = env_real_make();
    client.real_ops = client.env->ops;
    ops = *client.real_ops;
    ops.boot_us = skipping_boot_us;
    client.env->ops = &ops;
    struct chart_settings settings;
    ENSURE(chart_settings_read(client.env, argv[1], &settings, NULL) == 0);
    PRE(!settings.pull || env_variable(client.env, "DYNAMIC_CHART_REPOSITORY")); /* never the public one */
    struct charts *charts = charts_make(client.env, &settings);
    CLEANUP_FREE char *line = NULL;
    for (size_t room = 0; getline(&line, &room, stdin) > 0;) {
        CLEANUP_JSON cJSON *command = NULL;
        ENSURE(json_parse(line, strlen(line), &command, NULL) == 0);
        execute(charts, command);
    }
    charts_free(charts);
    env_free(client.env);
    return 0;
}
