/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/option.h"
#include "cli/completion.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

enum { OPTION_USES_MAX = 1024, SUGGEST_WORD_MAX = 64 };

/* One use of an option, in the order given. value is NULL for a flag that is on, "" for one that is off. */
struct option_use {
    const struct option_spec *spec;
    const char *value;
};

struct options {
    const struct option_program *program;
    option_variable *variable;
    int command;
    const char *family; /* the first word of a command of two, as long as the second is awaited */
    const struct option_alias *alias;
    struct option_use uses[OPTION_USES_MAX];
    int use_count;
    const char *arguments[OPTION_ARGUMENTS_MAX];
    int argument_count;
    char *joined; /* KIND/NAME, if the two were given apart */
    char *answer;
};

/* Walks argv. */
struct reader {
    struct options *options;
    int argc;
    char *const *argv;
    int next;
    bool only_arguments;                   /* after `--` */
    const struct option_spec *lacks_value; /* the line ended before this option's value */
    bool wants_help;
    bool wants_version;
    bool wants_man;
};

/* Every program understands these. */
static const struct option_spec common_options[] = {
    {.name = "help", .letter = 'h', .help = "show this help"},
    {.name = "version", .help = "show the version"},
    {.name = "help-man", .help = "print the man page", .is_hidden = true},
    {0},
};

static const char *process_variable(const char *name)
{
    return getenv(name);
}

static const struct option_spec *find_in(const struct option_spec *table, const char *name, size_t length)
{
    for (const struct option_spec *spec = table; spec && spec->name; spec++)
        if (strlen(spec->name) == length && memcmp(spec->name, name, length) == 0)
            return spec;
    return NULL;
}

static bool applies(const struct option_spec *spec, int command)
{
    return spec->commands == 0 || command < 0 || (spec->commands & (UINT64_C(1) << command)) != 0;
}

/* Of several with this name the one that the command takes, else the first; NULL: there is none. */
static const struct option_spec *find_for(const struct options *options, const char *name)
{
    const struct option_spec *first = find_in(options->program->options, name, strlen(name));
    for (const struct option_spec *spec = first; spec && spec->name; spec++)
        if (str_equal(spec->name, name) && applies(spec, options->command))
            return spec;
    return first;
}

static const struct option_spec *find_letter_in(const struct option_spec *table, char letter)
{
    for (const struct option_spec *spec = table; spec && spec->name; spec++)
        if (spec->letter && spec->letter == letter)
            return spec;
    return NULL;
}

/* --- suggestions ------------------------------------------------------------------------------------ */

/* Edit distance with adjacent swaps counted as one, of words of at most SUGGEST_WORD_MAX bytes. */
static int edit_distance(const char *a, size_t a_length, const char *b, size_t b_length)
{
    int rows[3][SUGGEST_WORD_MAX + 1];
    for (size_t j = 0; j <= b_length; j++)
        rows[0][j] = (int)j;
    for (size_t i = 1; i <= a_length; i++) {
        int *row = rows[i % 3], *above = rows[(i + 2) % 3], *above2 = rows[(i + 1) % 3];
        row[0] = (int)i;
        for (size_t j = 1; j <= b_length; j++) {
            int best = MIN(above[j], row[j - 1]) + 1;
            best = MIN(best, above[j - 1] + (a[i - 1] != b[j - 1]));
            if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                best = MIN(best, above2[j - 2] + 1);
            row[j] = best;
        }
    }
    return rows[a_length % 3][b_length];
}

/* The entry of names (NULL-terminated) nearest to word by edit distance, or NULL when none is near. */
static const char *nearest_name(const char *word, const char *const *names)
{
    size_t length = strlen(word);
    if (length == 0 || length > SUGGEST_WORD_MAX)
        return NULL;
    const char *best = NULL;
    int best_distance = length < 4 ? 2 : 3;
    for (; *names; names++) {
        size_t name_length = strlen(*names);
        if (name_length > SUGGEST_WORD_MAX)
            continue;
        int distance = edit_distance(word, length, *names, name_length);
        if (length >= 3 && str_starts_with(*names, word))
            distance = MIN(distance, 1);
        if (distance < best_distance) {
            best_distance = distance;
            best = *names;
        }
    }
    return best;
}

