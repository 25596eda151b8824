/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/secrets/fill.h"

#include "gitlab/secrets/rails.h"
#include "gitlab/secrets/spec.h"
#include "gitlab/secrets/ssh.h"
#include "kube/object.h"
#include "kube/pem.h"

enum {
    DEFAULT_RSA_BITS = 4096,
    DEFAULT_ECDSA_BITS = 256,
    DEFAULT_DAYS = 3650,
    DEFAULT_RAILS_BITS = 2048,
    DEFAULT_RAILS_LENGTH = 128,
    COMMON_NAME_MAX = 64
};

static int number_or(const cJSON *object, const char *field, int fallback)
{
    return (int)json_int64_or(object, field, 0) ?: fallback;
}

__attribute__((format(printf, 3, 4))) static void report(struct secrets_fill *fill, const char *reason,
                                                         const char *format, ...)
{
    if (fill->reason)
        return;
    fill->reason = reason;
    fill->message = FORMAT_ARGUMENTS(format);
}

/* --- keys and units --- */

/* In base64, or NULL. secret NULL means the target, where the keys about to be written count too. */
static const char *find(const struct secrets_fill *fill, const char *secret, const char *key)
{
    const char *own = json_str(fill->target, "name");
    const cJSON *value = !secret || str_equal(secret, own) ? json_get(fill->data, key) : NULL;
    value = value ?: json_get(fill->live, secret ?: own, "data", key);
    if (!value)
        return NULL;
    return cJSON_IsString(value) ? value->valuestring : "";
}

/* NULL when the key is missing or is not text. */
static char *read_text(const struct secrets_fill *fill, const char *secret, const char *key)
{
    const char *encoded = find(fill, secret, key);
    char *text = NULL;
    return encoded && kube_base64_decode(encoded, key, &text, NULL) == 0 ? text : NULL;
}

static void add_bytes(struct secrets_fill *fill, const char *key, const char *bytes, size_t length)
{
    PRE(!find(fill, NULL, key));
    CLEANUP_FREE char *encoded = kube_base64_encode_bytes(bytes, length);
    json_add_str(fill->data, key, encoded);
}

static void report_openssl(struct secrets_fill *fill, const char *unit)
{
    report(fill, "GenerationFailed",
           "OpenSSL could not generate %s. Check the controller's OpenSSL configuration, or add the value "
           "yourself.",
           unit);
}

/* Frees text, which is NULL when it could not be generated. */
static void add_generated(struct secrets_fill *fill, const char *key, char *text)
{
    if (text)
        add_bytes(fill, key, text, strlen(text));
    else
        report_openssl(fill, key);
    free(text);
}

/* A value that is about to be written is not recorded yet. Its write can still fail, and it would then be
 * reported as lost instead of being generated. */
static void record(struct secrets_fill *fill, const char *key, const char *unit)
{
    if (!json_get(fill->data, key) && !json_has_str(fill->units, unit))
        json_append_str(fill->units, unit);
}

static bool report_if_lost(struct secrets_fill *fill, const char *unit)
{
    if (!json_has_str(fill->recorded, unit))
        return false;
    report(fill, "ValueLost",
           "%s is missing, and stored data or clients may depend on it. Restore it from a backup. To "
           "generate a new value instead, delete the GitLabSecrets and create it from its original manifest.",
           unit);
    return true;
}

/* Decides about the unit that is named after key. */
static bool should_generate(struct secrets_fill *fill, const char *key, bool persistent)
{
    if (!find(fill, NULL, key))
        return !(persistent && report_if_lost(fill, key));
    if (persistent)
        record(fill, key, key);
    return false;
}

/* A new private key would not match a public part that is still there. */
static bool report_if_orphaned(struct secrets_fill *fill, const char *private_key, const char *secret,
                               const char *key)
{
    if (!find(fill, secret, key))
        return false;
    report(fill, "IncompleteSecret",
           "%s is missing, but key %s of Secret %s belongs to it. Restore the first, or remove the second to "
           "generate both.",
           private_key, key, secret ?: json_str(fill->target, "name"));
    return true;
}

/* Frees text, which is NULL when source is unreadable. */
static void add_derived(struct secrets_fill *fill, const char *key, const char *source, char *text)
{
    if (text)
        add_generated(fill, key, text);
    else
        report(fill, "IncompleteSecret",
               "%s is missing, and %s is not an unencrypted private key to derive it from. Restore both.",
               key, source);
}

