/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/credential.h"

#include "base/time_text.h"
#include "kube/pem.h"
#include "kube/plugin.h"
#include "kube/response.h"

#include <utlist.h>

/* Bound service account tokens last an hour, and the kubelet renews them at 80% of that. Other clients also
 * reread them every minute. */
#define REREAD_US (60 * US_PER_S)
#define PLUGIN_TIMEOUT_US (30 * US_PER_S)
/* A person may have to type a code or use a browser. */
#define LOGIN_TIMEOUT_US (900 * US_PER_S)
/* The minimum time between plugin runs. A plugin may call a cloud API, so it must not run for every 401. */
#define PLUGIN_PAUSE_US (5 * US_PER_S)

enum { PLUGIN_OUTPUT_MAX = 1024 * 1024, PLUGIN_ENVIRONMENT_MAX = 1002, STDERR_SHOWN = 200 };

struct kube_credential {
    struct env *env;
    const struct kube_config *config;
    struct http_server server;     /* that of config, with its certificate files as last read */
    struct kube_identity *current; /* NULL: nothing yet */
    uint64_t generation;
    bool refused;       /* the server refused `current` */
    int64_t read_us;    /* boot clock: when the files were last read */
    int64_t expires_us; /* wall clock: when the plugin's credential expires */
    int64_t started_us; /* boot clock: when the plugin last started; -1: never */
    bool plugin_failed; /* in its last run */
    char *problem;      /* why the last reload or run failed, or NULL */
    struct env_child *child;
    struct env_timer *start_timer; /* the plugin's next start */
    struct env_timer *serve_timer; /* calls back the first of `waits` */
    struct kube_credential_wait *waits;
};

void kube_identity_release(struct kube_identity *identity)
{
    if (!identity)
        return;
    PRE(identity->references > 0);
    if (--identity->references > 0)
        return;
    http_server_done(&identity->server);
    if (identity->authorization)
        explicit_bzero(identity->authorization, strlen(identity->authorization));
    free(identity->authorization);
    free(identity);
}

static struct http_server server_copy(const struct http_server *server)
{
    return (struct http_server){
        .base_url = xstrdup(server->base_url),
        .ca_pem = xstrdup_or_null(server->ca_pem),
        .certificate_pem = xstrdup_or_null(server->certificate_pem),
        .key_pem = xstrdup_or_null(server->key_pem),
        .server_name = xstrdup_or_null(server->server_name),
        .proxy_url = xstrdup_or_null(server->proxy_url),
        .insecure = server->insecure,
    };
}

static bool server_equal(const struct http_server *a, const struct http_server *b)
{
    return str_equal(a->ca_pem, b->ca_pem) && str_equal(a->certificate_pem, b->certificate_pem) &&
           str_equal(a->key_pem, b->key_pem);
}

/* Makes server and token the current identity, unless they are unchanged. Takes ownership of server. */
static void use(struct kube_credential *credential, struct http_server server, const char *token)
{
    CLEANUP_FREE char *authorization = token ? xasprintf("Bearer %s", token) : NULL;
    struct kube_identity *current = credential->current;
    credential->refused = false;
    if (current && server_equal(&current->server, &server) &&
        str_equal(current->authorization, authorization)) {
        http_server_done(&server);
        return;
    }
    kube_identity_release(current);
    struct kube_identity *identity = xcalloc(1, sizeof(*identity));
    identity->references = 1;
    identity->generation = ++credential->generation;
    identity->server = server;
    identity->authorization = STEAL(authorization);
    credential->current = identity;
}

static void set_problem(struct kube_credential *credential, char *problem)
{
    free(credential->problem);
    credential->problem = problem;
}

/* Replaces *pem with the file's content if that is valid PEM. A half-written file during a rotation leaves
 * the old value. */
