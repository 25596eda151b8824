/* SPDX-License-Identifier: Apache-2.0
 *
 * An apply is one request, however many objects it has. Before the first write, each object that will change
 * gets an open operation, so an interrupted apply shows what is left. The journal holds no manifest, so only
 * a rerun finishes those: each operation names that command. */
#include "ctl/apply/internal.h"

#include "base/json_make.h"
#include "journal/history.h"
#include "volume/converge/goal.h"

#include <unistd.h>

enum { COMMAND_MAX = 1024 };
#define FROM_PIPE "... | "

int apply_use_session(struct apply *apply, const struct apply_item *item, struct error **err)
{
    return ctl_session_use(&apply->session, apply->wanted->server,
                           &(struct kube_ref){item->resource, item->namespace, item->name},
                           (struct ctl_limit){apply->limit_us, "--timeout"}, err);
}

static void add_option(struct buf *text, const char *option, const char *value)
{
    CLEANUP_FREE char *word = str_shell_word(value);
    buf_addf(text, " %s%s %s", option[1] ? "--" : "-", option, word);
}

/* The command line, for use in any directory. The caller frees it. */
static char *command_of(const struct apply *apply)
{
    const struct options *options = apply->wanted->options;
    CLEANUP_FREE char *directory = getcwd(NULL, 0);
    CLEANUP_BUF struct buf text = BUF_INIT(COMMAND_MAX);
    bool reads_pipe = false;
    for (int i = 0; i < option_count(options, "filename"); i++) {
        const char *file = option_text_at(options, "filename", i);
        bool is_relative = directory && *file != '/' && !str_equal(file, "-");
        CLEANUP_FREE char *path = is_relative ? xasprintf("%s/%s", directory, file) : xstrdup(file);
        reads_pipe |= str_equal(file, "-") || str_starts_with(file, "/dev/");
        add_option(&text, "f", path);
    }
    /* The command names its namespace, because the kubeconfig's current one may have changed by the rerun.
     * But -n is refused beside an object of another namespace, so it is then left out. */
    const struct ctl_server *server = apply->wanted->server;
    bool has_one_namespace = true;
    EACH (item, apply->items, apply->count)
        has_one_namespace &= !item->namespace || str_equal(item->namespace, server->namespace);
    if (has_one_namespace)
        add_option(&text, "n", server->namespace);
    if (option_is_given(options, "field-manager"))
        add_option(&text, "field-manager", apply->field_manager);
    buf_add_text(&text, server->cluster_flags);
    buf_addf(&text, "%s%s", option_flag(options, "recursive") ? " -R" : "",
             apply->is_forced ? " --force-conflicts" : "");
    return xasprintf("%sneosetctl apply%s", reads_pipe ? FROM_PIPE : "",
                     text.overflowed ? " -f ..." : buf_text(&text));
}

/* --- earlier requests ----------------------------------------------------------------------------------- */

static const struct apply_item *find_item(const struct apply *apply,
                                          const struct journal_operation_record *record)
{
    EACH (item, apply->items, apply->count)
        if (item->is_known && str_equal(item->name, record->name) &&
            str_equal(item->namespace ? item->namespace : "", record->namespace) &&
            str_equal(kube_resource_id(item->resource), record->object))
            return item;
    return NULL;
}

/* Whether this command takes the place of the unfinished operation. A rerun of the same command does so even
 * for objects that are no longer in its files. So does any apply if the operation has no command, as before
 * release 0.7. */
static bool replaces(const struct apply *apply, const struct ctl_unfinished *one, const char *command)
{
    const struct apply_item *item = find_item(apply, one->record);
    const char *earlier = json_str(one->evidence.detail, HISTORY_COMMAND);
    if (str_equal(one->record->kind, "apply"))
        return item || !earlier || (str_equal(earlier, command) && !str_starts_with(command, FROM_PIPE));
    /* `resize expand` leaves the old size in the manifest, so that size does not withdraw it. */
    if (!str_equal(one->record->kind, CONVERGE_OPERATION) || converge_goal_only_expands(one->record->go_to))
        return false;
    /* An unfinished resize is replaced if this manifest no longer asks for its size. */
    return item && item->result != APPLY_GROWS &&
           !converge_goal_is_met(one->record->go_to, item->manifest->object);
}

/* An item whose kind is known: an unknown kind has its CRD among the items. If every object was skipped, as a
 * Helm hook can be, it is the array's empty spare. */
static const struct apply_item *some_item(const struct apply *apply)
{
    return FIND(item, apply->items, apply->count, item->is_known) ?: apply->items;
}

int apply_end_earlier(struct apply *apply, struct error **err)
{
    CLEANUP_CTL_JOURNALS struct ctl_journals journals = {0};
    CLEANUP_FREE char *command = command_of(apply);
    /* If the journals cannot be read, open a session, which fails with the cause. */
    if (ctl_journals_read(apply->wanted->server, &journals, NULL) < 0)
        return apply_use_session(apply, some_item(apply), err);
    EACH (one, journals.items, journals.count) {
        bool is_replaced = one->is_here && replaces(apply, one, command);
        if (!is_replaced && !(one->is_here && one->evidence.has_open_step))
            continue;
        const struct apply_item *item = find_item(apply, one->record);
        int r = apply_use_session(apply, item ? item : some_item(apply), err);
        if (r != 0)
            return r;
        /* An apply with an open step keeps its operation, because this run may send that step again. */
        if (is_replaced &&
            !ctl_session_drop(&apply->session, one->record, "superseded", "superseded by a later apply") &&
            !str_equal(one->record->kind, "apply"))
            ctl_session_end(&apply->session, one->record->kind, "superseded", "superseded by a later apply");
    }
    return 0;
}

/* --- this request --------------------------------------------------------------------------------------- */

static void begin_apply(struct apply *apply, const struct apply_item *item, const char *command)
{
    struct step_request *request = step_request_make(STEP_APPLY, item->resource, item->namespace, item->name);
    request->operation_kind = xstrdup("apply");
    request->operation_resource = item->resource;
    request->operation_namespace = xstrdup_or_null(item->namespace);
    request->operation_name = xstrdup(item->name);
    request->operation_detail = json_make("{%s: %s}", HISTORY_COMMAND, command);
    ctl_session_begin(&apply->session, request);
}

int apply_journal_request(struct apply *apply, struct error **err)
{
    CLEANUP_FREE char *command = command_of(apply);
    int r = 0;
    EACH (item, apply->items, apply->count)
        if (item->result == APPLY_GROWS && !item->is_journaled)
            ctl_request_add_resize(&apply->session.request, item->namespace, item->name);
    for (size_t i = 0; r == 0 && i < apply->count; i++) {
        struct apply_item *item = &apply->items[i];
        /* A CRD that an interrupted run has created may not be established yet. */
        bool is_awaited = item->is_untried && !item->is_known;
        if (is_awaited)
            r = apply_use_session(apply, some_item(apply), err);
        if (is_awaited || item->is_journaled || item->result == APPLY_UNCHANGED)
            continue;
        item->is_journaled = true;
        r = item->resize ? apply_begin_resize(apply, item, err) : apply_use_session(apply, item, err);
        if (r == 0)
            begin_apply(apply, item, command);
    }
    return r;
}
