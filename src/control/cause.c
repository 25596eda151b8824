/* SPDX-License-Identifier: Apache-2.0 */
#include "control/cause.h"

#include "base/lists.h"

#include <ctype.h>

enum { SCAN_MAX = 512, SETTING_MAX = 16, NAME_BYTES_MAX = 64 };

/* A number or version with its unit, a ticket such as INC-42, or a switch. */
static bool is_plain_value(const char *text)
{
    static const char *const switches[] = {"true", "false", "on", "off"};
    size_t length = strcspn(text, " &");
    while (length > 0 && strchr(".,;:)", text[length - 1]))
        length--;
    for (size_t i = 0; i < ARRAY_SIZE(switches); i++)
        if (strlen(switches[i]) == length && strncasecmp(text, switches[i], length) == 0)
            return true;
    size_t project = strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
    size_t at = text[project] == '-' ? project + 1 : 0;
    if (length > SETTING_MAX || !isdigit((unsigned char)text[at]))
        return false;
    at += strspn(text + at, "0123456789.");
    return at + strspn(text + at, "kKMGTBismhd%") >= length;
}

/* Whether the "=" at cause[at] stands between a word such as "commit" and one short name, as in
 * commit=1a2b3c. That says where a change came from, and is no secret. */
static bool names_origin(const char *cause, size_t at)
{
    static const char *const keys[] = {"branch", "build",    "by",  "chart", "commit",  "image",  "job",
                                       "mr",     "pipeline", "pr",  "ref",   "release", "rev",    "revision",
                                       "run",    "sha",      "tag", "team",  "ticket",  "version"};
    size_t start = at;
    while (start > 0 && !strchr(" ,;(", cause[start - 1]))
        start--;
    const char *value = cause + at + 1;
    size_t length = strspn(value, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._/:+#-");
    bool is_name = length <= NAME_BYTES_MAX && strchr(" ,;)", value[length]);
    for (size_t i = 0; is_name && i < ARRAY_SIZE(keys); i++)
        if (strlen(keys[i]) == at - start && str_starts_with(cause + start, keys[i]))
            return true;
    return false;
}

/* Whether the value after the "=" at cause[at] may be a secret. Only a short setting in a sentence or a link,
 * such as max_connections=500, counts as harmless. */
static bool may_assign_secret(const char *cause, size_t at)
{
    static const char *const signs[] = {"kubectl", " --",   "env", "pass", "pw",
                                        "secret",  "token", "key", "auth", "cred"};
    CLEANUP_FREE char *before = xstrndup(cause, at);
    if (ANY(sign, signs, ARRAY_SIZE(signs), strcasestr(before, *sign)))
        return true;
    for (size_t i = at; i > 0 && (isalnum((unsigned char)cause[i - 1]) || cause[i - 1] == '_'); i--)
        if (isupper((unsigned char)cause[i - 1]) && !islower((unsigned char)cause[i]))
            return true; /* an environment variable */
    return !is_plain_value(cause + at + 1) && !names_origin(cause, at);
}

/* Whether a URL has a user or password; rest follows its "://". People leave "/" and even spaces in a
 * password unescaped, so the "@" can come after what looks like the end of the host. */
static bool has_credentials(const char *rest)
{
    size_t host = strcspn(rest, "/ "), colon = strcspn(rest, ":");
    const char *at = strchr(rest, '@');
    if (!at)
        return false;
    if (colon < host && rest[0] != '[' && colon + 1 + strspn(rest + colon + 1, "0123456789") < host)
        return true; /* not a port */
    bool is_path = at[-1] == '/' && colon > host;
    bool is_digest = str_starts_with(at, "@sha256:");
    return at < rest + strcspn(rest, " ") && !is_path && !is_digest;
}

/* Each of the next functions examines one word, and returns where a secret may start, or NULL. */

/* "-pSECRET" or "--token SECRET". A short flag's letter does not say what it takes, so its value counts as a
 * secret, except after kubectl's -f, -k and -n. */
static const char *after_flag(const char *word, size_t length)
{
    static const char *const signs[] = {"pass", "pw",   "secret",  "token",  "key", "auth",  "cred", "env",
                                        "-set", "user", "literal", "header", "dsn", "patch", "data"};
    const char *next = word + length + strspn(word + length, " \t\n");
    if (word[0] != '-' || length < 2)
        return NULL;
    if (isalpha((unsigned char)word[1]))
        return length > 2 ? word + 2 : strchr("fkn", word[1]) ? NULL : next;
    CLEANUP_FREE char *flag = xstrndup(word, length);
    return word[1] == '-' && ANY(sign, signs, ARRAY_SIZE(signs), strcasestr(flag, *sign)) ? next : NULL;
}

/* "password: SECRET", "X-Api-Key:SECRET" or "Bearer SECRET"; not "bypass: ...". */
static const char *after_label(const char *word, size_t length)
{
    static const char *const labels[] = {
        "password",      "passwd", "passphrase", "secret", "token", "credential", "credentials",
        "authorization", "apikey", "cookie",     "pass",   "pwd",   "pw",         "key"};
    enum { SHORT_LABEL_MAX = 4 };
    if (str_starts_with(word + strspn(word, "\"'("), "Bearer "))
        return word + length + 1;
    for (const char *at = word; at < word + length; at++)
        for (size_t i = 0; i < ARRAY_SIZE(labels); i++) {
            size_t size = strlen(labels[i]);
            if (strncasecmp(at, labels[i], size) != 0)
                continue;
            bool is_syllable = size <= SHORT_LABEL_MAX && at > word && islower((unsigned char)at[-1]) &&
                               islower((unsigned char)*at);
            const char *colon = at + size + strspn(at + size, "\"' ");
            if (*colon == ':' && !is_syllable)
                return colon + 1 + strspn(colon + 1, " ");
        }
    return NULL;
}

/* "user:SECRET@tcp(host)". URLs are left to has_credentials(). */
static const char *at_login(const char *word, size_t length)
{
    const char *colon = memchr(word, ':', length), *at = memrchr(word, '@', length);
    if (!colon || !at || at < colon || str_starts_with(colon, "://") || str_starts_with(at, "@sha256:"))
        return NULL;
    while (colon > word && !strchr("=(\"'", colon[-1]))
        colon--;
    return colon;
}

/* kubectl --record stores its command line without quotes, so the end of a secret value cannot be found.
 * Everything from the first possible secret on is dropped. */
char *cause_redact(const char *cause)
{
    size_t length = strcspn(cause, "={");
    while (length < SCAN_MAX && cause[length] == '=' && !may_assign_secret(cause, length))
        length += 1 + strcspn(cause + length + 1, "={");
    for (const char *url = strstr(cause, "://"); url; url = strstr(url + 3, "://"))
        if (has_credentials(url + 3))
            length = MIN(length, (size_t)(url + 3 - cause));
    for (size_t at = 0, size = 0; at < length; at += size + 1) {
        const char *word = cause + at;
        size = strcspn(word, " \t\n");
        const char *const starts[] = {after_flag(word, size), after_label(word, size), at_login(word, size)};
        for (size_t i = 0; i < ARRAY_SIZE(starts); i++)
            if (starts[i])
                length = MIN(length, (size_t)(starts[i] - cause));
    }
    return cause[length] ? xasprintf("%.*s[redacted]", (int)length + (cause[length] == '='), cause)
                         : xstrdup(cause);
}
