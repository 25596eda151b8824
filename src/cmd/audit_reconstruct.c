/* SPDX-License-Identifier: Apache-2.0 */
#include "cmd/audit_reconstruct.h"

#include "audit/tell/wording.h"
#include "env/env.h"
#include "env/program.h"
#include "journal/members.h"

enum { WORDS_MAX = 24, LOG_BYTES_MAX = 16 << 20 };

static int check_usage(const struct options *options, const struct audit_filter *filter, struct error **err)
{
    static const char *const of_journals[] = {"from-cluster", "controller-namespace", "dir"};
    EACH (name, of_journals, ARRAY_SIZE(of_journals))
        if (option_is_given(options, *name))
            return error_set(
                err, ERROR_USAGE,
                "--reconstruct reads no controller's journal: omit --%s, or add a copy with --journal",
                *name);
    bool is_postmortem = str_equal(option_command_name(options), "postmortem");
    if (is_postmortem && option_argument(options, 0))
        return error_set(err, ERROR_USAGE,
                         "the ids of --reconstruct change with each run: give --for sts/NAME instead");
    if (is_postmortem && !filter->namespace && !audit_filter_has_objects(filter) &&
        !option_flag(options, "all-namespaces"))
        return error_set(err, ERROR_USAGE, "postmortem needs --for sts/NAME, -n NAMESPACE or -A");
    for (size_t i = 0; i < MAX(filter->object_count, 1); i++) {
        const char *kind = audit_filter_at(filter, i).object;
        if (kind && !str_equal(kind, "StatefulSet") && !str_equal(kind, "Pod"))
            return error_set(
                err, ERROR_USAGE,
                "--reconstruct reads only StatefulSets and their pods: for a %s, use --from-cluster", kind);
    }
    return 0;
}

/* The recorder's warnings become remarks. After a failure, the last of them is its cause, with a remedy. */
static int read_log(struct audit *audit, char *log, int exit_code, struct error **err)
{
    CLEANUP_FREE char *warning = NULL, *last = NULL;
    while (log && *log) {
        const char *line = strsep(&log, "\n");
        CLEANUP_JSON cJSON *entry = NULL;
        (void)json_parse(line, strlen(line), &entry, NULL);
        str_replace(&last, json_str(entry, "message") ?: line);
        if (str_equal(json_str(entry, "level"), "warning"))
            str_replace(&warning, last);
        if (exit_code == 0)
            audit_say(audit, "%s", last);
    }
    if (exit_code == 0)
        return 0;
    /* The recorder may have given up without a warning. Its last line is then "--once gave up after 3s:
     * CAUSE". The user gave no --once, so only the cause is shown. */
    if (str_starts_with(last ?: "", "--once gave up") && strstr(last, ": "))
        warning = warning ?: xstrdup(strstr(last, ": ") + 2);
    return error_set(err, exit_code == 64 ? ERROR_USAGE : ERROR_FAILED, "cannot read the cluster%s: %s",
                     strstr(last ?: "", "journal") ? " into a temporary journal, for which TMPDIR needs 64 MiB" : "",
                     warning ?: last ?: "neoset-controller gave no reason");
}

struct recording {
    struct env *env;
    struct audit *audit;
    struct error **err;
    int result;
};

static void on_recorded(void *context, const struct child_result *result)
{
    struct recording *recording = context;
    CLEANUP_FREE char *log = xstrdup(result->output);
    if (result->problem)
        recording->result = error_set(recording->err, ERROR_FAILED,
                                      "cannot run neoset-controller, which reads the cluster and must be "
                                      "installed beside neoset-audit: %s",
                                      result->problem);
    else
        recording->result = read_log(recording->audit, log, result->exit_code, recording->err);
    env_stop(recording->env);
}

