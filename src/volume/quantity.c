/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/quantity.h"

#include <stdckdint.h>

typedef unsigned __int128 nano;

#define NANO_PER_UNIT ((nano)1000000000)
#define NANO_MAX (~(nano)0)
/* What a value with a binary suffix is capped at. */
#define BINARY_MAX ((nano)INT64_MAX)

enum {
    NANO_DIGITS = 9,
    EXPONENT_MAX = 1 << 30, /* exceeds the length of any text, so larger exponents give the same result */
    SHOWN_MAX = 64,         /* characters of an invalid text that a message quotes */
    PRINT_MAX = 64,
};

struct suffix {
    const char *text;
    enum quantity_format format;
    int exponent; /* of 10; of 2 when binary */
};

static const struct suffix suffixes[] = {
    {"n", QUANTITY_DECIMAL, -9}, {"u", QUANTITY_DECIMAL, -6}, {"m", QUANTITY_DECIMAL, -3},
    {"", QUANTITY_DECIMAL, 0},   {"k", QUANTITY_DECIMAL, 3},  {"M", QUANTITY_DECIMAL, 6},
    {"G", QUANTITY_DECIMAL, 9},  {"T", QUANTITY_DECIMAL, 12}, {"P", QUANTITY_DECIMAL, 15},
    {"E", QUANTITY_DECIMAL, 18}, {"Ki", QUANTITY_BINARY, 10}, {"Mi", QUANTITY_BINARY, 20},
    {"Gi", QUANTITY_BINARY, 30}, {"Ti", QUANTITY_BINARY, 40}, {"Pi", QUANTITY_BINARY, 50},
    {"Ei", QUANTITY_BINARY, 60},
};

/* A parsed text: [sign] whole [. fraction] suffix. */
struct parts {
    bool negative;
    const char *whole; /* without leading zeros, may be empty */
    size_t whole_length;
    const char *fraction;
    size_t fraction_length;
    enum quantity_format format;
    int64_t exponent;
};

/* --- parsing -------------------------------------------------------------------------------------------- */

static size_t digits_at(const char *text, size_t length)
{
    size_t count = 0;
    while (count < length && text[count] >= '0' && text[count] <= '9')
        count++;
    return count;
}

/* Parses "e3" or "E-06". As in the API server, an exponent that does not fit in 64 bits is invalid. */
static bool read_exponent(const char *text, size_t length, int64_t *ret)
{
    if (length == 0 || (text[0] != 'e' && text[0] != 'E'))
        return false;
    size_t at = 1;
    bool negative = at < length && text[at] == '-';
    if (at < length && (text[at] == '-' || text[at] == '+'))
        at++;
    size_t count = digits_at(text + at, length - at);
    if (count == 0 || at + count != length)
        return false;
    int64_t value = 0;
    for (; at < length; at++)
        if (ckd_mul(&value, value, 10) || ckd_add(&value, value, text[at] - '0'))
            return false;
    value = MIN(value, EXPONENT_MAX);
    *ret = negative ? -value : value;
    return true;
}

static bool read_suffix(const char *text, size_t length, struct parts *parts)
{
    EACH (suffix, suffixes, ARRAY_SIZE(suffixes))
        if (strlen(suffix->text) == length && memcmp(suffix->text, text, length) == 0) {
            parts->format = suffix->format;
            parts->exponent = suffix->exponent;
            return true;
        }
    parts->format = QUANTITY_EXPONENT;
    return read_exponent(text, length, &parts->exponent);
}

static bool take_apart(const char *text, size_t length, struct parts *parts)
{
    *parts = (struct parts){.fraction = text};
    if (length == 0)
        return false;
    size_t at = text[0] == '-' || text[0] == '+' ? 1 : 0;
    parts->negative = text[0] == '-';
    while (at < length && text[at] == '0')
        at++;
    parts->whole = text + at;
    parts->whole_length = digits_at(text + at, length - at);
    at += parts->whole_length;
    if (at < length && text[at] == '.') {
        at++;
        parts->fraction = text + at;
        parts->fraction_length = digits_at(text + at, length - at);
        at += parts->fraction_length;
    }
    return read_suffix(text + at, length - at, parts);
}

