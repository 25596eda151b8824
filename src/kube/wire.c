/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/wire.h"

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

char *kube_json_for_yaml(const char *json, size_t length)
{
    struct buf text = BUF_INIT(6 * length);
    const uint8_t *bytes = (const uint8_t *)json;
    size_t copied = 0;
    for (size_t at = 0; at < length; at++) {
        size_t begin = at;
        unsigned code = bytes[at];
        if (code == 0xC2 && at + 1 < length) {
            code = bytes[++at];
        } else if ((code & 0xF0) == 0xE0 && at + 2 < length) {
            code = (code & 0x0F) << 12 | (bytes[at + 1] & 0x3FU) << 6 | (bytes[at + 2] & 0x3FU);
            at += 2;
        } else if (code != 0x7F) {
            continue;
        }
        if (code < 0xA0 || code == 0x2028 || code == 0x2029 || code == 0xFEFF || code >= 0xFFFE) {
            buf_add(&text, json + copied, begin - copied);
            buf_addf(&text, "\\u%04x", code);
            copied = at + 1;
        }
    }
    buf_add(&text, json + copied, length - copied);
    return buf_take(&text);
}
