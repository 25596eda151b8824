/* SPDX-License-Identifier: Apache-2.0 */
#include "base/json_read.h"

#include "base/json_lost.h"
#include "base/json_memory.h"
#include "base/json_plain.h"
#include "base/json_write.h"
#include "base/utf8.h"

#include <limits.h>
#include <openssl/crypto.h>

/* Bytes of a tree to a byte of its text: measured on pods and NeoSets, 3 to 5. */
enum { TREE_TO_TEXT = 4 };
/* A plain integer of so many digits is exact in a double. */
enum { EXACT_DIGITS_MAX = 15 };
enum { UNIT_BYTES = sizeof("\\u0000") - 1, REPLACEMENT = 0xFFFD };

struct reader {
    const uint8_t *text;
    size_t length;
    size_t at;
    int depth;
    const struct json_omission *omission; /* NULL: none */
    bool is_lenient;                      /* see json_parse_lenient() */
    bool is_omitting;                     /* what is read now is checked, and not kept */
    cJSON nothing;                        /* the node of what is not kept */
    char **duplicate_key;                 /* optional: receives the first one */
    struct json_memory memory;
    struct error **err;
};

/* A string as it stands in the text, without its quotes. */
struct span {
    const uint8_t *begin;
    size_t length;
    bool has_escapes; /* or invalid UTF-8 */
};

__attribute__((cold, noinline)) static int bad(struct reader *reader, const char *what)
{
    return error_set(reader->err, ERROR_INVALID, "not valid JSON at byte %zu: %s", reader->at, what);
}

static uint8_t peek(const struct reader *reader)
{
    return reader->at < reader->length ? reader->text[reader->at] : 0;
}

__attribute__((noinline)) static void skip_more_space(struct reader *reader)
{
    for (;;) {
        uint8_t byte = peek(reader);
        if (byte != ' ' && byte != '\t' && byte != '\r' && byte != '\n')
            return;
        reader->at++;
    }
}

/* JSON from a program has no white space between values, so only the check for it is inlined. */
static inline void skip_space(struct reader *reader)
{
    if (peek(reader) <= ' ')
        skip_more_space(reader);
}

/* --- strings -------------------------------------------------------------------------------------------- */

/* The code of the \uXXXX at `at`, or -1. */
static int escaped_unit(const uint8_t *at, const uint8_t *end)
{
    if (end - at < UNIT_BYTES || at[0] != '\\' || at[1] != 'u')
        return -1;
    int code = 0;
    for (int i = 2; i < UNIT_BYTES; i++) {
        int value = OPENSSL_hexchar2int(at[i]);
        if (value < 0)
            return -1;
        code = code << 4 | value;
    }
    return code;
}

static bool is_surrogate(int code)
{
    return code >= 0xD800 && code <= 0xDFFF;
}

/* Reads a \uXXXX, or a surrogate pair of them, and moves *at behind it. Returns its code, or -1. */
static int take_code(const uint8_t **at, const uint8_t *end)
{
    int code = escaped_unit(*at, end);
    if (code < 0)
        return -1;
    *at += UNIT_BYTES;
    int low = code >= 0xD800 && code <= 0xDBFF ? escaped_unit(*at, end) : -1;
    if (low < 0xDC00 || low > 0xDFFF)
        return code;
    *at += UNIT_BYTES;
    return 0x10000 + ((code - 0xD800) << 10 | (low - 0xDC00));
}

static int scan_escape(struct reader *reader)
{
    const uint8_t *at = reader->text + reader->at++;
    if (peek(reader) != 'u') {
        if (peek(reader) == 0 || !strchr("\"\\/bfnrt", peek(reader)))
            return bad(reader, "unknown escape");
        reader->at++;
        return 0;
    }
    int code = take_code(&at, reader->text + reader->length);
    if (code < 0)
        return bad(reader, "invalid \\u escape");
    if (code == 0 && !reader->is_lenient)
        return bad(reader, "\\u0000 in a string");
    reader->at = (size_t)(at - reader->text);
    return is_surrogate(code) && !reader->is_lenient ? bad(reader, "lone surrogate") : 0;
}

static void skip_plain(struct reader *reader)
{
    const uint8_t *end = json_plain_end(reader->text + reader->at, reader->text + reader->length);
    reader->at = (size_t)(end - reader->text);
}

