/* SPDX-License-Identifier: Apache-2.0
 *
 * Which authorities the real transport trusts for a server and for a proxy. */
#include "env/file.h"
#include "hostile_client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>
#define CURL_DISABLE_TYPECHECK
#include <curl/curl.h>
#include <dlfcn.h>
#include <openssl/pem.h>

static struct hostile_identity authority, stranger, server;
static char *folder;

static char *put(const char *name, const char *text)
{
    char *path = xasprintf("%s/%s", folder, name);
    assert_int_equal(real_write_file(NULL, path, 0600, text, strlen(text), NULL), 0);
    return path;
}

static int set_up(void **state)
{
    (void)state;
    hostile_identity_make(&authority, "authority", NULL, NULL, -1, 30);
    hostile_identity_make(&stranger, "stranger", NULL, NULL, -1, 30);
    hostile_identity_make(&server, "server", "IP:127.0.0.1", &authority, -1, 30);
    folder = xstrdup("/tmp/neoset-test-XXXXXX");
    assert_non_null(mkdtemp(folder));
    return setenv("SSL_CERT_FILE", "/dev/null", 1) | setenv("SSL_CERT_DIR", "/dev/null", 1);
}

static void remove_entry(void *context, const char *name)
{
    (void)context;
    CLEANUP_FREE char *path = xasprintf("%s/%s", folder, name);
    assert_int_equal(remove(path), 0);
}

static int tear_down(void **state)
{
    (void)state;
    hostile_identity_done(&authority);
    hostile_identity_done(&stranger);
    hostile_identity_done(&server);
    int result = real_list_directory(NULL, folder, remove_entry, NULL, NULL) | remove(folder);
    free(STEAL(folder));
    return result;
}

/* On any libcurl, `folder` is the default directory of authorities, and NULL selects it as in 8.21. */
#undef curl_easy_setopt
CURLcode curl_easy_setopt(CURL *curl, CURLoption option, ...)
{
    CURLcode (*real)(CURL *, CURLoption, ...) = dlsym(RTLD_NEXT, "curl_easy_setopt");
    va_list arguments;
    va_start(arguments, option);
    void *value = va_arg(arguments, void *);
    va_end(arguments);
    return real(curl, option, option == CURLOPT_CAPATH && !value ? folder : value);
}

CURL *curl_easy_init(void)
{
    CURL *(*real)(void) = dlsym(RTLD_NEXT, "curl_easy_init");
    CURL *curl = real();
    ENSURE(curl_easy_setopt(curl, CURLOPT_CAPATH, folder) == CURLE_OK);
    return curl;
}

enum route { DIRECT, AS_PROXY };

/* Asks in the pool for the cluster and in that for charts. */
static void expect(enum route route, const char *ca_pem, enum error_code code)
{
    static const enum http_pool pools[] = {HTTP_POOL_REQUEST, HTTP_POOL_DOWNLOAD};
    for (size_t i = 0; i < ARRAY_SIZE(pools); i++) {
        CLEANUP_HOSTILE_SCENE struct hostile_scene scene;
        hostile_scene_begin(&scene,
                            &(struct hostile_options){.serve = hostile_serve_ok, .identity = &server});
        str_replace(&scene.target.ca_pem, ca_pem);
        if (route == AS_PROXY) {
            scene.target.proxy_url = STEAL(scene.target.base_url);
            scene.target.base_url = xasprintf("http://localhost:%d", hostile_port(scene.server));
        }
        scene.get.pool = pools[i];
        CLEANUP_HEARD struct heard heard = heard_from(scene.env, &scene.get);
        assert_int_equal(heard.answer.code, code);
        assert_int_equal(hostile_request_count(scene.server), code == ERROR_NONE);
    }
}

static char *hashed_name(const char *pem)
{
    BIO *bio = BIO_new_mem_buf(pem, -1);
    X509 *certificate = PEM_read_bio_X509(bio, NULL, NULL, NULL);
    char *name = xasprintf("%08lx.0", X509_subject_name_hash(certificate));
    X509_free(certificate);
    BIO_free(bio);
    return name;
}

