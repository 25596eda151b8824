/* SPDX-License-Identifier: Apache-2.0
 *
 * Validates one context of a merged kubeconfig and turns it into a kube_config. */
#include "base/time_text.h"
#include "kube/kubeconfig.h"
#include "kube/pem.h"
#include "kube/proxy.h"

#define PLUGIN_API "client.authentication.k8s.io/"

enum { LIST_MAX = 1000 }; /* arguments, variables, groups */

/* The kubeconfig entry that is being read, and its name in error messages. */
struct reading {
    struct env *env;
    struct kubeconfig_entry entry;
    char *where; /* "user 'admin' of FILE" */
    enum child_terminal terminal;
    struct error **err;
};

static int text_at(const struct reading *reading, const char *key, const char **ret)
{
    return kubeconfig_text(reading->entry.value, key, reading->where, ret, reading->err);
}

static int copy_at(const struct reading *reading, const char *key, char **ret)
{
    const char *text = NULL;
    int result = text_at(reading, key, &text);
    if (result == 0)
        str_replace(ret, text);
    return result;
}

/* Relative paths in a kubeconfig are resolved from that file's directory. */
static char *path_from(const struct reading *reading, const char *path)
{
    return *path == '/' ? xstrdup(path) : xasprintf("%s/%s", reading->entry.folder, path);
}

static int file_at(const struct reading *reading, const char *key, char **ret_path)
{
    const char *path = NULL;
    int result = text_at(reading, key, &path);
    if (result == 0 && path) {
        free(*ret_path);
        *ret_path = path_from(reading, path);
    }
    return result;
}

/* Reads the inline KEY-data, or else the file that KEY names. If there is neither, *ret_pem and *ret_path are
 * unchanged. */
static int pem_at(const struct reading *reading, const char *key, const char *label, char **ret_pem,
                  char **ret_path)
{
    CLEANUP_FREE char *data_key = xasprintf("%s-data", key);
    CLEANUP_FREE char *what = xasprintf("%s: %s", reading->where, data_key);
    const char *data = NULL;
    int result = text_at(reading, data_key, &data);
    if (result == 0 && data)
        result = kube_base64_decode(data, what, ret_pem, reading->err);
    if (result < 0)
        return result;
    if (data)
        return kube_pem_check(*ret_pem, label, what, reading->err);
    result = file_at(reading, key, ret_path);
    if (result < 0 || !*ret_path)
        return result;
    CLEANUP_BUF struct buf text = BUF_INIT(KUBE_PEM_MAX);
    result = env_read_file(reading->env, *ret_path, &text, reading->err);
    if (result < 0)
        return error_wrap(reading->err, result, "%s: %s", reading->where, key);
    result = kube_pem_check(buf_text(&text), label, *ret_path, reading->err);
    if (result == 0)
        *ret_pem = buf_take(&text);
    return result;
}

static bool has_host(const char *url)
{
    const char *host = strstr(url, "://") + 3;
    for (const char *at = host; *at; at++)
        if ((unsigned char)*at <= ' ' || *at == '?' || *at == '#' || *at == 0x7F)
            return false;
    return *host && *host != '/' && *host != ':';
}

static int read_server(const struct reading *reading, struct http_server *server)
{
    const char *url = NULL;
    int result = text_at(reading, "server", &url);
    if (result < 0)
        return result;
    if (!url)
        return error_set(reading->err, ERROR_INVALID, "%s has no server", reading->where);
    bool good = (str_starts_with(url, "https://") || str_starts_with(url, "http://")) && has_host(url);
    if (!good || strchr(url, '@'))
        return error_set(reading->err, ERROR_INVALID,
                         "%s: server must be like https://HOST:PORT, without a user or a query",
                         reading->where);
    server->base_url = xstrdup(url);
    for (size_t length = strlen(url); server->base_url[length - 1] == '/'; length--)
        server->base_url[length - 1] = '\0';
    return 0;
}

static int read_bool(const struct reading *reading, const cJSON *object, const char *key, bool *ret)
{
    const cJSON *node = json_get(object, key);
    *ret = false;
    if (!node || cJSON_IsNull(node))
        return 0;
    if (!cJSON_IsBool(node))
        return error_set(reading->err, ERROR_INVALID, "%s: %s must be true or false", reading->where, key);
    *ret = cJSON_IsTrue(node);
    return 0;
}