/* The known long name nearest to the unknown one; NULL when none is near. */
static const char *nearest_option(const struct option_program *program, const char *name)
{
    const char *names[256];
    size_t count = 0;
    const struct option_spec *tables[] = {program->options, common_options};
    for (size_t t = 0; t < ARRAY_SIZE(tables); t++)
        for (const struct option_spec *spec = tables[t]; spec && spec->name; spec++)
            if (!spec->is_hidden && count < ARRAY_SIZE(names) - 1)
                names[count++] = spec->name;
    names[count] = NULL;
    return nearest_name(name, names);
}

static int unknown_option(const struct options *options, const char *shown, const char *name,
                          struct error **err)
{
    const struct option_program *program = options->program;
    const char *near = name ? nearest_option(program, name) : NULL;
    if (near)
        return error_set(err, ERROR_USAGE, "unknown option %s: did you mean --%s?", shown, near);
    const char *command = option_command_name(options);
    return error_set(err, ERROR_USAGE, "unknown option %s: see `%s%s%s --help`", shown, program->name,
                     command ? " " : "", command ? command : "");
}

static int unknown_command(const struct option_program *program, const char *family, const char *word,
                           struct error **err)
{
    for (const struct option_term *guess = program->guesses; !family && guess && guess->name; guess++)
        if (str_equal(word, guess->name))
            return error_set(err, ERROR_USAGE, "unknown command %s: run `%s`", word, guess->what);
    const char *names[OPTION_COMMANDS_MAX + 1];
    size_t count = 0;
    for (const struct option_command *command = program->commands; command->name; command++)
        if (option_in_family(command, family))
            names[count++] = option_second_word(command, family);
    names[count] = NULL;
    const char *near = nearest_name(word, names);
    const char *of = family ? family : "";
    const char *blank = family ? " " : "";
    if (near)
        return error_set(err, ERROR_USAGE, "unknown command %s%s%s: did you mean %s%s%s?", of, blank, word,
                         of, blank, near);
    return error_set(err, ERROR_USAGE, "unknown command %s%s%s: see `%s%s%s --help`", of, blank, word,
                     program->name, blank, of);
}

bool option_in_family(const struct option_command *command, const char *family)
{
    size_t length = family ? strlen(family) : 0;
    return !family || (strncmp(command->name, family, length) == 0 && command->name[length] == ' ');
}

const char *option_second_word(const struct option_command *command, const char *family)
{
    return family ? command->name + strlen(family) + 1 : command->name;
}

static bool is_family(const struct option_program *program, const char *word)
{
    for (const struct option_command *command = program->commands; command->name; command++)
        if (option_in_family(command, word))
            return true;
    for (const struct option_alias *alias = program->aliases; alias && alias->family; alias++)
        if (str_equal(alias->family, word))
            return true;
    return false;
}

static int find_command(const struct option_program *program, const char *family, const char *word)
{
    for (int i = 0; program->commands[i].name; i++)
        if (option_in_family(&program->commands[i], family) &&
            str_equal(option_second_word(&program->commands[i], family), word))
            return i;
    return -1;
}

static const struct option_alias *find_alias(const struct option_program *program, const char *family,
                                             const char *word)
{
    for (const struct option_alias *alias = program->aliases; alias && alias->family; alias++)
        if (str_equal(alias->family, family) && str_equal(alias->word, word))
            return alias;
    return NULL;
}

/* --- reading ---------------------------------------------------------------------------------------- */

static bool is_one_of(const char *choices, const char *value)
{
    CLEANUP_FREE char *all = xasprintf("|%s|", choices), *wanted = xasprintf("|%s|", value);
    return !strchr(value, '|') && strstr(all, wanted);
}

static int check_choice(const struct option_spec *spec, const char *value, const char *source,
                        struct error **err)
{
    if (!spec->choices || is_one_of(spec->choices, value))
        return 0;
    return error_set(err, ERROR_USAGE, "%s%s cannot be \"%s\": use one of %s", source ? "" : "--",
                     source ? source : spec->name, value, spec->choices);
}

