/* SPDX-License-Identifier: Apache-2.0
 *
 * Runs a command of neosetctl in this process and in virtual time, against kubesim and the real controller. A
 * script has statements that ";" separates:
 *
 *     create|patch OBJECT MEMBERS   MEMBERS is YAML without its braces; $OBJECT$ in it stands for a UID
 *     delete OBJECT [MEMBERS]       with these DeleteOptions
 *     show OBJECT                   appends its JSON to the output, or for "journal" the reasons
 *     controller|gc on|off
 *     wait SECONDS
 *     home FOLDER                   where the user's journal is from now on; "damaged" has an unreadable one
 *     type TEXT                     the next command has a terminal with this line of input
 *     at REQUEST > ...: A & B       runs A and B when the next command has come to these requests in turn,
 *                                   before it sends the last one
 *     from REQUEST > ...: A & B     the same, each time that it sends the last one
 *     run ARGUMENTS                 runs the command
 *
 * A REQUEST is a glob for names such as "list pod" or "dry orphan sts". These statements act on it:
 *
 *     reject STATUS [MESSAGE]
 *     lose request|response
 *     delay MILLISECONDS            of the response
 *     respond MEMBERS               merges them into the response, or into each item of a list
 *     interrupt, kill               the command gets SIGINT, or sends nothing after this request */
#pragma once

#include "../neoset/controller_scene.h"
#include "cli/out.h"
#include "ctl/shared/journals.h"
#include "ctl/shared/own_journal.h"
#include "kube/object.h"
#include "row_object.h"
#include "whole_file.h"

#include <fcntl.h>
#include <fnmatch.h>

#define COMMAND_URL "http://localhost"

typedef int command_function(struct ctl_server *server, const struct options *options, int64_t limit_us,
                             struct out *out, struct error **err);

struct cue {
    char *requests; /* those still to come; NULL once it is used up */
    char *statements;
    bool repeats;
};

struct world {
    struct scene scene;
    command_function *command;
    struct ctl_server server;
    struct cue *cues;
    size_t cue_count;
    char *typed;
    bool is_killed;
    int deletions; /* of pods and PVCs, by anyone */

    /* What happens to the request in flight. */
    struct env_sim_route *route;
    char *rejection;
    char *response_changes;

    /* Of the last command. */
    int result;
    cJSON *requests;   /* their names */
    struct buf writes; /* those that arrived, with the status of each that failed */
    struct buf output; /* also its warnings, its error and the outcomes in its journal */
};

static inline void run_script(struct world *world, const char *script, const char *separator);

/* --- names ---------------------------------------------------------------------------------------------- */

#define CORE "/api/v1/namespaces/default/"
#define APPS "/apis/apps/v1/namespaces/default/"
static const char *const short_names[][2] = {
    {"sts", APPS "statefulsets/db"},
    {"sts", APPS "statefulsets"},
    {"neoset", SETS_PATH "/db"},
    {"neoset", SETS_PATH},
    {"pod", CORE "pods"},
    {"pvc", CORE "persistentvolumeclaims"},
    {"revision", APPS "controllerrevisions"},
    {"service", CORE "services"},
    {"secret", CORE "secrets"},
    {"node", "/api/v1/nodes"},
    {"class", "/apis/storage.k8s.io/v1/storageclasses"},
    {"pdb", "/apis/policy/v1/namespaces/default/poddisruptionbudgets"},
    {"lease", "/apis/coordination.k8s.io/v1/namespaces/default/leases"},
    {"lease", "/apis/coordination.k8s.io/v1/leases"}};

/* "backup" is the first manifest backup, and "revision" the first other ControllerRevision. */
static inline char *path_of(const struct world *world, const char *object)
{
    bool is_backup = str_equal(object, "backup");
    CLEANUP_JSON cJSON *list = is_backup || str_equal(object, "revision")
                                   ? sim_server_get(world->scene.server, APPS "controllerrevisions")
                                   : NULL;
    const cJSON *item = NULL;
    cJSON_ArrayForEach (item, json_get(list, "items"))
        if ((strstr(kube_object_name(item), "-kept-") != NULL) == is_backup)
            return xasprintf(APPS "controllerrevisions/%s", kube_object_name(item));
    for (size_t i = 0; i < ARRAY_SIZE(short_names); i++)
        if (str_starts_with(object, short_names[i][0]))
            return xasprintf("%s%s", short_names[i][1], object + strlen(short_names[i][0]));
    return xstrdup(object);
}

