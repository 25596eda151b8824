/* SPDX-License-Identifier: Apache-2.0
 *
 * --help, the man page and --version, from the same table as the parser. */
#include "cli/completion.h"
#include "cli/option.h"
#include "cli/style.h"
#include "version.h"

#define SOURCE_SENTENCE "Source and bug reports: " NEOSET_SOURCE_URL

enum { TEXT_COLUMNS = 80, LEFT_COLUMN_MAX = 28 };

/* commands: a mask, 0: all. command NULL: the whole program. */
static bool is_of(const struct option_program *program, uint64_t commands,
                  const struct option_command *command)
{
    return !command || commands == 0 || (commands & (UINT64_C(1) << (command - program->commands))) != 0;
}

static bool applies(const struct option_program *program, const struct option_spec *spec,
                    const struct option_command *command)
{
    return !spec->is_hidden && is_of(program, spec->commands, command);
}

/* "-n, --namespace NS" */
static char *option_shape(const struct option_spec *spec)
{
    CLEANUP_FREE char *letter = spec->letter ? xasprintf("-%c, ", spec->letter) : xstrdup("    ");
    return xasprintf("%s--%s%s%s", letter, spec->name, spec->value ? " " : "",
                     spec->value ? spec->value : "");
}

/* The help sentence with what follows from the table: choices, repeats, default. */
static char *option_sentence(const struct option_spec *spec)
{
    struct buf text = BUF_INIT(OPTION_TEXT_MAX);
    buf_add_text(&text, spec->help);
    if (spec->choices)
        buf_addf(&text, ": %s", spec->choices);
    if (spec->repeats)
        buf_add_text(&text, "; may be repeated");
    const char *fallback = spec->fallback_text ? spec->fallback_text : spec->fallback;
    if (spec->variable && fallback)
        buf_addf(&text, " (default $%s, else %s)", spec->variable, fallback);
    else if (spec->variable)
        buf_addf(&text, " (default $%s)", spec->variable);
    else if (fallback)
        buf_addf(&text, " (default %s)", fallback);
    return buf_take(&text);
}

/* Appends text as words in lines that fit, each but the first behind indent spaces; column is where
 * the first begins. '\n' in text begins a new line. */
static void add_wrapped(struct buf *out, const char *text, size_t indent, size_t column)
{
    size_t columns = MIN(look_columns(), (size_t)TEXT_COLUMNS);
    bool at_start = true;
    while (*text) {
        size_t word = strcspn(text, " \n");
        if (!at_start && column + 1 + word > columns) {
            buf_addf(out, "\n%*s", (int)indent, "");
            column = indent;
            at_start = true;
        }
        if (!at_start && word > 0) {
            buf_add_char(out, ' ');
            column++;
        }
        buf_add(out, text, word);
        column += word;
        at_start = at_start && word == 0;
        text += word;
        if (*text == '\n') {
            buf_addf(out, "\n%*s", (int)indent, "");
            column = indent;
            at_start = true;
        }
        if (*text)
            text++;
    }
    buf_add_char(out, '\n');
}

/* "  left    right ...", the right part aligned at width and wrapped. */
static void add_row(struct buf *out, const char *left, size_t width, const char *right)
{
    size_t length = strlen(left);
    if (length > width)
        buf_addf(out, "  %s\n%*s", left, (int)width + 4, "");
    else
        buf_addf(out, "  %-*s  ", (int)width, left);
    add_wrapped(out, right, width + 4, width + 4);
}

static void add_examples(struct buf *out, const struct option_program *program,
                         const struct option_command *command)
{
    bool any = false;
    for (const struct option_example *example = program->examples; example && example->line; example++) {
        if (command && !str_equal(example->command, command->name))
            continue;
        buf_addf(out, "%s  # %s\n  %s\n", any ? "" : "\nExamples:\n", example->what, example->line);
        any = true;
    }
}

/* Only the names, so that each command takes one line of 80 columns. family NULL: all of them. */
static void add_commands(struct buf *out, const struct option_program *program, const char *family)
{
    size_t width = 0;
    for (const struct option_command *command = program->commands; command->name; command++)
        if (option_in_family(command, family))
            width = MAX(width, strlen(command->name));
    buf_add_text(out, family || !program->commands->heading ? "\nCommands:\n" : "\n");
    for (const struct option_command *command = program->commands; command->name; command++) {
        if (!option_in_family(command, family))
            continue;
        if (command->heading && !family)
            buf_addf(out, "%s:\n", command->heading);
        add_row(out, command->name, width, command->help);
    }
    for (const struct option_alias *alias = program->aliases; alias && alias->family; alias++)
        if (str_equal(alias->family, family))
            buf_addf(out, "  %s %-8s the same as `%s%s%s`\n", family, alias->word, alias->command,
                     alias->flag ? " --" : "", alias->flag ?: "");
}