/* --- generators --- */

static char *rsa_pem(const struct secrets_fill *fill, const cJSON *generator, int default_bits)
{
    CLEANUP_KEY EVP_PKEY *key =
        secrets_key_generate(KEY_RSA, number_or(generator, "bits", default_bits), fill->cancelled);
    return secrets_key_pem(key);
}

static void add_random(struct secrets_fill *fill, const cJSON *generator, const char *key)
{
    size_t length = (size_t)number_or(generator, "length", 0);
    CLEANUP_FREE char *value = str_equal(json_str(generator, "type"), "bytes")
                                   ? secrets_random_bytes(length)
                                   : secrets_random_text(json_str(generator, "charset"), length);
    CLEANUP_FREE char *encoded =
        str_equal(json_str(generator, "encoding"), "base64") ? kube_base64_encode_bytes(value, length) : NULL;
    if (str_equal(json_str(generator, "wrap"), "jsonArray"))
        add_generated(fill, key, xasprintf("[\"%s\"]", encoded ?: value));
    else
        add_bytes(fill, key, encoded ?: value, encoded ? strlen(encoded) : length);
}

static void fill_single_key(struct secrets_fill *fill, const cJSON *generator)
{
    const char *type = json_str(generator, "type"), *key = json_str(generator, "key");
    if (!should_generate(fill, key, json_bool_or(generator, "persistent", false)))
        return;
    if (str_equal(type, "static"))
        add_generated(fill, key, xstrdup(json_str(generator, "value") ?: ""));
    else if (str_equal(type, "rsa"))
        add_generated(fill, key, rsa_pem(fill, generator, DEFAULT_RSA_BITS));
    else
        add_random(fill, generator, key);
}

static void fill_x509(struct secrets_fill *fill, const cJSON *generator)
{
    const char *key_name = json_str(generator, "keyKey"), *certificate_name = json_str(generator, "certKey");
    if (should_generate(fill, key_name, json_bool_or(generator, "persistent", false)) &&
        !report_if_orphaned(fill, key_name, NULL, certificate_name))
        add_generated(fill, key_name, rsa_pem(fill, generator, DEFAULT_RSA_BITS));
    if (find(fill, NULL, certificate_name))
        return;
    CLEANUP_FREE char *pem = read_text(fill, NULL, key_name);
    CLEANUP_KEY EVP_PKEY *key = secrets_key_read(pem);
    CLEANUP_X509 X509 *certificate = secrets_certificate_issue(&(struct certificate_request){
        .key = key,
        .common_name = json_str(generator, "commonName"),
        .now_us = fill->now_us,
        .days = number_or(generator, "days", DEFAULT_DAYS),
    });
    add_derived(fill, certificate_name, key_name, secrets_certificate_pem(certificate));
}

static void fill_ssh_pair(struct secrets_fill *fill, const char *name, enum key_algorithm algorithm, int bits)
{
    CLEANUP_FREE char *public_name = xasprintf("%s.pub", name);
    if (should_generate(fill, name, true) && !report_if_orphaned(fill, name, NULL, public_name)) {
        CLEANUP_KEY EVP_PKEY *key = secrets_key_generate(algorithm, bits, fill->cancelled);
        add_generated(fill, name, secrets_ssh_private_file(key));
    }
    if (find(fill, NULL, public_name))
        return;
    CLEANUP_FREE char *private_file = read_text(fill, NULL, name);
    add_derived(fill, public_name, name, secrets_ssh_public_file(private_file));
}

/* The names and sizes of ssh-keygen -A. */
static void fill_ssh(struct secrets_fill *fill, const cJSON *)
{
    fill_ssh_pair(fill, "ssh_host_rsa_key", KEY_RSA, 3072);
    fill_ssh_pair(fill, "ssh_host_ecdsa_key", KEY_ECDSA, 256);
    fill_ssh_pair(fill, "ssh_host_ed25519_key", KEY_ED25519, 256);
}

static char *rails_path(const cJSON *generator, const cJSON *field)
{
    return xasprintf("%s.%s", json_str(generator, "env") ?: "production", json_str(field, "path"));
}

