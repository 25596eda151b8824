/* SPDX-License-Identifier: Apache-2.0 */
#include "cmd/audit_options.h"
#include "audit/load/time_arg.h"
#include "base/time_text.h"
#include "cmd/audit_complete.h"
#include "cmd/journal_paths.h"
#include "ctl/shared/library_text.h"
#include "ctl/shared/state_path.h"

#include <sys/stat.h>
#include <unistd.h>

enum {
    INDEX_LIST,
    INDEX_SHOW,
    INDEX_TIMELINE,
    INDEX_POSTMORTEM,
    INDEX_EXPORT,
    INDEX_SQL,
    INDEX_STATS,
    INDEX_IN_DOUBT,
    INDEX_RUNS,
    INDEX_VERIFY,
    INDEX_BACKUP,
    INDEX_TAIL,
    INDEX_SERVE,
};

#define OF(name) (UINT64_C(1) << INDEX_##name)
#define ROWS (OF(LIST) | OF(TIMELINE) | OF(EXPORT) | OF(STATS) | OF(IN_DOUBT) | OF(TAIL))
#define OPERATIONS (OF(LIST) | OF(TIMELINE) | OF(EXPORT) | OF(STATS))
#define QUERIES (~(OF(BACKUP) | OF(SERVE)))
#define SHOWN (~(OF(BACKUP) | OF(SERVE) | OF(POSTMORTEM)))
#define RECONSTRUCTING (OF(LIST) | OF(POSTMORTEM) | OF(EXPORT) | OF(SQL))

static const struct option_command commands[] = {
    [INDEX_LIST] = {.name = "list",
                    .help = "list operations, newest first",
                    .more = "--since also shows operations that began earlier and were still running. "
                            "--troubled, --reason and --kind outage "
                            "also show outages and trouble outside any operation. --kind failover shows the "
                            "changes of a primary, and --kind overlap the times with too many."},
    [INDEX_SHOW] =
        {.name = "show",
         .arguments = "OP",
         .help = "show the steps, waits and runs of one operation",
         .more = "A step is one write to the cluster. `advance` saves progress in the object's status, "
                 "`gate` sets a pod's readiness gate, and `block` invalidates an earlier write that may "
                 "still arrive. `reserve` and `unreserve` take and release a disruption in a "
                 "PodDisruptionBudget. A `claim` is a PVC. A run's epoch is its leadership term.",
         .arguments_min = 1,
         .arguments_max = 1},
    [INDEX_TIMELINE] = {.name = "timeline",
                        .arguments = "[OP]",
                        .help = "draw steps, waits and controller restarts on a time axis",
                        .more = "Without OP, draws the ten newest operations that match the filters, oldest "
                                "first. Without OP or filters, draws the newest operation.",
                        .arguments_max = 1},
    [INDEX_POSTMORTEM] = {.name = "postmortem",
                          .arguments = "[OP]",
                          .help = "report who changed what, why it failed and how long pods were down",
                          .more = "Covers one operation; or, over a time range, the objects of --for, one "
                                  "namespace (-n) or all (-A). Writes "
                                  "one self-contained HTML page to stdout.",
                          .arguments_max = 1},
    [INDEX_EXPORT] =
        {.name = "export",
         .arguments = "[entries|events|operations|hooks|steps|outages|failovers|overlaps|waits|incidents|"
                      "members|phases|components]",
         .help = "export the history as CSV or JSON lines, oldest first",
         .more = "Text that a spreadsheet could run as a formula gets a leading ' (not with --csv-raw); "
                 "control characters are escaped. Times are RFC 3339, durations are seconds, and missing "
                 "values are empty or null.\nColumns are stable, and new ones are added at the end. "
                 "`neoset-audit sql` lists them.",
         .arguments_max = 1},
    [INDEX_SQL] = {.name = "sql",
                   .arguments = "[QUERY]",
                   .help = "query the exports with SQL",
                   .more = "Each export is a table with the same columns. Join them on whole_operation. "
                           "QUERY is one SELECT statement in SQLite's dialect, and runs on a temporary copy. "
                           "Without QUERY or --save, reads the query from a file or a pipe on stdin. Without "
                           "any, prints the schema.",
                   .arguments_max = 1},
    [INDEX_STATS] = {.name = "stats",
                     .help = "summarize success, duration and outage by object or week",
                     .more =
                         "Success is the share of finished operations that completed. Durations are those of "
                         "completed operations. An operation's outage is the sum over its pods. The kinds "
                         "failover and no-primary count the times without a primary."},
    [INDEX_IN_DOUBT] = {.name = "in-doubt", .help = "list steps that have no outcome yet"},
    [INDEX_RUNS] = {.name = "runs",
                    .help = "list controller runs and how each ended",
                    .more = "A run is one process, from its start to its exit. END is `lives` while it is "
                            "running, `stopped` after a clean exit, and otherwise `died`. EPOCH is the "
                            "leadership term, which rises when a process becomes the leader."},
    [INDEX_VERIFY] =
        {.name = "verify",
         .help = "check the journal for tampering and corruption",
         .more = "Checks the hash chain, the derived tables and SQLite's integrity. Missing last entries "
                 "cannot be detected from the file alone: pass --head with the Lease annotation "
                 "apps.neo.io/journal-head, or with the head that an earlier verify printed."},
    [INDEX_BACKUP] = {.name = "backup",
                      .arguments = "FILE",
                      .help = "copy the journal safely while it is in use",
                      .more = "Use this instead of cp: a plain copy of a journal in use lacks the newest "
                              "entries. With - as FILE, writes to stdout and creates no temporary file.",
                      .arguments_min = 1,
                      .arguments_max = 1,
                      .is_file = true},
    [INDEX_TAIL] = {.name = "tail",
                    .help = "print or follow the newest entries",
                    .more = "With --cursor-file, the first call starts at the oldest entry and each later "
                            "call resumes where the last one stopped."},
    [INDEX_SERVE] = {.name = "serve",
                     .arguments = "PORT",
                     .help = "serve a backup at http://127.0.0.1:PORT/journal.db",
                     .more = "Also serves extracts, which it builds in TMPDIR. Every local process can read "
                             "both. Runs until its parent process exits. "
                             "neoset-controller --history-port starts this.",
                     .arguments_min = 1,
                     .arguments_max = 1},
    {0},
};