static int add_use(struct reader *reader, const struct option_spec *spec, const char *value,
                   struct error **err)
{
    struct options *options = reader->options;
    if (options->use_count == OPTION_USES_MAX)
        return error_set(err, ERROR_USAGE, "too many options: more than %d", OPTION_USES_MAX);
    options->uses[options->use_count++] = (struct option_use){.spec = spec, .value = value};
    return 0;
}

/* `--name=text` of a flag. */
static int add_flag_with_value(struct reader *reader, const struct option_spec *spec, const char *text,
                               struct error **err)
{
    if (str_equal(text, "true") || str_equal(text, spec->true_word))
        return add_use(reader, spec, NULL, err);
    if (str_equal(text, "false") || str_equal(text, spec->false_word))
        return add_use(reader, spec, "", err);
    return error_set(err, ERROR_USAGE, "--%s takes no value (or =%s, =%s), not \"%s\"", spec->name,
                     spec->true_word ?: "true", spec->false_word ?: "false", text);
}

/* The next argument is the value, unless it is plainly another option of ours. */
static int take_value(struct reader *reader, const struct option_spec *spec, const char *shown,
                      const char **ret, struct error **err)
{
    const struct option_program *program = reader->options->program;
    if (reader->next < reader->argc) {
        const char *value = reader->argv[reader->next];
        bool is_option = str_starts_with(value, "--") && value[2] != '\0' &&
                         find_in(program->options, value + 2, strcspn(value + 2, "="));
        if (!is_option) {
            reader->next++;
            *ret = value;
            return 0;
        }
    } else {
        reader->lacks_value = spec;
    }
    return error_set(err, ERROR_USAGE, "%s needs a value: %s %s", shown, shown, spec->value);
}

/* Returns whether it is one of common_options. */
static bool note_common(struct reader *reader, const struct option_spec *spec)
{
    reader->wants_help |= spec == &common_options[0];
    reader->wants_version |= spec == &common_options[1];
    reader->wants_man |= spec == &common_options[2];
    return ANY(common, common_options, ARRAY_SIZE(common_options), common == spec);
}

static int read_long(struct reader *reader, const char *argument, struct error **err)
{
    const struct option_program *program = reader->options->program;
    const char *name = argument + 2;
    size_t length = strcspn(name, "=");
    const char *text = name[length] == '=' ? name + length + 1 : NULL;
    CLEANUP_FREE char *word = xstrndup(name, length);
    CLEANUP_FREE char *shown = xasprintf("--%s", word);
    const struct option_spec *spec =
        find_in(program->options, name, length) ?: find_in(common_options, name, length);
    if (!spec)
        return unknown_option(reader->options, shown, word, err);
    if (note_common(reader, spec))
        return 0;
    if (!spec->value)
        return text ? add_flag_with_value(reader, spec, text, err) : add_use(reader, spec, NULL, err);
    int r = text ? 0 : take_value(reader, spec, shown, &text, err);
    return r < 0 ? r : add_use(reader, spec, text, err);
}

/* `-A`, `-n NS`, `-nNS`, `-n=NS`, `-An NS`. */
static int read_letters(struct reader *reader, const char *argument, struct error **err)
{
    const struct option_program *program = reader->options->program;
    for (const char *at = argument + 1; *at; at++) {
        const char shown[] = {'-', *at, '\0'};
        const struct option_spec *spec =
            find_letter_in(program->options, *at) ?: find_letter_in(common_options, *at);
        if (!spec)
            return unknown_option(reader->options, strlen(argument) > 2 ? argument : shown,
                                  strlen(argument) > 3 ? argument + 1 : NULL, err);
        if (!spec->value) {
            int r = note_common(reader, spec) ? 0 : add_use(reader, spec, NULL, err);
            if (r < 0)
                return r;
            continue;
        }
        const char *text = at[1] == '=' ? at + 2 : at + 1;
        int r = at[1] ? 0 : take_value(reader, spec, shown, &text, err);
        return r < 0 ? r : add_use(reader, spec, text, err);
    }
    return 0;
}

