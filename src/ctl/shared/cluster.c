/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/cluster.h"

#include "audit/load/record.h"
#include "base/json_make.h"
#include "ctl/shared/errors.h"
#include "env/url.h"
#include "journal/history.h"
#include "kube/object.h"

/* kube-system cannot be deleted, so its UID lasts as long as the cluster. */
#define SYSTEM_NAMESPACE "kube-system"

/* Leaves *ret unchanged if the object does not exist or may not be read. */
static int get_uid(struct ctl_server *server, const char *path, char **ret, struct error **err)
{
    CLEANUP_JSON cJSON *object = NULL;
    CLEANUP_ERROR struct error *own = NULL;
    int r = ctl_get(server, path, "the cluster of an unfinished operation", &object, &own);
    if (r == 0)
        *ret = xstrdup_or_null(kube_object_uid(object));
    if (r == 0 || r == -ERROR_NOT_FOUND || r == -ERROR_FORBIDDEN || r == -ERROR_UNSUPPORTED)
        return 0;
    return ctl_pass_error(r, &own, err);
}

static int get_namespace_uid(struct ctl_server *server, const char *name, char **ret, struct error **err)
{
    CLEANUP_FREE char *escaped = url_escape(name);
    CLEANUP_FREE char *path = xasprintf("/api/v1/namespaces/%s", escaped);
    return get_uid(server, path, ret, err);
}

/* The API server's URL without any user name or password, because it goes into the journal. */
static const char *address_of(const struct ctl_server *server)
{
    const char *url = kube_client_config(server->client)->server.base_url, *at = strrchr(url, '@');
    return at ? at + 1 : url;
}

cJSON *ctl_cluster_identify(struct ctl_server *server, const char *namespace)
{
    CLEANUP_FREE char *uid = NULL;
    const char *name = SYSTEM_NAMESPACE;
    if (get_namespace_uid(server, name, &uid, NULL) == 0 && !uid && namespace) {
        name = namespace;
        (void)get_namespace_uid(server, name, &uid, NULL);
    }
    cJSON *cluster = uid ? json_make("{namespace: %s, uid: %s}", name, uid) : json_new_object();
    json_add_str(cluster, "server", address_of(server));
    return cluster;
}

cJSON *ctl_cluster_of_detail(const char *detail)
{
    CLEANUP_JSON cJSON *tree = NULL;
    if (!detail || json_parse(detail, strlen(detail), &tree, NULL) < 0)
        return NULL;
    return cJSON_DetachItemFromObjectCaseSensitive(tree, HISTORY_CLUSTER);
}

static void add_uid(struct ctl_evidence *evidence, const struct journal_entry *about, const char *uid)
{
    CLEANUP_JSON cJSON *detail = record_detail(about);
    const char *discovered = json_str(detail, "resource");
    enum kube_resource resource;
    if (!uid || (discovered ? kube_resource_of_text(discovered, about->object, &resource)
                            : kube_resource_by_name(about->object, &resource)) < 0)
        return;
    const char *namespace = about->namespace && *about->namespace ? about->namespace : NULL;
    CLEANUP_FREE char *path = kube_path(resource, namespace, about->name, NULL);
    CLEANUP_FREE char *all = xasprintf("%s %s", json_str(evidence->uids, path) ?: "", uid);
    json_set_str(evidence->uids, path, all);
}

static bool take_begin(void *context, const struct journal_entry *begin)
{
    struct ctl_evidence *evidence = context;
    evidence->last_run = begin->run;
    evidence->cluster = ctl_cluster_of_detail(begin->detail);
    evidence->detail = record_detail(begin);
    /* The `begin` of a resize or a replacement has its object's UID somewhere in its detail, and there may be
     * no step with that UID yet. UIDs are matched as substrings, so the whole detail can stand for it. */
    if (IS_ONE_OF(begin->action, "resize", "replace"))
        add_uid(evidence, begin, begin->detail);
    return false;
}

static bool take_step(void *context, const struct journal_step_record *step)
{
    struct ctl_evidence *evidence = context;
    evidence->has_open_step |= !step->has_outcome;
    /* A `block` step only keeps an earlier write from taking effect. If it alone was applied, the operation
     * has changed nothing, and must end as cancelled instead of completed. */
    evidence->has_applied_step |= step->has_outcome && step->outcome.kind == JOURNAL_APPLIED &&
                                  !str_equal(step->intent.action, JOURNAL_ACTION_BLOCK);
    evidence->last_run = step->intent.run;
    add_uid(evidence, &step->intent,
            step->intent.uid || !step->has_outcome ? step->intent.uid : step->outcome.uid);
    return true;
}

int ctl_evidence_read(struct journal_reader *reader, const struct journal_operation_record *operation,
                      struct ctl_evidence *ret, struct error **err)
{
    *ret = (struct ctl_evidence){.uids = json_new_object()};
    int r = journal_read_entry(reader, operation->id, take_begin, ret, err);
    return r < 0 ? r
                 : journal_read_steps(reader, &(struct journal_step_filter){.operation = operation->id},
                                      take_step, ret, err);
}

void ctl_evidence_done(struct ctl_evidence *evidence)
{
    json_delete(evidence->detail);
    json_delete(evidence->cluster);
    json_delete(evidence->uids);
}

int ctl_cluster_matches(struct ctl_server *server, const struct ctl_evidence *evidence, struct error **err)
{
    const char *namespace = json_str(evidence->cluster, "namespace");
    CLEANUP_FREE char *uid = NULL;
    int r = namespace ? get_namespace_uid(server, namespace, &uid, err) : 0;
    if (r < 0 || uid)
        return r < 0 ? r : str_equal(uid, json_str(evidence->cluster, "uid"));
    JSON_EACH (known, evidence->uids) {
        CLEANUP_FREE char *live = NULL;
        r = get_uid(server, known->string, &live, err);
        if (r < 0 || (live && strstr(known->valuestring, live)))
            return r < 0 ? r : 1;
    }
    /* The journal may have no UID at all, as when the user may not get namespaces and the only step is a
     * create without a response. No cluster would ever match, and the step would stay in doubt. So the
     * server's address decides. That weak evidence is enough, because resolving a create only reads. */
    if (!namespace && !evidence->uids->child)
        return !evidence->cluster || str_equal(json_str(evidence->cluster, "server"), address_of(server));
    return 0;
}