/* From a byte that is not plain to the closing quote. Returns whether there were escapes, or an error. */
__attribute__((noinline)) static int scan_rest_of_string(struct reader *reader)
{
    bool has_escapes = false;
    for (; reader->at < reader->length; skip_plain(reader)) {
        uint8_t byte = reader->text[reader->at];
        if (byte == '"')
            return has_escapes;
        if (byte < 0x20)
            return bad(reader, "control character in a string");
        if (byte == '\\') {
            has_escapes = true;
            int result = scan_escape(reader);
            if (result < 0)
                return result;
            continue;
        }
        size_t sequence = utf8_sequence_length(reader->text + reader->at, reader->length - reader->at);
        if (sequence == 0 && !reader->is_lenient)
            return bad(reader, "invalid UTF-8");
        has_escapes = has_escapes || sequence == 0;
        reader->at += MAX(sequence, (size_t)1);
    }
    return bad(reader, "unterminated string");
}

static int scan_string(struct reader *reader, struct span *ret)
{
    size_t begin = ++reader->at;
    skip_plain(reader);
    int result = peek(reader) == '"' ? 0 : scan_rest_of_string(reader);
    *ret =
        (struct span){.begin = reader->text + begin, .length = reader->at - begin, .has_escapes = result > 0};
    if (result < 0)
        return result;
    reader->at++;
    return 0;
}

/* One escape that was scanned; returns the place behind it. */
static const uint8_t *put_escape(const uint8_t *at, const uint8_t *end, char **to)
{
    static const char letters[] = "bfnrt", bytes[] = "\b\f\n\r\t";
    if (at[1] != 'u') {
        const char *letter = strchr(letters, at[1]);
        *(*to)++ = letter ? bytes[letter - letters] : (char)at[1];
        return at + 2;
    }
    int code = take_code(&at, end);
    *to = utf8_put(*to, code == 0 || is_surrogate(code) ? REPLACEMENT : (unsigned)code);
    return at;
}

__attribute__((noinline)) static char *put_escaped(const uint8_t *at, size_t length, char *to)
{
    for (const uint8_t *end = at + length; at < end;) {
        const uint8_t *plain_end = json_plain_end(at, end);
        to = mempcpy(to, at, (size_t)(plain_end - at));
        at = plain_end;
        if (at == end)
            break;
        if (*at == '\\') {
            at = put_escape(at, end, &to);
        } else {
            size_t sequence = utf8_sequence_length(at, (size_t)(end - at));
            to = sequence ? mempcpy(to, at, sequence) : mempcpy(to, "?", 1);
            at += MAX(sequence, (size_t)1);
        }
    }
    return to;
}

/* What the string says, with its end: at most span->length + 1 bytes. */
static void put_text(const struct span *span, char *to)
{
    const uint8_t *at = span->begin;
    char *end = span->has_escapes ? put_escaped(at, span->length, to) : mempcpy(to, at, span->length);
    *end = '\0';
}

/* --- values --------------------------------------------------------------------------------------------- */

/* At the end of parent. */
static void link_node(cJSON *parent, cJSON *node)
{
    if (parent->child) {
        node->prev = parent->child->prev;
        node->prev->next = node;
        parent->child->prev = node;
    } else {
        node->prev = node;
        parent->child = node;
    }
}

/* A node at the end of parent; key is NULL in a list, value where there is no text. */
__attribute__((always_inline)) static inline cJSON *
add_node(struct reader *reader, cJSON *parent, const struct span *key, int type, const struct span *value)
{
    if (reader->is_omitting)
        return &reader->nothing;
    cJSON *node = json_memory_take_node(&reader->memory, type, key ? key->length + 1 : 0,
                                        value ? value->length + 1 : 0);
    if (key)
        put_text(key, node->string);
    if (value)
        put_text(value, node->valuestring);
    link_node(parent, node);
    return node;
}

static size_t skip_digits(struct reader *reader)
{
    size_t begin = reader->at;
    while (peek(reader) >= '0' && peek(reader) <= '9')
        reader->at++;
    return reader->at - begin;
}

