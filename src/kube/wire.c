/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/wire.h"

#include "base/utf8.h"

/* Reads from an opening quote. Returns the place after the closing one, or NULL if there is none. */
static const char *unquote(const char *at, struct buf *text)
{
    for (at++; *at && *at != '"'; at++) {
        at += *at == '\\' && at[1];
        buf_add_char(text, *at);
    }
    return *at ? at + 1 : NULL;
}

void kube_warnings_each(const char *headers, kube_warn *warn, void *context)
{
    CLEANUP_BUF struct buf text = BUF_INIT(strlen(headers));
    for (const char *at = headers; at && *at;) {
        at += strspn(at, ", ");
        bool is_wanted = str_starts_with(at, "299 "); /* not a cache's warning, nor the optional date */
        at += strcspn(at, ",\"");
        if (*at != '"')
            continue;
        buf_clear(&text);
        at = unquote(at, &text);
        if (at && is_wanted && text.length > 0)
            warn(context, buf_text(&text));
    }
}

static bool is_special_in_yaml(unsigned code)
{
    bool is_control = code >= 0x7F && code < 0xA0, is_line_break = code == 0x2028 || code == 0x2029;
    return is_control || is_line_break || code == 0xFEFF || code == 0xFFFE || code == 0xFFFF;
}

char *kube_json_for_yaml(const char *json, size_t length)
{
    struct buf text = BUF_INIT(6 * length);
    size_t copied = 0;
    for (size_t at = 0; at < length; at++) {
        unsigned code = 0;
        size_t sequence = (uint8_t)json[at] < 0x7F ? 0 : utf8_decode(json + at, length - at, &code);
        if (sequence == 0 || !is_special_in_yaml(code))
            continue;
        buf_add(&text, json + copied, at - copied);
        buf_addf(&text, "\\u%04x", code);
        copied = at + sequence;
    }
    buf_add(&text, json + copied, length - copied);
    return buf_take(&text);
}