static bool is_proxy_url(const char *url)
{
    static const char *const schemes[] = {"http://", "https://", "socks5://", "socks5h://"};
    return ANY(scheme, schemes, ARRAY_SIZE(schemes), str_starts_with(url, *scheme)) && has_host(url);
}

static int read_cluster(const struct reading *reading, struct kube_config *config)
{
    struct http_server *server = &config->server;
    int result = read_server(reading, server);
    if (result == 0)
        result = read_bool(reading, reading->entry.value, "insecure-skip-tls-verify", &server->insecure);
    if (result == 0)
        result = pem_at(reading, "certificate-authority", "CERTIFICATE", &server->ca_pem, &config->ca_file);
    if (result == 0)
        result = copy_at(reading, "tls-server-name", &server->server_name);
    if (result == 0)
        result = copy_at(reading, "proxy-url", &server->proxy_url);
    if (result < 0)
        return result;
    if (server->insecure && server->ca_pem)
        return error_set(
            reading->err, ERROR_INVALID,
            "%s sets both certificate-authority and insecure-skip-tls-verify: remove one of them",
            reading->where);
    const char *proxy = server->proxy_url;
    if (proxy && !is_proxy_url(proxy))
        return error_set(reading->err, ERROR_INVALID,
                         "%s: proxy-url must begin with http://, https:// or socks5://", reading->where);
    if (!proxy) {
        server->proxy_url = kube_proxy_from_environment(reading->env, server->base_url);
        config->proxy_is_from_environment = true;
    }
    return 0;
}

/* A NULL-terminated copy of the list of strings at key, or NULL when it is absent. */
static int read_list(const struct reading *reading, const cJSON *object, const char *key, char ***ret)
{
    const cJSON *list = json_get(object, key);
    *ret = NULL;
    if (!list || cJSON_IsNull(list))
        return 0;
    int count = cJSON_GetArraySize(list);
    bool good = cJSON_IsArray(list) && count <= LIST_MAX;
    JSON_EACH (element, list)
        good = good && cJSON_IsString(element);
    if (!good)
        return error_set(reading->err, ERROR_INVALID, "%s: %s must be a list of at most %d strings",
                         reading->where, key, LIST_MAX);
    char **copies = xcalloc((size_t)count + 1, sizeof(char *));
    size_t i = 0;
    JSON_EACH (element, list)
        copies[i++] = xstrdup(element->valuestring);
    *ret = copies;
    return 0;
}

static int read_plugin_environment(const struct reading *reading, const cJSON *exec, char ***ret)
{
    const cJSON *list = json_get(exec, "env");
    if (!list || cJSON_IsNull(list))
        return 0;
    int count = cJSON_GetArraySize(list);
    bool good = cJSON_IsArray(list) && count <= LIST_MAX;
    JSON_EACH (element, list) {
        const char *name = json_str(element, "name");
        const cJSON *value = json_get(element, "value");
        bool has_valid_name = name && *name && !strchr(name, '=');
        bool has_valid_value = !value || cJSON_IsNull(value) || cJSON_IsString(value);
        good = good && has_valid_name && has_valid_value;
    }
    if (!good)
        return error_set(reading->err, ERROR_INVALID,
                         "%s: exec.env must be a list of names and values, both strings", reading->where);
    *ret = xcalloc((size_t)count + 1, sizeof(char *));
    size_t i = 0;
    JSON_EACH (element, list)
        (*ret)[i++] = xasprintf("%s=%s", json_str(element, "name"), json_str(element, "value") ?: "");
    return 0;
}

/* Joins command and args into one argv. */
static int read_plugin_command(const struct reading *reading, const cJSON *exec, char ***ret)
{
    const char *command = NULL;
    char **arguments = NULL;
    int result = kubeconfig_text(exec, "command", reading->where, &command, reading->err);
    if (result < 0)
        return result;
    if (!command)
        return error_set(reading->err, ERROR_INVALID, "%s: exec has no command", reading->where);
    result = read_list(reading, exec, "args", &arguments);
    if (result < 0)
        return result;
    size_t count = 0;
    while (arguments && arguments[count])
        count++;
    *ret = xcalloc(count + 2, sizeof(char *));
    (*ret)[0] = strchr(command, '/') ? path_from(reading, command) : xstrdup(command);
    for (size_t i = 0; i < count; i++)
        (*ret)[i + 1] = arguments[i];
    free(arguments);
    return 0;
}

