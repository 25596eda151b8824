/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/secrets/spec.h"

#include "base/json_make.h"
#include "gitlab/secrets/keys.h"

enum { LENGTH_MAX = 8192, BITS_MIN = 2048, BITS_MAX = 8192, DAYS_MAX = 36500 };

static const struct {
    const char *type;
    const char *required[4];
    int private_keys;
} generator_types[] = {
    {"random", {"key"}, 0},
    {"bytes", {"key"}, 0},
    {"static", {"key"}, 0},
    {"rsa", {"key"}, 1},
    {"x509", {"commonName", "certKey", "keyKey"}, 1},
    {"sshHostKeys", {NULL}, 3},
    {"railsSecrets", {"key"}, 0},
};

static int check_required(const cJSON *object, const char *const *fields, struct error **err)
{
    for (; *fields; fields++) {
        const char *value = json_str(object, *fields);
        if (!value || !*value)
            return error_set(err, ERROR_INVALID, "%s is required", *fields);
    }
    return 0;
}

static int check_list(const cJSON *object, const char *field, int min, int max, struct error **err)
{
    int count = cJSON_GetArraySize(json_get(object, field));
    return count >= min && count <= max
               ? 0
               : error_set(err, ERROR_INVALID, "%s must have %d to %d items", field, min, max);
}

/* The optional fields that mean the same wherever they appear. */
static int check_common(const cJSON *object, struct error **err)
{
    static const struct {
        const char *field;
        int min, max;
    } ranges[] = {{"length", 1, LENGTH_MAX},
                  {"bits", BITS_MIN, BITS_MAX},
                  {"days", 1, DAYS_MAX},
                  {"caDays", 1, DAYS_MAX},
                  {"certDays", 1, DAYS_MAX}};
    EACH (range, ranges, ARRAY_SIZE(ranges)) {
        int64_t value = json_int64_or(object, range->field, range->min);
        if (value < range->min || value > range->max)
            return error_set(err, ERROR_INVALID, "%s must be from %d to %d", range->field, range->min,
                             range->max);
    }
    if (!secrets_charset(json_str(object, "charset")))
        return error_set(err, ERROR_INVALID, "charset must be alphanumeric, lowerAlphanumeric or hex");
    return 0;
}

/* Returns the number of private keys among the fields, or an error. */
static int check_rails_fields(const cJSON *generator, struct error **err)
{
    static const char *const required[] = {"path", NULL};
    if (check_list(generator, "fields", 1, SECRETS_LIST_MAX, err) < 0)
        return -ERROR_INVALID;
    int private_keys = 0;
    JSON_EACH (field, json_get(generator, "fields")) {
        if (check_required(field, required, err) < 0 || check_common(field, err) < 0)
            return error_wrap(err, -ERROR_INVALID, "fields");
        private_keys += str_equal(json_str(field, "shape"), "pem");
    }
    return private_keys;
}

/* Returns the number of private keys that the generator makes, or an error. */
static int check_generator(const cJSON *generator, struct error **err)
{
    const char *type = json_str(generator, "type");
    if (IS_ONE_OF(type, "random", "bytes") && !json_int64_or(generator, "length", 0))
        return error_set(err, ERROR_INVALID, "length is required");
    if (!str_equal(type, "random") && str_equal(json_str(generator, "wrap"), "jsonArray"))
        return error_set(err, ERROR_INVALID, "wrap is allowed only with type random");
    EACH (generator_type, generator_types, ARRAY_SIZE(generator_types)) {
        if (!str_equal(type, generator_type->type))
            continue;
        if (check_required(generator, generator_type->required, err) < 0 || check_common(generator, err) < 0)
            return -ERROR_INVALID;
        if (str_equal(type, "x509") &&
            str_equal(json_str(generator, "certKey"), json_str(generator, "keyKey")))
            return error_set(err, ERROR_INVALID, "certKey and keyKey must differ");
        return str_equal(type, "railsSecrets") ? check_rails_fields(generator, err)
                                               : generator_type->private_keys;
    }
    return error_set(err, ERROR_INVALID, "type is not a known generator");
}

static int check_authority(const cJSON *authority, struct error **err)
{
    const char *algorithm = json_str(authority, "algorithm") ?: "rsa";
    int64_t bits = json_int64_or(authority, "keySize", 0);
    if (str_equal(algorithm, "rsa") && (!bits || (bits >= BITS_MIN && bits <= BITS_MAX && bits % 2 == 0)))
        return 0;
    if (str_equal(algorithm, "ecdsa") && (!bits || bits == 256 || bits == 384 || bits == 521))
        return 0;
    return error_set(
        err, ERROR_INVALID,
        "authority must be rsa with an even keySize from %d to %d, or ecdsa with 256, 384 or 521", BITS_MIN,
        BITS_MAX);
}