static void add_footer(struct buf *out, const struct option_program *program, const char *family)
{
    buf_addf(out, "\nRun `%s %s%sCOMMAND --help` for its usage, defaults and examples.\n", program->name,
             family ? family : "", family ? " " : "");
    buf_addf(out, "Run `source <(%s completion bash)` for completion (also zsh, fish).\n", program->name);
}

/* Top-level help (command NULL) lists only the options that every command takes. */
static bool is_in_help(const struct option_program *program, const struct option_spec *spec,
                       const struct option_command *command)
{
    return applies(program, spec, command) && (command || spec->commands == 0);
}

static void add_options(struct buf *out, const struct option_program *program,
                        const struct option_command *command)
{
    size_t width = 0;
    for (const struct option_spec *spec = program->options; spec && spec->name; spec++) {
        CLEANUP_FREE char *shape = option_shape(spec);
        if (is_in_help(program, spec, command) && strlen(shape) <= LEFT_COLUMN_MAX)
            width = MAX(width, strlen(shape));
    }
    width = MAX(width, strlen("    --version"));
    bool is_overview = program->commands && !command;
    buf_add_text(out, is_overview ? "Global options:\n" : "\nOptions:\n");
    for (const struct option_spec *spec = program->options; spec && spec->name; spec++) {
        if (!is_in_help(program, spec, command))
            continue;
        CLEANUP_FREE char *shape = option_shape(spec);
        CLEANUP_FREE char *sentence = is_overview ? xstrdup(spec->help) : option_sentence(spec);
        add_row(out, shape, width, sentence);
    }
    add_row(out, "-h, --help", width, "show this help");
    add_row(out, "    --version", width, "show the version");
}

static void add_exits(struct buf *out, const struct option_program *program,
                      const struct option_command *command)
{
    if (!program->exits)
        return;
    buf_add_text(out, "\nExit codes:\n");
    for (const struct option_exit *code = program->exits; code->what; code++)
        if (is_of(program, code->commands, command))
            buf_addf(out, "  %-3d %s\n", code->code, code->what);
}

/* Top-level help of a program with commands. It fits a screen: details are in each command's help. */
static char *overview_text(const struct option_program *program)
{
    struct buf out = BUF_INIT(OPTION_TEXT_MAX);
    buf_addf(&out, "%s: %s\n\nUsage: %s COMMAND [options]\n", program->name, program->summary, program->name);
    add_commands(&out, program, NULL);
    add_options(&out, program, NULL);
    /* A list so long that it needs groups leaves the description to the man page. */
    if (program->description && !program->commands->heading) {
        buf_add_char(&out, '\n');
        add_wrapped(&out, program->description, 0, 0);
    }
    add_footer(&out, program, NULL);
    ENSURE(!out.overflowed);
    return buf_take(&out);
}

/* A long list of choices continues on the next line after a "|". */
static void add_usage(struct buf *out, const struct option_program *program,
                      const struct option_command *command)
{
    enum { INDENT = 4 };
    const char *arguments = command ? command->arguments : program->arguments;
    CLEANUP_FREE char *usage = xasprintf("Usage: %s%s%s%s%s [options]", program->name, command ? " " : "",
                                         command ? command->name : "", arguments ? " " : "", arguments ?: "");
    size_t column = 0;
    buf_add_char(out, '\n');
    for (const char *rest = usage; *rest;) {
        const char *bar = strchr(rest, '|');
        size_t length = bar ? (size_t)(bar - rest) + 1 : strlen(rest);
        if (column > 0 && column + length > TEXT_COLUMNS) {
            buf_addf(out, "\n%*s", INDENT, "");
            column = INDENT;
        }
        buf_add(out, rest, length);
        column += length;
        rest += length;
    }
    buf_add_char(out, '\n');
}