static const struct option_spec specs[] = {
    {.name = "journal",
     .value = "FILE",
     .help = "journal to read, or a directory of them (*.db)",
     .variable = "NEOSET_JOURNAL",
     .fallback_text = "a local controller's, else the cluster's",
     .repeats = true,
     .is_file = true},
    {.name = "reconstruct",
     .help = "need no journal: read what pods, Events and ControllerRevisions still show of StatefulSets",
     .commands = RECONSTRUCTING},
    {.name = "from-cluster",
     .help = "read the cluster's journals, and any --journal too; else implied by the next four options",
     .commands = QUERIES},
    {.name = "kubeconfig", .value = "FILE", .help = "kubeconfig file", .commands = QUERIES, .is_file = true},
    {.name = "context", .value = "NAME", .help = "kubeconfig context", .commands = QUERIES},
    {.name = "controller-namespace",
     .value = "NS",
     .help = "the controller's namespace",
     .fallback_text = "neoset-system, else the one that has its pods",
     .commands = QUERIES},
    {.name = "dir",
     .value = "DIR",
     .help = "keep whole copies of the journals as DIR/POD.db; no file is overwritten",
     .commands = QUERIES,
     .is_file = true},
    {.name = "output",
     .letter = 'o',
     .value = "FORMAT",
     .help = "output format",
     .choices = SHEET_FORMATS,
     .fallback_text = "short on a terminal, else table; export: csv",
     .commands = SHOWN},
    {.name = "output",
     .letter = 'o',
     .value = "FORMAT",
     .help = "format of the report; csv is its chronology",
     .choices = "html|markdown|csv",
     .fallback_text = "html; the first screen on a terminal",
     .commands = OF(POSTMORTEM)},
    {.name = "csv",
     .value = "PATH",
     .help = "also write NAME.csv, one sheet of all outages and changes; or all tables, into a directory",
     .commands = OF(POSTMORTEM),
     .is_file = true},
    {.name = "logs",
     .help = "quote the logs that --keep-logs saved, or that --reconstruct finds; they can hold passwords",
     .commands = OF(POSTMORTEM)},
    {.name = "cluster",
     .value = "UID",
     .help = "in HTML and Markdown, add what your own neosetctl journal has of the cluster whose kube-system "
             "has this UID; neoset-history sets this",
     .commands = OF(POSTMORTEM)},
    {.name = "save",
     .value = "FILE",
     .help = "write all tables to a new SQLite database",
     .commands = OF(SQL),
     .is_file = true},
    {.name = "for",
     .value = "KIND/NAME",
     .help = "only the history of this object, such as NeoSet/mysql or pod/mysql-3; takes what kubectl get "
             "-o name prints",
     .repeats = true,
     .commands = ROWS | OF(POSTMORTEM) | OF(SQL)},
    {.name = "namespace",
     .letter = 'n',
     .value = "NS",
     .help = "only this namespace",
     .commands = ROWS | OF(POSTMORTEM) | OF(SQL)},
    {.name = "all-namespaces",
     .letter = 'A',
     .help = "all namespaces (the default)",
     .commands = ROWS | OF(POSTMORTEM) | OF(SQL)},
    {.name = "kind",
     .value = "KIND",
     .help = "operations (rollout, scale ...), steps (update-in-place ...) or entries (intent,applied ...) "
             "of this kind",
     .commands = ROWS},
    {.name = "operation-kind",
     .value = "KIND",
     .help = "only what belongs to operations of this kind (repair, hooks, cleanup ...)",
     .commands = OF(EXPORT)},
    {.name = "outcome",
     .value = "OUTCOME",
     .help = "only operations (completed, failed ...) or steps (applied, rejected ...) with this outcome; "
             "open means unfinished; failed includes open operations that have failed",
     .commands = OPERATIONS},
    {.name = "troubled",
     .help =
         "only operations with a crash or other trouble, a failure or a recreation, whatever their outcome",
     .commands = OPERATIONS},
    {.name = "reason",
     .value = "TEXT",
     .help = "only operations whose reason contains this text, such as CrashLoopBackOff",
     .commands = OPERATIONS},
    {.name = "actor",
     .value = "TEXT",
     .help = "only operations whose field manager or user contains this text",
     .commands = OPERATIONS},
    {.name = "by",
     .value = "GROUP",
     .help = "how to group operations",
     .fallback = "object",
     .choices = "object|week",
     .commands = OF(STATS)},
    {.name = "since",
     .value = "TIME",
     .help =
         "at or after this time: 2h, 1w, 07:05, 2026-11-30, 2026-11-30T07:38+01:00, today or yesterday; UTC "
         "without a zone",
     .commands = ((ROWS | OF(RUNS)) & ~OF(IN_DOUBT)) | OF(POSTMORTEM) | OF(SQL)},
    {.name = "until",
     .value = "TIME",
     .help = "before this time",
     .commands = ((ROWS | OF(RUNS)) & ~OF(IN_DOUBT)) | OF(POSTMORTEM) | OF(SQL)},
    {.name = "limit",
     .value = "N",
     .help = "print at most N rows; 0 prints all",
     .commands = (ROWS | OF(RUNS)) & ~(OF(TAIL) | OF(STATS))},
    {.name = "check", .help = "exit with 5 when a step is in doubt", .commands = OF(IN_DOUBT)},
    {.name = "older-than",
     .value = "AGE",
     .help = "only steps of at least this age, such as 30s",
     .commands = OF(IN_DOUBT)},
    {.name = "quick", .help = "skip SQLite's integrity check", .commands = OF(VERIFY)},
    {.name = "head",
     .value = "ID:SEQ:HASH",
     .help = "fail unless the journal contains this head; also accepts the Lease annotation",
     .commands = OF(VERIFY),
     .repeats = true},
    {.name = "follow", .letter = 'f', .help = "keep printing new entries", .commands = OF(TAIL)},
    {.name = "last",
     .value = "N",
     .help = "start with the N newest entries",
     .fallback_text = "10",
     .commands = OF(TAIL)},
    {.name = "cursor-file",
     .value = "FILE",
     .help = "save the position in FILE and resume from it",
     .commands = OF(TAIL),
     .is_file = true},
    {.name = "csv-raw",
     .help = "do not prefix formulas with ' in CSV; unsafe for spreadsheets",
     .commands = SHOWN | OF(POSTMORTEM)},
    {.name = "spreadsheet",
     .help = "write CSV whose times and accents a spreadsheet reads correctly",
     .commands = SHOWN | OF(POSTMORTEM)},
    {.name = "delimiter",
     .value = "CHARACTER",
     .help = "separate the cells of CSV with this; Excel in German or French needs ';'",
     .fallback_text = "a comma",
     .commands = SHOWN | OF(POSTMORTEM)},
    {.name = "live",
     .value = "FILE",
     .help = "this --journal was just copied from a controller that still runs; neoset-history sets this",
     .commands = SHOWN | OF(POSTMORTEM),
     .repeats = true,
     .is_file = true},
    {.name = "local",
     .help = "print times in the local time zone instead of UTC",
     .commands = SHOWN | OF(POSTMORTEM)},
    {.name = "color",
     .value = "WHEN",
     .help = "when to use colors",
     .fallback = "auto",
     .choices = "auto|always|never",
     .commands = SHOWN},
    {.name = "width",
     .value = "COLUMNS",
     .help = "width of the timeline; also cuts a table's lines on a terminal",
     .fallback_text = "the terminal's, else 100",
     .commands = SHOWN},
    {0},
};