static void reread_pem(struct kube_credential *credential, const char *path, const char *label, char **pem)
{
    CLEANUP_BUF struct buf text = BUF_INIT(KUBE_PEM_MAX);
    CLEANUP_ERROR struct error *problem = NULL;
    if (!path)
        return;
    if (env_read_file(credential->env, path, &text, &problem) < 0 ||
        kube_pem_check(buf_text(&text), label, path, &problem) < 0) {
        set_problem(credential, xstrdup(error_text(problem)));
        return;
    }
    free(*pem);
    *pem = buf_take(&text);
}

static void reread_certificates(struct kube_credential *credential)
{
    const struct kube_config *config = credential->config;
    struct http_server *server = &credential->server;
    credential->read_us = env_boot_us(credential->env);
    reread_pem(credential, config->ca_file, "CERTIFICATE", &server->ca_pem);
    reread_pem(credential, config->certificate_file, "CERTIFICATE", &server->certificate_pem);
    reread_pem(credential, config->key_file, "PRIVATE KEY", &server->key_pem);
}

static int read_token(struct kube_credential *credential, char **ret)
{
    const char *path = credential->config->token_file;
    CLEANUP_BUF struct buf text = BUF_INIT(KUBE_PEM_MAX);
    CLEANUP_ERROR struct error *problem = NULL;
    int result = env_read_file(credential->env, path, &text, &problem);
    buf_trim_end(&text);
    if (result == 0 && text.length == 0)
        result = error_set(&problem, ERROR_INVALID, "%s is empty", path);
    bool is_text = strlen(buf_text(&text)) == text.length && !str_has_control_character(buf_text(&text));
    if (result == 0 && !is_text)
        result = error_set(&problem, ERROR_INVALID, "%s contains a control character", path);
    if (result == 0)
        *ret = buf_take(&text);
    else
        set_problem(credential, xasprintf("the token cannot be read: %s", error_text(problem)));
    return result;
}

/* The token that stands in the kubeconfig itself. A login tool may have replaced it, so the kubeconfig is
 * read again after a 401. If the context now names another server, its token is not used. */
static char *inline_token(const struct kube_credential *credential)
{
    const struct kube_config *config = credential->config;
    if (!config->token || !credential->current)
        return xstrdup_or_null(config->token);
    const struct kube_config_options options = {.kubeconfig = config->kubeconfig,
                                                .context = config->context_name};
    CLEANUP_KUBE_CONFIG struct kube_config *now = NULL;
    if (credential->refused && options.context &&
        kube_config_load(credential->env, &options, &now, NULL) == 0 && now->token &&
        str_equal(now->server.base_url, config->server.base_url))
        return STEAL(now->token);
    return xstrdup(credential->current->authorization + strlen("Bearer "));
}

/* Reloads the token and certificate files. If a file cannot be read, its previous content stays in use. */
static void read_files(struct kube_credential *credential)
{
    const struct kube_config *config = credential->config;
    const struct kube_identity *current = credential->current;
    set_problem(credential, NULL);
    reread_certificates(credential);
    CLEANUP_FREE char *token = NULL;
    if (config->token_file && read_token(credential, &token) < 0) {
        bool keep = current && current->authorization;
        token = keep ? xstrdup(current->authorization + strlen("Bearer ")) : xstrdup_or_null(config->token);
    } else if (!config->token_file) {
        token = inline_token(credential);
    }
    if (token || !config->token_file) /* otherwise fail instead of sending anonymous requests */
        use(credential, server_copy(&credential->server), token);
    if (token)
        explicit_bzero(token, strlen(token));
}

/* A plugin's credential can last for hours, so a rotated CA is used without running the plugin again. */
static void read_files_for_plugin(struct kube_credential *credential)
{
    const struct kube_identity *current = credential->current;
    /* The requests that wait for a failed plugin are told about that, and not about a file. */
    char *problem = STEAL(credential->problem);
    reread_certificates(credential);
    set_problem(credential, problem);
    if (!current || str_equal(current->server.ca_pem, credential->server.ca_pem))
        return;
    struct http_server server = server_copy(&current->server);
    str_replace(&server.ca_pem, credential->server.ca_pem);
    /* The token is the same, so if the server has refused it, the plugin must still run. */
    bool was_refused = credential->refused;
    use(credential, server, current->authorization ? current->authorization + strlen("Bearer ") : NULL);
    credential->refused = was_refused;
}

