/* SPDX-License-Identifier: Apache-2.0
 *
 * The TLS settings of a request. libcurl always gets the complete list of authorities, because what it adds
 * by default depends on its version and on how it was built. */
#include "env/real_http.h"

#include "env/authorities.h"

#include <strings.h>

/* A directory that can hold no certificate. From libcurl 8.21 on, NULL means the system's directory. */
#define NO_DIRECTORY "/dev/null"

static void set_blob(struct env_http *http, CURLoption option, const char *pem)
{
    if (!pem)
        return;
    struct curl_blob blob = {.data = (void *)pem, .len = strlen(pem), .flags = CURL_BLOB_COPY};
    SET(option, &blob);
}

static const char *system_authorities(const struct env_http *http)
{
    struct real_http *all = http->real->http;
    if (!all->system_authorities) {
        char *bundle = NULL;
        curl_easy_getinfo(http->easy, CURLINFO_CAINFO, &bundle);
        all->system_authorities = authorities_read(bundle);
    }
    return all->system_authorities;
}

static void trust_only(struct env_http *http, CURLoption option, const char *pem)
{
    if (*pem)
        set_blob(http, option, pem);
    else
        str_replace(
            &http->setup_problem,
            "found no certificate authority to trust; install the system's (ca-certificates), or check "
            "SSL_CERT_FILE and SSL_CERT_DIR");
}

static void set_server_tls(struct env_http *http, const struct http_server *server)
{
    SET(CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    set_blob(http, CURLOPT_SSLCERT_BLOB, server->certificate_pem);
    set_blob(http, CURLOPT_SSLKEY_BLOB, server->key_pem);
    /* Otherwise OpenSSL asks on the terminal for the password of an encrypted key, which blocks the loop. */
    SET(CURLOPT_KEYPASSWD, "");
    SET(CURLOPT_CAPATH, NO_DIRECTORY);
    if (server->insecure) {
        SET(CURLOPT_SSL_VERIFYPEER, 0L);
        SET(CURLOPT_SSL_VERIFYHOST, 0L);
    } else {
        trust_only(http, CURLOPT_CAINFO_BLOB, server->ca_pem ? server->ca_pem : system_authorities(http));
    }
}

/* Go uses the server's TLS settings for an HTTPS proxy too. The system's authorities stay trusted for the
 * proxy. */
static void set_proxy_tls(struct env_http *http, const struct http_server *server)
{
    set_blob(http, CURLOPT_PROXY_SSLCERT_BLOB, server->certificate_pem);
    set_blob(http, CURLOPT_PROXY_SSLKEY_BLOB, server->key_pem);
    SET(CURLOPT_PROXY_KEYPASSWD, "");
    SET(CURLOPT_PROXY_CAPATH, NO_DIRECTORY);
    if (server->insecure) {
        SET(CURLOPT_PROXY_SSL_VERIFYPEER, 0L);
        SET(CURLOPT_PROXY_SSL_VERIFYHOST, 0L);
    } else {
        CLEANUP_FREE char *both =
            xasprintf("%s%s", system_authorities(http), server->ca_pem ? server->ca_pem : "");
        trust_only(http, CURLOPT_PROXY_CAINFO_BLOB, both);
    }
}

void http_request_set_tls(struct env_http *http, const struct http_server *server)
{
    static const char https[] = "https:";
    if (http->uses_tls)
        set_server_tls(http, server);
    if (server->proxy_url && strncasecmp(server->proxy_url, https, strlen(https)) == 0)
        set_proxy_tls(http, server);
}
