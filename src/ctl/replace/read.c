/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads the cluster and the user's journal, and says how far the replacement is. */
#include "ctl/replace/internal.h"

#include "base/json_make.h"
#include "journal/history.h"
#include "kube/object.h"
#include "kube/spec_lists.h"
#include "volume/related.h"

enum kube_resource replace_core_resource(const char *kind, const char *plural)
{
    struct kube_resource_info info = {.kind = kind, .group = "", .version = "v1", .plural = plural};
    enum kube_resource resource = KUBE_POD;
    ENSURE(kube_resource_intern(&info, &resource) == 0);
    return resource;
}

void replace_forget(struct replace *replace)
{
    json_delete(STEAL(replace->object));
    json_delete(STEAL(replace->pods));
    json_delete(STEAL(replace->claims));
    json_delete(STEAL(replace->node));
    json_delete(STEAL(replace->budgets));
    standings_done(&replace->standings);
    ctl_leader_done(&replace->leader);
}

static const char *node_of(const cJSON *pod)
{
    const char *node = json_str(pod, "spec", "nodeName");
    return node && *node ? node : NULL;
}

int replace_read(struct replace *replace, struct error **err)
{
    struct ctl_server *server = replace->server;
    CLEANUP_FREE char *last_uid =
        xstrdup_or_null(kube_object_uid(kube_object_find(replace->pods, replace->pod)));
    replace_forget(replace);
    ctl_leader_read(server, &replace->leader);
    int r = ctl_get_set(server, replace->set_name, &replace->object, err);
    const struct kube_list_filter related = {volume_is_related_to_set, replace->set_name};
    if (r == 0)
        r = ctl_list_filtered(server, KUBE_CLAIM, related, "PVCs", &replace->claims, err);
    if (r == 0)
        r = ctl_list_filtered(server, KUBE_POD, related, "pods", &replace->pods, err);
    if (r < 0)
        return r;
    const cJSON *pod = kube_object_find(replace->pods, replace->pod);
    replace->is_same_pod = str_equal(kube_object_uid(pod), last_uid);
    const char *node = node_of(pod);
    if (node)
        (void)ctl_get_node(server, node, &replace->node);
    set_view_make(replace->object, &replace->set);
    if (replacement_inherit_sizes(replace->object))
        replace->set.is_shrink_refused = false;
    replace->set.away = replace->leader.away;
    int64_t now_us = kube_client_server_us(server->client);
    standings_make(replace->object, replace->pods, NULL, now_us, &replace->standings);
    if (node && replace->standings.available < replace->set.desired)
        (void)ctl_list(server, KUBE_BUDGET, server->namespace, NULL, "PodDisruptionBudgets",
                       &replace->budgets, NULL);
    replace->seen = (struct replacement){.set = &replace->set,
                                         .object = replace->object,
                                         .pods = replace->pods,
                                         .claims = replace->claims,
                                         .name = replace->pod,
                                         .node = replace->node,
                                         .budgets = replace->budgets,
                                         .standings = &replace->standings,
                                         .others_have_data = replace->others_have_data,
                                         .now_us = now_us};
    return 0;
}

/* --- the old PVCs --------------------------------------------------------------------------------------- */

const cJSON *replace_templates(const struct replace *replace)
{
    return kube_claim_templates(replace->object);
}

static const cJSON *find_claim(const struct replace *replace, const cJSON *template)
{
    CLEANUP_FREE char *name = replacement_claim_name(template, replace->pod);
    return kube_object_find(replace->claims, name);
}

const cJSON *replace_old_claim(const struct replace *replace, const cJSON *template)
{
    const cJSON *claim = find_claim(replace, template);
    return claim && replace_uids_list(replace->old_uids, claim) ? claim : NULL;
}

const cJSON *replace_claim_to_delete(const struct replace *replace)
{
    JSON_EACH (template, replace_templates(replace)) {
        const cJSON *claim = replace_old_claim(replace, template);
        if (claim && !kube_object_is_deleting(claim))
            return claim;
    }
    return NULL;
}