static int check_plugin_terms(const struct reading *reading, const cJSON *exec,
                              struct kube_exec_plugin *plugin)
{
    const char *version = NULL;
    const char *interactive = NULL;
    int result = kubeconfig_text(exec, "apiVersion", reading->where, &version, reading->err);
    if (result == 0)
        result = kubeconfig_text(exec, "interactiveMode", reading->where, &interactive, reading->err);
    if (result < 0)
        return result;
    bool is_v1 = str_equal(version, PLUGIN_API "v1");
    if (!is_v1 && !str_equal(version, PLUGIN_API "v1beta1"))
        return error_set(reading->err, ERROR_UNSUPPORTED,
                         "%s: exec.apiVersion is '%.60s'; " PLUGIN_API "v1 and v1beta1 are supported",
                         reading->where, version ?: "");
    if (is_v1 && !interactive)
        return error_set(reading->err, ERROR_INVALID,
                         "%s: exec.interactiveMode must be set (Never, IfAvailable or Always)",
                         reading->where);
    bool has_stdin = reading->terminal == CHILD_SHARES_STDIN_AND_STDERR;
    if (str_equal(interactive, "Always") && !has_stdin)
        return error_set(
            reading->err, ERROR_UNSUPPORTED,
            "%s: the credential plug-in needs a terminal (interactiveMode Always), but none is available on "
            "standard input: use IfAvailable, or run neosetctl in a terminal without -f -",
            reading->where);
    plugin->terminal = has_stdin && str_equal(interactive, "Never") ? CHILD_SHARES_STDERR : reading->terminal;
    plugin->api_version = xstrdup(version);
    return 0;
}

static int read_plugin(const struct reading *reading, const cJSON *exec, struct kube_config *config)
{
    if (!cJSON_IsObject(exec))
        return error_set(reading->err, ERROR_INVALID, "%s: exec is not a mapping", reading->where);
    struct kube_exec_plugin *plugin = xcalloc(1, sizeof(*plugin));
    config->exec = plugin;
    int result = read_plugin_command(reading, exec, &plugin->argv);
    if (result == 0)
        result = read_plugin_environment(reading, exec, &plugin->environment);
    if (result == 0)
        result = check_plugin_terms(reading, exec, plugin);
    if (result == 0)
        result = read_bool(reading, exec, "provideClusterInfo", &plugin->provide_cluster_info);
    const char *hint = NULL;
    if (result == 0)
        result = kubeconfig_text(exec, "installHint", reading->where, &hint, reading->err);
    if (result == 0)
        plugin->install_hint = xstrdup_or_null(hint);
    return result;
}

/* The cluster's extension named client.authentication.k8s.io/exec as JSON, or NULL. The caller frees it. */
static char *plugin_extension(const cJSON *cluster)
{
    JSON_EACH (element, json_get(cluster, "extensions")) {
        const cJSON *extension = json_get(element, "extension");
        if (extension && str_equal(json_str(element, "name"), PLUGIN_API "exec"))
            return json_print(extension);
    }
    return NULL;
}

/* Refuses unsupported authentication settings by name. Ignoring them would send requests as another user, or
 * anonymously. */
static int refuse_unsupported(const struct reading *reading)
{
    const cJSON *provider = json_get(reading->entry.value, "auth-provider");
    if (provider && !cJSON_IsNull(provider) && !str_equal(json_str(provider, "name"), "oidc"))
        return error_set(reading->err, ERROR_UNSUPPORTED,
                         "%s uses auth-provider '%.60s', which is not supported: use an exec plug-in, a "
                         "token or a client certificate",
                         reading->where, json_str(provider, "name") ?: "");
    const cJSON *extra = json_get(reading->entry.value, "as-user-extra");
    if (cJSON_GetArraySize(extra) > 0)
        return error_set(reading->err, ERROR_UNSUPPORTED,
                         "%s uses as-user-extra, which is not supported: use as, as-uid and as-groups",
                         reading->where);
    const char *username = NULL;
    int result = text_at(reading, "username", &username);
    if (username)
        return error_set(reading->err, ERROR_UNSUPPORTED,
                         "%s logs in with a user name and a password, which API servers no longer accept: "
                         "use a token or a client certificate",
                         reading->where);
    return result;
}