static char digit_of(const struct parts *parts, size_t index)
{
    return index < parts->whole_length ? parts->whole[index] : parts->fraction[index - parts->whole_length];
}

/* --- the value ------------------------------------------------------------------------------------------ */

/* Computes all digits as one number, times 10^(exponent - digits of the fraction), in nano-units. Digits
 * finer than a nano-unit only round up. Returns false on overflow. */
static bool decimal_nano(const struct parts *parts, nano *ret)
{
    size_t count = parts->whole_length + parts->fraction_length;
    int64_t shift = NANO_DIGITS + parts->exponent - (int64_t)parts->fraction_length;
    int64_t kept = shift < 0 ? (int64_t)count + shift : (int64_t)count;
    nano value = 0;
    bool rest = false;
    for (size_t i = 0; i < count; i++) {
        unsigned digit = (unsigned)(digit_of(parts, i) - '0');
        if ((int64_t)i >= kept)
            rest = rest || digit != 0;
        else if (ckd_mul(&value, value, (nano)10) || ckd_add(&value, value, (nano)digit))
            return false;
    }
    for (; shift > 0 && value != 0; shift--)
        if (ckd_mul(&value, value, (nano)10))
            return false;
    *ret = value;
    return !rest || !ckd_add(ret, value, (nano)1);
}

/* The whole part fits in 63 bits, or else the value is capped. The fraction is scaled by long multiplication
 * from its last digit, and any remainder only rounds up. */
static nano binary_nano(const struct parts *parts)
{
    nano whole = 0;
    for (size_t i = 0; i < parts->whole_length && whole <= BINARY_MAX; i++)
        whole = whole * 10 + (unsigned)(parts->whole[i] - '0');
    if (whole > BINARY_MAX || (whole << parts->exponent) > BINARY_MAX)
        return BINARY_MAX * NANO_PER_UNIT;

    nano factor = NANO_PER_UNIT << parts->exponent;
    nano carry = 0;
    bool rest = false;
    for (size_t i = parts->fraction_length; i-- > 0;) {
        carry += factor * (unsigned)(parts->fraction[i] - '0');
        rest = rest || carry % 10 != 0;
        carry /= 10;
    }
    nano value = (whole << parts->exponent) * NANO_PER_UNIT + carry + (rest ? 1 : 0);
    return MIN(value, BINARY_MAX * NANO_PER_UNIT);
}

static char *shown(const char *text, size_t length)
{
    char *copy =
        xasprintf("%.*s%s", (int)MIN(length, (size_t)SHOWN_MAX), text, length > SHOWN_MAX ? "..." : "");
    for (char *at = copy; *at; at++)
        if ((unsigned char)*at < 0x20 || (unsigned char)*at >= 0x7f)
            *at = '?';
    return copy;
}

int quantity_parse(const char *text, size_t length, struct quantity *ret, struct error **err)
{
    struct parts parts;
    if (!take_apart(text, length, &parts)) {
        CLEANUP_FREE char *wrong = shown(text, length);
        return error_set(err, ERROR_INVALID,
                         "\"%s\" is not a valid size: use a number with one of the suffixes Ki, Mi, Gi, Ti, "
                         "Pi, Ei, k, M, G, T, P, E or none, as in 10Gi",
                         wrong);
    }
    nano value = 0;
    if (parts.format == QUANTITY_BINARY) {
        value = binary_nano(&parts);
    } else if (!decimal_nano(&parts, &value)) {
        CLEANUP_FREE char *wrong = shown(text, length);
        return error_set(err, ERROR_TOO_LARGE, "the size %s is too large: the maximum is 3.4e29 bytes",
                         wrong);
    }
    *ret = (struct quantity){value, parts.negative && value != 0, parts.format};
    return 0;
}