static inline char *object_of(const struct env_sim_call *call)
{
    if (strstr(call->path, "controllerrevisions"))
        return xstrdup(strstr(call->path, "-kept-") || str_equal(call->method, "POST") ? "backup"
                                                                                       : "revision");
    CLEANUP_FREE char *path = xstrndup(call->path, strcspn(call->path, "?"));
    if (str_ends_with(path, "/eviction"))
        *strrchr(path, '/') = '\0';
    for (size_t i = 0; i < ARRAY_SIZE(short_names); i++)
        if (str_starts_with(path, short_names[i][1]))
            return xasprintf("%s%s", short_names[i][0], path + strlen(short_names[i][1]));
    return STEAL(path);
}

static inline bool request_has(const struct env_sim_call *call, const char *text)
{
    return strstr(call->path, text) ||
           (call->body && memmem(call->body, call->body_length, text, strlen(text)));
}

static inline const char *verb_of(const struct env_sim_call *call)
{
    if (str_equal(call->method, "GET"))
        return request_has(call, "?") ? "list" : "get";
    if (str_equal(call->method, "DELETE"))
        return request_has(call, "Orphan") ? "orphan" : "delete";
    if (str_equal(call->method, "POST"))
        return request_has(call, "/eviction") ? "evict" : request_has(call, "reviews") ? "review" : "create";
    return request_has(call, "Prune=false") ? "protect" : "patch";
}

static inline char *name_of(const struct env_sim_call *call)
{
    CLEANUP_FREE char *object = object_of(call);
    return xasprintf("%s%s %s", request_has(call, "dryRun") ? "dry " : "", verb_of(call), object);
}

static inline bool is_write(const char *request)
{
    return !str_starts_with(request, "get") && !str_starts_with(request, "list") &&
           !str_starts_with(request, "dry") && !str_starts_with(request, "review");
}

/* --- the command's requests ----------------------------------------------------------------------------- */

static inline void follow_cue(struct world *world, struct cue *cue, const char *request)
{
    const char *more = strstr(cue->requests, " > ");
    CLEANUP_FREE char *first =
        more ? xstrndup(cue->requests, (size_t)(more - cue->requests)) : xstrdup(cue->requests);
    if (fnmatch(first, request, 0) != 0)
        return;
    if (more || !cue->repeats)
        str_replace(&cue->requests, more ? more + strlen(" > ") : NULL);
    if (!more)
        run_script(world, cue->statements, "&");
}

static inline void route_request(void *context, const struct env_sim_call *call, struct env_sim_route *route)
{
    struct world *world = context;
    latency(NULL, call, route);
    if (!str_equal(call->base_url, COMMAND_URL))
        return;
    if (world->is_killed) {
        route->fate = ENV_SIM_REFUSE;
        return;
    }
    /* The controller is much faster, so it has reacted before the next request. */
    route->request_us = route->answer_us = 10 * US_PER_MS;
    CLEANUP_FREE char *request = name_of(call);
    json_append_str(world->requests, request);
    world->route = route;
    for (size_t i = 0; i < world->cue_count; i++)
        if (world->cues[i].requests)
            follow_cue(world, &world->cues[i], request);
}

static inline void change_response(struct kubesim_response *response, const char *members)
{
    CLEANUP_FREE char *text = xasprintf("{%s}", members);
    CLEANUP_JSON cJSON *body = row_parse(response->body), *patch = row_parse(text);
    for (cJSON *item = json_get(body, "items") ? json_get(body, "items")->child : body; item;
         item = item->next)
        row_merge(item, patch);
    free(response->body);
    response->body = json_print(body);
}

static inline void note_write(struct world *world, const struct env_sim_call *call, const char *request,
                              int status)
{
    bool has_preconditions = request_has(call, "uid\"") && request_has(call, "resourceVersion\"");
    buf_addf(&world->writes, "%s%s", request,
             has_preconditions || str_starts_with(request, "create") ? "" : " without preconditions");
    if (status >= 300)
        buf_addf(&world->writes, " %d", status);
    buf_add_text(&world->writes, "; ");
}