static const struct option_example examples[] = {
    {"list", "What happened in the last two hours", "neoset-audit list --journal journal.db --since -2h"},
    {"list", "Failed rollouts of one NeoSet",
     "neoset-audit list --for NeoSet/mysql -n prod --kind rollout --outcome failed"},
    {"list", "Rollouts that had trouble, even if they completed or were undone",
     "neoset-audit list --kind rollout --troubled"},
    {"stats", "Rollouts week by week", "neoset-audit stats --kind rollout --by week"},
    {"show", "Details of one operation", "neoset-audit show 1234"},
    {"timeline", "Timeline of one operation", "neoset-audit timeline 1234"},
    {"timeline", "Timeline of one pod", "neoset-audit timeline --for pod/mysql-3 -n prod"},
    {"postmortem", "One sheet of a day's outages and changes",
     "neoset-audit postmortem --for neo/db --since 1d --csv morning.csv"},
    {"postmortem", "Report on one operation", "neoset-audit postmortem 1234 > report.html"},
    {"postmortem", "Report on an incident that nobody recorded",
     "neoset-audit postmortem --reconstruct --for sts/db -n shop > report.html"},
    {"postmortem", "Review an afternoon in a namespace",
     "neoset-audit postmortem -n prod --since 12:00 > report.html"},
    {"export", "Export operations for a spreadsheet",
     "neoset-audit export operations --since 2026-11-01 > november.csv"},
    {"export", "Export all entries as JSON lines", "neoset-audit export entries -o jsonl > history.jsonl"},
    {"sql", "Downtime by pod",
     "neoset-audit sql 'SELECT pod, sum(duration_s) FROM outages GROUP BY pod'" OPTION_NEXT_LINE
     "--since 30d"},
    {"sql", "Run a query from a file", "neoset-audit sql -o csv < query.sql > report.csv"},
    {"sql", "Save all tables for another tool", "neoset-audit sql --save history.db"},
    {"in-doubt", "Alert when a step has been in doubt for over a minute",
     "neoset-audit in-doubt --check --older-than 1m"},
    {"verify", "Check for tampering and truncation", "neoset-audit verify --head ID:SEQ:HASH"},
    {"verify", "Back up the journals of a cluster", "neoset-audit verify --context prod --dir backup"},
    {"backup", "Back up the journal", "neoset-audit backup /backup/journal.db"},
    {"tail", "Print the entries added since the last call",
     "neoset-audit tail -o jsonl --cursor-file /var/lib/ship/cursor"},
    {0},
};