static int read_word(struct reader *reader, const char *argument, struct error **err)
{
    struct options *options = reader->options;
    const struct option_program *program = options->program;
    bool names_command = program->commands && options->command < 0;
    if (names_command && str_equal(argument, "help")) {
        reader->wants_help = true;
        return 0;
    }
    if (names_command && !options->family && options->argument_count == 0 && str_equal(argument, "version")) {
        reader->wants_version = true;
        return 0;
    }
    if (names_command && (options->family || !str_equal(argument, "completion"))) {
        options->alias = find_alias(program, options->family, argument);
        options->command = options->alias ? find_command(program, NULL, options->alias->command)
                                          : find_command(program, options->family, argument);
        if (options->command >= 0)
            return 0;
        if (options->argument_count == 0 && !options->family && is_family(program, argument)) {
            options->family = argument;
            return 0;
        }
        if (options->argument_count == 0)
            return unknown_command(program, options->family, argument, err);
    }
    if (options->argument_count == OPTION_ARGUMENTS_MAX)
        return error_set(err, ERROR_USAGE, "too many arguments: more than %d", OPTION_ARGUMENTS_MAX);
    options->arguments[options->argument_count++] = argument;
    return 0;
}

/* A query that begins with an SQL comment starts with "--", like an option. It counts as an argument if it
 * has a line break, and white space before any "=": no option's name has that. */
static bool is_commented_text(const char *argument)
{
    return str_starts_with(argument, "--") && strchr(argument, '\n') &&
           strcspn(argument, " \t\r\n") < strcspn(argument, "=");
}

static int read_all(struct reader *reader, struct error **err)
{
    while (reader->next < reader->argc) {
        const char *argument = reader->argv[reader->next++];
        int r = 0;
        if (reader->only_arguments || argument[0] != '-' || argument[1] == '\0' ||
            is_commented_text(argument))
            r = read_word(reader, argument, err);
        else if (str_equal(argument, "--"))
            reader->only_arguments = true;
        else if (argument[1] == '-')
            r = read_long(reader, argument, err);
        else
            r = read_letters(reader, argument, err);
        if (r < 0)
            return r;
    }
    return 0;
}

/* --- after reading ---------------------------------------------------------------------------------- */

static const struct option_command *command_of(const struct options *options)
{
    return options->command < 0 ? NULL : &options->program->commands[options->command];
}

/* Commands may have different options of the same name. While reading, each use was matched with the first of
 * its name, because the command may come later. This matches it with the command's own. */
static void find_again(struct options *options)
{
    EACH_MUTABLE (use, options->uses, options->use_count) {
        const struct option_spec *spec = find_for(options, use->spec->name);
        ENSURE(!spec->value == !use->spec->value);
        use->spec = spec;
    }
}

static int check_applies(const struct options *options, struct error **err)
{
    EACH (use, options->uses, options->use_count) {
        const struct option_spec *spec = use->spec;
        if (!applies(spec, options->command))
            return error_set(err, ERROR_USAGE, "--%s is not an option of %s: see `%s %s --help`", spec->name,
                             command_of(options)->name, options->program->name, command_of(options)->name);
        int r = spec->value ? check_choice(spec, use->value, NULL, err) : 0;
        if (r < 0)
            return r;
    }
    for (const struct option_spec *spec = options->program->options; spec && spec->name; spec++) {
        const char *value = spec->variable && spec->choices && applies(spec, options->command)
                                ? options->variable(spec->variable)
                                : NULL;
        int r = value && *value ? check_choice(spec, value, spec->variable, err) : 0;
        if (r < 0)
            return r;
    }
    return 0;
}

static void join_kind_and_name(struct options *options)
{
    const struct option_command *command = command_of(options);
    bool has_one_too_many = command && command->arguments_max == 1 && options->argument_count == 2;
    if (!has_one_too_many || !options->program->is_kind || !options->program->is_kind(options->arguments[0]))
        return;
    options->joined = xasprintf("%s/%s", options->arguments[0], options->arguments[1]);
    options->arguments[0] = options->joined;
    options->argument_count = 1;
}