static inline bool serve_command(void *context, struct env_sim_call *call)
{
    struct world *world = context;
    if (!str_equal(call->base_url, COMMAND_URL))
        return false;
    CLEANUP_FREE char *request = name_of(call), *changes = STEAL(world->response_changes);
    CLEANUP_FREE char *rejection = STEAL(world->rejection);
    struct kubesim_response response = {.status = (int)strtol(rejection ?: "0", NULL, 10)};
    if (rejection)
        response.body = xasprintf("{\"kind\":\"Status\",\"code\":%d,\"message\":\"%s, rejected by the "
                                  "test\",\"details\":{\"name\":\"db\"}}",
                                  response.status, rejection);
    else
        kubesim_handle(sim_server_kubesim(world->scene.server),
                       &(struct kubesim_request){.method = call->method,
                                                 .path = call->path,
                                                 .content_type = env_sim_http_header(call, "Content-Type"),
                                                 .accept = env_sim_http_header(call, "Accept"),
                                                 .body = call->body,
                                                 .body_length = call->body_length},
                       &response);
    sim_server_poke(world->scene.server);
    if (changes)
        change_response(&response, changes);
    if (is_write(request))
        note_write(world, call, request, response.status);
    env_sim_http_answer(call, response.status,
                        &(struct http_header){"Audit-Id", env_sim_http_header(call, "Audit-ID") ?: "1"}, 1,
                        response.body, strlen(response.body));
    kubesim_response_done(&response);
    return true;
}

/* --- running the command -------------------------------------------------------------------------------- */

/* Returns the other end of the terminal, or -1. */
static inline int open_input(const char *typed)
{
    int terminal = typed ? posix_openpt(O_RDWR | O_NOCTTY) : -1;
    if (typed)
        assert_true(grantpt(terminal) == 0 && unlockpt(terminal) == 0);
    CLEANUP_CLOSE int input = open(typed ? ptsname(terminal) : "/dev/null", O_RDONLY | O_NOCTTY);
    assert_int_equal(dup2(input, STDIN_FILENO), STDIN_FILENO);
    clearerr(stdin);
    if (typed)
        dprintf(terminal, "%s\n", typed);
    return terminal;
}

static inline struct options *parse_arguments(char *text)
{
    char program[] = "neosetctl", *words[16] = {program};
    int count = 1;
    while (text && count < (int)ARRAY_SIZE(words))
        words[count++] = strsep(&text, " ");
    struct options *options = NULL;
    assert_int_equal(option_parse(&neosetctl_program, count, words, NULL, &options, NULL), 0);
    return options;
}

static inline void collect_output(struct world *world, const char *path, const struct error *err)
{
    size_t length = 0;
    CLEANUP_FREE char *text = whole_file(path, &length), *journal = state_path_neosetctl(1);
    buf_clear(&world->output);
    buf_add_text(&world->output, text);
    const cJSON *warning = NULL;
    cJSON_ArrayForEach (warning, world->server.warnings.shown)
        buf_addf(&world->output, "Warning: %s\n", warning->valuestring);
    if (err)
        buf_addf(&world->output, "error: %s\n", error_text(err));
    if (access(journal, W_OK) == 0 && !strstr(journal, "/damaged/"))
        buf_addf(
            &world->output, "journal: %s.\n",
            journal_fixture_sql(
                journal,
                "SELECT coalesce(group_concat(coalesce(outcome, 'open'), ' '), 'empty') FROM operation"));
    buf_addf(&world->output, "%d pods and PVCs were deleted\n", world->deletions);
}

/* A row whose cue is never reached would test nothing, so that shows among its writes. */
static inline void forget_cues(struct world *world)
{
    for (size_t i = 0; i < world->cue_count; i++) {
        struct cue *cue = &world->cues[i];
        if (cue->requests && !cue->repeats)
            buf_addf(&world->writes, "never came to %s; ", cue->requests);
        free(cue->requests);
        free(cue->statements);
    }
    free(STEAL(world->cues));
    world->cue_count = 0;
}