const cJSON *replace_pod_to_evict(const struct replace *replace)
{
    const cJSON *pod = kube_object_find(replace->pods, replace->pod);
    JSON_EACH (template, replace_templates(replace))
        if (replace_old_claim(replace, template) && node_of(pod) && !kube_object_is_deleting(pod))
            return pod;
    return NULL;
}

static const struct ctl_unfinished *find_in_journals(const struct replace *replace,
                                                     const struct ctl_journals *journals)
{
    EACH (journal, journals->items, journals->count) {
        const struct journal_operation_record *record = journal->record;
        /* The NeoSet's UID tells it from an earlier one of the same name. */
        if (journal->is_here && str_equal(record->kind, "replace") &&
            str_equal(record->go_to, replace->pod) && replace_uids_list(record->come_from, replace->object))
            return journal;
    }
    return NULL;
}

/* The mark of an unfinished replacement; *ret stays NULL without one. The user's journal stands in for a
 * missing mark: version 0.13 set none, `kubectl replace` removes it, and `neosetctl continue` here still
 * advises a rerun after another machine has finished. */
static int read_unfinished(const struct replace *replace, cJSON **ret, struct error **err)
{
    *ret = replace_mark_read(replace->object, replace->pod);
    if (*ret)
        return 0;
    CLEANUP_CTL_JOURNALS struct ctl_journals journals = {0};
    int r = ctl_journals_read(replace->server, &journals, err);
    const struct ctl_unfinished *unfinished = find_in_journals(replace, &journals);
    if (unfinished)
        *ret = json_make("{%s: %s, %s: %p}", MARK_UIDS, unfinished->record->come_from, HISTORY_TEMPLATES,
                         json_copy(json_get(unfinished->evidence.detail, HISTORY_TEMPLATES)));
    return r;
}

/* Whether a PVC that appeared after the interrupted replacement must be replaced as well. That is so if
 * another run has deleted it, or the template has changed since it was created. */
static bool needs_replacing_again(const struct replace *replace, const cJSON *unfinished, const cJSON *claim,
                                  const cJSON *template)
{
    const char *earlier = json_str(unfinished, HISTORY_TEMPLATES, kube_object_name(template));
    return kube_object_is_deleting(claim) || replacement_is_due(&replace->set, claim, template, earlier);
}

cJSON *replace_operation_detail(const struct replace *replace)
{
    cJSON *detail = json_new_object(), *templates = json_add_object(detail, HISTORY_TEMPLATES);
    JSON_EACH (template, replace_templates(replace)) {
        CLEANUP_FREE char *text = replacement_describe_claim(template);
        json_set_str(templates, kube_object_name(template) ?: "", text);
    }
    return detail;
}

int replace_find_old_uids(struct replace *replace, bool may_resume, struct error **err)
{
    CLEANUP_JSON cJSON *unfinished = NULL;
    int r = may_resume ? read_unfinished(replace, &unfinished, err) : 0;
    str_replace(&replace->old_uids, json_str(unfinished, MARK_UIDS));
    struct buf uids = BUF_INIT(SIZE_MAX);
    buf_addf(&uids, "NeoSet %s PVCs", replace->set.uid ? replace->set.uid : "?");
    bool is_stale = false;
    JSON_EACH (template, replace_templates(replace)) {
        const cJSON *claim = find_claim(replace, template);
        if (kube_object_uid(claim))
            buf_addf(&uids, " %s", kube_object_uid(claim));
        is_stale = is_stale || (unfinished && claim && !replace_uids_list(replace->old_uids, claim) &&
                                needs_replacing_again(replace, unfinished, claim, template));
    }
    CLEANUP_FREE char *current = buf_take(&uids);
    replace->is_resumed = replace->old_uids && !is_stale;
    if (!replace->is_resumed)
        str_replace(&replace->old_uids, current);
    return r;
}

bool replace_is_marked(const struct replace *replace)
{
    CLEANUP_JSON cJSON *mark = replace_mark_read(replace->object, replace->pod);
    return str_equal(json_str(mark, MARK_UIDS), replace->old_uids);
}
