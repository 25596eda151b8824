/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/continue/internal.h"

#include "base/time_text.h"
#include "ctl/settle.h"

/* The options. */
struct continue_options {
    const char *name, *cancels, *recreates, *forgets;
    bool only_lists; /* with --dry-run or machine-readable output, resizes are listed instead of finished */
    int64_t limit_us;
};

/* NAME, statefulset/NAME or neoset/NAME. */
static const char *name_in(const char *word)
{
    enum kube_resource resource;
    const char *name = NULL;
    bool has_kind = word && ctl_object_parse(word, &resource, &name, NULL) == 0;
    return has_kind && (resource == KUBE_STATEFULSET || resource == KUBE_NEOSET) ? name : word;
}

void continue_say(const struct ctl_continue *run, const char *format, ...)
{
    CLEANUP_FREE char *sentence = FORMAT_ARGUMENTS(format);
    run->say(run->context, sentence);
}

static int read_options(const struct ctl_continue *run, struct continue_options *ret, struct error **err)
{
    *ret = (struct continue_options){.name = name_in(option_argument(run->options, 0)),
                                     .cancels = name_in(option_text(run->options, "cancel")),
                                     .recreates = name_in(option_text(run->options, "recreate")),
                                     .forgets = name_in(option_text(run->options, "forget")),
                                     .only_lists =
                                         option_flag(run->options, "dry-run") || !sheet_is_table(run->look)};
    int actions = (ret->cancels != NULL) + (ret->recreates != NULL) + (ret->forgets != NULL);
    const char *target = ret->cancels ?: ret->recreates ?: ret->forgets;
    if (target && target[0] == '-')
        return error_set(err, ERROR_USAGE, "--cancel, --recreate and --forget need a name, but got %s",
                         target);
    if (actions > 0 && (ret->only_lists || run->server->all_namespaces))
        return error_set(err, ERROR_USAGE,
                         "--cancel, --recreate and --forget cannot be combined with -A, --dry-run or -o");
    if (actions + (ret->name != NULL) > 1)
        return error_set(err, ERROR_USAGE,
                         "NAME, --cancel, --recreate and --forget cannot be combined: give one");
    if (ret->name && run->server->all_namespaces)
        return error_set(err, ERROR_USAGE, "a name needs its namespace: use -n instead of -A");
    const char *timeout = option_text(run->options, "timeout");
    bool is_bad = !ret->only_lists && duration_parse(timeout, &ret->limit_us, err) < 0;
    return is_bad ? error_wrap(err, -ERROR_USAGE, "--timeout") : 0;
}

/* A name without work is no error if its workload exists: the controller may have finished the resize. */
static int say_nothing_found(const struct ctl_continue *run, const char *name, struct error **err)
{
    struct ctl_server *server = run->server;
    if (name && ctl_check_exists(server, KUBE_STATEFULSET, server->namespace, name) < 0 &&
        ctl_check_exists(server, KUBE_NEOSET, server->namespace, name) < 0)
        return error_set(
            err, ERROR_NOT_FOUND,
            "namespace %s has no StatefulSet, NeoSet or unfinished operation named %s: `neosetctl "
            "continue -A --dry-run` lists the unfinished operations",
            server->namespace, name);
    if (name)
        continue_say(run, "no unfinished operations found for %s in the cluster or your journal", name);
    else if (server->all_namespaces)
        continue_say(run, "no unfinished operations found in the cluster or your journal");
    else
        continue_say(run,
                     "no unfinished operations found for this namespace in the cluster or your journal: use "
                     "-A for all namespaces");
    return 0;
}

/* Finishes the resizes without asking, and lists the rest. The resizes are looked up only once, because one
 * that begins meanwhile belongs to a command that is still running. */
static int finish_and_list(const struct ctl_continue *run, const struct continue_options *given,
                           bool has_named_others, struct error **err)
{
    struct half_resizes resizes = {0};
    struct continue_counts counts = {0};
    const struct half_resizes_end how = {run, given->name, given->recreates, given->limit_us};
    int r = half_resizes_find(run->server, given->name, &resizes, err);
    size_t found = resizes.count;
    if (r == 0 && !given->only_lists)
        found += (size_t)continue_end_edits(run, given->name, given->limit_us);
    if (r == 0 && !given->only_lists)
        r = half_resizes_end(&resizes, &how, err);
    if (r == 0)
        r = continue_list(run, given->name, &resizes, &counts, err);
    half_resizes_done(&resizes);
    bool is_empty = found + counts.all == 0;
    if (r == 0 || r == -ERROR_NOT_FOUND)
        continue_other_namespaces(run, is_empty);
    if (r == 0 && is_empty && !has_named_others)
        return say_nothing_found(run, given->name, err);
    if (r == 0 && counts.adoptions > 0 && !given->only_lists)
        return error_set(err, ERROR_FAILED,
                         "%zu adoption%s unfinished: resume or undo with the commands above",
                         counts.adoptions, counts.adoptions == 1 ? " is" : "s are");
    if (r == 0 && counts.returns > 0 && !given->only_lists)
        return error_set(err, ERROR_FAILED, "`adopt --undo` is unfinished: resume it as shown above");
    return r;
}

int ctl_continue(const struct ctl_continue *run, struct error **err)
{
    struct continue_options given;
    int r = read_options(run, &given, err);
    if (r == 0)
        r = continue_other_clusters(run, given.forgets, err);
    if (r < 0 || given.forgets)
        return MIN(r, 0);
    if (!given.cancels)
        return finish_and_list(run, &given, r > 0 && !given.name, err);
    r = continue_cancel(run, given.cancels, given.limit_us, err);
    int ongoing = r == 0 || r == -ERROR_NOT_FOUND ? continue_name_ongoing(run, given.cancels) : 0;
    if (r == -ERROR_NOT_FOUND && ongoing > 0) {
        error_free(STEAL(*err));
        return error_set(err, ERROR_NOT_FOUND, "--cancel does not stop that work: follow the advice above");
    }
    if (r == -ERROR_NOT_FOUND)
        continue_other_namespaces(run, true);
    return r;
}