static const struct option_exit exits[] = {
    {AUDIT_EXIT_DONE, "done", 0},
    {AUDIT_EXIT_FAILED, "cannot read the journal or write the output", 0},
    {AUDIT_EXIT_USAGE, "wrong usage", 0},
    {AUDIT_EXIT_NOT_FOUND, "operation or object not found (show, timeline, postmortem)",
     OF(POSTMORTEM) | OF(SHOW) | OF(TIMELINE)},
    {AUDIT_EXIT_BROKEN, "verification failed: the journal was modified, truncated or forked", 0},
    {AUDIT_EXIT_IN_DOUBT, "steps are in doubt (in-doubt --check)", OF(IN_DOUBT)},
    {0},
};

const struct option_program audit_program = {
    .name = "neoset-audit",
    .summary = "show what the neoset controller did, when and why",
    .description = "Without a local journal, a query reads the cluster's journals with kubectl and curl; "
                   "verify, tail and in-doubt need --from-cluster for that. Several journals "
                   "are merged by time, with ids shown as JOURNAL:NUMBER. Times are in UTC.\nneosetctl has "
                   "its own journal: ~/.local/state/neoset/neosetctl.db (under $XDG_STATE_HOME if set). "
                   "neosetctl-2.db and so on are read with it.",
    .examples = examples,
    .commands = commands,
    .options = specs,
    .exits = exits,
    .usage_exit = AUDIT_EXIT_USAGE,
    .details = library_text,
    .files = state_path_files,
    .complete = audit_complete,
    .guesses = (const struct option_term[]){{"rollback", "neosetctl undo NAME"},
                                            {"describe", "neoset-audit show OP"},
                                            {"status", "neosetctl status NAME"},
                                            {0}},
    .see_also = "neoset-controller(1), neosetctl(1)",
};

