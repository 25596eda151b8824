/* SPDX-License-Identifier: Apache-2.0
 *
 * neoset-audit: what the controller did, when, why and how long it took. Reads journals, writes nothing but
 * its output, a cursor and a backup. */
#include "audit/join/joins.h"
#include "audit/render/postmortem/postmortem.h"
#include "base/time_text.h"
#include "cli/hint.h"
#include "cli/open_files.h"
#include "cli/style.h"
#include "cmd/audit_cluster.h"
#include "cmd/audit_reconstruct.h"
#include "cmd/audit_scope.h"
#include "ctl/shared/state_path.h"
#include "env/file.h"
#include "journal/neosetctl_files.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum {
    POLL_MS = 200,
    STDIN_NOTICE_MS = 2000,
    TAIL_LAST_DEFAULT = 10,
    HEADS_MAX = 64,
    CURSOR_BYTES_MAX = 64 * 1024,
    QUERY_BYTES_MAX = 1024 * 1024,
};

static volatile sig_atomic_t was_interrupted;

static void on_interrupt(int)
{
    was_interrupted = 1;
}

static void say(const char *sentence)
{
    hint_print_message(audit_program.name, sentence);
}

/* Says each sentence once, because several tables of a query can have the same gap. */
static void notice(void *said, const char *sentence)
{
    if (json_has_str(said, sentence))
        return;
    json_append_str(said, sentence);
    say(sentence);
}

static int64_t wall_us(void)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return (int64_t)now.tv_sec * US_PER_S + now.tv_nsec / 1000;
}

static bool writes_csv(const struct options *options, const struct sheet_look *look)
{
    if (!str_equal(option_command_name(options), "postmortem"))
        return look->format == SHEET_CSV;
    return option_text(options, "csv") || str_equal(option_text(options, "output"), "csv");
}

static int read_delimiter(const struct options *options, struct sheet_look *look, struct error **err)
{
    const char *delimiter = option_text(options, "delimiter");
    if (!delimiter)
        return 0;
    if (!IS_ONE_OF(delimiter, ",", ";", "tab"))
        return error_set(err, ERROR_USAGE, "--delimiter takes ',', ';' or tab, not \"%s\"", delimiter);
    if (!writes_csv(options, look))
        return error_set(err, ERROR_USAGE,
                         "--delimiter applies only to CSV: use -o csv, or --csv NAME.csv with postmortem");
    look->csv_delimiter = *(str_equal(delimiter, "tab") ? "\t" : delimiter);
    return 0;
}

static int look_of(const struct options *options, struct sheet_look *ret, struct error **err)
{
    bool is_export = str_equal(option_command_name(options), "export");
    /* A postmortem's only sheets are its CSV files. */
    bool is_postmortem = str_equal(option_command_name(options), "postmortem");
    const char *format = is_postmortem ? "csv" : option_text(options, "output");
    bool is_for_spreadsheet = option_flag(options, "spreadsheet");
    struct look_wish wish = {
        .format = !format && (is_export || is_for_spreadsheet) ? "csv" : format,
        .color = option_text(options, "color"),
        .is_csv_raw = option_flag(options, "csv-raw"),
        .is_local = option_flag(options, "local"),
    };
    int r = option_number(options, "width", LOOK_COLUMNS_MAX, &wish.columns, err);
    if (r < 0)
        return r;
    look_make(&wish, ret);
    ret->csv_for_spreadsheet = is_for_spreadsheet;
    if (is_for_spreadsheet && (ret->format != SHEET_CSV || ret->csv_raw))
        return error_set(err, ERROR_USAGE,
                         "--spreadsheet writes CSV with formulas escaped: omit -o and --csv-raw");
    return read_delimiter(options, ret, err);
}

/* --- the journals ----------------------------------------------------------------------------------- */

