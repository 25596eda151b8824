/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/server.h"
#include "base/time_text.h"
#include "control/gateway/gateway.h"
#include "ctl/shared/errors.h"
#include "kube/discovery.h"
#include "kube/list.h"
#include "kube/object.h"
#include "volume/backup.h"

#include <unistd.h>

enum { NAMES_SHOWN_MAX = 20 };
/* timeout(1) and closing terminals signal both the process and its group. That is one request to stop. */
#define SAME_SIGNAL_US (100 * US_PER_MS)

/* An exec plugin gets standard input if that is a terminal and does not hold the manifests. */
static enum child_terminal plugin_terminal(const struct options *options)
{
    for (int i = 0; i < option_count(options, "filename"); i++)
        if (str_equal(option_text_at(options, "filename", i), "-"))
            return CHILD_SHARES_STDERR;
    return isatty(STDIN_FILENO) ? CHILD_SHARES_STDIN_AND_STDERR : CHILD_SHARES_STDERR;
}

static char *cluster_flags_of(const struct options *options)
{
    static const char *const names[] = {"kubeconfig", "context"};
    struct buf text = BUF_INIT(SIZE_MAX);
    EACH (name, names, ARRAY_SIZE(names)) {
        CLEANUP_FREE char *word =
            option_is_given(options, *name) ? str_shell_word(option_text(options, *name)) : NULL;
        if (word)
            buf_addf(&text, " --%s %s", *name, word);
    }
    return buf_take(&text);
}

int ctl_server_open(const struct options *options, struct ctl_server *ret, struct error **err)
{
    *ret = (struct ctl_server){0};
    int r = neosetctl_timeout(options, &ret->timeout_us, err);
    if (r < 0)
        return r;
    ret->has_default_timeout = !option_is_given(options, "request-timeout");
    const char *namespace = option_text(options, "namespace");
    if (namespace && *namespace == '\0')
        return error_set(err, ERROR_USAGE, "--namespace is empty: use -A for all namespaces");
    ret->all_namespaces = option_flag(options, "all-namespaces");
    if (namespace && ret->all_namespaces)
        return error_set(err, ERROR_USAGE,
                         "--namespace and --all-namespaces contradict each other: give one of them");
    ret->cluster_flags = cluster_flags_of(options);
    const char *command = option_command_name(options);
    if (IS_ONE_OF(command, "undo", "restart", "history", "pause", "resume"))
        ret->rollout_word = command;
    ret->env = env_real_make();
    /* For `settle`, --as gives the step's outcome, not a user to impersonate. */
    bool as_user = !str_equal(command, "settle");
    struct kube_config_options wanted = {.kubeconfig = option_text(options, "kubeconfig"),
                                         .context = option_text(options, "context"),
                                         .terminal = plugin_terminal(options),
                                         .impersonate_user = as_user ? option_text(options, "as") : NULL};
    struct kube_config *config = NULL;
    r = kube_config_load(ret->env, &wanted, &config, err);
    if (r < 0)
        return r;
    ret->namespace = xstrdup(namespace ? namespace : config->namespace);
    ret->pod_namespace = namespace ? NULL : xstrdup_or_null(config->pod_namespace);
    ret->client = kube_client_make(ret->env, config);
    kube_client_enable_retries(ret->client);
    kube_client_on_warning(ret->client, warnings_print, &ret->warnings);
    return kube_client_log_in(ret->client, err);
}

void ctl_server_close(struct ctl_server *server)
{
    if (server->client)
        kube_client_free(server->client);
    if (server->env)
        env_timer_cancel(server->env, &server->exit_timer);
    env_free(server->env);
    warnings_done(&server->warnings);
    free(server->namespace);
    free(server->pod_namespace);
    free(server->cluster_flags);
    *server = (struct ctl_server){0};
}

char *ctl_continue_command(const struct ctl_server *server, const char *namespace, const char *name,
                           bool cancels)
{
    CLEANUP_FREE char *word = str_shell_word(name);
    return xasprintf("neosetctl continue -n %s %s%s%s",
                     namespace && *namespace ? namespace : server->namespace, cancels ? "--cancel " : "",
                     word, server->cluster_flags);
}

/* --- stop signals --------------------------------------------------------------------------------------- */

static void on_delay_over(void *context)
{
    struct ctl_server *server = context;
    server->exit_timer = NULL;
    server->must_exit = true;
    env_stop(server->env);
}