/* A file with a lost field is not written: Rails would start with it and generate that field itself. */
static bool should_extend_rails(struct secrets_fill *fill, const cJSON *generator,
                                const struct rails_file *file)
{
    const char *key = json_str(generator, "key");
    bool has_new = false, has_lost = false;
    JSON_EACH (field, json_get(generator, "fields")) {
        CLEANUP_FREE char *path = rails_path(generator, field);
        CLEANUP_FREE char *unit = xasprintf("%s:%s", key, path);
        if (rails_file_has(file, path))
            record(fill, key, unit);
        else if (report_if_lost(fill, unit))
            has_lost = true;
        else
            has_new = true;
    }
    return has_new && !has_lost;
}

static void add_rails_field(struct secrets_fill *fill, struct rails_file *file, const char *path,
                            const cJSON *field)
{
    const char *shape = json_str(field, "shape");
    size_t length = (size_t)number_or(field, "length", DEFAULT_RAILS_LENGTH);
    CLEANUP_FREE char *value = str_equal(shape, "pem")
                                   ? rsa_pem(fill, field, DEFAULT_RAILS_BITS)
                                   : secrets_random_text(json_str(field, "charset"), length);
    if (value)
        rails_file_set(file, path, value, str_equal(shape, "list"));
    else
        report_openssl(fill, path);
}

static void fill_rails(struct secrets_fill *fill, const cJSON *generator)
{
    const char *key = json_str(generator, "key");
    CLEANUP_FREE char *old_text = find(fill, NULL, key) ? read_text(fill, NULL, key) : xstrdup("");
    CLEANUP_RAILS_FILE struct rails_file *file = old_text ? rails_file_read(old_text) : NULL;
    if (!file) {
        report(fill, "InvalidSecret",
               "%s is not one valid YAML mapping. Correct it, or restore it from a backup.", key);
        return;
    }
    if (!should_extend_rails(fill, generator, file))
        return;
    CLEANUP_FREE char *first_added = NULL;
    JSON_EACH (field, json_get(generator, "fields")) {
        CLEANUP_FREE char *path = rails_path(generator, field);
        if (rails_file_has(file, path))
            continue;
        add_rails_field(fill, file, path, field);
        if (!first_added)
            first_added = STEAL(path);
    }
    CLEANUP_FREE char *text = rails_file_write(file);
    CLEANUP_FREE char *encoded = text ? kube_base64_encode(text) : NULL;
    if (encoded)
        json_set_str(fill->data, key, encoded);
    else
        report(fill, "InvalidSecret",
               "%s cannot be added to %s without changing another value. Add the field yourself.",
               first_added, key);
}

/* --- spec.certificates --- */

/* The CA certificate also goes into the TLS Secret. The other two Secrets can then be derived after a crash.
 * The CA's key is discarded. */
static void issue_certificates(struct secrets_fill *fill, const cJSON *spec)
{
    const cJSON *authority = json_get(spec, "authority");
    const char *domain = json_str(spec, "domain"), *ca_name = json_str(authority, "commonName");
    enum key_algorithm algorithm = str_equal(json_str(authority, "algorithm"), "ecdsa") ? KEY_ECDSA : KEY_RSA;
    int bits = number_or(authority, "keySize", algorithm == KEY_RSA ? DEFAULT_RSA_BITS : DEFAULT_ECDSA_BITS);
    CLEANUP_KEY EVP_PKEY *ca_key = secrets_key_generate(algorithm, bits, fill->cancelled);
    CLEANUP_KEY EVP_PKEY *key = secrets_key_generate(algorithm, bits, fill->cancelled);
    CLEANUP_X509 X509 *ca = secrets_certificate_issue(&(struct certificate_request){
        .key = ca_key,
        .common_name = ca_name && *ca_name ? ca_name : "GitLab CA",
        .organization = json_str(authority, "organization"),
        .unit = json_str(authority, "organizationalUnit"),
        .now_us = fill->now_us,
        .days = number_or(spec, "caDays", DEFAULT_DAYS),
    });
    CLEANUP_X509 X509 *certificate = secrets_certificate_issue(&(struct certificate_request){
        .key = key,
        .common_name = strlen(domain) <= COMMON_NAME_MAX ? domain : "GitLab server",
        .now_us = fill->now_us,
        .days = number_or(spec, "certDays", DEFAULT_DAYS),
        .domain = domain,
        .issuer = ca,
        .issuer_key = ca_key,
    });
    add_generated(fill, "tls.crt", secrets_certificate_pem(certificate));
    if (certificate) {
        add_generated(fill, "tls.key", secrets_key_pem(key));
        add_generated(fill, "ca.crt", secrets_certificate_pem(ca));
    }
}