static void suggest_neosetctl_journal(const struct options *options, const struct audit *audit)
{
    EACH (journal, audit->journals, audit->count)
        if (str_ends_with(journal->meta->path, "neosetctl.db"))
            return;
    CLEANUP_FREE char *own = state_path_neosetctl(1);
    /* --journal replaces the default journal, so that must then be named too. */
    bool is_default =
        audit->count > 0 && (option_count(options, "journal") == 0 ||
                             str_equal(option_text(options, "journal"), getenv("NEOSET_JOURNAL")));
    audit_say(audit,
              "neosetctl records its writes and their user in its own journal, on the machine where it ran: "
              "add %s--journal %s%s%s",
              option_is_given(options, "live") ? "--from-cluster " : "",
              own ? own : "~/.local/state/neoset/neosetctl.db", is_default ? " --journal " : "",
              is_default ? audit->journals[0].meta->path : "");
}

/* For a query that found nothing, or no journal. A journal that a test of the controller left on this machine
 * is read by default, so the user may not notice that the cluster's journals were not. */
static void suggest_other_sources(const struct options *options, const struct audit *audit)
{
    bool has_cluster = option_is_given(options, "live") || audit_has_cluster_flag(options);
    if (!audit_defaults_to_file(options))
        audit_say(audit,
                  "%s`neoset-audit postmortem --reconstruct -n NAMESPACE` tells what a cluster still shows "
                  "of StatefulSets that nobody recorded",
                  has_cluster ? "" : "--from-cluster reads the journals of a controller in the cluster. ");
    suggest_neosetctl_journal(options, audit);
}

/* These queries list what went wrong. If they find nothing, that is good news, so no other journal is
 * suggested. */
static bool asks_for_faults(const struct options *options)
{
    const char *command = option_command_name(options);
    const char *what = str_equal(command, "export") ? option_argument(options, 0) : command;
    return IS_ONE_OF(what, "in-doubt", "failovers", "overlaps");
}

/* --- commands --------------------------------------------------------------------------------------- */

static int run_export(struct audit *audit, const struct options *options, const struct audit_filter *filter,
                      struct error **err)
{
    const char *what = option_argument_count(options) > 0 ? option_argument(options, 0) : "entries";
    if (!str_equal(what, "operations") && (filter->is_troubled || filter->reason || filter->actor))
        return error_set(err, ERROR_USAGE,
                         "--troubled, --reason and --actor select operations: use `export operations`");
    EACH (audit_export, audit_exports, audit_export_count)
        if (str_equal(what, audit_export->name))
            return audit_export->run(audit, filter, err);
    CLEANUP_FREE char *names = audit_export_names();
    return error_set(err, ERROR_USAGE, "export takes one of %s, not %s", names, what);
}

/* A report is still useful without them. */
static void add_own_journals(struct audit *audit)
{
    for (int number = 1; number <= JOURNAL_NEOSETCTL_FILES_MAX; number++) {
        CLEANUP_FREE char *path = state_path_neosetctl(number);
        CLEANUP_ERROR struct error *err = NULL;
        if (path && access(path, F_OK) == 0 && audit_add_own_journal(audit, path, &err) < 0)
            audit_say(audit, "the report lacks your own journal: %s", error_text(err));
    }
}

/* A sandbox has a state directory of its own, so every journal in it is of its cluster. */
static const char *own_cluster(const struct options *options)
{
    const char *sandbox = getenv("NEOSET_SANDBOX");
    bool is_in_sandbox =
        sandbox && str_equal(sandbox, getenv("XDG_STATE_HOME")) && !option_is_given(options, "journal");
    return is_in_sandbox ? POSTMORTEM_ANY_CLUSTER : option_text(options, "cluster");
}

static char *const *arguments; /* as given to main() */