static int filter_times(const struct options *options, int64_t now_us, struct audit_filter *ret,
                        struct error **err)
{
    const char *since = option_text(options, "since");
    const char *until = option_text(options, "until");
    int r = since ? when_parse(since, now_us, &ret->since_us, err) : 0;
    if (r < 0)
        return error_wrap(err, r, "--since");
    r = until ? when_parse(until, now_us, &ret->until_us, err) : 0;
    if (r < 0)
        return error_wrap(err, r, "--until");
    /* A time of day in the future means yesterday, as in "--since 23:30 --until 00:15" typed the next
     * morning. */
    const int64_t day_us = 86400 * US_PER_S;
    if (since && when_is_time_of_day(since) && ret->since_us > now_us) {
        ret->since_us -= day_us;
        if (until && when_is_time_of_day(until) && ret->until_us - day_us > ret->since_us)
            ret->until_us -= day_us;
    }
    if (ret->since_us != 0 && ret->until_us != 0 && ret->since_us >= ret->until_us)
        return error_set(err, ERROR_USAGE, "--since %s is not before --until %s", since, until);
    return 0;
}

const char *audit_options_time_without_zone(const struct options *options)
{
    const char *since = option_text(options, "since"), *until = option_text(options, "until");
    if (since && when_lacks_zone(since))
        return since;
    return until && when_lacks_zone(until) ? until : NULL;
}

void audit_objects_done(struct audit_objects *objects)
{
    EACH (text, objects->texts, objects->count)
        free(*text);
}