/* Digits behind a point or an exponent. */
static bool skip_more_digits(struct reader *reader)
{
    reader->at++;
    return skip_digits(reader) > 0;
}

static void add_integer(struct reader *reader, cJSON *parent, const struct span *key, size_t begin)
{
    int64_t number = 0;
    bool is_negative = reader->text[begin] == '-';
    for (size_t i = begin + is_negative; i < reader->at; i++)
        number = 10 * number + (reader->text[i] - '0');
    number = is_negative ? -number : number;
    cJSON *node = add_node(reader, parent, key, cJSON_Number, NULL);
    node->valuedouble = (double)number;
    node->valueint = (int)MIN(MAX(number, (int64_t)INT_MIN), (int64_t)INT_MAX);
}

/* A short integer becomes a number. Any other number keeps its literal text, because a double might not print
 * it as it came. */
__attribute__((noinline)) static int read_number(struct reader *reader, cJSON *parent, const struct span *key)
{
    size_t begin = reader->at;
    if (peek(reader) == '-')
        reader->at++;
    bool is_zero = peek(reader) == '0';
    size_t digits = skip_digits(reader);
    if (digits == 0 || (is_zero && digits > 1))
        return bad(reader, "invalid number");
    bool is_plain = digits <= EXACT_DIGITS_MAX && !(is_zero && reader->text[begin] == '-');
    if (peek(reader) == '.') {
        is_plain = false;
        if (!skip_more_digits(reader))
            return bad(reader, "invalid number");
    }
    if (peek(reader) == 'e' || peek(reader) == 'E') {
        is_plain = false;
        uint8_t sign = reader->at + 1 < reader->length ? reader->text[reader->at + 1] : 0;
        if (sign == '+' || sign == '-')
            reader->at++;
        if (!skip_more_digits(reader))
            return bad(reader, "invalid number");
    }
    if (is_plain)
        add_integer(reader, parent, key, begin);
    else
        (void)add_node(reader, parent, key, cJSON_Raw,
                       &(struct span){.begin = reader->text + begin, .length = reader->at - begin});
    return 0;
}

static int read_word(struct reader *reader, cJSON *parent, const struct span *key, const char *word, int type)
{
    size_t length = strlen(word);
    if (reader->length - reader->at < length || memcmp(reader->text + reader->at, word, length) != 0)
        return bad(reader, "invalid literal");
    reader->at += length;
    (void)add_node(reader, parent, key, type, NULL);
    return 0;
}

static int read_string(struct reader *reader, cJSON *parent, const struct span *key)
{
    struct span span;
    int result = scan_string(reader, &span);
    if (result == 0)
        (void)add_node(reader, parent, key, cJSON_String, &span);
    return result;
}

/* A Bloom filter of an object's keys. Finding duplicate keys needs a sort, which is done only if this says
 * that a key may be repeated. */
struct marks {
    uint64_t bits[4];
    bool repeated;
};

/* Equal keys set the same two bits, and few others share both. A key with escapes may equal any other, so it
 * always counts as repeated. */
static void mark_key(struct marks *marks, const struct span *key)
{
    const uint8_t *bytes = key->begin;
    uint64_t hash = key->length;
    if (key->length > 0)
        hash |= (uint64_t)bytes[0] << 8 | (uint64_t)bytes[key->length / 2] << 16 |
                (uint64_t)bytes[key->length - 1] << 24 | (uint64_t)bytes[key->length / 4] << 32;
    hash *= UINT64_C(0x9E3779B97F4A7C15);
    uint64_t *word = &marks->bits[hash >> 62];
    uint64_t pair = UINT64_C(1) << (hash >> 56 & 63) | UINT64_C(1) << (hash >> 50 & 63);
    marks->repeated |= key->has_escapes || (*word & pair) == pair;
    *word |= pair;
}

/* Keeps the last member of each duplicate key, as the API server's decoder does. So we see the value that the
 * server has validated. */
__attribute__((noinline)) static void drop_overwritten(cJSON *object, char **duplicate_key)
{
    size_t count;
    CLEANUP_FREE struct json_member *members = json_sorted_members(object, &count);
    for (size_t i = 0; i + 1 < count; i++) {
        if (strcmp(members[i].node->string, members[i + 1].node->string) != 0)
            continue;
        if (duplicate_key && !*duplicate_key)
            *duplicate_key = xstrdup(members[i].node->string);
        cJSON_Delete(cJSON_DetachItemViaPointer(object, (cJSON *)members[i].node));
    }
}