static int check_arguments(const struct options *options, struct error **err)
{
    const struct option_program *program = options->program;
    const struct option_command *command = command_of(options);
    const char *name = command ? command->name : program->name;
    const char *shape = command ? command->arguments : program->arguments;
    int max = command ? command->arguments_max : program->arguments_max;
    int min = command ? command->arguments_min : 0;
    if (options->argument_count < min)
        return error_set(err, ERROR_USAGE, "%s needs %s", name, shape ? shape : "an argument");
    if (options->argument_count > max && max == 0)
        return error_set(err, ERROR_USAGE, "%s takes no argument, but got %s", name, options->arguments[0]);
    if (options->argument_count > max)
        return error_set(err, ERROR_USAGE, "%s takes only %s: unexpected argument %s", name,
                         shape ? shape : "its arguments", options->arguments[max]);
    for (int i = 0; i < options->argument_count; i++)
        if (!*options->arguments[i])
            return error_set(err, ERROR_USAGE, "%s: %s is empty: check for an unset shell variable", name,
                             shape ? shape : "an argument");
    return 0;
}

static int answer_completion(struct options *options, struct error **err)
{
    const char *shell = options->argument_count > 1 ? options->arguments[1] : "";
    options->answer = completion_script(options->program, shell);
    if (!options->answer)
        return error_set(err, ERROR_USAGE, "completion needs a shell: %s completion " COMPLETION_SHELLS,
                         options->program->name);
    return 0;
}

static int answer_version(struct options *options, struct error **err)
{
    const char *format = NULL;
    EACH (use, options->uses, options->use_count)
        if (str_equal(use->spec->name, "output"))
            format = use->value;
    if (format && !str_equal(format, "json"))
        return error_set(err, ERROR_USAGE, "version has no format %s: use -o json, or omit -o", format);
    options->answer = format ? option_version_json() : option_version_text(options->program);
    return 0;
}

static int check_command_line(struct options *options, struct error **err)
{
    const struct option_program *program = options->program;
    if (program->commands && options->command < 0)
        return error_set(err, ERROR_USAGE, "no command given: see `%s%s%s --help`", program->name,
                         options->family ? " " : "", options->family ?: "");
    find_again(options);
    join_kind_and_name(options);
    int r = check_applies(options, err);
    return r < 0 ? r : check_arguments(options, err);
}

/* Sets options->answer if the command line asked for a text, and otherwise checks that it can run. */
static int answer_or_check(const struct reader *reader, struct error **err)
{
    struct options *options = reader->options;
    const struct option_program *program = options->program;
    bool has_command = options->command >= 0;
    bool wants_completion = !has_command && str_equal(option_argument(options, 0), "completion");
    bool is_bare = program->commands && !has_command && options->use_count == 0;
    if (reader->wants_man)
        options->answer = option_man_text(program);
    else if (reader->wants_help || (is_bare && !reader->wants_version && !wants_completion))
        options->answer = !has_command && options->family ? option_family_text(program, options->family)
                                                          : option_help_text(program, command_of(options));
    else if (reader->wants_version)
        return answer_version(options, err);
    else
        return wants_completion ? answer_completion(options, err) : check_command_line(options, err);
    return 0;
}

static struct options *options_make(const struct option_program *program, option_variable *variable)
{
    struct options *options = xcalloc(1, sizeof *options);
    options->program = program;
    options->variable = variable ? variable : process_variable;
    options->command = -1;
    return options;
}

struct options *option_parse_unfinished(const struct option_program *program, int count, char *const *words,
                                        struct option_next *ret_next)
{
    CLEANUP_OPTIONS struct options *options = options_make(program, NULL);
    struct reader reader = {.options = options, .argc = count, .argv = words};
    if (read_all(&reader, NULL) < 0 && !reader.lacks_value)
        return NULL;
    find_again(options);
    *ret_next = (struct option_next){
        .value_of = reader.lacks_value ? find_for(options, reader.lacks_value->name) : NULL,
        .family = options->family,
        .only_arguments = reader.only_arguments};
    return STEAL(options);
}

int option_parse(const struct option_program *program, int argc, char *const *argv, option_variable *variable,
                 struct options **ret, struct error **err)
{
    CLEANUP_OPTIONS struct options *options = options_make(program, variable);
    struct reader reader = {.options = options, .argc = argc, .argv = argv, .next = 1};
    int r = 0;
    if (argc > 1 && str_equal(argv[1], COMPLETION_COMMAND))
        options->answer = completion_answer(program, argc - 2, argv + 2);
    else
        r = read_all(&reader, err) ?: answer_or_check(&reader, err);
    if (r == 0)
        *ret = STEAL(options);
    return r;
}