static cJSON *ensure_target(cJSON *targets, const char *name, const char *type)
{
    JSON_EACH_MUTABLE (target, targets)
        if (str_equal(json_str(target, "name"), name))
            return target;
    cJSON *target = json_make("{name: %s, type: %s, generators: []}", name, type ?: "Opaque");
    json_append_item(targets, target);
    return target;
}

/* All keys of a Secret are generated in one background job, and chart renders wait behind it. A private key
 * can take seconds, so a Secret may have only a few. */
static int add_generator(cJSON *target, const cJSON *generator, const char *type, int private_keys,
                         struct error **err)
{
    int64_t total = json_int64_or(target, "privateKeys", 0) + private_keys;
    if (total > SECRETS_PRIVATE_KEYS_MAX)
        return error_set(err, ERROR_INVALID, "one Secret may have at most %d private keys",
                         SECRETS_PRIVATE_KEYS_MAX);
    json_set_item(target, "privateKeys", json_new_int64(total));
    cJSON *copy = json_copy(generator);
    json_set_str(copy, "type", type);
    json_append_item(json_get(target, "generators"), copy);
    return check_list(target, "generators", 1, SECRETS_LIST_MAX, err);
}

static int add_certificate(cJSON *targets, const cJSON *certificate, struct error **err)
{
    static const char *const required[] = {"domain",      "tlsSecret", "caSecret", "caKey",
                                           "chainSecret", "chainKey",  NULL};
    if (check_required(certificate, required, err) < 0 || check_common(certificate, err) < 0 ||
        check_authority(json_get(certificate, "authority"), err) < 0)
        return -ERROR_INVALID;
    const char *domain = json_str(certificate, "domain");
    if (domain[strspn(domain, "abcdefghijklmnopqrstuvwxyz0123456789.-")])
        return error_set(err, ERROR_INVALID, "domain must be a lower-case DNS name");
    cJSON *tls = ensure_target(targets, json_str(certificate, "tlsSecret"), "kubernetes.io/tls");
    cJSON *ca = ensure_target(targets, json_str(certificate, "caSecret"), NULL);
    cJSON *chain = ensure_target(targets, json_str(certificate, "chainSecret"), NULL);
    if (add_generator(tls, certificate, SECRETS_TLS, 2, err) < 0 ||
        add_generator(ca, certificate, SECRETS_CA, 0, err) < 0)
        return -ERROR_INVALID;
    return add_generator(chain, certificate, SECRETS_CHAIN, 0, err);
}

static int add_secret(cJSON *targets, const cJSON *secret, struct error **err)
{
    static const char *const required[] = {"name", NULL};
    if (check_required(secret, required, err) < 0 ||
        check_list(secret, "generators", 1, SECRETS_LIST_MAX, err) < 0)
        return -ERROR_INVALID;
    cJSON *target = ensure_target(targets, json_str(secret, "name"), json_str(secret, "type"));
    int index = 0;
    JSON_EACH (generator, json_get(secret, "generators")) {
        int private_keys = check_generator(generator, err);
        if (private_keys < 0 ||
            add_generator(target, generator, json_str(generator, "type"), private_keys, err) < 0)
            return error_wrap(err, -ERROR_INVALID, "generators[%d]", index);
        index++;
    }
    return 0;
}

int secrets_spec_read(const cJSON *spec, cJSON **ret_targets, struct error **err)
{
    if (check_list(spec, "secrets", 0, SECRETS_MAX, err) < 0 ||
        check_list(spec, "certificates", 0, SECRETS_CERTIFICATES_MAX, err) < 0)
        return error_wrap(err, -ERROR_INVALID, "spec");
    CLEANUP_JSON cJSON *targets = json_new_array();
    const cJSON *certificates = json_get(spec, "certificates"), *secrets = json_get(spec, "secrets");
    for (int i = 0; i < cJSON_GetArraySize(certificates); i++)
        if (add_certificate(targets, cJSON_GetArrayItem(certificates, i), err) < 0)
            return error_wrap(err, -ERROR_INVALID, "spec.certificates[%d]", i);
    for (int i = 0; i < cJSON_GetArraySize(secrets); i++)
        if (add_secret(targets, cJSON_GetArrayItem(secrets, i), err) < 0)
            return error_wrap(err, -ERROR_INVALID, "spec.secrets[%d]", i);
    *ret_targets = STEAL(targets);
    return 0;
}
