/* SPDX-License-Identifier: Apache-2.0 */
#include "cmd/neosetctl/elsewhere.h"

#include "cmd/neosetctl/session.h"

struct forgetting {
    struct journal *journal;
    int64_t operation;
};

static void close_step(void *context, const struct journal_open_step *step)
{
    const struct forgetting *forgetting = context;
    if (step->operation == forgetting->operation)
        journal_append(forgetting->journal,
                       &(struct journal_entry){.kind = JOURNAL_OVERTAKEN,
                                               .step = step->seq,
                                               .reason = "unconfirmed: its cluster was not read"});
}

static int forget(struct ctl_server *server, const struct ctl_unfinished *one, struct error **err)
{
    struct ctl_session session = {.server = server};
    int r = ctl_session_open_journal(&session, one->journal, err);
    if (r == 0 && journal_open_operation_at(session.journal, one->record->id)) {
        journal_open_steps_each(session.journal, close_step,
                                &(struct forgetting){session.journal, one->record->id});
        journal_append(session.journal,
                       &(struct journal_entry){.kind = JOURNAL_END,
                                               .operation = one->record->id,
                                               .action = "cancelled",
                                               .reason = "given up with neosetctl continue --forget"});
    }
    ctl_session_close(&session, NULL, NULL, NULL);
    return r;
}

static char *describe(const struct ctl_unfinished *one, bool is_forgotten)
{
    const struct journal_operation_record *record = one->record;
    const char *address = json_str(one->evidence.cluster, "server");
    CLEANUP_FREE char *what =
        xasprintf("the unfinished %s of %s %s%s%s", record->kind, record->object, record->name,
                  *record->namespace ? " in namespace " : "", record->namespace);
    if (is_forgotten)
        return xasprintf("%s is closed as cancelled in your journal", what);
    return xasprintf("%s is left alone: it began in another cluster (%s), or its objects are gone. Resume it "
                     "with that cluster's context, or give it up with `neosetctl continue%s%s --forget %s`",
                     what, address ? address : "address not recorded", *record->namespace ? " -n " : "",
                     record->namespace, record->name);
}

int ctl_elsewhere(struct ctl_server *server, const char *forgets,
                  void (*say)(void *context, const char *sentence), void *context, struct error **err)
{
    CLEANUP_CTL_JOURNALS struct ctl_journals journals = {0};
    int count = 0, r = ctl_journals_read(server, &journals, err);
    if (r < 0)
        return r;
    for (size_t i = 0; i < journals.count; i++) {
        const struct ctl_unfinished *one = &journals.items[i];
        const char *namespace = one->record->namespace;
        bool is_in_scope = server->all_namespaces || !*namespace || str_equal(namespace, server->namespace);
        if (one->is_here || !is_in_scope || (forgets && !str_equal(forgets, one->record->name)))
            continue;
        r = forgets ? forget(server, one, err) : 0;
        if (r < 0)
            return r;
        CLEANUP_FREE char *sentence = describe(one, forgets != NULL);
        say(context, sentence);
        count++;
    }
    if (forgets && count == 0)
        return error_set(err, ERROR_NOT_FOUND,
                         "no other cluster has an unfinished operation on %s in namespace %s: `neosetctl "
                         "continue -A --dry-run` names them",
                         forgets, server->namespace);
    return count;
}