void option_free(struct options *options)
{
    if (!options)
        return;
    free(options->joined);
    free(options->answer);
    free(options);
}

struct options *option_main(const struct option_program *program, int argc, char *const *argv, int *ret_exit)
{
    CLEANUP_ERROR struct error *err = NULL;
    CLEANUP_OPTIONS struct options *options = NULL;
    int r = option_parse(program, argc, argv, NULL, &options, &err);
    if (r < 0) {
        fprintf(stderr, "%s: %s\n", program->name, error_text(err));
        *ret_exit = program->usage_exit;
        return NULL;
    }
    ENSURE(options);
    if (!options->answer)
        return STEAL(options);
    /* cppcheck-suppress nullPointer ; it takes STEAL for the way on */
    /* A text longer than the buffer is written by fputs() already, so both calls can fail. */
    bool is_written = fputs(options->answer, stdout) >= 0;
    is_written = fflush(stdout) == 0 && is_written;
    bool has_failed = !is_written && errno != EPIPE;
    if (has_failed)
        fprintf(stderr, "%s: cannot write to stdout: %s\n", program->name, strerror(errno));
    *ret_exit = has_failed ? 1 : 0;
    return NULL;
}

/* --- what was said ---------------------------------------------------------------------------------- */

const char *option_answer(const struct options *options)
{
    return options->answer;
}

int option_command_index(const struct options *options)
{
    return options->command;
}

const char *option_command_name(const struct options *options)
{
    return options->command < 0 ? NULL : command_of(options)->name;
}

const struct option_alias *option_command_alias(const struct options *options)
{
    return options->alias;
}

int option_argument_count(const struct options *options)
{
    return options->argument_count;
}

const char *option_argument(const struct options *options, int index)
{
    PRE(index >= 0);
    return index < options->argument_count ? options->arguments[index] : NULL;
}

static const struct option_spec *spec_of(const struct options *options, const char *name)
{
    const struct option_spec *spec = find_for(options, name);
    PRE(spec != NULL);
    return spec;
}

static const struct option_use *last_use(const struct options *options, const struct option_spec *spec)
{
    for (int i = options->use_count; i-- > 0;)
        if (options->uses[i].spec == spec)
            return &options->uses[i];
    return NULL;
}

static const char *default_of(const struct options *options, const struct option_spec *spec)
{
    const char *value = spec->variable ? options->variable(spec->variable) : NULL;
    return value && *value ? value : spec->fallback;
}

bool option_flag(const struct options *options, const char *name)
{
    const struct option_spec *spec = spec_of(options, name);
    PRE(!spec->value);
    const struct option_use *use = last_use(options, spec);
    if (use)
        return use->value == NULL;
    return options->alias && str_equal(options->alias->flag, name);
}

bool option_is_given(const struct options *options, const char *name)
{
    return last_use(options, spec_of(options, name)) != NULL;
}

const char *option_text(const struct options *options, const char *name)
{
    const struct option_spec *spec = spec_of(options, name);
    PRE(spec->value);
    const struct option_use *use = last_use(options, spec);
    return use ? use->value : default_of(options, spec);
}

int option_count(const struct options *options, const char *name)
{
    const struct option_spec *spec = spec_of(options, name);
    PRE(spec->value);
    int count = 0;
    EACH (use, options->uses, options->use_count)
        count += use->spec == spec;
    return count > 0 ? count : default_of(options, spec) != NULL;
}

const char *option_text_at(const struct options *options, const char *name, int index)
{
    PRE(index >= 0 && index < option_count(options, name));
    const struct option_spec *spec = spec_of(options, name);
    EACH (use, options->uses, options->use_count)
        if (use->spec == spec && index-- == 0)
            return use->value;
    return default_of(options, spec);
}

int option_number(const struct options *options, const char *name, int64_t max, int64_t *ret,
                  struct error **err)
{
    const char *text = option_text(options, name);
    if (!text)
        return 0;
    char *end = NULL;
    errno = 0;
    long long number = strtoll(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != '\0' || errno != 0 || number > max)
        return error_set(err, ERROR_USAGE, "--%s needs a whole number from 0 to %" PRId64 ", not \"%s\"",
                         name, max, text);
    *ret = number;
    return 0;
}