static void serve(void *context);

static void serve_soon(struct kube_credential *credential)
{
    if (credential->waits && !credential->serve_timer)
        credential->serve_timer = env_timer_start(credential->env, 0, serve, credential);
}

/* Whether the current identity can be used for another request. */
static bool is_valid(const struct kube_credential *credential)
{
    if (!credential->current)
        return false;
    if (!credential->config->exec)
        return true;
    bool expired = env_wall_us(credential->env) >= credential->expires_us;
    bool just_run = credential->started_us >= 0 && !credential->plugin_failed &&
                    env_boot_us(credential->env) - credential->started_us < PLUGIN_PAUSE_US;
    /* A refused credential stays in use until PLUGIN_PAUSE_US after the run that returned it, so that a
     * series of 401s does not run the plugin for each. */
    return !expired && (!credential->refused || just_run);
}

static struct kube_identity *reference(struct kube_identity *identity)
{
    identity->references++;
    return identity;
}

/* Calls back one waiter per timer event, because a callback may cancel other waiters or free the
 * credential. */
static void serve(void *context)
{
    struct kube_credential *credential = context;
    credential->serve_timer = NULL;
    struct kube_credential_wait *wait = credential->waits;
    if (!wait)
        return;
    DL_DELETE(credential->waits, wait);
    serve_soon(credential);
    struct kube_identity *identity = is_valid(credential) ? reference(credential->current) : NULL;
    CLEANUP_FREE char *problem = identity ? NULL : xstrdup(credential->problem ?: "there is no credential");
    wait->ready(wait->context, identity, problem);
}

static char *plugin_problem(const struct kube_exec_plugin *plugin, const struct child_result *result)
{
    char line[STDERR_SHOWN];
    kube_first_line(result->errors ?: "", line, sizeof(line));
    if (result->exit_code < 0)
        return xasprintf("the credential plug-in '%s' failed: %s%s%s%s%s", plugin->argv[0],
                         result->problem ?: "it could not be run", *line ? ": " : "", line,
                         plugin->install_hint ? "; " : "", plugin->install_hint ?: "");
    return xasprintf("the credential plug-in '%s' failed with exit code %d%s%s", plugin->argv[0],
                     result->exit_code, *line ? ": " : "", line);
}

/* Parses the plugin's output and makes it the current identity. */
static int take_plugin_answer(struct kube_credential *credential, const struct child_result *result,
                              struct error **err)
{
    struct kube_plugin_answer answer;
    int failed =
        kube_plugin_parse(credential->config->exec, result->output, result->output_length, &answer, err);
    if (failed < 0)
        return failed;
    struct http_server server = server_copy(&credential->server);
    if (answer.certificate_pem) {
        str_replace(&server.certificate_pem, answer.certificate_pem);
        str_replace(&server.key_pem, answer.key_pem);
    }
    /* A credential that looks expired is still used: the clocks may differ, and the server decides. */
    credential->expires_us = MAX(answer.expires_us, env_wall_us(credential->env) + PLUGIN_PAUSE_US);
    use(credential, server, answer.token);
    kube_plugin_answer_done(&answer);
    return 0;
}

static void plugin_done(void *context, const struct child_result *result)
{
    struct kube_credential *credential = context;
    const struct kube_exec_plugin *plugin = credential->config->exec;
    CLEANUP_ERROR struct error *problem = NULL;
    credential->child = NULL;
    set_problem(credential, NULL);
    if (result->exit_code != 0)
        set_problem(credential, plugin_problem(plugin, result));
    else if (take_plugin_answer(credential, result, &problem) < 0)
        set_problem(credential, xasprintf("the credential plug-in '%s' failed: %s", plugin->argv[0],
                                          error_text(problem)));
    credential->plugin_failed = credential->problem != NULL;
    serve_soon(credential);
}

