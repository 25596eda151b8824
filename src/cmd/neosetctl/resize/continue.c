/* SPDX-License-Identifier: Apache-2.0 */
#include "cmd/neosetctl/resize/continue.h"

#include "cmd/neosetctl/journals.h"
#include "cmd/neosetctl/resize/converge.h"
#include "kube/object.h"
#include "volume/backup.h"
#include "volume/converge/converge.h"

enum { RESIZES_MAX = 1000 };

static const struct half_resizes none;

void half_resizes_done(struct half_resizes *resizes)
{
    for (size_t i = 0; i < resizes->count; i++) {
        free(resizes->items[i].namespace);
        free(resizes->items[i].name);
        converge_goal_done(&resizes->items[i].goal);
        free(resizes->items[i].come_from);
    }
    free(resizes->items);
    *resizes = none;
}

/* --- finding -------------------------------------------------------------------------------------------- */

/* Finds or adds the entry. Returns NULL if there are too many. */
static struct half_resized *need(struct half_resizes *resizes, const char *namespace, const char *name)
{
    for (size_t i = 0; i < resizes->count; i++)
        if (str_equal(resizes->items[i].namespace, namespace) && str_equal(resizes->items[i].name, name))
            return &resizes->items[i];
    if (resizes->count == RESIZES_MAX)
        return NULL;
    return APPEND(resizes->items, resizes->count,
                  (struct half_resized){.namespace = xstrdup(namespace), .name = xstrdup(name)});
}

static int find_kept(struct half_resizes *resizes, struct ctl_server *server, struct error **err)
{
    CLEANUP_JSON cJSON *kept = NULL;
    int r = ctl_list(server, KUBE_REVISION, server->all_namespaces ? NULL : server->namespace, BACKUP_LABEL,
                     "ControllerRevisions", &kept, err);
    const cJSON *revision = NULL;
    cJSON_ArrayForEach (revision, kept) {
        const char *namespace = kube_object_namespace(revision);
        const char *name = kube_object_name(backup_resize_manifest(revision));
        if (namespace && name)
            (void)need(resizes, namespace, name);
    }
    return r;
}

static bool take_operation(void *context, const struct journal_operation_record *operation)
{
    struct half_resized *found = need(context, operation->namespace, operation->name);
    if (found && !found->goal.sizes) {
        converge_goal_read(operation->go_to, &found->goal);
        found->come_from = xstrdup(operation->come_from);
    }
    return true;
}

int half_resizes_find(struct ctl_server *server, struct half_resizes *ret, struct error **err)
{
    *ret = none;
    int r = find_kept(ret, server, err);
    return r == 0 ? ctl_journals_each(server, CONVERGE_OPERATION, take_operation, ret, err) : r;
}

/* --- finishing ------------------------------------------------------------------------------------------ */

char *half_resized_text(const struct half_resized *one)
{
    const char *sizes = one->goal.sizes;
    return xasprintf("unfinished volume %s%s%s", one->goal.recovers ? "recovery" : "expansion",
                     sizes ? " to " : "", sizes ? sizes : "");
}

static void say(struct out *out, const struct half_resized *one)
{
    CLEANUP_FREE char *half = half_resized_text(one);
    CLEANUP_FREE char *line =
        xasprintf("StatefulSet %s in namespace %s: resuming %s", one->name, one->namespace, half);
    out_say(out, line);
}

static int end_one(const struct half_resized *one, const struct half_resizes_end *how, struct error **err)
{
    say(how->out, one);
    return ctl_converge(&(struct ctl_converge){.server = how->server,
                                               .out = how->out,
                                               .look = how->look,
                                               .namespace = one->namespace,
                                               .name = one->name,
                                               .sizes = one->goal.sizes,
                                               .waits_for_file_system = one->goal.waits_for_file_system,
                                               .allows_unready = one->goal.allows_unready,
                                               .recovers = one->goal.recovers,
                                               .come_from = one->come_from,
                                               .trusts_backup = str_equal(one->name, how->recreates),
                                               .limit_us = how->limit_us},
                        err);
}

/* Adds the number of resizes that were not started to the error. */
static void count_rest(size_t rest, struct error **err)
{
    CLEANUP_ERROR struct error *first = STEAL(*err);
    error_set(err, ERROR_TIMED_OUT, "%s (%zu other%s not started)", error_text(first), rest,
              rest == 1 ? " was" : "s were");
}

static bool has_name(const struct half_resizes *resizes, const char *name)
{
    for (size_t i = 0; i < resizes->count; i++)
        if (str_equal(resizes->items[i].name, name))
            return true;
    return false;
}

int half_resizes_end(const struct half_resizes *resizes, const struct half_resizes_end *how,
                     struct error **err)
{
    if (how->recreates && !has_name(resizes, how->recreates))
        return error_set(err, ERROR_NOT_FOUND,
                         "StatefulSet %s has no manifest backup in namespace %s: `neosetctl continue -A "
                         "--dry-run` lists the unfinished resizes",
                         how->recreates, how->server->namespace);
    int result = 0;
    CLEANUP_ERROR struct error *newest = NULL;
    for (size_t i = 0; i < resizes->count && result != -ERROR_TIMED_OUT; i++) {
        CLEANUP_ERROR struct error *own = NULL;
        int r = end_one(&resizes->items[i], how, &own);
        if (r == 0)
            continue;
        if (newest)
            how->say(how->context, error_text(newest));
        error_free(newest);
        newest = STEAL(own);
        result = r;
        if (r == -ERROR_TIMED_OUT && i + 1 < resizes->count)
            count_rest(resizes->count - i - 1, &newest);
    }
    if (result < 0 && err)
        *err = STEAL(newest);
    return result;
}
