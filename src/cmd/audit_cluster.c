/* SPDX-License-Identifier: Apache-2.0 */
#include "cmd/audit_cluster.h"

#include "ctl/shared/state_path.h"
#include "env/download.h"
#include "env/program.h"
#include "env/scratch.h"
#include "journal/extract.h"

#include <errno.h>
#include <unistd.h>

/* Tells neoset-history which neoset-audit started it. */
#define CALLER_VARIABLE "NEOSET_HISTORY_CALLER"

static const struct {
    const char *name;
    const char *history_flag;
} cluster_flags[] = {
    {"kubeconfig", "--kubeconfig"},
    {"context", "--context"},
    {"controller-namespace", "--namespace"},
    {"dir", "--dir"},
};

static int produce_backup(void *path, const char *, download_write *write, void *client, struct error **err)
{
    CLEANUP_JOURNAL_READER struct journal_reader *reader = NULL;
    int r = journal_reader_open(path, &reader, err);
    return r < 0 ? r : journal_backup_stream(reader, write, client, err);
}

static int produce_extract(void *path, const char *query, download_write *write, void *client,
                           struct error **err)
{
    CLEANUP_JOURNAL_READER struct journal_reader *reader = NULL;
    struct extract_scope scope;
    int r = extract_scope_parse(query, &scope, err);
    if (r == 0)
        r = journal_reader_open(path, &reader, err);
    return r < 0 ? r : journal_extract(reader, &scope, scratch_parent(), write, client, err);
}

int audit_serve(struct audit *audit, const char *port_text, struct error **err)
{
    static const struct download_route routes[] = {
        {"/journal.db", produce_backup}, {"/extract.db.gz", produce_extract}, {0}};
    enum { CLIENT_LIMIT_MS = 15 * 60 * 1000 };
    char *end = NULL;
    long port = strtol(port_text, &end, 10);
    if (*end || port < 1 || port > UINT16_MAX)
        return error_set(err, ERROR_USAGE, "serve needs a port from 1 to 65535, not \"%s\"", port_text);
    if (audit->count != 1)
        return error_set(err, ERROR_USAGE, "serve takes one journal: give one --journal");
    CLEANUP_FREE char *path = xstrdup(audit->journals[0].meta->path);
    audit_close(audit); /* a forked process must not inherit a SQLite connection */
    return download_serve((unsigned)port, routes, CLIENT_LIMIT_MS, path, err);
}

bool audit_defaults_to_file(const struct options *options)
{
    /* These check or follow one machine's journal, so a missing file must stay an error. */
    return IS_ONE_OF(option_command_name(options), "verify", "backup", "serve", "tail", "in-doubt");
}

bool audit_has_cluster_flag(const struct options *options)
{
    EACH (cluster_flag, cluster_flags, ARRAY_SIZE(cluster_flags))
        if (option_is_given(options, cluster_flag->name))
            return true;
    return option_flag(options, "from-cluster");
}

int audit_check_cluster_flags(const struct options *options, struct error **err)
{
    if (getenv(CALLER_VARIABLE))
        return 0;
    EACH (flag, cluster_flags, ARRAY_SIZE(cluster_flags))
        if (option_is_given(options, flag->name))
            return error_set(
                err, ERROR_USAGE,
                "neoset-history takes %s before the command: move it there, or run neoset-audit instead",
                flag->history_flag);
    return 0;
}

bool audit_reads_cluster(const struct options *options)
{
    /* neoset-history runs this program with the same command line, once it has copied the journals. That run
     * must read the copies, and not start neoset-history again. */
    if (getenv(CALLER_VARIABLE) || audit_options_reconstruct(options))
        return false;
    if (audit_has_cluster_flag(options))
        return true;
    CLEANUP_FREE char *path = state_path_controller(NULL, geteuid() == 0);
    return !audit_defaults_to_file(options) && option_count(options, "journal") == 0 && path &&
           access(path, F_OK) < 0 && errno == ENOENT;
}

/* How many words from here on are such an addition: `--journal COPY --live COPY`, or `--cluster=UID`. */
static size_t count_added_words(char *const *words)
{
    if (!getenv(CALLER_VARIABLE))
        return 0;
    if (str_starts_with(words[0], "--cluster="))
        return 1;
    bool is_copy = str_equal(words[0], "--journal") && words[1] && str_equal(words[2], "--live") &&
                   str_equal(words[1], words[3]);
    return is_copy ? 4 : 0;
}

char *audit_command_to_repeat(char *const *argv)
{
    struct buf text = BUF_INIT(SIZE_MAX);
    buf_add_text(&text, audit_program.name);
    for (char *const *each = argv + 1; *each;) {
        size_t added = count_added_words(each);
        CLEANUP_FREE char *word = str_shell_word(*each);
        if (added == 0 && !str_equal(*each, "--"))
            buf_addf(&text, " %s", word);
        each += MAX(added, 1);
    }
    return buf_take(&text);
}

int audit_exec_history(const struct options *options, int argc, char **argv, struct error **err)
{
    CLEANUP_FREE char *own = program_find(audit_program.name), *history = program_find("neoset-history");
    CLEANUP_FREE const char **words =
        xcalloc((size_t)argc + 2 * ARRAY_SIZE(cluster_flags) + 2, sizeof *words);
    size_t count = 0;
    words[count++] = history;
    EACH (cluster_flag, cluster_flags, ARRAY_SIZE(cluster_flags)) {
        const char *value = option_text(options, cluster_flag->name);
        if (!value)
            continue;
        if (!*value)
            return error_set(err, ERROR_USAGE, "--%s is empty: give a value, or omit it", cluster_flag->name);
        words[count++] = cluster_flag->history_flag;
        words[count++] = value;
    }
    words[count++] = "--";
    for (int i = 1; i < argc; i++)
        words[count++] = argv[i];
    ENSURE(setenv(CALLER_VARIABLE, own, 1) == 0);
    return error_set(
        err, ERROR_FAILED,
        "cannot run neoset-history, which reads a cluster's journals (%s): run `make install`, or "
        "add the source's tools/ to PATH",
        strerror(program_exec(words)));
}