static int run_postmortem(struct audit *audit, const struct options *options,
                          const struct audit_filter *filter, struct error **err)
{
    const char *format = option_text(options, "output");
    CLEANUP_FREE char *command = audit_command_to_repeat(arguments);
    struct postmortem_request request = {.operation = option_argument(options, 0),
                                         .filter = *filter,
                                         .is_for_all = option_flag(options, "all-namespaces"),
                                         .is_markdown = str_equal(format, "markdown"),
                                         .is_terminal = !format && isatty(STDOUT_FILENO),
                                         .command = command,
                                         .quotes_logs = option_flag(options, "logs"),
                                         .is_csv = str_equal(format, "csv"),
                                         .cluster = own_cluster(options),
                                         .csv_target = option_text(options, "csv")};
    if (request.cluster)
        add_own_journals(audit);
    int r = audit_postmortem(audit, &request, &audit->out->text, err);
    return r < 0 ? r : out_flush(audit->out, err);
}

static int read_query(struct buf *query, struct error **err)
{
    if (!audit_stdin_can_hold_query())
        return 0;
    if (poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, STDIN_NOTICE_MS) == 0)
        say("waiting for a query on stdin; to list the tables, run `neoset-audit sql </dev/null`");
    char chunk[4096];
    for (ssize_t length; !query->overflowed && (length = read(STDIN_FILENO, chunk, sizeof chunk)) != 0;) {
        if (length < 0)
            return error_set(err, ERROR_USAGE, "cannot read the query from stdin: %s", strerror(errno));
        if (memchr(chunk, '\0', (size_t)length))
            return error_set(err, ERROR_USAGE, "the query on stdin has a NUL byte: save it as UTF-8 text");
        buf_add(query, chunk, (size_t)length);
    }
    if (query->overflowed)
        return error_set(err, ERROR_USAGE, "the query on stdin exceeds %d MiB: give one SELECT statement",
                         QUERY_BYTES_MAX >> 20);
    return 0;
}

static int run_sql(struct audit *audit, const struct options *options, const struct audit_filter *filter,
                   struct error **err)
{
    const char *query = option_argument(options, 0), *save_path = option_text(options, "save");
    CLEANUP_BUF struct buf input = BUF_INIT(QUERY_BYTES_MAX);
    bool reads_stdin = query ? str_equal(query, "-") : !save_path;
    int r = reads_stdin ? read_query(&input, err) : 0;
    if (reads_stdin)
        query = NULL;
    if (strspn(buf_text(&input), " \t\r\n") < input.length)
        query = buf_text(&input);
    return r < 0 ? r : audit_sql(audit, query, save_path, filter, err);
}

static int run_in_doubt(struct audit *audit, const struct options *options, const struct audit_filter *filter,
                        int *ret_exit, struct error **err)
{
    int64_t older_than_us = 0;
    const char *age = option_text(options, "older-than");
    if (age && duration_parse(age, &older_than_us, err) < 0)
        return error_wrap(err, -ERROR_USAGE, "--older-than");
    int64_t found = 0;
    int r = audit_in_doubt(audit, filter, older_than_us, &found, err);
    if (r == 0 && found > 0 && option_flag(options, "check"))
        *ret_exit = AUDIT_EXIT_IN_DOUBT;
    return r;
}

static void show_progress(void *, const char *stage, int64_t done, int64_t total)
{
    if (stage)
        fprintf(stderr, "\r%s: %s %3d %%\x1b[K", audit_program.name, stage,
                total > 0 ? (int)(100 * MIN(done, total) / total) : 0);
    else
        fputs("\r\x1b[K", stderr);
}

static int run_verify(struct audit *audit, const struct options *options, int *ret_exit, struct error **err)
{
    struct journal_head heads[HEADS_MAX];
    int count = option_count(options, "head");
    if (count > HEADS_MAX)
        return error_set(err, ERROR_USAGE, "too many heads (%d): at most %d at a time", count, HEADS_MAX);
    for (int i = 0; i < count; i++) {
        const char *text = option_text_at(options, "head", i);
        int r = *text == '{' ? journal_head_parse_json(text, &heads[i], err)
                             : journal_head_parse(text, &heads[i], err);
        if (r < 0)
            return error_wrap(err, -ERROR_USAGE, "--head");
    }
    bool has_progress = isatty(STDERR_FILENO) && isatty(STDOUT_FILENO);
    struct audit_verify_options verify = {.is_quick = option_flag(options, "quick"),
                                          .heads = heads,
                                          .head_count = (size_t)count,
                                          .progress = has_progress ? show_progress : NULL};
    bool is_intact = false;
    int r = audit_verify(audit, &verify, &is_intact, err);
    if ((r == 0 && !is_intact) || r == -ERROR_CORRUPT)
        *ret_exit = AUDIT_EXIT_BROKEN;
    return r;
}