/* --timeout is in seconds. */
static inline void do_run(struct world *world, char *arguments)
{
    CLEANUP_OPTIONS struct options *options = parse_arguments(arguments);
    int64_t seconds =
        option_is_given(options, "timeout") ? strtol(option_text(options, "timeout"), NULL, 10) : 60;
    CLEANUP_FREE char *typed = STEAL(world->typed), *path = xasprintf("%s/output", world->scene.files.folder);
    int terminal = open_input(typed);
    CLEANUP_CLOSE int fd = creat(path, 0600);
    struct out out;
    out_init(&out, fd);
    struct ctl_server *server = &world->server;
    *server = (struct ctl_server){.env = env_sim_process(world->scene.world),
                                  .namespace = xstrdup("default"),
                                  .cluster_flags = xstrdup(""),
                                  .timeout_us = 30 * US_PER_S};
    server->client = kube_client_make(server->env, kube_config_of_url(COMMAND_URL));
    world->is_killed = false;
    buf_clear(&world->writes);
    json_delete(world->requests);
    world->requests = json_new_array();

    CLEANUP_ERROR struct error *err = NULL;
    world->result = world->command(server, options, seconds * US_PER_S, &out, &err);

    assert_int_equal(out_flush(&out, NULL), 0);
    out_done(&out);
    collect_output(world, path, err);
    ctl_server_close(server);
    forget_cues(world);
    cleanup_close_fd(&terminal);
}

/* --- the other statements ------------------------------------------------------------------------------- */

static inline cJSON *get_object(const struct world *world, const char *object)
{
    CLEANUP_FREE char *path = path_of(world, object);
    return sim_server_get(world->scene.server, path);
}

static inline void write_object(struct world *world, const char *method, char *text)
{
    CLEANUP_FREE char *path = path_of(world, strsep(&text, " "));
    CLEANUP_BUF struct buf yaml = BUF_INIT(SIZE_MAX);
    buf_add_char(&yaml, '{');
    while (text) {
        buf_add_text(&yaml, strsep(&text, "$"));
        CLEANUP_JSON cJSON *named = text ? get_object(world, strsep(&text, "$")) : NULL;
        buf_add_text(&yaml, kube_object_uid(named) ?: "");
    }
    buf_add_char(&yaml, '}');
    CLEANUP_JSON cJSON *body = row_parse(buf_text(&yaml)), *response = NULL;
    if (str_equal(method, "POST")) {
        json_set_str(json_ensure_object(body, "metadata"), "name", strrchr(path, '/') + 1);
        *strrchr(path, '/') = '\0';
    }
    CLEANUP_FREE char *json = json_print(body);
    const char *type = str_equal(method, "PATCH") ? "application/merge-patch+json" : "application/json";
    if (sim_server_ask(world->scene.server, method, path, type, json, &response) >= 300)
        fail_msg("%s %s %s: %s", method, path, json, json_str(response, "message"));
}

static inline void show_object(struct world *world, const char *name)
{
    CLEANUP_JSON cJSON *object = get_object(world, name);
    CLEANUP_FREE char *text = object ? json_print_sorted(object) : xstrdup("none");
    buf_addf(&world->output, "%s: %s\n", name, text);
}

static inline void show_journal(struct world *world)
{
    CLEANUP_FREE char *path = state_path_neosetctl(1);
    buf_addf(&world->output, "reasons: %s\n",
             journal_fixture_sql(
                 path, "SELECT group_concat(reason, '; ') FROM entry WHERE kind IN ('intent', 'end')"));
}

static inline void set_home(const struct world *world, const char *name)
{
    CLEANUP_FREE char *folder = xasprintf("%s/%s", world->scene.files.folder, name);
    setenv("XDG_STATE_HOME", folder, 1);
    if (!str_equal(name, "damaged"))
        return;
    CLEANUP_FREE char *path = state_path_neosetctl(1);
    assert_int_equal(own_journal_make_folders(path, "the test", NULL), 0);
    CLEANUP_CLOSE int fd = creat(path, 0600);
    dprintf(fd, "%4096s", "no database");
}

