/* SPDX-License-Identifier: Apache-2.0
 *
 * One table makes the parser, --help, the man page and the completions. */
#include "cli/completion.h"
#include "cmd/audit_options.h"
#include "cmd/controller_options.h"
#include "ctl/shared/options.h"
#include "ctl/shared/state_path.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

enum { ARGUMENTS_MAX = 32 };

static const char *no_variable(const char *name)
{
    (void)name;
    return NULL;
}

static const char *some_variables(const char *name)
{
    if (str_equal(name, "TRY_FILE"))
        return "from-variable";
    return str_equal(name, "TRY_FORMAT") ? "nonsense" : NULL;
}

enum { GO, STOP, MAKE_TEA, MAKE_COFFEE };
static const struct option_command try_commands[] = {
    [GO] = {.name = "go", .arguments = "PLACE", .help = "goes", .arguments_min = 1, .arguments_max = 2},
    [STOP] = {.name = "stop", .help = "stops"},
    [MAKE_TEA] = {.name = "make tea", .arguments = "CUP", .help = "makes tea", .arguments_max = 1},
    [MAKE_COFFEE] = {.name = "make coffee", .help = "makes coffee"},
    {0},
};
static const struct option_spec try_options[] = {
    {.name = "file",
     .letter = 'f',
     .value = "FILE",
     .help = "a file",
     .variable = "TRY_FILE",
     .repeats = true},
    {.name = "namespace", .letter = 'n', .value = "NS", .help = "a namespace", .fallback = "default"},
    {.name = "all", .letter = 'A', .help = "all"},
    {.name = "output", .letter = 'o', .value = "FORMAT", .help = "a format", .choices = "table|json"},
    {.name = "speed", .value = "N", .help = "how fast", .commands = UINT64_C(1) << GO},
    {.name = "as", .value = "USER", .help = "for whom", .commands = ~(UINT64_C(1) << STOP)},
    {.name = "as", .value = "END", .help = "how it ended", .commands = UINT64_C(1) << STOP},
    {.name = "format",
     .value = "F",
     .help = "another",
     .choices = "a|b",
     .variable = "TRY_FORMAT",
     .is_hidden = true,
     .commands = UINT64_C(1) << GO},
    {0},
};
static const struct option_exit try_exits[] = {
    {0, "done", 0}, {3, "went astray", UINT64_C(1) << GO}, {64, "usage", 0}, {0}};
static const struct option_example try_examples[] = {{"go", "Go there", "try go there"}, {0}};
static const struct option_program try = {.name = "try",
                                          .summary = "tries",
                                          .examples = try_examples,
                                          .commands = try_commands,
                                          .options = try_options,
                                          .exits = try_exits,
                                          .usage_exit = 64};

/* Words of a command line. The words must outlive the options: they are kept until the next call. */
static int parse(const struct option_program *program, const char *line, option_variable *variable,
                 struct options **ret, struct error **err)
{
    static char *memory;
    static char *argv[ARGUMENTS_MAX];
    free(memory);
    memory = xasprintf("%s %s", program->name, line);
    int argc = 0;
    for (char *word = strtok(memory, " "); word && argc < ARGUMENTS_MAX - 1; word = strtok(NULL, " "))
        argv[argc++] = strcmp(word, "''") == 0 ? word + 2 : word;
    argv[argc] = NULL;
    return option_parse(program, argc, argv, variable ? variable : no_variable, ret, err);
}

static struct options *parsed(const char *line)
{
    struct options *options = NULL;
    struct error *err = NULL;
    if (parse(&try, line, NULL, &options, &err) < 0)
        fail_msg("%s: %s", line, error_text(err));
    return options;
}

static void reads_options_in_every_spelling_and_order(void **state)
{
    (void)state;
    static const char *const lines[] = {
        "go there --namespace prod -A -o json",
        "--namespace=prod go -A there -o=json",
        "-n prod -Aojson go there",
        "-An prod go there -ojson",
        "go -nprod there --all --output json",
        "go -n=prod --all=true -ojson there",
        "go -n x -n prod -A -o json -- there",
    };
    for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
        CLEANUP_OPTIONS struct options *options = parsed(lines[i]);
        assert_null(option_answer(options));
        assert_int_equal(option_command_index(options), GO);
        assert_string_equal(option_command_name(options), "go");
        assert_string_equal(option_text(options, "namespace"), "prod");
        assert_string_equal(option_text(options, "output"), "json");
        assert_true(option_flag(options, "all"));
        assert_int_equal(option_argument_count(options), 1);
        assert_string_equal(option_argument(options, 0), "there");
        assert_null(option_argument(options, 1));
    }
}