static int record(const struct options *options, const char *path, struct audit *audit, struct error **err)
{
    static const char *const passed_on[][2] = {
        {"namespace", "--namespace"}, {"kubeconfig", "--kubeconfig"}, {"context", "--context"}};
    CLEANUP_FREE char *program = program_find("neoset-controller");
    /* A user is waiting for the report. So if the cluster cannot be read, the recorder gives up after 3
     * seconds instead of its default of two minutes. That time runs only while something is wrong, such as a
     * failing list, so it does not limit the time for reading a large cluster. */
    const char *words[WORDS_MAX] = {
        program, "--history-only",      "--once",           "--once-timeout=3s", "--journal",
        path,    "--journal-unsafe-fs", "--history-port=0", "--log-format=json", "--log-level=warning"};
    size_t count = 0;
    while (words[count])
        count++;
    for (size_t i = 0; i < ARRAY_SIZE(passed_on); i++) {
        const char *value = option_text(options, passed_on[i][0]);
        if (value && !*value)
            return error_set(err, ERROR_USAGE, "%s is empty: give a value, or omit it", passed_on[i][1]);
        if (!value)
            continue;
        words[count++] = passed_on[i][1];
        words[count++] = value;
    }
    if (str_equal(option_command_name(options), "postmortem") && option_flag(options, "logs"))
        words[count] = "--keep-logs";
    static const char *const environment[] = {PROGRAM_FOLLOW_VARIABLE "=1", NULL};
    CLEANUP_ENV struct env *env = env_real_make();
    struct recording recording = {.env = env, .audit = audit, .err = err};
    (void)env_child_start(env,
                          &(struct child_spec){.argv = words,
                                               .environment = environment,
                                               .output_max = LOG_BYTES_MAX,
                                               .timeout_us = ENV_DELAY_MAX_US,
                                               .terminal = CHILD_SHARES_SESSION},
                          on_recorded, &recording);
    env_run(env);
    return recording.result;
}

/* Reads from the recorder's note about a StatefulSet how far back the cluster's Events reach. name is NULL
 * for any StatefulSet. If the Events could not be listed, this fails, because a report without them would
 * look as if nothing had happened. */
static int check_set(struct reconstruction *past, const char *namespace, const char *name, bool must_exist,
                     struct error **err)
{
    const struct journal_entry_filter note = {
        .action = MEMBER_NOTE_PAST, .object = "StatefulSet", .about = name, .limit = 1};
    CLEANUP_JSON cJSON *detail = NULL;
    int r = journal_read_entries(past->journal->reader, &note, record_take_detail, (void *)&detail, err);
    if (r == 0 && !detail && must_exist)
        return error_set(err, ERROR_NOT_FOUND,
                         "there is no StatefulSet %s%sin %s%s: `kubectl get statefulsets %s%s` lists them",
                         name ?: "", name ? " " : "", namespace ? "namespace " : "this cluster",
                         namespace ?: "", namespace ? "-n " : "-A", namespace ?: "");
    if (r == 0 && detail && !json_int64(detail, MEMBER_EVENTS_US, &past->events_us))
        return error_set(err, ERROR_FAILED,
                         "--reconstruct needs the Events: try again, or ask for `list` on events, which the "
                         "role view has");
    return r;
}

int audit_reconstruct(const struct options *options, const struct audit_filter *filter,
                      struct scratch *scratch, struct audit *audit, struct error **err)
{
    int r = check_usage(options, filter, err);
    if (r == 0)
        r = scratch_make(scratch, err);
    if (r < 0)
        return r;
    CLEANUP_FREE char *path = xasprintf("%s/reconstructed.db", scratch->path);
    r = record(options, path, audit, err);
    if (r == 0)
        r = audit_options_open(options, path, audit, err);
    if (r < 0)
        return r;
    struct audit_journal *journal = &audit->journals[audit->count - 1];
    journal->is_temporary = true;
    struct reconstruction past = {.journal = journal, .until_us = journal->recording_us};
    bool is_postmortem = str_equal(option_command_name(options), "postmortem");
    /* A StatefulSet that the cluster lacks is an error only if no --journal was given too: such a journal can
     * have the history of one that was deleted since. */
    for (size_t i = 0; r == 0 && i < MAX(filter->object_count, 1); i++) {
        const struct audit_filter one = audit_filter_at(filter, i);
        bool is_set = str_equal(one.object, "StatefulSet") && audit->count == 1;
        r = check_set(&past, filter->namespace, is_set ? one.name : NULL,
                      is_set || (is_postmortem && audit->count == 1), err);
    }
    CLEANUP_FREE char *sentence = past_describe(audit, past);
    bool is_page = is_postmortem && !str_equal(option_text(options, "output"), "csv");
    if (r == 0 && !is_page)
        audit_say(audit, "%s", sentence);
    return r;
}