static void on_signal(void *context)
{
    struct ctl_server *server = context;
    int64_t now_us = env_boot_us(server->env);
    if (!server->interrupted_us) {
        server->interrupted_us = now_us;
        server->is_interrupted = true;
        server->exit_timer = env_timer_start(server->env, STOP_DELAY_US, on_delay_over, server);
        if (server->on_interrupt)
            server->on_interrupt(server->interrupt_context);
    } else if (now_us - server->interrupted_us >= SAME_SIGNAL_US) {
        server->is_interrupted = server->must_exit = true;
    }
    env_stop(server->env);
}

void ctl_server_catch_signals(struct ctl_server *server)
{
    env_on_stop_signal(server->env, on_signal, server);
}

int ctl_server_check_interrupt(const struct ctl_server *server, struct error **err)
{
    return server->is_interrupted ? error_set(err, ERROR_TIMED_OUT, "interrupted, but nothing is left to do")
                                  : 0;
}

void ctl_server_forget_interrupt(struct ctl_server *server)
{
    env_timer_cancel(server->env, &server->exit_timer);
    server->is_interrupted = server->must_exit = false;
}

/* --- one request ---------------------------------------------------------------------------------------- */

struct question {
    struct env *env;
    const char *what;
    bool is_answered;
    cJSON *answer;
    int result;
    struct error *err;
};

/* A 404 that names no object means that the API server does not serve the resource at all. */
static bool is_unknown_resource(const struct kube_answer *answer)
{
    const char *name = json_str(answer->body, "details", "name");
    return !answer->stranger && answer->http == 404 && !(name && *name);
}

static void answered(void *context, const struct kube_answer *answer)
{
    struct question *question = context;
    question->is_answered = true;
    if (answer->outcome == KUBE_OK && answer->body) {
        question->answer = json_copy(answer->body);
    } else {
        CLEANUP_FREE char *sentence = kube_answer_sentence(answer, question->what);
        enum error_code code = answer->code != ERROR_NONE ? answer->code : ERROR_FAILED;
        if (is_unknown_resource(answer))
            code = ERROR_UNSUPPORTED;
        else if (code == ERROR_REFUSED) /* a 429 or a redirect, which does not reject the request itself */
            code = ERROR_UNREACHABLE;
        question->result = error_set(&question->err, code, "%s", sentence);
    }
    env_stop(question->env);
}

/* Returns false if the command must exit first. The caller then cancels its request. */
static bool wait_for_answer(const struct ctl_server *server, struct question *question)
{
    while (!question->is_answered && !server->must_exit)
        env_run(question->env);
    if (!question->is_answered)
        question->result =
            error_set(&question->err, ERROR_TIMED_OUT, "interrupted while reading %s", question->what);
    return question->is_answered;
}

/* Hands the response or the error over to the caller. */
static int take_answer(struct question *question, cJSON **ret, struct error **err)
{
    CLEANUP_ERROR struct error *own = question->err;
    if (question->result == 0) {
        ENSURE(question->answer);
        *ret = question->answer;
    }
    return ctl_pass_error(question->result, &own, err);
}

static void on_pause_over(void *context)
{
    struct question *question = context;
    question->is_answered = true;
    env_stop(question->env);
}

void ctl_server_pause(struct ctl_server *server, int64_t delay_us)
{
    struct question question = {.env = server->env};
    struct env_timer *timer = env_timer_start(server->env, delay_us, on_pause_over, &question);
    while (!question.is_answered && !server->must_exit)
        env_run(server->env);
    if (!question.is_answered)
        env_timer_cancel(server->env, &timer);
}

int ctl_get(struct ctl_server *server, const char *path, const char *what, cJSON **ret, struct error **err)
{
    struct question question = {.env = server->env, .what = what};
    struct kube_call *call = kube_get(server->client, path, server->timeout_us, answered, &question);
    if (!wait_for_answer(server, &question))
        kube_call_cancel(server->client, &call);
    return take_answer(&question, ret, err);
}

int ctl_get_object(struct ctl_server *server, struct kube_ref ref, cJSON **ret, struct error **err)
{
    const char *kind = kube_resource_info(ref.resource)->kind;
    CLEANUP_FREE char *path = kube_path(ref.resource, ref.namespace, ref.name, NULL);
    CLEANUP_FREE char *what = ref.namespace
                                  ? xasprintf("%s %s in namespace %s", kind, ref.name, ref.namespace)
                                  : xasprintf("%s %s", kind, ref.name);
    return ctl_get(server, path, what, ret, err);
}

cJSON *ctl_find(struct ctl_server *server, enum kube_resource resource, const char *namespace,
                const char *name)
{
    cJSON *object = NULL;
    (void)ctl_get_object(server, (struct kube_ref){resource, namespace, name}, &object, NULL);
    return object;
}