/* Skips leading spaces. *ret_length excludes trailing ones. */
static const char *without_blanks(const char *text, size_t *ret_length)
{
    const char *begin = text + strspn(text, " ");
    size_t length = strlen(begin);
    while (length > 0 && begin[length - 1] == ' ')
        length--;
    *ret_length = length;
    return begin;
}

int quantity_read(const cJSON *node, struct quantity *ret, char **ret_text, struct error **err)
{
    *ret_text = NULL;
    if (!cJSON_IsString(node) && !cJSON_IsNumber(node) && !cJSON_IsRaw(node))
        return error_set(err, ERROR_INVALID, "a size must be a string or a number");
    *ret_text = cJSON_IsString(node) ? xstrdup(node->valuestring) : json_print(node);
    size_t length;
    const char *begin = without_blanks(*ret_text, &length);
    return quantity_parse(begin, length, ret, err);
}

bool quantity_of(const cJSON *node, struct quantity *ret)
{
    CLEANUP_FREE char *text = NULL;
    return node && quantity_read(node, ret, &text, NULL) == 0;
}

/* --- comparing and printing ----------------------------------------------------------------------------- */

int quantity_sign(const struct quantity *quantity)
{
    return quantity->nano == 0 ? 0 : quantity->negative ? -1 : 1;
}

int quantity_compare(const struct quantity *a, const struct quantity *b)
{
    if (quantity_sign(a) != quantity_sign(b))
        return quantity_sign(a) - quantity_sign(b);
    if (a->nano == b->nano)
        return 0;
    return (a->nano < b->nano) != a->negative ? -1 : 1;
}

/* Writes the decimal digits at the end of text, and returns a pointer to the first. */
static char *print_digits(nano value, char text[static PRINT_MAX])
{
    char *at = text + PRINT_MAX - 1;
    *at = '\0';
    do {
        *--at = (char)('0' + (int)(value % 10));
        value /= 10;
    } while (value != 0);
    return at;
}

char *quantity_exact_text(const struct quantity *quantity)
{
    char whole_text[PRINT_MAX], fraction_text[PRINT_MAX];
    const char *sign = quantity->negative ? "-" : "";
    const char *whole = print_digits(quantity->nano / NANO_PER_UNIT, whole_text);
    nano rest = quantity->nano % NANO_PER_UNIT;
    if (rest == 0)
        return xasprintf("%s%s", sign, whole);
    /* Adding a leading 1, then skipping it, preserves the zeros after the point. */
    char *fraction = print_digits(NANO_PER_UNIT + rest, fraction_text) + 1;
    for (size_t length = strlen(fraction); fraction[length - 1] == '0'; length--)
        fraction[length - 1] = '\0';
    return xasprintf("%s%s.%s", sign, whole, fraction);
}

/* --- the API server's canonical form -------------------------------------------------------------------- */

static const char *suffix_text(enum quantity_format format, int exponent)
{
    EACH (suffix, suffixes, ARRAY_SIZE(suffixes))
        if (suffix->format == format && suffix->exponent == exponent)
            return suffix->text;
    return NULL;
}

/* apimachinery keeps the original text only if its fast path finds it canonical: few digits, an exponent that
 * has a suffix, and no factor that a larger suffix would absorb. */
static bool is_echoed_as_it_is(const struct parts *parts)
{
    enum { FAST_DIGITS_DECIMAL = 18, FAST_DIGITS_BINARY = 14, EIGHT = 8 };
    size_t count = parts->whole_length + parts->fraction_length;
    if (parts->whole_length == 0)
        return false;
    if (parts->format == QUANTITY_BINARY) {
        if (parts->fraction_length > 0 || (int64_t)count > FAST_DIGITS_BINARY - parts->exponent * 3 / 10)
            return false;
        nano value = 0;
        for (size_t i = 0; i < count; i++)
            value = value * 10 + (unsigned)(digit_of(parts, i) - '0');
        return value % EIGHT != 0;
    }
    int64_t scale = parts->exponent - (int64_t)parts->fraction_length;
    if (count > FAST_DIGITS_DECIMAL || scale < -NANO_DIGITS || scale % 3 != 0)
        return false;
    return count < 3 || digit_of(parts, count - 1) != '0' || digit_of(parts, count - 2) != '0' ||
           digit_of(parts, count - 3) != '0';
}