/* SQLite takes a file that was truncated within its header for no database at all. `verify` must still report
 * it as a truncated journal. */
static bool is_cut_in_header(const char *path)
{
    enum { HEADER_BYTES = 100 };
    static const char magic[] = "SQLite format 3";
    CLEANUP_BUF struct buf start = BUF_INIT(HEADER_BYTES);
    struct stat file;
    return stat(path, &file) == 0 && S_ISREG(file.st_mode) && real_read_file(NULL, path, &start, NULL) == 0 &&
           memcmp(buf_text(&start), magic, MIN(start.length, sizeof magic)) == 0;
}

/* result is that of opening the journals. */
static bool is_truncated(const struct options *options, int result)
{
    for (int i = 0; result < 0 && i < option_count(options, "journal"); i++)
        if (is_cut_in_header(option_text_at(options, "journal", i)))
            return true;
    return result == -ERROR_CORRUPT;
}

/* Replaces the file atomically. */
static int write_cursor(void *context, const char *text, struct error **err)
{
    int r = real_write_file(NULL, context, 0600, text, strlen(text), err);
    return r == -ERROR_NOT_FOUND ? -ERROR_FAILED : r; /* that exit code is for a missing operation */
}

/* Runs before anything is printed: if the cursor cannot be saved, the next call prints the same entries
 * again. */
static int check_cursor_folder(const char *path, struct error **err)
{
    CLEANUP_FREE char *folder = xstrdup(path);
    char *slash = strrchr(folder, '/');
    if (slash)
        slash[slash == folder ? 1 : 0] = '\0';
    const char *name = slash ? folder : ".";
    if (access(name, W_OK | X_OK) == 0)
        return 0;
    /* Not -ERROR_NOT_FOUND, whose exit code is for a missing operation or object. */
    (void)error_set_errno(err, errno, "the cursor file %s: cannot write to directory %s", path, name);
    return -ERROR_FAILED;
}

/* Sleeps until the next poll. Returns false after a stop signal, or if the reader of stdout has closed it. */
static bool wait_a_moment(void *)
{
    struct pollfd output = {.fd = STDOUT_FILENO};
    int ready = poll(&output, 1, POLL_MS);
    bool nobody_reads = ready > 0 && (output.revents & (POLLERR | POLLHUP)) != 0;
    return !was_interrupted && !nobody_reads;
}

static int run_tail(struct audit *audit, const struct options *options, const struct audit_filter *filter,
                    struct error **err)
{
    struct audit_tail_options tail = {.last = TAIL_LAST_DEFAULT};
    CLEANUP_BUF struct buf text = BUF_INIT(CURSOR_BYTES_MAX);
    const char *path = option_text(options, "cursor-file");
    if (path) {
        CLEANUP_ERROR struct error *own = NULL;
        int r = real_read_file(NULL, path, &text, &own);
        if (r < 0 && r != -ERROR_NOT_FOUND)
            return error_set(err, own->code, "the cursor file: %s", error_text(own));
        tail.cursor_text = r == 0 ? buf_text(&text) : NULL;
        r = check_cursor_folder(path, err);
        if (r < 0)
            return r;
        tail.last = -1;
        tail.keep_cursor = write_cursor;
        tail.context = (void *)path;
    }
    int r = option_number(options, "last", INT64_C(1000000000), &tail.last, err);
    if (r < 0)
        return r;
    if (option_flag(options, "follow")) {
        tail.wait = wait_a_moment;
        /* tail --follow is the only command that exits with 0 when interrupted. */
        struct sigaction interrupt = {.sa_handler = on_interrupt};
        sigaction(SIGINT, &interrupt, NULL);
        sigaction(SIGTERM, &interrupt, NULL);
    }
    return audit_tail(audit, filter, &tail, err);
}

