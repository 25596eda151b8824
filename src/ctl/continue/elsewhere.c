/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/continue/internal.h"

#include "journal/history.h"
#include "kube/object.h"
#include "volume/backup.h"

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
                                               .reason = "unconfirmed: its cluster was not read",
                                               .detail = "{\"" HISTORY_UNCONFIRMED "\":true}"});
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

/* One `apply` has an operation for each object, but the user is told of it only once. named is the operation
 * that was mentioned last, or NULL. */
static bool is_repeated(const struct ctl_unfinished *one, const struct ctl_unfinished *named)
{
    return named && str_equal(one->record->kind, "apply") &&
           ctl_request_is_same(&one->request, &named->request);
}

static bool has_object(const struct ctl_unfinished *one, const struct ctl_server *server, const char *name)
{
    const char *namespace = one->record->namespace;
    return (server->all_namespaces || !*namespace || str_equal(namespace, server->namespace)) &&
           (!name || str_equal(name, one->record->name));
}

static bool is_in_request(const struct ctl_journals *journals, const struct ctl_unfinished *one,
                          const struct ctl_server *server, const char *name)
{
    EACH (other, journals->items, journals->count)
        if (name && has_object(other, server, name) && ctl_request_is_same(&other->request, &one->request))
            return true;
    return has_object(one, server, name);
}

int continue_other_clusters(const struct ctl_continue *run, const char *forgets, struct error **err)
{
    struct ctl_server *server = run->server;
    const struct ctl_unfinished *named = NULL;
    CLEANUP_CTL_JOURNALS struct ctl_journals journals = {0};
    int count = 0, r = ctl_journals_read(server, &journals, err);
    if (r < 0)
        return r;
    EACH (one, journals.items, journals.count) {
        if (one->is_here || !is_in_request(&journals, one, server, forgets))
            continue;
        r = forgets ? forget(server, one, err) : 0;
        if (r < 0)
            return r;
        if (is_repeated(one, named))
            continue;
        named = one;
        CLEANUP_FREE char *sentence = describe(one, forgets != NULL);
        run->say(run->context, sentence);
        count++;
    }
    if (forgets && count == 0)
        return error_set(err, ERROR_NOT_FOUND,
                         "no other cluster has an unfinished operation on %s in namespace %s: `neosetctl "
                         "continue -A --dry-run` names them",
                         forgets, server->namespace);
    return count;
}

/* --- other namespaces ----------------------------------------------------------------------------------- */

static void name_namespace(const struct ctl_continue *run, cJSON *named, const char *kind, const char *object,
                           const char *namespace, const char *name)
{
    if (!namespace || !*namespace || str_equal(namespace, run->server->namespace) ||
        json_get(named, namespace))
        return;
    json_add_bool(named, namespace, true);
    continue_say(run, "namespace %s has an unfinished %s of %s %s: see `neosetctl continue -n %s --dry-run`",
                 namespace, kind, object, name, namespace);
}

void continue_other_namespaces(const struct ctl_continue *run, bool searches_cluster)
{
    CLEANUP_CTL_JOURNALS struct ctl_journals journals = {0};
    CLEANUP_JSON cJSON *named = json_new_object(), *backups = NULL;
    if (run->server->all_namespaces || ctl_journals_read(run->server, &journals, NULL) < 0)
        return;
    EACH (one, journals.items, journals.count) {
        const struct journal_operation_record *record = one->record;
        if (one->is_here)
            name_namespace(run, named, record->kind, record->object, record->namespace, record->name);
    }
    if (searches_cluster)
        (void)ctl_list_backups(run->server, NULL, &backups, NULL);
    JSON_EACH (backup, backups)
        if (backup_resize_manifest(backup))
            name_namespace(run, named, "resize", "StatefulSet", kube_object_namespace(backup),
                           kube_object_name(backup_resize_manifest(backup)));
}
