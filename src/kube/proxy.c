/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/proxy.h"

#include "env/url.h"

#include <arpa/inet.h>
#include <strings.h>

struct endpoint {
    const char *host;
    const char *port; /* or NULL */
    uint8_t address[16];
    long address_bits; /* 0: host is a name */
};

/* Splits "host", "host:port", "[v6]:port" or a bare IPv6 address, in place. */
static struct endpoint split_endpoint(char *text)
{
    struct endpoint endpoint = {.host = text};
    char *bracket = *text == '[' ? strchr(text, ']') : NULL;
    char *colon = strchr(bracket ?: text, ':');
    if (colon && !strchr(colon + 1, ':')) {
        *colon = '\0';
        endpoint.port = colon + 1;
    }
    if (bracket) {
        *bracket = '\0';
        endpoint.host++;
    }
    if (inet_pton(AF_INET, endpoint.host, endpoint.address) == 1)
        endpoint.address_bits = 32;
    else if (inet_pton(AF_INET6, endpoint.host, endpoint.address) == 1)
        endpoint.address_bits = 128;
    return endpoint;
}

static bool is_in_network(const struct endpoint *server, const struct endpoint *network, const char *prefix)
{
    char *end = NULL;
    long bits = prefix ? strtol(prefix, &end, 10) : network->address_bits;
    bool is_number = !prefix || (end != prefix && !*end);
    if (!is_number || bits < 0 || bits > network->address_bits)
        return false;
    if (server->address_bits != network->address_bits) /* one is IPv4, and the other IPv6 */
        return false;
    for (long bit = 0; bit < bits; bit++)
        if ((server->address[bit / 8] ^ network->address[bit / 8]) & (0x80 >> (bit % 8)))
            return false;
    return true;
}

/* "example.com" matches itself and its subdomains; ".example.com" and "*.example.com" only subdomains. */
static bool is_in_domain(const char *host, const char *domain)
{
    domain += str_starts_with(domain, "*.");
    if (!*domain || strlen(domain) > strlen(host))
        return false;
    const char *suffix = host + strlen(host) - strlen(domain);
    return strcasecmp(suffix, domain) == 0 && (suffix == host || *domain == '.' || suffix[-1] == '.');
}

static bool is_listed(const struct endpoint *server, const char *list)
{
    CLEANUP_FREE char *copy = xstrdup_or_null(list);
    for (char *rest = copy; rest;) {
        char *prefix = strsep(&rest, ", \t\n");
        struct endpoint entry = split_endpoint(strsep(&prefix, "/"));
        if (entry.port && !str_equal(entry.port, server->port))
            continue;
        bool matches = server->address_bits ? is_in_network(server, &entry, prefix)
                                            : is_in_domain(server->host, entry.host);
        if (matches || str_equal(entry.host, "*"))
            return true;
    }
    return false;
}

static const char *either_variable(struct env *env, const char *upper, const char *lower)
{
    return env_variable(env, upper) ?: env_variable(env, lower);
}

char *kube_proxy_from_environment(struct env *env, const char *server_url)
{
    bool tls = str_starts_with(server_url, "https://");
    const char *proxy = tls ? either_variable(env, "HTTPS_PROXY", "https_proxy")
                            : either_variable(env, "HTTP_PROXY", "http_proxy");
    CLEANUP_URL struct url url = {0};
    if (!proxy || !url_resolve(NULL, server_url, &url))
        return NULL;
    struct endpoint server = split_endpoint(url.host);
    if (!server.port)
        server.port = tls ? "443" : "80";
    if (str_equal(server.host, "localhost") || is_listed(&server, "127.0.0.0/8,::1") ||
        is_listed(&server, either_variable(env, "NO_PROXY", "no_proxy")))
        return NULL;
    return xasprintf("%s%s", strstr(proxy, "://") ? "" : "http://", proxy);
}