/* The "exp" claim of a JWT in seconds, or 0 if it is unreadable. The server checks the signature. */
static int64_t token_expiry_s(const char *token)
{
    const char *dot = strchr(token, '.');
    if (!dot)
        return 0;
    int length = (int)strcspn(dot + 1, ".");
    CLEANUP_FREE char *encoded = xasprintf("%.*s%.*s", length, dot + 1, (4 - length % 4) % 4, "===");
    for (char *at = encoded; (at = strpbrk(at, "-_")); at++)
        *at = *at == '-' ? '+' : '/';
    CLEANUP_FREE char *text = NULL;
    CLEANUP_JSON cJSON *claims = NULL;
    if (kube_base64_decode(encoded, "id-token", &text, NULL) < 0 ||
        json_parse(text, strlen(text), &claims, NULL) < 0)
        return 0;
    return json_int64_or(claims, "exp", 0);
}

/* Uses the id-token of the auth-provider oidc while it is valid. Refreshing it means rewriting the
 * kubeconfig, which is left to kubectl. */
static int read_oidc_token(const struct reading *reading, struct kube_config *config)
{
    const cJSON *provider = json_get(reading->entry.value, "auth-provider");
    if (!cJSON_IsObject(provider))
        return 0;
    const char *token = json_str(provider, "config", "id-token");
    if (!token || token_expiry_s(token) <= env_wall_us(reading->env) / US_PER_S)
        return error_set(reading->err, ERROR_UNAUTHORIZED,
                         "%s: the oidc id-token is missing, unreadable or expired: run `kubectl auth whoami` "
                         "to refresh it",
                         reading->where);
    config->token = xstrdup(token);
    return 0;
}

static int read_certificate(const struct reading *reading, struct kube_config *config)
{
    struct http_server *server = &config->server;
    int result = pem_at(reading, "client-certificate", "CERTIFICATE", &server->certificate_pem,
                        &config->certificate_file);
    if (result == 0)
        result = pem_at(reading, "client-key", "PRIVATE KEY", &server->key_pem, &config->key_file);
    if (result < 0)
        return result;
    if (!server->certificate_pem != !server->key_pem)
        return error_set(reading->err, ERROR_INVALID, "%s has %s", reading->where,
                         server->key_pem ? "a client-key without a client-certificate"
                                         : "a client-certificate without a client-key");
    return 0;
}

/* The text becomes an HTTP header value, where a control character would allow header injection. */
static int check_header_text(const struct reading *reading, const char *key, const char *text)
{
    if (text && str_has_control_character(text))
        return error_set(reading->err, ERROR_INVALID, "%s: %s contains a control character", reading->where,
                         key);
    return 0;
}

static int read_impersonation(const struct reading *reading, struct kube_config *config)
{
    int result = copy_at(reading, "as", &config->impersonate_user);
    if (result == 0)
        result = copy_at(reading, "as-uid", &config->impersonate_uid);
    if (result == 0)
        result = read_list(reading, reading->entry.value, "as-groups", &config->impersonate_groups);
    if (result == 0)
        result = check_header_text(reading, "as", config->impersonate_user);
    if (result == 0)
        result = check_header_text(reading, "as-uid", config->impersonate_uid);
    for (size_t i = 0; result == 0 && config->impersonate_groups && config->impersonate_groups[i]; i++)
        result = check_header_text(reading, "as-groups", config->impersonate_groups[i]);
    return result;
}

static int read_user(const struct reading *reading, struct kube_config *config)
{
    int result = refuse_unsupported(reading);
    if (result == 0)
        result = read_impersonation(reading, config);
    /* Like kubectl, send no credentials without TLS. */
    if (result < 0 || str_starts_with(config->server.base_url, "http://"))
        return result;
    result = read_certificate(reading, config);
    if (result == 0)
        result = copy_at(reading, "token", &config->token);
    if (result == 0)
        result = file_at(reading, "tokenFile", &config->token_file);
    if (result == 0 && !config->token && !config->token_file)
        result = read_oidc_token(reading, config);
    if (result == 0)
        result = check_header_text(reading, "token", config->token);
    const cJSON *exec = json_get(reading->entry.value, "exec");
    /* As in kubectl, a static token or certificate takes precedence over a plugin. */
    bool has_static = config->token || config->token_file || config->server.certificate_pem;
    if (result == 0 && exec && !cJSON_IsNull(exec) && !has_static)
        result = read_plugin(reading, exec, config);
    return result;
}

