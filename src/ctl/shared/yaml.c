/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/yaml.h"

#include <ctype.h>
#include <strings.h>
#include <yaml.h>

/* libyaml quotes only where the syntax needs it: it would write the strings "yes" and "1e3" bare. Every YAML
 * 1.1 value that is not a string either starts with a digit or punctuation, or is one of these words. */
static bool may_read_as_another_type(const char *text)
{
    static const char *const words[] = {"true", "false", "yes", "no",  "on", "off",
                                        "null", "y",     "n",   "nan", "inf"};
    if (ANY(word, words, ARRAY_SIZE(words), strcasecmp(text, *word) == 0))
        return true;
    return !isalpha((unsigned char)*text) && *text != '/';
}

/* NEL, LS and PS are line breaks in YAML 1.1 but not in 1.2. They are safe only when escaped. */
static bool has_unicode_line_break(const char *text)
{
    return strstr(text, "\xc2\x85") || strstr(text, "\xe2\x80\xa8") || strstr(text, "\xe2\x80\xa9");
}

/* A preference: libyaml falls back to quotes when the style cannot hold the string. */
static yaml_scalar_style_t style_of(const char *text)
{
    if (has_unicode_line_break(text))
        return YAML_DOUBLE_QUOTED_SCALAR_STYLE;
    if (strchr(text, '\n'))
        return YAML_LITERAL_SCALAR_STYLE;
    return may_read_as_another_type(text) ? YAML_DOUBLE_QUOTED_SCALAR_STYLE : YAML_PLAIN_SCALAR_STYLE;
}

static int add_scalar(yaml_document_t *document, const char *text, yaml_scalar_style_t style)
{
    int id = yaml_document_add_scalar(document, NULL, (const yaml_char_t *)text, -1, style);
    ENSURE(id != 0);
    return id;
}

/* Returns the node's id in document. The parser that built the tree has bounded its depth. */
static int add_node(yaml_document_t *document, const cJSON *node)
{
    if (cJSON_IsString(node))
        return add_scalar(document, node->valuestring, style_of(node->valuestring));
    bool is_list = cJSON_IsArray(node);
    if (!is_list && !cJSON_IsObject(node)) {
        CLEANUP_FREE char *text = json_print(node);
        return add_scalar(document, text, YAML_PLAIN_SCALAR_STYLE);
    }
    int id = is_list ? yaml_document_add_sequence(document, NULL, YAML_BLOCK_SEQUENCE_STYLE)
                     : yaml_document_add_mapping(document, NULL, YAML_BLOCK_MAPPING_STYLE);
    ENSURE(id != 0);
    JSON_EACH (item, node) {
        int key = is_list ? 0 : add_scalar(document, item->string, style_of(item->string));
        int value = add_node(document, item);
        ENSURE(is_list ? yaml_document_append_sequence_item(document, id, value)
                       : yaml_document_append_mapping_pair(document, id, key, value));
    }
    return id;
}

static int append_output(void *context, unsigned char *bytes, size_t size)
{
    buf_add(context, bytes, size);
    return 1; /* the buffer records an overflow for its owner */
}

void ctl_yaml_print(struct buf *out, const cJSON *tree)
{
    yaml_document_t document;
    ENSURE(yaml_document_initialize(&document, NULL, NULL, NULL, true, true));
    add_node(&document, tree);

    yaml_emitter_t emitter;
    ENSURE(yaml_emitter_initialize(&emitter));
    yaml_emitter_set_output(&emitter, append_output, out);
    yaml_emitter_set_unicode(&emitter, true);
    yaml_emitter_set_width(&emitter, -1);
    /* This flushes, and frees the document. The stream is left open, so no "..." follows. */
    ENSURE(yaml_emitter_dump(&emitter, &document));
    yaml_emitter_delete(&emitter);
}
