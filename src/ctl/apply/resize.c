/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/apply/internal.h"
#include "ctl/shared/errors.h"
#include "volume/backup.h"

#include <unistd.h>

static struct ctl_converge converge_of(struct apply *apply, const struct apply_item *item, struct out *out)
{
    return (struct ctl_converge){.server = apply->wanted->server,
                                 .session = &apply->session,
                                 .out = out,
                                 .look = apply->wanted->look,
                                 .namespace = item->namespace,
                                 .name = item->name,
                                 .desired = item->manifest->object,
                                 .field_manager = apply->field_manager,
                                 .is_forced = apply->is_forced,
                                 .limit_us = apply->limit_us};
}

/* The manifest backups in a namespace, listed once. A user who may not list them cannot have started a
 * resize, so that counts as none. */
static int find_kept(struct apply *apply, const char *namespace, const cJSON **ret, struct error **err)
{
    *ret = json_get(apply->kept, namespace);
    if (*ret)
        return 0;
    cJSON *list = NULL;
    CLEANUP_FREE char *what = xasprintf("ControllerRevisions in namespace %s", namespace);
    CLEANUP_ERROR struct error *own = NULL;
    int r = ctl_list(apply->wanted->server, KUBE_REVISION, namespace, BACKUP_LABEL, what, &list, &own);
    if (r < 0 && r != -ERROR_FORBIDDEN)
        return ctl_pass_error(r, &own, err);
    if (!apply->kept)
        apply->kept = json_new_object();
    json_set_item(apply->kept, namespace, r < 0 ? json_new_array() : list);
    *ret = json_get(apply->kept, namespace);
    return 0;
}

/* A resize prints its progress on stderr, because stdout holds the table. */
static int check(struct apply *apply, struct apply_item *item)
{
    struct out progress;
    CLEANUP_ERROR struct error *own = NULL;
    out_init(&progress, STDERR_FILENO);
    struct ctl_converge one = converge_of(apply, item, &progress);
    int r = ctl_converge_check(&one, &item->resize, &own);
    out_done(&progress);
    if (r < 0) {
        str_replace(&item->problem, error_text(own));
        item->result = APPLY_REFUSED;
    }
    return r == -ERROR_UNREACHABLE || r == -ERROR_UNAUTHORIZED ? r : 0;
}

int apply_check_growth(struct apply *apply, struct error **err)
{
    EACH_MUTABLE (item, apply->items, apply->count) {
        const cJSON *backups = NULL;
        bool may_resize =
            item->is_known && item->resource == KUBE_STATEFULSET && item->result != APPLY_WAITING;
        int r = may_resize ? find_kept(apply, item->namespace, &backups, err) : 0;
        if (r < 0)
            return r;
        /* An unfinished resize passed its checks when it started, and must be resumed in any case. Creating
         * the StatefulSet from the user's manifest alone would lose what only the live object had, such as
         * its replicas or a restart annotation. */
        if (backups && backup_find_for_resize(backups, item->namespace, item->name, NULL))
            item->result = APPLY_GROWS;
        else if (item->result == APPLY_GROWS)
            r = check(apply, item);
        if (r < 0)
            return error_set(err, ERROR_UNREACHABLE, "%s", item->problem);
    }
    return 0;
}

int apply_begin_resize(struct apply *apply, struct apply_item *item, struct error **err)
{
    struct ctl_converge one = converge_of(apply, item, NULL);
    item->awaits_resize = true;
    return ctl_converge_begin(&one, STEAL(item->resize), err);
}

void apply_give_up_resizes(struct apply *apply)
{
    EACH (item, apply->items, apply->count) {
        struct ctl_converge one = converge_of(apply, item, NULL);
        if (item->awaits_resize)
            ctl_converge_give_up(&one);
    }
}

int apply_converge(struct apply *apply, struct apply_item *item, enum converge_other_changes other_changes,
                   struct error **err)
{
    struct out progress;
    out_init(&progress, STDERR_FILENO);
    struct ctl_converge one = converge_of(apply, item, &progress);
    one.other_changes = other_changes;
    int r = ctl_converge(&one, err);
    item->awaits_resize &= ctl_is_refusal(r);
    (void)out_flush(&progress, NULL);
    out_done(&progress);
    /* The time that the resize took does not count against the remaining objects, so the timeout starts
     * anew. */
    if (apply->session.gateway)
        ctl_session_extend(&apply->session, apply->limit_us);
    return r;
}