static int run_backup(struct audit *audit, const char *target, struct error **err)
{
    int r = audit_backup(audit, target, err);
    if (r < 0)
        return r == -ERROR_NOT_FOUND ? -ERROR_FAILED : r;
    if (str_equal(target, "-"))
        return 0;
    audit_say(audit, "%s is a backup of %s; check it with `neoset-audit verify --journal %s`", target,
              audit->journals[0].meta->path, target);
    return 0;
}

static int run_command(struct audit *audit, const struct options *options, const struct audit_filter *filter,
                       int *ret_exit, struct error **err)
{
    const char *command = option_command_name(options);
    if (str_equal(command, "list"))
        return audit_list(audit, filter, err);
    if (str_equal(command, "show"))
        return audit_show(audit, option_argument(options, 0), err);
    if (str_equal(command, "timeline"))
        return audit_timeline(audit, option_argument(options, 0), filter, err);
    if (str_equal(command, "postmortem"))
        return run_postmortem(audit, options, filter, err);
    if (str_equal(command, "export"))
        return run_export(audit, options, filter, err);
    if (str_equal(command, "sql"))
        return run_sql(audit, options, filter, err);
    if (str_equal(command, "stats"))
        return audit_stats(audit, filter, str_equal(option_text(options, "by"), "week"), err);
    if (str_equal(command, "in-doubt"))
        return run_in_doubt(audit, options, filter, ret_exit, err);
    if (str_equal(command, "runs"))
        return audit_runs(audit, filter, err);
    if (str_equal(command, "verify"))
        return run_verify(audit, options, ret_exit, err);
    if (str_equal(command, "backup"))
        return run_backup(audit, option_argument(options, 0), err);
    if (str_equal(command, "serve"))
        return audit_serve(audit, option_argument(options, 0), err);
    ENSURE(str_equal(command, "tail"));
    return run_tail(audit, options, filter, err);
}

static int open_journals(const struct options *options, struct audit *audit, struct error **err)
{
    audit->opens_only_named = IS_ONE_OF(option_command_name(options), "backup", "serve");
    int r = audit_options_open(options, NULL, audit, err);
    for (int i = 0; i < option_count(options, "live"); i++)
        audit_assume_live(audit, option_text_at(options, "live", i));
    EACH (journal, audit->journals, audit->count)
        if (journal->meta->is_extract && !journal->meta->lives)
            audit_say(audit, "%s is an extract: it lacks other namespaces and times", journal->meta->path);
    return r;
}

/* `neoset-audit __scope FETCHED ARGUMENT...` tells neoset-history which extract the query needs. An empty
 * line means the whole journals. It fails only for wrong usage, so that the user learns of that before
 * anything is copied. */
static int print_scope(const struct options *options, const char *fetched)
{
    CLEANUP_ERROR struct error *err = NULL;
    struct audit audit = {.now_us = wall_us()};
    struct audit_filter filter;
    struct audit_objects objects = {0};
    int r = audit_options_filter(options, audit.now_us, &filter, &objects, &err);
    if (r == 0 && audit_options_reconstruct(options))
        r = error_set(&err, ERROR_USAGE,
                      "--reconstruct reads no controller's journal: run neoset-audit instead");
    if (r == 0)
        r = audit_check_cluster_flags(options, &err);
    if (r < 0) {
        say(error_text(err));
    } else if (!option_is_given(options, "journal") || open_journals(options, &audit, NULL) == 0) {
        if (audit.count > 0 && option_is_given(options, "cluster"))
            add_own_journals(&audit);
        CLEANUP_FREE char *scope = audit_next_scope(&audit, options, &filter, fetched);
        puts(scope ? scope : "");
    }
    audit_close(&audit);
    audit_objects_done(&objects);
    return audit_exit_of(r);
}