/* Uses the largest power of 1000 that leaves an integer. */
static char *echo_decimal(const struct quantity *quantity)
{
    char text[PRINT_MAX];
    nano value = quantity->nano;
    int exponent = -NANO_DIGITS;
    for (; value % 1000 == 0; exponent += 3)
        value /= 1000;
    const char *sign = quantity->negative ? "-" : "";
    const char *digits = print_digits(value, text);
    const char *suffix =
        quantity->format == QUANTITY_EXPONENT ? NULL : suffix_text(QUANTITY_DECIMAL, exponent);
    if (suffix || exponent == 0)
        return xasprintf("%s%s%s", sign, digits, suffix ?: "");
    return xasprintf("%s%se%d", sign, digits, exponent);
}

static char *echo_binary(const struct quantity *quantity)
{
    char text[PRINT_MAX];
    nano value = quantity->nano / NANO_PER_UNIT;
    int exponent = 0;
    for (; value % 1024 == 0; exponent += 10)
        value /= 1024;
    const char *suffix = exponent == 0 ? "" : suffix_text(QUANTITY_BINARY, exponent);
    ENSURE(suffix); /* capped at 2^63-1 */
    return xasprintf("%s%s%s", quantity->negative ? "-" : "", print_digits(value, text), suffix);
}

char *quantity_echo(const char *text)
{
    struct parts parts;
    struct quantity quantity;
    size_t length;
    const char *begin = without_blanks(text, &length);
    if (!take_apart(begin, length, &parts) || quantity_parse(begin, length, &quantity, NULL) < 0)
        return NULL;
    if (quantity.nano == 0)
        return xstrdup("0");
    if (is_echoed_as_it_is(&parts))
        return xstrndup(begin, length);
    bool shown_decimal = quantity.format != QUANTITY_BINARY || quantity.nano < 1024 * NANO_PER_UNIT ||
                         quantity.nano % NANO_PER_UNIT != 0;
    if (quantity.format == QUANTITY_BINARY && shown_decimal)
        quantity.format = QUANTITY_DECIMAL;
    return shown_decimal ? echo_decimal(&quantity) : echo_binary(&quantity);
}

/* --- for people ----------------------------------------------------------------------------------------- */

/* The size in the largest binary unit that leaves at most three decimals, or NULL. */
static char *in_binary_unit(const char *text, size_t length)
{
    struct quantity size;
    if (quantity_parse(text, length, &size, NULL) < 0)
        return NULL;
    for (int exponent = 60; exponent >= 20; exponent -= 10) {
        if (size.nano % ((nano)(NANO_PER_UNIT / 1000) << exponent) != 0)
            continue;
        CLEANUP_FREE char *number = quantity_exact_text(&(struct quantity){.nano = size.nano >> exponent});
        return xasprintf("%s%s", number, suffix_text(QUANTITY_BINARY, exponent));
    }
    return NULL;
}

char *quantity_restore_units(char *message)
{
    static const char separators[] = " =,;:()";
    for (char *word = message; word && *word; word += strspn(word, separators)) {
        size_t digits = strspn(word, "0123456789"), length = digits + 1;
        bool is_milli = word[digits] == 'm' && (word[length] == '.' || strchr(separators, word[length]));
        CLEANUP_FREE char *size = is_milli ? in_binary_unit(word, length) : NULL;
        if (size && strlen(size) < length)
            memmove(mempcpy(word, size, strlen(size)), word + length, strlen(word + length) + 1);
        word += strcspn(word, separators);
    }
    return message;
}