/* kubectl prints one name a line, so a value of --for can hold several. */
static int add_objects(const char *text, struct audit_objects *objects, struct error **err)
{
    static const char spaces[] = " \t\r\n";
    text += strspn(text, spaces);
    do {
        if (objects->count == AUDIT_OBJECTS_MAX)
            return error_set(err, ERROR_USAGE,
                             "--for takes at most %d objects: select their namespace with -n instead",
                             AUDIT_OBJECTS_MAX);
        CLEANUP_FREE char *word = xstrndup(text, strcspn(text, spaces));
        struct audit_filter one = {0};
        int r = audit_parse_for(word, &one, &objects->texts[objects->count], err);
        if (r < 0)
            return r;
        objects->items[objects->count++] = (struct audit_object){one.object, one.name};
        text += strlen(word);
        text += strspn(text, spaces);
    } while (*text);
    return 0;
}

int audit_options_filter(const struct options *options, int64_t now_us, struct audit_filter *ret,
                         struct audit_objects *objects, struct error **err)
{
    /* The parser has rejected the options that the command does not take, so those are unset. */
    *ret = (struct audit_filter){.namespace = option_text(options, "namespace"),
                                 .kind = option_text(options, "kind"),
                                 .operation_kind = option_text(options, "operation-kind"),
                                 .outcome = option_text(options, "outcome"),
                                 .is_troubled = option_flag(options, "troubled"),
                                 .reason = option_text(options, "reason"),
                                 .actor = option_text(options, "actor")};
    if (ret->namespace && !*ret->namespace)
        return error_set(err, ERROR_USAGE, "--namespace \"\": give a name, or --all-namespaces");
    if (ret->namespace && option_flag(options, "all-namespaces"))
        return error_set(err, ERROR_USAGE,
                         "--namespace and --all-namespaces contradict each other: give one of them");
    int r = filter_times(options, now_us, ret, err);
    if (r == 0)
        r = option_number(options, "limit", INT64_C(1000000000), &ret->limit, err);
    for (int i = 0; r == 0 && i < option_count(options, "for"); i++)
        r = add_objects(option_text_at(options, "for", i), objects, err);
    ret->objects = objects->items;
    ret->object_count = objects->count;
    if (objects->count == 1)
        *ret = audit_filter_at(ret, 0);
    return r;
}

bool audit_options_reconstruct(const struct options *options)
{
    /* Completion asks about a line that nothing has checked. */
    return (RECONSTRUCTING >> option_command_index(options) & 1) && option_flag(options, "reconstruct");
}

static int open_default(struct audit *audit, struct error **err)
{
    CLEANUP_FREE char *path = state_path_controller(NULL, geteuid() == 0);
    if (!path)
        return error_set(err, ERROR_USAGE, "no journal specified: use --journal FILE or set NEOSET_JOURNAL");
    int r = audit_open(audit, (const char *[]){path}, 1, err);
    return r < 0 ? error_wrap(err, r, "neither --journal nor NEOSET_JOURNAL is set") : 0;
}

int audit_options_open(const struct options *options, const char *last, struct audit *audit,
                       struct error **err)
{
    if (!last && option_count(options, "journal") == 0)
        return open_default(audit, err);
    struct journal_paths paths = {0};
    int r = last && !option_is_given(options, "journal") ? 0 : journal_paths_read(options, &paths, err);
    if (last)
        paths.items[paths.count++] = xstrdup(last);
    if (r == 0)
        r = audit_open(audit, (const char *const *)paths.items, paths.count, err);
    journal_paths_done(&paths);
    return r;
}

bool audit_stdin_can_hold_query(void)
{
    struct stat input;
    return fstat(STDIN_FILENO, &input) == 0 && !S_ISCHR(input.st_mode);
}

int audit_exit_of(int result)
{
    switch (result) {
    case 0:
        return AUDIT_EXIT_DONE;
    case -ERROR_USAGE:
        return AUDIT_EXIT_USAGE;
    case -ERROR_NOT_FOUND:
        return AUDIT_EXIT_NOT_FOUND;
    case -ERROR_FORKED:
        return AUDIT_EXIT_BROKEN;
    default:
        return AUDIT_EXIT_FAILED;
    }
}
