/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/completion.h"

#define PLAIN_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._/"

struct completions {
    const struct option_program *program;
    const char *typed;
    struct buf lines;
    bool offers_files;
};

void completions_add(struct completions *completions, const char *word, const char *help)
{
    if (*word && word[strspn(word, PLAIN_CHARACTERS)] == '\0' && str_starts_with(word, completions->typed))
        buf_addf(&completions->lines, "%s%s%s\n", word, help ? "\t" : "", help ? help : "");
}

/* "a|b", or "[a|b]" as a command's arguments have it. */
static void add_choices(struct completions *completions, const char *choices)
{
    CLEANUP_FREE char *copy = xstrdup(choices);
    for (char *rest = copy; rest;)
        completions_add(completions, strsep(&rest, "[|]"), NULL);
}

static void add_commands(struct completions *completions, const char *family)
{
    CLEANUP_FREE char *previous = NULL;
    for (const struct option_command *command = completions->program->commands; command->name; command++) {
        if (!option_in_family(command, family))
            continue;
        const char *rest = option_second_word(command, family);
        CLEANUP_FREE char *word = xstrndup(rest, strcspn(rest, " "));
        /* The commands of a family are next to each other in the table. */
        if (!str_equal(word, previous))
            completions_add(completions, word, str_equal(word, rest) ? command->help : NULL);
        str_replace(&previous, word);
    }
    for (const struct option_alias *alias = completions->program->aliases; alias && alias->family; alias++) {
        if (str_equal(alias->family, family))
            completions_add(completions, alias->word, NULL);
        else if (!family && !str_equal(alias->family, previous))
            completions_add(completions, alias->family, NULL);
        str_replace(&previous, alias->family);
    }
    if (!family) {
        completions_add(completions, "completion", "print a completion script for a shell");
        completions_add(completions, "help", "show help");
        completions_add(completions, "version", "show the version");
    }
}

/* Before the command (-1), only the options that the first command takes. */
static void add_options(struct completions *completions, int command)
{
    for (const struct option_spec *spec = completions->program->options; spec && spec->name; spec++) {
        CLEANUP_FREE char *word = xasprintf("--%s", spec->name);
        if (!spec->is_hidden && (spec->commands == 0 || (spec->commands >> MAX(command, 0) & 1)))
            completions_add(completions, word, spec->help);
    }
    completions_add(completions, "--help", "show help");
    completions_add(completions, "--version", "show the version");
}

static void add_values(struct completions *completions, const struct options *options,
                       const struct option_spec *spec)
{
    if (spec->is_file)
        completions->offers_files = true;
    else if (spec->choices)
        add_choices(completions, spec->choices);
    else if (completions->program->complete)
        completions->program->complete(options, spec->name, completions->typed, completions);
}

static void add_arguments(struct completions *completions, const struct options *options)
{
    const struct option_command *command = &completions->program->commands[option_command_index(options)];
    if (option_argument_count(options) >= command->arguments_max)
        return;
    if (command->is_file)
        completions->offers_files = true;
    else if (strchr(command->arguments, '|'))
        add_choices(completions, command->arguments);
    else if (completions->program->complete)
        completions->program->complete(options, NULL, completions->typed, completions);
}

static void add_next_word(struct completions *completions, const struct options *options,
                          const struct option_next *next)
{
    if (completions->typed[0] == '-' && !next->only_arguments)
        add_options(completions, option_command_index(options));
    else if (option_command_index(options) >= 0)
        add_arguments(completions, options);
    else if (option_argument_count(options) == 1 && str_equal(option_argument(options, 0), "completion"))
        add_choices(completions, COMPLETION_SHELLS);
    else if (option_argument_count(options) == 0 && completions->program->commands)
        add_commands(completions, next->family);
}

char *completion_answer(const struct option_program *program, int count, char *const *words)
{
    int before = MAX(count - 1, 0);
    const char *last = count > 0 ? words[before] : "";
    CLEANUP_FREE char **line = xcalloc((size_t)before + 1, sizeof *line);
    for (int i = 0; i < before; i++)
        line[i] = words[i];

    /* `--name=text` is completed as `--name text`. */
    const char *equals = last[0] == '-' ? strchr(last, '=') : NULL;
    CLEANUP_FREE char *name = equals ? xstrndup(last, (size_t)(equals - last)) : NULL;
    if (name)
        line[before++] = name;

    struct completions completions = {
        .program = program, .typed = equals ? equals + 1 : last, .lines = BUF_INIT(OPTION_TEXT_MAX)};
    struct option_next next = {0};
    CLEANUP_OPTIONS struct options *options = option_parse_unfinished(program, before, line, &next);
    if (options && next.value_of)
        add_values(&completions, options, next.value_of);
    else if (options && !equals)
        add_next_word(&completions, options, &next);
    CLEANUP_BUF struct buf lines = completions.lines;
    return xasprintf("%s:%d\n", lines.overflowed ? "" : buf_text(&lines), completions.offers_files ? 0 : 4);
}