static void repeated_options_are_a_list(void **state)
{
    (void)state;
    CLEANUP_OPTIONS struct options *options = parsed("go x --file a -f b --file=c");
    assert_int_equal(option_count(options, "file"), 3);
    assert_string_equal(option_text_at(options, "file", 0), "a");
    assert_string_equal(option_text_at(options, "file", 2), "c");
    assert_string_equal(option_text(options, "file"), "c");
}

static void defaults_come_from_the_variable_then_from_the_table(void **state)
{
    (void)state;
    CLEANUP_OPTIONS struct options *plain = parsed("stop");
    assert_int_equal(option_count(plain, "file"), 0);
    assert_null(option_text(plain, "file"));
    assert_string_equal(option_text(plain, "namespace"), "default");
    assert_false(option_is_given(plain, "namespace"));
    assert_false(option_flag(plain, "all"));
    CLEANUP_OPTIONS struct options *options = NULL;
    assert_int_equal(parse(&try, "stop", some_variables, &options, NULL), 0);
    assert_int_equal(option_count(options, "file"), 1);
    assert_string_equal(option_text_at(options, "file", 0), "from-variable");
    CLEANUP_OPTIONS struct options *given = NULL;
    assert_int_equal(parse(&try, "stop -f mine", some_variables, &given, NULL), 0);
    assert_int_equal(option_count(given, "file"), 1);
    assert_string_equal(option_text(given, "file"), "mine");
    CLEANUP_ERROR struct error *err = NULL;
    CLEANUP_OPTIONS struct options *bad = NULL;
    assert_int_equal(parse(&try, "go x", some_variables, &bad, &err), -ERROR_USAGE);
    assert_non_null(strstr(error_text(err), "TRY_FORMAT"));
}

static void wrong_usage_is_a_sentence_with_the_way_out(void **state)
{
    (void)state;
    static const struct {
        const char *line, *says;
    } table[] = {
        {"go x --namespce prod", "did you mean --namespace?"},
        {"go x --nmaespace=prod", "did you mean --namespace?"},
        {"go x --fil a", "did you mean --file?"},
        {"go x --wholly-unknown", "see `try go --help`"},
        {"--wholly-unknown", "see `try --help`"},
        {"go x -z", "unknown option -z"},
        {"og", "did you mean go?"},
        {"stpo", "did you mean stop?"},
        {"fly", "see `try --help`"},
        {"go", "go needs PLACE"},
        {"go a b c", "unexpected argument c"},
        {"go ''", "go: PLACE is empty: check for an unset shell variable"},
        {"stop here", "stop takes no argument, but got here"},
        {"go x --namespace", "--namespace needs a value: --namespace NS"},
        {"go x -n", "-n needs a value"},
        {"go x --namespace --all", "--namespace needs a value"},
        {"go x --output xml", "one of table|json"},
        {"go x -o", "-o needs a value"},
        {"go x -o tabl", "--output cannot be \"tabl\""},
        {"go x --all=maybe", "--all takes no value"},
        {"stop --speed 3", "--speed is not an option of stop"},
        {"--all", "no command given"},
        {"make -A", "no command given: see `try make --help`"},
        {"make cofee", "unknown command make cofee: did you mean make coffee?"},
        {"make go", "unknown command make go: see `try make --help`"},
        {"mak tea", "unknown command mak"},
        {"make coffee cup", "make coffee takes no argument"},
        {"make tea --speed 3", "--speed is not an option of make tea"},
        {"completion", "completion bash|zsh|fish"},
        {"completion tcsh", "completion bash|zsh|fish"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        CLEANUP_OPTIONS struct options *options = NULL;
        CLEANUP_ERROR struct error *err = NULL;
        assert_int_equal(parse(&try, table[i].line, NULL, &options, &err), -ERROR_USAGE);
        assert_null(options);
        if (!strstr(error_text(err), table[i].says))
            fail_msg("%s: says \"%s\", not \"%s\"", table[i].line, error_text(err), table[i].says);
    }
}

static void a_command_may_be_of_two_words(void **state)
{
    (void)state;
    static const char *const lines[] = {"make tea mug", "make -n x tea mug", "-A make tea mug"};
    for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
        CLEANUP_OPTIONS struct options *options = parsed(lines[i]);
        assert_int_equal(option_command_index(options), MAKE_TEA);
        assert_string_equal(option_command_name(options), "make tea");
        assert_string_equal(option_argument(options, 0), "mug");
    }
    static const char *const family[] = {"make", "make --help"};
    for (size_t i = 0; i < ARRAY_SIZE(family); i++) {
        CLEANUP_OPTIONS struct options *options = parsed(family[i]);
        assert_non_null(strstr(option_answer(options), "make tea  "));
        assert_non_null(strstr(option_answer(options), "make coffee"));
        assert_null(strstr(option_answer(options), "goes"));
    }
    CLEANUP_OPTIONS struct options *one = parsed("make tea --help");
    assert_non_null(strstr(option_answer(one), "try make tea CUP [options]"));
}

