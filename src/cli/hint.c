/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/hint.h"

#include "cli/escape.h"

#include <stdio.h>

enum { MESSAGE_BYTES_MAX = 8 * 1024 };

/* A program's name begins a hint only if one of its commands follows. So a sentence such as "neosetctl
 * records its writes" gets no flags. */
static const struct client {
    const char *name;
    const char *context_flag;
    const char *commands;
} clients[] = {
    {"kubectl", "context",
     " annotate api-resources apply auth create delete describe edit explain get label logs patch rollout "
     "scale "
     "taint uncordon wait "},
    {"neosetctl", "context",
     " adopt apply continue get history pause plan replace resize restart resume run-hook set settle "
     "skip-order "
     "status undo why "},
    {"neoset-audit", "context", " export in-doubt list postmortem runs show sql stats timeline verify "},
    {"helm", "kube-context", " history rollback upgrade "},
};

static struct hint_flags given;

void hint_set_flags(struct hint_flags flags)
{
    given = flags;
}

static bool lacks_flags(const struct client *client, const char *text)
{
    size_t length = strlen(client->name);
    if (!str_starts_with(text, client->name) || text[length] != ' ')
        return false;
    CLEANUP_FREE char *rest = xstrndup(text + length + 1, strcspn(text + length + 1, "`;("));
    CLEANUP_FREE char *command = xasprintf(" %.*s ", (int)strcspn(rest, " ,.)"), rest);
    bool reads_file = str_equal(client->name, "neoset-audit") && strstr(rest, " --journal ");
    return strstr(client->commands, command) && !reads_file && !strstr(rest, " --context ") &&
           !strstr(rest, " --kubeconfig ");
}

static void add_flag(struct buf *text, const char *name, const char *value)
{
    CLEANUP_FREE char *word = value ? str_shell_word(value) : NULL;
    if (word)
        buf_addf(text, " --%s %s", name, word);
}

char *hint_with_flags(const char *message)
{
    struct buf text = BUF_INIT(SIZE_MAX);
    for (const char *word = message; *word;) {
        size_t length = strcspn(word + 1, " `(") + 1;
        const char *name = strchr(" `(", *word) ? word + 1 : word;
        buf_add(&text, word, length);
        EACH (client, clients, ARRAY_SIZE(clients)) {
            if (!lacks_flags(client, name))
                continue;
            add_flag(&text, "kubeconfig", given.kubeconfig);
            add_flag(&text, client->context_flag, given.context);
            if (str_equal(client->name, "neoset-audit"))
                add_flag(&text, "controller-namespace", given.controller_namespace);
        }
        word += length;
    }
    return buf_take(&text);
}

void hint_add_message(struct buf *out, const char *message)
{
    CLEANUP_FREE char *text = hint_with_flags(message);
    escape_plain(out, text);
}

void hint_add_line(struct buf *out, const char *format, ...)
{
    CLEANUP_FREE char *line = FORMAT_ARGUMENTS(format);
    hint_add_message(out, line);
    buf_add_char(out, '\n');
}

void hint_print_message(const char *prefix, const char *message)
{
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    /* A message can quote very long input. Keep its start, which says what is wrong. */
    CLEANUP_FREE char *cut = xstrndup(message, MESSAGE_BYTES_MAX);
    hint_add_message(&text, cut);
    fprintf(stderr, "%s: %s\n", prefix, buf_text(&text));
}