char *option_help_text(const struct option_program *program, const struct option_command *command)
{
    if (!command && program->commands)
        return overview_text(program);
    struct buf out = BUF_INIT(OPTION_TEXT_MAX);
    CLEANUP_FREE char *title = command ? xasprintf("%s %s: %s", program->name, command->name, command->help)
                                       : xasprintf("%s: %s", program->name, program->summary);
    add_wrapped(&out, title, 2, 0);
    add_examples(&out, program, command);
    add_usage(&out, program, command);
    const char *more = command ? command->more : program->description;
    if (more) {
        buf_add_char(&out, '\n');
        add_wrapped(&out, more, 0, 0);
    }
    add_options(&out, program, command);
    add_exits(&out, program, command);
    ENSURE(!out.overflowed);
    return buf_take(&out);
}

char *option_family_text(const struct option_program *program, const char *family)
{
    struct buf out = BUF_INIT(OPTION_TEXT_MAX);
    buf_addf(&out, "Usage: %s %s COMMAND [options]\n", program->name, family);
    add_commands(&out, program, family);
    add_footer(&out, program, family);
    ENSURE(!out.overflowed);
    return buf_take(&out);
}

char *option_version_text(const struct option_program *program)
{
    const char *details = program->details ? program->details() : NULL;
    return xasprintf("%s %s\n%s%s%s", program->name, NEOSET_VERSION, details ? details : "",
                     details ? "\n" : "", *NEOSET_SOURCE_URL ? SOURCE_SENTENCE "\n" : "");
}

/* Neither the version nor the address has a character that JSON would escape. */
char *option_version_json(void)
{
    const char *minor = strchr(NEOSET_VERSION, '.') + 1;
    return xasprintf("{\"clientVersion\":{\"major\":\"%.*s\",\"minor\":\"%.*s\",\"gitVersion\":\"v%s\"},"
                     "\"source\":\"%s\"}\n",
                     (int)strcspn(NEOSET_VERSION, "."), NEOSET_VERSION, (int)strcspn(minor, "."), minor,
                     NEOSET_VERSION, NEOSET_SOURCE_URL);
}

/* --- man page --------------------------------------------------------------------------------------- */

/* Adds roff markup as it is, then text with backslash, hyphen and a leading control character escaped. */
static void man_add(struct buf *out, const char *markup, const char *text)
{
    buf_add_text(out, markup);
    bool at_line_start = out->length == 0 || out->data[out->length - 1] == '\n';
    for (; *text; text++) {
        if (at_line_start && (*text == '.' || *text == '\''))
            buf_add_text(out, "\\&");
        if (*text == '\\')
            buf_add_text(out, "\\e");
        else if (*text == '-')
            buf_add_text(out, "\\-");
        else
            buf_add_char(out, *text);
        at_line_start = *text == '\n';
    }
}

static void man_add_entry(struct buf *out, const char *head, const char *text)
{
    man_add(out, ".TP\n\\fB", head);
    man_add(out, "\\fR\n", text);
    buf_add_char(out, '\n');
}

/* The markup `first` begins the first paragraph, and `next` each further one. */
static void man_add_paragraphs(struct buf *out, const char *first, const char *next, const char *text)
{
    CLEANUP_FREE char *copy = xstrdup(text);
    for (char *rest = copy; rest; first = next) {
        man_add(out, first, strsep(&rest, "\n"));
        buf_add_char(out, '\n');
    }
}

static void man_add_commands(struct buf *out, const struct option_program *program)
{
    buf_add_text(out, ".SH COMMANDS\n");
    for (const struct option_command *command = program->commands; command->name; command++) {
        if (command->heading)
            buf_addf(out, ".SS %s\n", command->heading);
        CLEANUP_FREE char *head = xasprintf("%s%s%s", command->name, command->arguments ? " " : "",
                                            command->arguments ? command->arguments : "");
        man_add_entry(out, head, command->help);
        if (command->more)
            man_add_paragraphs(out, ".IP\n", ".IP\n", command->more);
    }
    if (program->commands->heading)
        buf_add_text(out, ".SS Other\n");
    for (const struct option_alias *alias = program->aliases; alias && alias->family; alias++) {
        CLEANUP_FREE char *head = xasprintf("%s %s", alias->family, alias->word);
        CLEANUP_FREE char *text =
            xasprintf("the same as %s%s%s", alias->command, alias->flag ? " --" : "", alias->flag ?: "");
        man_add_entry(out, head, text);
    }
    man_add_entry(out, "version", "show the version");
    man_add_entry(out, "completion " COMPLETION_SHELLS, "print a completion script for the shell to source");
}