static void an_option_may_mean_something_else_to_a_command(void **state)
{
    (void)state;
    static const char *const lines[] = {"stop --as x", "--as x stop", "go here --as x", "--as x go here"};
    for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
        CLEANUP_OPTIONS struct options *options = parsed(lines[i]);
        assert_string_equal(option_text(options, "as"), "x");
    }
    CLEANUP_OPTIONS struct options *stop = parsed("stop --help");
    assert_non_null(strstr(option_answer(stop), "how it ended"));
    assert_null(strstr(option_answer(stop), "for whom"));
    CLEANUP_OPTIONS struct options *go = parsed("go --help");
    assert_non_null(strstr(option_answer(go), "for whom"));
    assert_null(strstr(option_answer(go), "how it ended"));
}

static void a_value_may_begin_with_a_dash(void **state)
{
    (void)state;
    CLEANUP_OPTIONS struct options *options = parsed("go x --file -2h -f --odd --file=--all");
    assert_string_equal(option_text_at(options, "file", 0), "-2h");
    assert_string_equal(option_text_at(options, "file", 1), "--odd");
    assert_string_equal(option_text_at(options, "file", 2), "--all");
}

static void numbers_are_whole_and_bounded(void **state)
{
    (void)state;
    static const char *const bad[] = {"go x --speed=-1", "go x --speed 1x", "go x --speed 1001",
                                      "go x --speed=", "go x --speed 99999999999999999999"};
    int64_t number = 7;
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
        CLEANUP_OPTIONS struct options *options = parsed(bad[i]);
        assert_int_equal(option_number(options, "speed", 1000, &number, NULL), -ERROR_USAGE);
        assert_int_equal(number, 7);
    }
    CLEANUP_OPTIONS struct options *good = parsed("go x --speed 1000");
    assert_int_equal(option_number(good, "speed", 1000, &number, NULL), 0);
    assert_int_equal(number, 1000);
    CLEANUP_OPTIONS struct options *none = parsed("go x");
    number = 7;
    assert_int_equal(option_number(none, "speed", 1000, &number, NULL), 0);
    assert_int_equal(number, 7);
}

static void help_lists_commands_first_and_leaves_details_to_each(void **state)
{
    (void)state;
    static const char *const lines[] = {"", "--help", "-h", "help", "go --help --nothing-else-matters=no"};
    for (size_t i = 0; i < 4; i++) {
        CLEANUP_OPTIONS struct options *options = parsed(lines[i]);
        const char *text = option_answer(options);
        assert_non_null(text);
        assert_true(str_starts_with(text, "try: tries\n\nUsage: try COMMAND [options]\n\nCommands:\n  go  "));
        assert_non_null(strstr(text, "`try COMMAND --help`"));
        assert_null(strstr(text, "--speed"));
        assert_null(strstr(text, "try go there"));
        assert_non_null(strstr(text, "-n, --namespace NS"));
        assert_null(strstr(text, "--format"));
    }
    CLEANUP_OPTIONS struct options *command = parsed("stop --help");
    assert_non_null(strstr(option_answer(command), "try stop [options]"));
    assert_non_null(strstr(option_answer(command), "(default default)"));
    assert_null(strstr(option_answer(command), "--speed"));
    assert_null(strstr(option_answer(command), "try go there"));
    assert_null(strstr(option_answer(command), "went astray"));
    CLEANUP_OPTIONS struct options *other = parsed("help go");
    assert_true(
        str_starts_with(option_answer(other), "try go: goes\n\nExamples:\n  # Go there\n  try go there\n"));
    assert_non_null(strstr(option_answer(other), "--speed"));
    assert_non_null(strstr(option_answer(other), "  3   went astray\n"));
    CLEANUP_OPTIONS struct options *version = parsed("--version");
    assert_true(str_starts_with(option_answer(version), "try "));
}