static inline void act_on_request(struct world *world, const char *verb, const char *rest)
{
    if (str_equal(verb, "reject")) {
        str_replace(&world->rejection, rest);
    } else if (str_equal(verb, "delay")) {
        world->route->answer_us = strtol(rest, NULL, 10) * US_PER_MS;
    } else if (str_equal(verb, "lose")) {
        world->route->fate = str_equal(rest, "request") ? ENV_SIM_LOSE_REQUEST : ENV_SIM_LOSE_ANSWER;
    } else if (str_equal(verb, "respond")) {
        str_replace(&world->response_changes, rest);
    } else if (str_equal(verb, "interrupt")) {
        env_sim_signal(world->server.env);
    } else {
        assert_string_equal(verb, "kill");
        world->is_killed = world->server.must_exit = true;
    }
}

static inline void run_statement(struct world *world, const char *verb, char *rest)
{
    if (str_equal(verb, "run"))
        do_run(world, rest);
    else if (str_equal(verb, "create"))
        write_object(world, "POST", rest);
    else if (str_equal(verb, "patch"))
        write_object(world, "PATCH", rest);
    else if (str_equal(verb, "delete"))
        write_object(world, "DELETE", rest);
    else if (str_equal(verb, "show") && str_equal(rest, "journal"))
        show_journal(world);
    else if (str_equal(verb, "show"))
        show_object(world, rest);
    else if (str_equal(verb, "controller") && str_equal(rest, "on"))
        start(&world->scene);
    else if (str_equal(verb, "controller"))
        kill_program(&world->scene.program);
    else if (str_equal(verb, "gc"))
        kubesim_set_gc(sim_server_kubesim(world->scene.server), str_equal(rest, "on"), 0, 0);
    else if (str_equal(verb, "wait"))
        pass(&world->scene, strtol(rest, NULL, 10) * US_PER_S);
    else if (str_equal(verb, "home"))
        set_home(world, rest);
    else if (str_equal(verb, "type"))
        str_replace(&world->typed, rest);
    else if (str_equal(verb, "at") || str_equal(verb, "from"))
        APPEND(world->cues, world->cue_count,
               (struct cue){xstrndup(rest, strcspn(rest, ":")), xstrdup(strchr(rest, ':') + 1),
                            str_equal(verb, "from")});
    else
        act_on_request(world, verb, rest);
}

static inline void run_script(struct world *world, const char *script, const char *separator)
{
    CLEANUP_FREE char *copy = xstrdup(script);
    for (char *rest = copy, *statement = NULL; (statement = strsep(&rest, separator));) {
        statement += strspn(statement, " ");
        if (str_ends_with(statement, " "))
            statement[strlen(statement) - 1] = '\0';
        const char *verb = strsep(&statement, " ");
        if (*verb)
            run_statement(world, verb, statement ?: (char[]){""});
    }
}

/* --- the world ------------------------------------------------------------------------------------------ */

static inline void count_deletion(void *context, const struct kubesim_change *change)
{
    struct world *world = context;
    world->deletions +=
        (str_equal(change->kind, "Pod") || str_equal(change->kind, "PersistentVolumeClaim")) &&
        !kube_object_is_deleting(change->before) &&
        (!change->after || kube_object_is_deleting(change->after));
}

static inline void world_make(command_function *command, struct world *world)
{
    *world = (struct world){.command = command, .writes = BUF_INIT(SIZE_MAX), .output = BUF_INIT(SIZE_MAX)};
    struct scene *scene = &world->scene;
    journal_fixture_use_memory();
    journal_fixture_setup(&scene->files);
    set_home(world, "first");
    scene->world = scene->files.env;
    env_sim_on_route(scene->world, route_request, world);
    scene->server = sim_server_make_watched(
        scene->world,
        &(struct sim_server_hooks){.changed = count_deletion, .intercept = serve_command, .context = world});
    sim_server_apply_file(scene->server, "deploy/crd.yaml");
    sim_server_attach_kubelet(scene->server, &(struct kubelet_options){.seed = 1});
    kubesim_keep_managed_fields(sim_server_kubesim(scene->server));
    kubesim_run_statefulsets(sim_server_kubesim(scene->server));
    kubesim_run_volumes(sim_server_kubesim(scene->server));
}

static inline void world_done(struct world *world)
{
    if (world->scene.program.manager)
        kill_program(&world->scene.program);
    sim_server_free(world->scene.server);
    journal_fixture_teardown(&world->scene.files);
    json_delete(world->requests);
    buf_done(&world->writes);
    buf_done(&world->output);
}
#define CLEANUP_WORLD __attribute__((cleanup(world_done)))