int ctl_check_exists(struct ctl_server *server, enum kube_resource resource, const char *namespace,
                     const char *name)
{
    CLEANUP_JSON cJSON *object = NULL;
    return ctl_get_object(server, (struct kube_ref){resource, namespace, name}, &object, NULL);
}

/* --- a resource that is not served --- */

static void discovered(void *context, enum kube_served served, const char *sentence)
{
    struct question *question = context;
    question->is_answered = true;
    if (served == KUBE_NOT_SERVED)
        question->result = error_set(&question->err, ERROR_UNSUPPORTED, "%s", sentence);
    env_stop(question->env);
}

/* A 404 for a collection only suggests that the CRD is missing, so API discovery confirms it. Takes ownership
 * of `own`, which remains the error unless discovery confirms it. */
static int explain_unknown(struct ctl_server *server, struct error *own, struct error **err)
{
    struct question question = {.env = server->env};
    kube_discover(server->client, KUBE_NEOSET, server->timeout_us, discovered, &question);
    while (!question.is_answered)
        env_run(question.env);
    CLEANUP_ERROR struct error *unconfirmed = own, *confirmed = question.err;
    return ctl_pass_error(-ERROR_UNSUPPORTED, confirmed ? &confirmed : &unconfirmed, err);
}

/* --- lists --- */

static void listed(void *context, cJSON *items, const struct kube_answer *answer)
{
    struct question *question = context;
    if (!items && answer->outcome != KUBE_OK) {
        answered(question, answer);
        return;
    }
    question->is_answered = true;
    question->answer = items;
    if (!items)
        question->result = error_set(
            &question->err, ERROR_INVALID,
            "%s: the response is not a Kubernetes list; check `server` in the kubeconfig", question->what);
    env_stop(question->env);
}

int ctl_list(struct ctl_server *server, enum kube_resource resource, const char *namespace,
             const char *selector, const char *what, cJSON **ret, struct error **err)
{
    struct question question = {.env = server->env, .what = what};
    struct kube_list *list =
        kube_list_start(server->client, resource, namespace, selector, server->timeout_us, listed, &question);
    if (!wait_for_answer(server, &question))
        kube_list_cancel(&list);
    if (question.result == -ERROR_UNSUPPORTED && resource == KUBE_NEOSET)
        return explain_unknown(server, question.err, err);
    return take_answer(&question, ret, err);
}

int ctl_list_filtered(struct ctl_server *server, enum kube_resource resource, struct kube_list_filter filter,
                      const char *what, cJSON **ret, struct error **err)
{
    struct question question = {.env = server->env, .what = what};
    struct kube_list *list = kube_list_filtered_start(server->client, resource, server->namespace, filter,
                                                      server->timeout_us, listed, &question);
    if (!wait_for_answer(server, &question))
        kube_list_cancel(&list);
    return take_answer(&question, ret, err);
}

int ctl_list_revisions(struct ctl_server *server, cJSON **ret, struct error **err)
{
    CLEANUP_FREE char *what = xasprintf("ControllerRevisions in namespace %s", server->namespace);
    return ctl_list(server, KUBE_REVISION, server->namespace, NULL, what, ret, err);
}

int ctl_list_backups(struct ctl_server *server, const char *namespace, cJSON **ret, struct error **err)
{
    return ctl_list(server, KUBE_REVISION, namespace, BACKUP_LABEL, "ControllerRevisions", ret, err);
}

bool ctl_has_resize_backup(struct ctl_server *server, const char *namespace, const char *name)
{
    CLEANUP_JSON cJSON *backups = NULL;
    (void)ctl_list_backups(server, namespace, &backups, NULL);
    return backup_find_for_resize(backups, NULL, name, NULL) != NULL;
}

/* --- NeoSets -------------------------------------------------------------------------------------------- */

/* "a, b and 3 more", or with namespaces "prod/a, test/b". The caller frees it. */
static char *names_of(const cJSON *items, bool has_namespaces)
{
    struct buf text = BUF_INIT((size_t)64 * 1024);
    int count = 0;
    JSON_EACH (object, items) {
        const char *name = kube_object_name(object);
        const char *namespace = kube_object_namespace(object);
        if (!name || count++ >= NAMES_SHOWN_MAX)
            continue;
        buf_addf(&text, "%s%s%s%s", text.length > 0 ? ", " : "", has_namespaces && namespace ? namespace : "",
                 has_namespaces && namespace ? "/" : "", name);
    }
    if (count > NAMES_SHOWN_MAX)
        buf_addf(&text, " and %d more", count - NAMES_SHOWN_MAX);
    return buf_take(&text);
}