/* --- of the programs
 * ---------------------------------------------------------------------------------------- */

static const struct option_program *const programs[] = {&audit_program, &neosetctl_program};

static void expect_80_columns(const struct option_program *program, const struct option_command *command)
{
    CLEANUP_FREE char *text = option_help_text(program, command);
    for (char *rest = text, *line = NULL; (line = strsep(&rest, "\n"));)
        if (strlen(line) > 80)
            fail_msg("wider than 80 columns: %s", line);
}

static void every_help_fits_80_columns(void **state)
{
    (void)state;
    expect_80_columns(&controller_program, NULL);
    for (size_t i = 0; i < ARRAY_SIZE(programs); i++) {
        expect_80_columns(programs[i], NULL);
        for (const struct option_command *command = programs[i]->commands; command->name; command++)
            expect_80_columns(programs[i], command);
    }
}

static int count_of(const char *text, const char *part)
{
    int count = 0;
    for (const char *at = strstr(text, part); at; at = strstr(at + 1, part))
        count++;
    return count;
}

static void top_level_help_fits_a_screen(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(programs); i++) {
        CLEANUP_FREE char *text = option_help_text(programs[i], NULL);
        assert_in_range(count_of(text, "\n"), 1, 45);
    }
    /* The controller has no commands, so its one page holds every option. */
    CLEANUP_FREE char *text = option_help_text(&controller_program, NULL);
    assert_in_range(count_of(text, "\n"), 1, 81);
}

static void help_has_groups_and_man_pages_name_files(void **state)
{
    (void)state;
    CLEANUP_FREE char *help = option_help_text(&neosetctl_program, NULL);
    assert_non_null(strstr(help, "\n\nInspect:\n  get "));
    assert_non_null(strstr(help, "rollout --help`):\n  set image "));
    CLEANUP_FREE char *man = option_man_text(&controller_program);
    assert_int_equal(count_of(man, ".SH ENVIRONMENT"), 1);
    assert_non_null(strstr(man, ".SH ENVIRONMENT\n.TP\n\\fBENABLE_BRIDGE"));
    assert_non_null(strstr(man, ".SH FILES\n.TP\n\\fB/var/lib/neoset/journal.db"));
    assert_non_null(strstr(man, "share/doc/neoset/README.md"));
}

/* How many rows of a help text's option table are this option's. */
static int rows_of(const char *help, const struct option_spec *spec)
{
    CLEANUP_FREE char *row = spec->letter ? xasprintf("\n  -%c, --%s ", spec->letter, spec->name)
                                          : xasprintf("\n      --%s ", spec->name);
    return count_of(help, row);
}

static void help_lists_each_option_once(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(programs); i++) {
        for (int c = -1; c < 0 || programs[i]->commands[c].name; c++) {
            CLEANUP_FREE char *text = option_help_text(programs[i], c < 0 ? NULL : &programs[i]->commands[c]);
            for (const struct option_spec *spec = programs[i]->options; spec->name; spec++) {
                bool is_taken =
                    !spec->is_hidden && (spec->commands == 0 || (c >= 0 && (spec->commands >> c & 1)));
                int rows = rows_of(text, spec);
                if (rows > 1 || (is_taken && rows == 0))
                    fail_msg("--%s is listed %d times in:\n%s", spec->name, rows, text);
            }
        }
    }
}

static void remove_backslashes(char *text)
{
    char *to = text;
    for (; *text; text++)
        if (*text != '\\')
            *to++ = *text;
    *to = '\0';
}

/* The answer for a line whose words are separated by single spaces; the last word may be empty. */
static char *complete(const struct option_program *program, const char *line)
{
    CLEANUP_FREE char *copy = xstrdup(line);
    char *words[ARGUMENTS_MAX];
    int count = 0;
    for (char *rest = copy; rest;)
        words[count++] = strsep(&rest, " ");
    return completion_answer(program, count, words);
}