static void a_given_authority_replaces_those_of_the_system(void **state)
{
    (void)state;
    CLEANUP_FREE char *name = hashed_name(authority.certificate_pem);
    CLEANUP_FREE char *path = put(name, authority.certificate_pem);
    assert_int_equal(setenv("SSL_CERT_FILE", path, 1) | setenv("SSL_CERT_DIR", folder, 1), 0);
    expect(DIRECT, NULL, ERROR_NONE);
    expect(DIRECT, stranger.certificate_pem, ERROR_FORBIDDEN);
}

static void ssl_cert_file_is_trusted_despite_damaged_blocks(void **state)
{
    (void)state;
    CLEANUP_FREE char *text =
        xasprintf("# bundle\n-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
                  "%s%.200s\n%s",
                  stranger.certificate_pem, server.certificate_pem, authority.certificate_pem);
    CLEANUP_FREE char *path = put("bundle", text);
    assert_int_equal(setenv("SSL_CERT_FILE", path, 1), 0);
    expect(DIRECT, NULL, ERROR_NONE);
    free(put("bundle", stranger.certificate_pem));
    expect(DIRECT, NULL, ERROR_FORBIDDEN);
}

static void ssl_cert_dir_is_a_list_and_needs_no_hashed_names(void **state)
{
    (void)state;
    free(put("ca.crt", authority.certificate_pem));
    CLEANUP_FREE char *list = xasprintf("%s/missing:%s", folder, folder);
    assert_int_equal(setenv("SSL_CERT_DIR", list, 1), 0);
    expect(DIRECT, NULL, ERROR_NONE);
}

static void without_any_authority_nothing_is_sent(void **state)
{
    (void)state;
    expect(DIRECT, NULL, ERROR_INVALID);
    expect(AS_PROXY, NULL, ERROR_INVALID);
}

static void a_proxy_may_have_the_given_authority_or_one_of_the_system(void **state)
{
    (void)state;
    expect(AS_PROXY, authority.certificate_pem, ERROR_NONE);
    expect(AS_PROXY, stranger.certificate_pem, ERROR_FORBIDDEN);
    CLEANUP_FREE char *path = put("bundle", authority.certificate_pem);
    assert_int_equal(setenv("SSL_CERT_FILE", path, 1), 0);
    expect(AS_PROXY, stranger.certificate_pem, ERROR_NONE);
}

static void a_rejected_client_certificate_is_named(void **state)
{
    (void)state;
    struct hostile_identity clients[3] = {0}; /* the first has no certificate */
    hostile_identity_make(&clients[1], "foreign", "DNS:client", &stranger, -1, 30);
    hostile_identity_make(&clients[2], "expired", "DNS:client", &authority, -30, -1);
    for (size_t i = 0; i < 2 * ARRAY_SIZE(clients); i++) {
        CLEANUP_HOSTILE_SCENE struct hostile_scene scene;
        hostile_scene_begin(&scene, &(struct hostile_options){.serve = hostile_serve_ok,
                                                              .identity = &server,
                                                              .http2 = i % 2,
                                                              .client_ca_pem = authority.certificate_pem});
        str_replace(&scene.target.ca_pem, authority.certificate_pem);
        str_replace(&scene.target.certificate_pem, clients[i / 2].certificate_pem);
        str_replace(&scene.target.key_pem, clients[i / 2].key_pem);
        CLEANUP_HEARD struct heard heard = heard_from(scene.env, &scene.get);
        if (!strstr(heard.answer.problem, "rejected the client certificate"))
            fail_msg("case %zu: %s", i, heard.answer.problem);
        assert_int_equal(heard.answer.code, ERROR_FORBIDDEN);
    }
    for (size_t i = 0; i < ARRAY_SIZE(clients); i++)
        hostile_identity_done(&clients[i]);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_given_authority_replaces_those_of_the_system),
        TEST(ssl_cert_file_is_trusted_despite_damaged_blocks),
        TEST(ssl_cert_dir_is_a_list_and_needs_no_hashed_names),
        TEST(without_any_authority_nothing_is_sent),
        TEST(a_proxy_may_have_the_given_authority_or_one_of_the_system),
        TEST(a_rejected_client_certificate_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