/* Whether a manifest backup exists for the missing NeoSet of this name, as after an interrupted `adopt
 * --undo`. */
static bool is_on_its_way_back(struct ctl_server *server, const char *name)
{
    CLEANUP_JSON cJSON *kept = NULL;
    (void)ctl_list_backups(server, server->namespace, &kept, NULL);
    return JSON_ANY(revision, kept, str_equal(kube_object_annotation(revision, BACKUP_ADOPTED_BY), name));
}

/* Builds the error. It lists the NeoSets in this or other namespaces, since the name or -n is probably
 * wrong. */
static int no_such_set(struct ctl_server *server, const char *name, struct error **err)
{
    CLEANUP_JSON cJSON *here = NULL;
    CLEANUP_JSON cJSON *everywhere = NULL;
    if (is_on_its_way_back(server, name))
        return error_set(err, ERROR_NOT_FOUND,
                         "no NeoSet %s in namespace %s: its conversion back to a StatefulSet was "
                         "interrupted; run `neosetctl continue -n %s`",
                         name, server->namespace, server->namespace);
    if (ctl_check_exists(server, KUBE_STATEFULSET, server->namespace, name) == 0)
        return error_set(err, ERROR_NOT_FOUND,
                         "no NeoSet %s in namespace %s, but a StatefulSet. For its rollout, run "
                         "`kubectl rollout %s statefulset/%s -n %s`. `neosetctl why statefulset/%s -n %s` "
                         "explains its pods and volumes",
                         name, server->namespace, server->rollout_word ?: "status", name, server->namespace,
                         name, server->namespace);
    (void)ctl_list(server, KUBE_NEOSET, server->namespace, NULL, "NeoSets", &here, NULL);
    if (cJSON_GetArraySize(here) > 0) {
        CLEANUP_FREE char *names = names_of(here, false);
        return error_set(err, ERROR_NOT_FOUND, "no NeoSet %s in namespace %s; found: %s", name,
                         server->namespace, names);
    }
    (void)ctl_list(server, KUBE_NEOSET, NULL, NULL, "NeoSets", &everywhere, NULL);
    if (cJSON_GetArraySize(everywhere) > 0) {
        CLEANUP_FREE char *names = names_of(everywhere, true);
        return error_set(err, ERROR_NOT_FOUND,
                         "no NeoSet %s in namespace %s; found in other namespaces: %s (use -n NAMESPACE)",
                         name, server->namespace, names);
    }
    return error_set(err, ERROR_NOT_FOUND,
                     "no NeoSet %s in namespace %s: run `neosetctl get -A` to list all NeoSets", name,
                     server->namespace);
}

int ctl_server_minor(struct ctl_server *server)
{
    CLEANUP_JSON cJSON *version = NULL;
    if (server->minor == 0 && ctl_get(server, "/version", "the version", &version, NULL) == 0)
        server->minor = kube_version_minor(version);
    return server->minor;
}

int ctl_get_node(struct ctl_server *server, const char *name, cJSON **ret)
{
    struct kube_resource_info info = {.kind = "Node", .group = "", .version = "v1", .plural = "nodes"};
    enum kube_resource nodes = KUBE_POD;
    ENSURE(kube_resource_intern(&info, &nodes) == 0);
    CLEANUP_FREE char *path = kube_path(nodes, NULL, name, NULL);
    return ctl_get(server, path, "the node", ret, NULL);
}

int ctl_get_set(struct ctl_server *server, const char *name, cJSON **ret, struct error **err)
{
    CLEANUP_ERROR struct error *own = NULL;
    int r = ctl_get_object(server, (struct kube_ref){KUBE_NEOSET, server->namespace, name}, ret, &own);
    if (NEOSET_BRIDGE && (r == -ERROR_NOT_FOUND || r == -ERROR_UNSUPPORTED) &&
        ctl_check_exists(server, KUBE_GITLABCORE, server->namespace, name) == 0)
        return error_set(
            err, ERROR_NOT_FOUND,
            "no NeoSet %s in namespace %s; for the GitLabCore, run `neosetctl status gitlabcore/%s -n %s`",
            name, server->namespace, name, server->namespace);
    if (r == -ERROR_UNSUPPORTED)
        return explain_unknown(server, STEAL(own), err);
    if (r == -ERROR_NOT_FOUND)
        return no_such_set(server, name, err);
    return ctl_pass_error(r, &own, err);
}