static int read_value(struct reader *reader, cJSON *parent, const struct span *key);

/* A key that is written with escapes is not looked at. */
static bool key_is(const struct span *key, const char *text)
{
    return !key->has_escapes && key->length == strlen(text) && memcmp(key->begin, text, key->length) == 0;
}

static bool is_omitted(const struct reader *reader, const cJSON *object, const struct span *key)
{
    const struct json_omission *omission = reader->omission;
    return omission && !reader->is_omitting && reader->depth == omission->depth &&
           key_is(key, omission->key) && str_equal(object->string, omission->parent);
}

static int read_key(struct reader *reader, struct span *ret)
{
    skip_space(reader);
    if (peek(reader) != '"')
        return bad(reader, "a member name is missing");
    int result = scan_string(reader, ret);
    if (result < 0)
        return result;
    skip_space(reader);
    if (peek(reader) != ':')
        return bad(reader, "':' is missing");
    reader->at++;
    return 0;
}

__attribute__((noinline)) static int omit_value(struct reader *reader)
{
    reader->is_omitting = true;
    int result = read_value(reader, &reader->nothing, NULL);
    reader->is_omitting = false;
    return result;
}

static int read_member(struct reader *reader, cJSON *object, struct marks *marks)
{
    struct span key;
    int result = read_key(reader, &key);
    if (result < 0)
        return result;
    if (!reader->is_omitting)
        mark_key(marks, &key);
    return is_omitted(reader, object, &key) ? omit_value(reader) : read_value(reader, object, &key);
}

static int read_items(struct reader *reader, cJSON *container, uint8_t end)
{
    struct marks marks = {0};
    for (;;) {
        int result =
            end == '}' ? read_member(reader, container, &marks) : read_value(reader, container, NULL);
        if (result < 0)
            return result;
        skip_space(reader);
        uint8_t next = peek(reader);
        if (next != ',' && next != end)
            return bad(reader, "expected ',' or a closing bracket");
        reader->at++;
        if (next != end)
            continue;
        if (marks.repeated)
            drop_overwritten(container, reader->duplicate_key);
        return 0;
    }
}

/* Skips a container that is nested too deeply, without recursion. Only its strings and brackets are checked.
 */
__attribute__((cold, noinline)) static int lose_container(struct reader *reader, cJSON *parent,
                                                          const struct span *key)
{
    size_t open = 0;
    do {
        uint8_t byte = peek(reader);
        if (byte == 0)
            return bad(reader, "unexpected end of input");
        open += byte == '{' || byte == '[';
        open -= byte == '}' || byte == ']';
        if (byte != '"')
            reader->at++;
        else if (scan_string(reader, &(struct span){0}) < 0)
            return -ERROR_INVALID;
    } while (open > 0);
    (void)add_node(reader, parent, key, cJSON_String,
                   &(struct span){.begin = (const uint8_t *)JSON_LOST, .length = strlen(JSON_LOST)});
    return 0;
}

/* The hottest loop of the controller. All that it calls is inlined, except for the rare cases. */
__attribute__((flatten, noinline)) static int read_container(struct reader *reader, cJSON *parent,
                                                             const struct span *key, int type)
{
    uint8_t end = type == cJSON_Object ? '}' : ']';
    if (reader->depth >= JSON_DEPTH_MAX)
        return reader->is_lenient ? lose_container(reader, parent, key) : bad(reader, "nested too deeply");
    reader->depth++;
    cJSON *container = add_node(reader, parent, key, type, NULL);
    reader->at++;
    skip_space(reader);
    if (peek(reader) == end) {
        reader->at++;
    } else {
        int result = read_items(reader, container, end);
        if (result < 0)
            return result;
    }
    reader->depth--;
    return 0;
}

