/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/chart/semver.h"

#define DIGITS "0123456789"
#define IDENTIFIER DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-"

enum { NUMBER_DIGITS_MAX = 9 }; /* fits an int */

static bool skip(const char **at, char expected)
{
    if (**at != expected)
        return false;
    (*at)++;
    return true;
}

static bool read_number(const char **at, int *ret)
{
    size_t length = strspn(*at, DIGITS);
    if (length == 0 || length > NUMBER_DIGITS_MAX || (length > 1 && **at == '0'))
        return false;
    *ret = (int)strtol(*at, NULL, 10);
    *at += length;
    return true;
}

static bool skip_identifiers(const char **at, bool allow_leading_zero)
{
    do {
        size_t length = strspn(*at, IDENTIFIER);
        bool leading_zero = length > 1 && **at == '0' && strspn(*at, DIGITS) == length;
        if (length == 0 || (leading_zero && !allow_leading_zero))
            return false;
        *at += length;
    } while (skip(at, '.'));
    return true;
}

bool semver_parse(const char *text, struct semver *ret)
{
    if (!text)
        return false;
    skip(&text, 'v');
    struct semver version = {0};
    const char *at = text;
    if (!read_number(&at, &version.major) || !skip(&at, '.') || !read_number(&at, &version.minor) ||
        !skip(&at, '.') || !read_number(&at, &version.patch))
        return false;
    version.prerelease = skip(&at, '-');
    if (version.prerelease && !skip_identifiers(&at, false))
        return false;
    if (skip(&at, '+') && !skip_identifiers(&at, true))
        return false;
    if (*at || at - text > SEMVER_LENGTH_MAX)
        return false;
    memcpy(version.text, text, (size_t)(at - text));
    *ret = version;
    return true;
}

/* Numbers compare by value, and come before words. */
static int compare_identifiers(const char *a, const char *b)
{
    size_t a_length = strspn(a, IDENTIFIER);
    size_t b_length = strspn(b, IDENTIFIER);
    bool a_number = strspn(a, DIGITS) == a_length;
    bool b_number = strspn(b, DIGITS) == b_length;
    if (a_number != b_number)
        return a_number ? -1 : 1;
    int by_length = (int)a_length - (int)b_length;
    int by_text = memcmp(a, b, MIN(a_length, b_length));
    return (a_number && by_length != 0) || by_text == 0 ? by_length : by_text;
}

static int compare_prereleases(const char *a, const char *b)
{
    for (;;) {
        int order = compare_identifiers(a, b);
        if (order != 0)
            return order;
        a += strspn(a, IDENTIFIER);
        b += strspn(b, IDENTIFIER);
        bool a_more = skip(&a, '.');
        bool b_more = skip(&b, '.');
        if (!a_more || !b_more)
            return a_more - b_more;
    }
}

int semver_compare(const struct semver *a, const struct semver *b)
{
    int by_numbers = (a->major - b->major) ?: (a->minor - b->minor) ?: (a->patch - b->patch);
    if (by_numbers != 0)
        return by_numbers;
    if (!a->prerelease || !b->prerelease)
        return b->prerelease - a->prerelease;
    return compare_prereleases(a->text + strcspn(a->text, "-") + 1, b->text + strcspn(b->text, "-") + 1);
}

bool semver_same_minor(const struct semver *a, const struct semver *b)
{
    return a->major == b->major && a->minor == b->minor;
}