static void start_plugin(void *context)
{
    struct kube_credential *credential = context;
    const struct kube_exec_plugin *plugin = credential->config->exec;
    credential->start_timer = NULL;
    const char *environment[PLUGIN_ENVIRONMENT_MAX];
    size_t count = 0;
    for (; plugin->environment && plugin->environment[count]; count++) {
        ENSURE(count + 2 < PLUGIN_ENVIRONMENT_MAX);
        environment[count] = plugin->environment[count];
    }
    CLEANUP_FREE char *info = kube_plugin_info(credential->config, &credential->server);
    environment[count++] = info;
    environment[count] = NULL;
    struct child_spec spec = {
        .argv = (const char *const *)plugin->argv,
        .environment = environment,
        .output_max = PLUGIN_OUTPUT_MAX,
        .timeout_us = plugin->terminal == CHILD_DETACHED ? PLUGIN_TIMEOUT_US : LOGIN_TIMEOUT_US,
        .terminal = plugin->terminal,
    };
    credential->started_us = env_boot_us(credential->env);
    credential->child = env_child_start(credential->env, &spec, plugin_done, credential);
}

/* Schedules a plugin run unless one is pending. After a failed run, the next one is delayed. */
static void want_plugin(struct kube_credential *credential)
{
    if (credential->child || credential->start_timer)
        return;
    int64_t delay_us = 0;
    if (credential->plugin_failed)
        delay_us = credential->started_us + PLUGIN_PAUSE_US - env_boot_us(credential->env);
    credential->start_timer = env_timer_start(credential->env, MAX(delay_us, 0), start_plugin, credential);
}

struct kube_credential *kube_credential_make(struct env *env, const struct kube_config *config)
{
    struct kube_credential *credential = xcalloc(1, sizeof(*credential));
    credential->env = env;
    credential->config = config;
    credential->server = server_copy(&config->server);
    credential->started_us = -1;
    credential->expires_us = INT64_MAX;
    if (!config->exec)
        read_files(credential);
    return credential;
}

void kube_credential_free(struct kube_credential *credential)
{
    if (!credential)
        return;
    env_child_cancel(credential->env, &credential->child);
    env_timer_cancel(credential->env, &credential->start_timer);
    env_timer_cancel(credential->env, &credential->serve_timer);
    kube_identity_release(credential->current);
    http_server_done(&credential->server);
    free(credential->problem);
    free(credential);
}

struct kube_identity *kube_credential_now(struct kube_credential *credential)
{
    const struct kube_config *config = credential->config;
    bool has_files = config->token || config->token_file || config->ca_file || config->certificate_file ||
                     config->key_file;
    int64_t age_us = env_boot_us(credential->env) - credential->read_us;
    bool is_due = has_files && (credential->refused || !credential->current || age_us >= REREAD_US);
    if (is_due && config->exec)
        read_files_for_plugin(credential);
    else if (is_due)
        read_files(credential);
    return is_valid(credential) ? reference(credential->current) : NULL;
}

void kube_credential_wait(struct kube_credential *credential, struct kube_credential_wait *wait)
{
    DL_APPEND(credential->waits, wait);
    if (credential->config->exec && !is_valid(credential))
        want_plugin(credential);
    else
        serve_soon(credential);
}

void kube_credential_wait_cancel(struct kube_credential *credential, struct kube_credential_wait *wait)
{
    DL_DELETE(credential->waits, wait);
}

void kube_credential_refused(struct kube_credential *credential, uint64_t generation)
{
    if (credential->current && credential->current->generation == generation)
        credential->refused = true;
}

void kube_credential_refresh(struct kube_credential *credential)
{
    credential->refused = true;
}

const char *kube_credential_problem(const struct kube_credential *credential)
{
    return credential->problem;
}