static int run(const struct options *options)
{
    CLEANUP_ERROR struct error *err = NULL;
    struct out out;
    out_init(&out, STDOUT_FILENO);
    CLEANUP_JSON cJSON *said = json_new_array();
    struct audit audit = {.out = &out, .now_us = wall_us(), .notice = notice, .context = said};
    struct audit_filter filter;
    struct audit_objects objects = {0};
    struct scratch scratch = {0};
    bool reconstructs = audit_options_reconstruct(options);
    int exit_code = AUDIT_EXIT_DONE;
    int r = look_of(options, &audit.look, &err);
    if (r == 0)
        r = audit_options_filter(options, audit.now_us, &filter, &objects, &err);
    if (r == 0) {
        const char *time = audit_options_time_without_zone(options);
        if (time && option_flag(options, "local"))
            audit_say(&audit,
                      "\"%s\" names no zone, so it is read as UTC; --local changes only the output. For "
                      "local time, add the offset, as in 07:05+01:00",
                      time);
        r = reconstructs ? audit_reconstruct(options, &filter, &scratch, &audit, &err)
                         : open_journals(options, &audit, &err);
        if (str_equal(option_command_name(options), "verify") && is_truncated(options, r))
            exit_code = AUDIT_EXIT_BROKEN;
        /* The exit code for "not found" is for a missing operation or object, not a missing file. */
        if (r == -ERROR_NOT_FOUND && !(audit.count > 0 && audit.journals[audit.count - 1].is_temporary))
            r = -ERROR_FAILED;
        if (r == 0)
            r = audit_check_objects(&audit, &filter, &err);
        if (r == 0)
            r = audit_follow_adoption(&audit, &filter, objects.items, &err);
        if (r == 0)
            r = run_command(&audit, options, &filter, &exit_code, &err);
    }
    if (r == 0 && audit.joins->error)
        r = error_set(&err, ERROR_FAILED, "whole_operation is incomplete: %s",
                      error_text(audit.joins->error));
    if (r < 0)
        say(error_text(err));
    bool has_no_journal = r == -ERROR_FAILED && audit.count == 0 && option_count(options, "journal") == 0;
    if (has_no_journal && audit_defaults_to_file(options))
        say("for a cluster's journals, give --from-cluster to verify, tail or in-doubt; to back them up, run "
            "`neoset-audit verify --dir DIR`");
    if (!reconstructs && (has_no_journal || r == -ERROR_NOT_FOUND ||
                          (r == 0 && audit.found_nothing && !asks_for_faults(options))))
        suggest_other_sources(options, &audit);
    audit_close(&audit);
    scratch_done(&scratch);
    audit_objects_done(&objects);
    out_done(&out);
    return exit_code != AUDIT_EXIT_DONE ? exit_code : audit_exit_of(r);
}

int main(int argc, char **argv)
{
    arguments = argv;
    standard_files_ensure();
    umask(077);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGXFSZ, SIG_IGN); /* handle a file size limit like a full disk instead of dying */
    int exit_code = 0;
    int skipped = argc > 2 && str_equal(argv[1], "__scope") ? 2 : 0;
    CLEANUP_OPTIONS struct options *options =
        option_main(&audit_program, argc - skipped, argv + skipped, &exit_code);
    if (!options)
        return exit_code;
    if (skipped)
        return print_scope(options, argv[2]);
    CLEANUP_ERROR struct error *err = NULL;
    int r = audit_reads_cluster(options) ? audit_exec_history(options, argc, argv, &err) : 0;
    if (r < 0)
        say(error_text(err));
    /* Without a flag such as --context, the cluster was only a fallback. The query then goes on, and reports
     * the missing local journal. */
    if (r < 0 && audit_has_cluster_flag(options))
        return audit_exit_of(r);
    hint_set_flags((struct hint_flags){.kubeconfig = option_text(options, "kubeconfig"),
                                       .context = option_text(options, "context"),
                                       .controller_namespace = option_text(options, "controller-namespace")});
    return run(options);
}