static int choose_context(const struct kubeconfig *merged, const char *wanted, struct kubeconfig_entry *ret,
                          struct error **err)
{
    const char *name = wanted ?: kubeconfig_current_context(merged);
    CLEANUP_FREE char *files = kubeconfig_files_text(merged);
    CLEANUP_FREE char *names = kubeconfig_names_text(merged, KUBECONFIG_CONTEXT);
    if (!name && kubeconfig_find(merged, KUBECONFIG_CONTEXT, "", ret))
        return 0;
    if (!*names)
        return error_set(err, ERROR_NOT_FOUND, "there is no context in %s", files);
    if (!name)
        return error_set(err, ERROR_NOT_FOUND,
                         "no context is selected: %s sets no current-context; give --context (available: %s)",
                         files, names);
    if (!kubeconfig_find(merged, KUBECONFIG_CONTEXT, name, ret))
        return error_set(err, ERROR_NOT_FOUND, "there is no context '%s' in %s; available: %s", name, files,
                         names);
    return 0;
}

/* Finds the cluster or user that the context names. Returns -ERROR_NOT_FOUND if it is not defined. If the
 * context names no user, returns 0 and an entry with a NULL value, which means anonymous. */
static int find_part(const struct kubeconfig *merged, enum kubeconfig_section section, const char *key,
                     const struct kubeconfig_entry *context, struct kubeconfig_entry *ret, struct error **err)
{
    CLEANUP_FREE char *where = xasprintf("context '%s' of %s", context->name, context->file);
    const char *name = NULL;
    int result = kubeconfig_text(context->value, key, where, &name, err);
    if (result < 0)
        return result;
    if (!name && kubeconfig_find(merged, section, "", ret))
        return 0;
    if (!name && section == KUBECONFIG_USER) {
        *ret = (struct kubeconfig_entry){.name = "", .file = context->file, .folder = context->folder};
        return 0;
    }
    if (!name)
        return error_set(err, ERROR_INVALID, "%s names no %s", where, key);
    CLEANUP_FREE char *names = kubeconfig_names_text(merged, section);
    if (!kubeconfig_find(merged, section, name, ret))
        return error_set(err, ERROR_NOT_FOUND, "%s names the %s '%s', which does not exist; available: %s",
                         where, key, name, *names ? names : "none");
    return 0;
}

static int fill(const struct kubeconfig *merged, struct env *env, const struct kubeconfig_entry *context,
                enum child_terminal terminal, struct kube_config *config, struct error **err)
{
    struct reading cluster = {.env = env, .err = err};
    struct reading user = {.env = env, .terminal = terminal, .err = err};
    int result = find_part(merged, KUBECONFIG_CLUSTER, "cluster", context, &cluster.entry, err);
    if (result == 0)
        result = find_part(merged, KUBECONFIG_USER, "user", context, &user.entry, err);
    if (result < 0)
        return result;
    cluster.where = xasprintf("cluster '%s' of %s", cluster.entry.name, cluster.entry.file);
    user.where = xasprintf("user '%s' of %s", user.entry.name, user.entry.file);
    result = read_cluster(&cluster, config);
    if (result == 0)
        result = read_user(&user, config);
    if (result == 0 && config->exec && config->exec->provide_cluster_info)
        config->exec->cluster_config = plugin_extension(cluster.entry.value);
    free(cluster.where);
    free(user.where);
    return result;
}

int kubeconfig_resolve(const struct kubeconfig *merged, struct env *env,
                       const struct kube_config_options *options, struct kube_config **ret,
                       struct error **err)
{
    PRE(merged && env && options && ret);
    struct kubeconfig_entry context = {0};
    int result = choose_context(merged, options->context, &context, err);
    if (result < 0)
        return result;
    CLEANUP_KUBE_CONFIG struct kube_config *config = xcalloc(1, sizeof(*config));
    CLEANUP_FREE char *where = xasprintf("context '%s' of %s", context.name, context.file);
    const char *namespace = NULL;
    result = kubeconfig_text(context.value, "namespace", where, &namespace, err);
    if (result == 0)
        result = fill(merged, env, &context, options->terminal, config, err);
    if (result < 0)
        return result;
    config->context_name = xstrdup(context.name);
    config->namespace = xstrdup(namespace ?: "default");
    config->context_lacks_namespace = !namespace;
    *ret = STEAL(config);
    return 0;
}