static void man_pages_and_completions_have_every_command_and_option(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(programs); i++) {
        CLEANUP_FREE char *man = option_man_text(programs[i]);
        remove_backslashes(man);
        for (int c = 0; programs[i]->commands[c].name; c++) {
            const struct option_command *command = &programs[i]->commands[c];
            CLEANUP_FREE char *names = complete(programs[i], command->name);
            CLEANUP_FREE char *line = xasprintf("%s --", command->name);
            CLEANUP_FREE char *options = complete(programs[i], line);
            assert_non_null(strstr(man, command->help));
            assert_non_null(strstr(names, command->help));
            for (const struct option_spec *spec = programs[i]->options; spec->name; spec++) {
                CLEANUP_FREE char *row = xasprintf("--%s\t%s\n", spec->name, spec->help);
                bool is_taken = !spec->is_hidden && (spec->commands == 0 || (spec->commands >> c & 1));
                assert_int_equal(count_of(options, row), is_taken);
                assert_true(spec->is_hidden || strstr(man, spec->help));
            }
        }
    }
}

static int shell(const char *script, const char *input, char *output, size_t size)
{
    char file[] = "/tmp/neoset-option-XXXXXX";
    int fd = mkstemp(file);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, input, strlen(input)), (ssize_t)strlen(input));
    close(fd);
    CLEANUP_FREE char *command = xasprintf("FILE=%s bash -c '%s' 2>&1", file, script);
    FILE *pipe = popen(command, "re");
    assert_non_null(pipe);
    size_t length = fread(output, 1, size - 1, pipe);
    output[length] = '\0';
    int status = pclose(pipe);
    unlink(file);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/* completion.sh has the shells, and the names that come from a cluster. */
static void commands_options_and_choices_are_completed(void **state)
{
    (void)state;
    static const struct {
        const struct option_program *program;
        const char *line, *wanted;
    } table[] = {
        {&try, "m", "make\n:4\n"},
        {&try, "make ", "tea\tmakes tea\ncoffee\tmakes coffee\n:4\n"},
        {&try, "-n stop make t", "tea\tmakes tea\n:4\n"},
        {&try, "help st", "stop\tstops\n:4\n"},
        {&try, "make tea --name", "--namespace\ta namespace\n:4\n"},
        {&try, "make tea --spe", ":4\n"},
        {&try, "go --spe", "--speed\thow fast\n:4\n"},
        {&try, "--as", "--as\tfor whom\n:4\n"},
        {&try, "go -- --spe", ":4\n"},
        {&try, "go -Ao ", "table\njson\n:4\n"},
        {&try, "go --output=j", "json\n:4\n"},
        {&try, "go -o=j", "json\n:4\n"},
        {&try, "go --all=", ":4\n"},
        {&try, "wrong ", ":4\n"},
        {&try, "completion ", "bash\nzsh\nfish\n:4\n"},
        {&try, "completion bash ", ":4\n"},
        {&audit_program, "list --output=", "short\ntable\nwide\njson\njsonl\ncsv\nyaml\nname\n:4\n"},
        {&audit_program, "postmortem -o ", "html\nmarkdown\ncsv\n:4\n"},
        {&audit_program, "export o", "operations\noutages\noverlaps\n:4\n"},
        {&audit_program, "export steps ", ":4\n"},
        {&audit_program, "verify --journal ", ":0\n"},
        {&audit_program, "backup ", ":0\n"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        CLEANUP_FREE char *answer = complete(table[i].program, table[i].line);
        if (!str_equal(answer, table[i].wanted))
            fail_msg("\"%s\" completes to \"%s\", not \"%s\"", table[i].line, answer, table[i].wanted);
    }
}

static void add_names(const struct options *options, const char *option, const char *word,
                      struct completions *completions)
{
    (void)options, (void)option, (void)word;
    static const char *const names[] = {"db-0.a", "$(id)", "a b", "a\n:0", "a\tb", "a;b", "\033[2J", "*", ""};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        completions_add(completions, names[i], NULL);
}

static void only_plain_names_reach_the_shell(void **state)
{
    (void)state;
    struct option_program program = try;
    program.complete = add_names;
    CLEANUP_FREE char *answer = complete(&program, "go ");
    assert_string_equal(answer, "db-0.a\n:4\n");
}

static void groff_reads_the_man_pages(void **state)
{
    (void)state;
    char output[8192];
    for (size_t i = 0; i < ARRAY_SIZE(programs); i++) {
        CLEANUP_FREE char *man = option_man_text(programs[i]);
        assert_true(str_starts_with(man, ".TH "));
        assert_non_null(strstr(man, ".SH EXIT STATUS"));
        /* .PP would end the indent of a command's text. */
        const char *commands = strstr(man, ".SH COMMANDS");
        assert_true(!commands ||
                    !memmem(commands, (size_t)(strstr(commands, "\n.SH") - commands), "\n.PP", 4));
        if (shell("command -v groff", "", output, sizeof output) == 0) {
            assert_int_equal(shell("groff -man -Tascii -ww -z $FILE", man, output, sizeof output), 0);
            assert_string_equal(output, "");
        }
    }
}

static void timeouts_are_read_as_kubectl_reads_them(void **state)
{
    (void)state;
    static const struct {
        const char *line;
        int64_t wanted_us; /* -1: refused */
    } table[] = {
        {"get", 35000000},
        {"get --request-timeout 5s", 5000000},
        {"get --request-timeout 7", 7000000},
        {"get --request-timeout 1m", 60000000},
        {"get --request-timeout 0", 600000000},
        {"get --request-timeout 10h", 600000000},
        {"get --request-timeout soon", -1},
        {"get --request-timeout=", -1},
    };
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        CLEANUP_OPTIONS struct options *options = NULL;
        assert_int_equal(parse(&neosetctl_program, table[i].line, NULL, &options, NULL), 0);
        int64_t timeout_us = -1;
        int r = neosetctl_timeout(options, &timeout_us, NULL);
        assert_int_equal(r, table[i].wanted_us < 0 ? -ERROR_USAGE : 0);
        assert_int_equal(timeout_us, table[i].wanted_us);
    }
}