/* " Commands: list, show." for an option that not every command takes. */
static char *man_sentence(const struct option_program *program, const struct option_spec *spec)
{
    CLEANUP_FREE char *sentence = option_sentence(spec);
    struct buf text = BUF_INIT(OPTION_TEXT_MAX);
    buf_addf(&text, "%s.", sentence);
    if (program->commands && spec->commands != 0) {
        const char *separator = " Commands: ";
        for (const struct option_command *command = program->commands; command->name; command++) {
            if (!applies(program, spec, command))
                continue;
            buf_addf(&text, "%s%s", separator, command->name);
            separator = ", ";
        }
        buf_add_char(&text, '.');
    }
    return buf_take(&text);
}

static void man_add_options(struct buf *out, const struct option_program *program)
{
    buf_add_text(out, ".SH OPTIONS\n");
    for (const struct option_spec *spec = program->options; spec && spec->name; spec++) {
        if (spec->is_hidden)
            continue;
        CLEANUP_FREE char *shape = option_shape(spec);
        CLEANUP_FREE char *sentence = man_sentence(program, spec);
        man_add_entry(out, shape + strspn(shape, " "), sentence);
    }
    man_add_entry(out, "-h, --help", "show help; after a command, show that command's help.");
    man_add_entry(out, "--version", "show the version.");
}

static void man_add_examples(struct buf *out, const struct option_program *program)
{
    if (!program->examples)
        return;
    buf_add_text(out, ".SH EXAMPLES\n");
    for (const struct option_example *example = program->examples; example->line; example++) {
        man_add(out, ".PP\n", example->what);
        buf_add_text(out, str_ends_with(example->what, "?") ? "\n" : ":\n");
        man_add(out, ".PP\n.nf\n    ", example->line);
        buf_add_text(out, "\n.fi\n");
    }
}

static void man_add_terms(struct buf *out, const char *section, const struct option_term *terms)
{
    buf_addf(out, ".SH %s\n", section);
    for (; terms && terms->name; terms++)
        man_add_entry(out, terms->name, terms->what);
}

static void man_add_environment(struct buf *out, const struct option_program *program)
{
    bool any = program->variables != NULL;
    if (any)
        man_add_terms(out, "ENVIRONMENT", program->variables);
    for (const struct option_spec *spec = program->options; spec && spec->name; spec++) {
        if (!spec->variable || spec->is_hidden)
            continue;
        if (!any)
            buf_add_text(out, ".SH ENVIRONMENT\n");
        any = true;
        CLEANUP_FREE char *sentence = xasprintf("the default of --%s.", spec->name);
        man_add_entry(out, spec->variable, sentence);
    }
}

char *option_man_text(const struct option_program *program)
{
    struct buf out = BUF_INIT(OPTION_TEXT_MAX);
    CLEANUP_FREE char *title = xstrdup(program->name);
    for (char *at = title; *at; at++)
        if (*at >= 'a' && *at <= 'z')
            *at = (char)(*at - 'a' + 'A');
    man_add(&out, ".TH ", title);
    man_add(&out, " 1 \"\" \"neoset " NEOSET_VERSION "\"\n.SH NAME\n", program->name);
    man_add(&out, " \\- ", program->summary);
    man_add(&out, "\n.SH SYNOPSIS\n\\fB", program->name);
    buf_addf(&out, "\\fR %s%s[\\fIoptions\\fR]\n", program->commands ? "\\fICOMMAND\\fR " : "",
             program->arguments ? "[\\fIargument\\fR ...] " : "");
    if (program->description)
        man_add_paragraphs(&out, ".SH DESCRIPTION\n", ".PP\n", program->description);
    if (program->commands)
        man_add_commands(&out, program);
    man_add_options(&out, program);
    man_add_examples(&out, program);
    man_add_environment(&out, program);
    man_add_terms(&out, "FILES", program->files);
    man_add_entry(&out, "/usr/share/doc/neoset/README.md",
                  "the first page of the manual; `make install` puts it below its PREFIX instead of /usr.");
    man_add_entry(&out, "/usr/share/neoset", "the Helm chart, manifests, presets and examples.");
    if (program->exits) {
        buf_add_text(&out, ".SH EXIT STATUS\n");
        for (const struct option_exit *code = program->exits; code->what; code++) {
            CLEANUP_FREE char *number = xasprintf("%d", code->code);
            man_add_entry(&out, number, code->what);
        }
    }
    if (*NEOSET_SOURCE_URL)
        man_add_paragraphs(&out, ".SH BUGS\n", ".PP\n", SOURCE_SENTENCE);
    if (program->see_also)
        man_add_paragraphs(&out, ".SH SEE ALSO\n", ".PP\n", program->see_also);
    ENSURE(!out.overflowed);
    return buf_take(&out);
}