static void fill_tls(struct secrets_fill *fill, const cJSON *spec)
{
    if (should_generate(fill, "tls.key", true) && !report_if_orphaned(fill, "tls.key", NULL, "tls.crt") &&
        !report_if_orphaned(fill, "tls.key", NULL, "ca.crt") &&
        !report_if_orphaned(fill, "tls.key", json_str(spec, "caSecret"), json_str(spec, "caKey")) &&
        !report_if_orphaned(fill, "tls.key", json_str(spec, "chainSecret"), json_str(spec, "chainKey")))
        issue_certificates(fill, spec);
    if (!find(fill, NULL, "tls.crt"))
        report(fill, "IncompleteSecret",
               "tls.crt is missing and cannot be signed again. Restore it from a backup.");
}

static char *read_source(struct secrets_fill *fill, const char *key, const char *secret, const char *source)
{
    CLEANUP_FREE char *text = read_text(fill, secret, source);
    if (text && kube_pem_check(text, "CERTIFICATE", source, NULL) == 0)
        return STEAL(text);
    report(fill, "IncompleteSecret",
           "%s is missing, and Secret %s has no certificate %s to derive it from. Provide one of the two.",
           key, secret, source);
    return NULL;
}

static void fill_ca(struct secrets_fill *fill, const cJSON *spec)
{
    const char *key = json_str(spec, "caKey");
    char *ca = find(fill, NULL, key) ? NULL : read_source(fill, key, json_str(spec, "tlsSecret"), "ca.crt");
    if (ca)
        add_generated(fill, key, ca);
}

/* The CA comes first, as in the chain that the chart's hook writes. */
static void fill_chain(struct secrets_fill *fill, const cJSON *spec)
{
    const char *key = json_str(spec, "chainKey");
    if (find(fill, NULL, key))
        return;
    CLEANUP_FREE char *ca = read_source(fill, key, json_str(spec, "caSecret"), json_str(spec, "caKey"));
    CLEANUP_FREE char *certificate = read_source(fill, key, json_str(spec, "tlsSecret"), "tls.crt");
    if (ca && certificate)
        add_generated(fill, key, xasprintf("%s%s%s", ca, str_ends_with(ca, "\n") ? "" : "\n", certificate));
}

/* --- one Secret --- */

static const struct {
    const char *type;
    void (*run)(struct secrets_fill *fill, const cJSON *generator);
} generators[] = {
    {"random", fill_single_key},  {"bytes", fill_single_key}, {"static", fill_single_key},
    {"rsa", fill_single_key},     {"x509", fill_x509},        {"sshHostKeys", fill_ssh},
    {"railsSecrets", fill_rails}, {SECRETS_TLS, fill_tls},    {SECRETS_CA, fill_ca},
    {SECRETS_CHAIN, fill_chain},
};

static bool may_write(struct secrets_fill *fill)
{
    const cJSON *secret = json_get(fill->live, json_str(fill->target, "name"));
    if (kube_object_is_deleting(secret)) {
        report(fill, "InvalidSecret",
               "The Secret is terminating. Save its values before its finalizers are removed.");
        return false;
    }
    if (fill->data->child && json_bool_or(secret, "immutable", false)) {
        report(fill, "InvalidSecret",
               "%s cannot be written, because the Secret is immutable. Recreate the Secret with its values "
               "and without immutable.",
               fill->data->child->string);
        return false;
    }
    /* If a Secret does not exist and one of its values has a problem, the other values are not written
     * either. A partial Secret would be in the way of a restore, because backup tools skip objects that
     * exist. */
    return secret || !fill->reason;
}

void secrets_fill_run(struct secrets_fill *fill)
{
    fill->data = json_new_object();
    fill->units = cJSON_IsArray(fill->recorded) ? json_copy(fill->recorded) : json_new_array();
    JSON_EACH (generator, json_get(fill->target, "generators"))
        EACH (known, generators, ARRAY_SIZE(generators))
            if (str_equal(json_str(generator, "type"), known->type))
                known->run(fill, generator);
    if (!may_write(fill)) {
        json_delete(fill->data);
        fill->data = json_new_object();
    }
}

void secrets_fill_done(struct secrets_fill *fill)
{
    json_delete(STEAL(fill->data));
    json_delete(STEAL(fill->units));
    free(STEAL(fill->message));
    fill->reason = NULL;
}