static const char *state_variable(const char *name)
{
    return str_equal(name, "XDG_STATE_HOME") ? "/xdg" : (str_equal(name, "HOME") ? "/home/me" : NULL);
}
static const char *home_variable(const char *name)
{
    return str_equal(name, "HOME") ? "/home/me" : NULL;
}
static const char *relative_variable(const char *name)
{
    return str_equal(name, "XDG_STATE_HOME") ? "state" : home_variable(name);
}
static const char *systemd_variable(const char *name)
{
    return str_equal(name, "STATE_DIRECTORY") ? "/var/lib/a:/var/lib/b" : NULL;
}

static void journals_have_a_place_of_their_own(void **state)
{
    (void)state;
    const struct {
        option_variable *variable;
        bool is_root;
        const char *controller, *user;
    } table[] = {
        {state_variable, false, "/xdg/neoset/journal.db", "/xdg/neoset/x.db"},
        {home_variable, false, "/home/me/.local/state/neoset/journal.db",
         "/home/me/.local/state/neoset/x.db"},
        {relative_variable, false, "/home/me/.local/state/neoset/journal.db",
         "/home/me/.local/state/neoset/x.db"},
        {home_variable, true, "/var/lib/neoset/journal.db", "/home/me/.local/state/neoset/x.db"},
        {systemd_variable, true, "/var/lib/a/journal.db", NULL},
        {no_variable, false, NULL, NULL},
    };
    for (size_t i = 0; i < ARRAY_SIZE(table); i++) {
        CLEANUP_FREE char *controller = state_path_controller(table[i].variable, table[i].is_root);
        CLEANUP_FREE char *user = state_path_user(table[i].variable, "x.db");
        assert_true(str_equal(controller, table[i].controller));
        assert_true(str_equal(user, table[i].user));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_options_in_every_spelling_and_order),
        cmocka_unit_test(repeated_options_are_a_list),
        cmocka_unit_test(defaults_come_from_the_variable_then_from_the_table),
        cmocka_unit_test(wrong_usage_is_a_sentence_with_the_way_out),
        cmocka_unit_test(a_command_may_be_of_two_words),
        cmocka_unit_test(an_option_may_mean_something_else_to_a_command),
        cmocka_unit_test(a_value_may_begin_with_a_dash),
        cmocka_unit_test(numbers_are_whole_and_bounded),
        cmocka_unit_test(help_lists_commands_first_and_leaves_details_to_each),
        cmocka_unit_test(every_help_fits_80_columns),
        cmocka_unit_test(help_has_groups_and_man_pages_name_files),
        cmocka_unit_test(top_level_help_fits_a_screen),
        cmocka_unit_test(help_lists_each_option_once),
        cmocka_unit_test(man_pages_and_completions_have_every_command_and_option),
        cmocka_unit_test(commands_options_and_choices_are_completed),
        cmocka_unit_test(only_plain_names_reach_the_shell),
        cmocka_unit_test(groff_reads_the_man_pages),
        cmocka_unit_test(timeouts_are_read_as_kubectl_reads_them),
        cmocka_unit_test(journals_have_a_place_of_their_own),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