static int read_value(struct reader *reader, cJSON *parent, const struct span *key)
{
    skip_space(reader);
    switch (peek(reader)) {
    case '{':
        return read_container(reader, parent, key, cJSON_Object);
    case '[':
        return read_container(reader, parent, key, cJSON_Array);
    case '"':
        return read_string(reader, parent, key);
    case 't':
        return read_word(reader, parent, key, "true", cJSON_True);
    case 'f':
        return read_word(reader, parent, key, "false", cJSON_False);
    case 'n':
        return read_word(reader, parent, key, "null", cJSON_NULL);
    case 0:
        return bad(reader, reader->at < reader->length ? "a zero byte" : "unexpected end of input");
    default:
        return read_number(reader, parent, key);
    }
}

static int read_all(struct reader *reader, cJSON **ret_tree)
{
    PRE(reader->text && ret_tree);
    cJSON top = {0}; /* the tree is its only child */
    json_memory_begin(&reader->memory, MIN(reader->length, SIZE_MAX / TREE_TO_TEXT) * TREE_TO_TEXT);
    int result = read_value(reader, &top, NULL);
    json_memory_done(&reader->memory);
    skip_space(reader);
    if (result == 0 && reader->at != reader->length)
        result = bad(reader, "unexpected data after the value");
    if (result < 0) {
        cJSON_Delete(top.child);
        return result;
    }
    ENSURE(top.child);
    top.child->prev = NULL;
    *ret_tree = top.child;
    return 0;
}

int json_parse(const char *text, size_t length, cJSON **ret_tree, struct error **err)
{
    return read_all(&(struct reader){.text = (const uint8_t *)text, .length = length, .err = err}, ret_tree);
}

int json_parse_lenient(const char *text, size_t length, const struct json_omission *omission,
                       cJSON **ret_tree, struct error **err)
{
    struct reader reader = {.text = (const uint8_t *)text,
                            .length = length,
                            .omission = omission,
                            .is_lenient = true,
                            .err = err};
    return read_all(&reader, ret_tree);
}

int json_read_prefix(const char *text, size_t length, struct json_prefix *ret, struct error **err)
{
    *ret = (struct json_prefix){0};
    struct reader reader = {
        .text = (const uint8_t *)text, .length = length, .duplicate_key = &ret->duplicate_key, .err = err};
    cJSON top = {0};
    json_memory_begin(&reader.memory, 0);
    int result = read_value(&reader, &top, NULL);
    json_memory_done(&reader.memory);
    ret->length = reader.at;
    if (result < 0) {
        cJSON_Delete(top.child);
        return result;
    }
    ENSURE(top.child);
    top.child->prev = NULL;
    ret->tree = top.child;
    return 0;
}

/* --- a part of it --------------------------------------------------------------------------------------- */

static int no_part(struct reader *reader, const char *key)
{
    return error_set(reader->err, ERROR_NOT_FOUND, "it has no %s", key);
}

/* The reader stands at the value that has path[0] as a member. */
static int read_part(struct reader *reader, cJSON *top, const char *const *path)
{
    skip_space(reader);
    if (peek(reader) != '{')
        return no_part(reader, path[0]);
    reader->at++;
    reader->depth++;
    skip_space(reader);
    if (peek(reader) == '}')
        return no_part(reader, path[0]);
    for (;;) {
        struct span key;
        int result = read_key(reader, &key);
        if (result < 0)
            return result;
        if (key_is(&key, path[0]))
            return path[1] ? read_part(reader, top, path + 1) : read_value(reader, top, &key);
        result = omit_value(reader);
        if (result < 0)
            return result;
        skip_space(reader);
        if (peek(reader) == '}')
            return no_part(reader, path[0]);
        if (peek(reader) != ',')
            return bad(reader, "expected ',' or a closing bracket");
        reader->at++;
    }
}

int json_parse_part(const char *text, size_t length, const char *const *path,
                    const struct json_omission *omission, cJSON **ret_tree, struct error **err)
{
    PRE(text && path && path[0] && ret_tree);
    struct reader reader = {
        .text = (const uint8_t *)text, .length = length, .omission = omission, .err = err};
    json_memory_begin(&reader.memory, 0);
    cJSON *top = json_memory_take_node(&reader.memory, cJSON_Object, 0, 0);
    int result = read_part(&reader, top, path);
    json_memory_done(&reader.memory);
    if (result < 0)
        cJSON_Delete(top);
    else
        *ret_tree = top;
    return result;
}
