/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/status/leader.h"

#include "base/time_text.h"
#include "control/manager/lease.h"
#include "control/manager/lease_view.h"
#include "journal/verify.h"
#include "kube/object.h"
#include "kube/status.h"

/* The namespace in deploy/controller.yaml. Used if the user may not list Leases in all namespaces. */
static const char usual_namespace[] = "neoset-system";

/* How long the controller's pod may be not Ready because it is starting. After that it counts as inactive:
 * with a full journal disk, for example, it renews its Lease but writes nothing. */
#define START_US (30 * US_PER_S)

enum { LEASE_LENGTHS = 2, LENGTH_DEFAULT_S = 30, LENGTH_MAX_S = 3600, NAME_MAX_BYTES = 253 };

static int64_t renewed_us(const cJSON *lease)
{
    int64_t at_us = 0;
    return kube_read_time(json_get(lease, "spec"), "renewTime", &at_us) ? at_us : 0;
}

static int64_t length_us(const cJSON *lease)
{
    int64_t seconds = json_int64_or(json_get(lease, "spec"), "leaseDurationSeconds", LENGTH_DEFAULT_S);
    return MIN(MAX(seconds, 1), (int64_t)LENGTH_MAX_S) * US_PER_S;
}

/* The journal id in the Lease's annotation, or NULL. The caller frees it. */
static char *journal_of(const cJSON *lease)
{
    struct journal_head head;
    const char *text = kube_object_annotation(lease, LEASE_HEAD_ANNOTATION);
    if (journal_head_parse_json(text, &head, NULL) < 0)
        return NULL;
    return xstrndup(head.journal_id, sizeof head.journal_id);
}

static bool may_cover(const cJSON *lease, const char *scope)
{
    const char *own = lease_view_scope(lease);
    return lease_view_is_of_controller(lease) && renewed_us(lease) > 0 &&
           (!own || lease_view_scopes_overlap(own, scope));
}

static bool is_live(const cJSON *lease, int64_t now_us)
{
    return lease_view_is_held(lease) && now_us - renewed_us(lease) <= length_us(lease);
}

/* The Lease to report for this scope: a live one if there is any, and of those the last renewed. The time
 * alone would not do, because a Lease that was just released may have been renewed later. */
static const cJSON *newest(const cJSON *leases, const char *scope, int64_t now_us)
{
    const cJSON *found = NULL;
    JSON_EACH (lease, leases) {
        if (!may_cover(lease, scope))
            continue;
        int advantage = found ? (int)is_live(lease, now_us) - (int)is_live(found, now_us) : 1;
        if (advantage > 0 || (advantage == 0 && renewed_us(lease) > renewed_us(found)))
            found = lease;
    }
    return found;
}

static char *find_conflict(const cJSON *leases, const char *scope, int64_t now_us)
{
    JSON_EACH (one, leases) {
        if (!may_cover(one, scope) || !is_live(one, now_us))
            continue;
        for (const cJSON *other = one->next; other; other = other->next) {
            if (!may_cover(other, scope) || !is_live(other, now_us) ||
                !lease_view_scopes_overlap(lease_view_scope(one), lease_view_scope(other)))
                continue;
            CLEANUP_FREE char *first = lease_view_text(one);
            CLEANUP_FREE char *second = lease_view_text(other);
            return xasprintf("More than one controller leads: %s and %s. " LEASE_VIEW_REMEDY, first, second);
        }
    }
    return NULL;
}

/* leases is an array, scope is our namespace, and now_us is the wall clock. renewTime comes from the
 * controller's clock, so the controller counts as away only after LEASE_LENGTHS lease durations. */
static void leader_make(const cJSON *leases, const char *scope, int64_t now_us, struct ctl_leader *ret)
{
    *ret = (struct ctl_leader){.conflict = find_conflict(leases, scope, now_us)};
    const cJSON *lease = newest(leases, scope, now_us);
    if (!lease)
        return;
    const char *holder = json_str(lease, "spec", "holderIdentity");
    const char *namespace = kube_object_namespace(lease);
    const char *lease_name = kube_object_name(lease);
    bool is_held = holder && *holder;
    /* holderIdentity is the pod or host name, "_" and the run's nonce. */
    const char *end = is_held ? strrchr(holder, '_') : NULL;
    size_t length = MIN(end ? (size_t)(end - holder) : strlen(is_held ? holder : ""), (size_t)NAME_MAX_BYTES);
    CLEANUP_FREE char *name = xstrndup(is_held ? holder : "", length);
    ret->seen_us = renewed_us(lease);
    ret->is_here = is_held && now_us - ret->seen_us <= LEASE_LENGTHS * length_us(lease);
    ret->journal = journal_of(lease);
    if (ret->is_here) {
        ret->namespace = xstrdup(namespace);
        ret->pod = STEAL(name);
        return;
    }
    char at[TIME_TEXT_SIZE];
    time_format_seconds(ret->seen_us, at);
    ret->away = is_held ? xasprintf("it was last seen at %s as %s (renewing Lease %s/%s, every 5 s)", at,
                                    name, namespace, lease_name)
                        : xasprintf("it was stopped, and was last seen at %s (Lease %s/%s)", at, namespace,
                                    lease_name);
    ret->next = xasprintf(
        "kubectl get lease,pods -n %s   (start neoset-controller again: it resumes where it stopped)",
        namespace);
}

/* pod is the Lease holder's. Marks the controller as away if the pod has not been Ready for longer than a
 * startup takes. */
static void leader_take_pod(const cJSON *pod, int64_t now_us, struct ctl_leader *leader)
{
    const cJSON *ready = kube_object_condition(pod, "Ready");
    int64_t since_us = 0;
    if (!str_equal(json_str(ready, "status"), "False") ||
        !kube_read_time(ready, "lastTransitionTime", &since_us) || now_us - since_us < START_US)
        return;
    char at[TIME_TEXT_SIZE];
    time_format_seconds(since_us, at);
    leader->is_here = false;
    leader->seen_us = since_us;
    leader->away = xasprintf("its pod %s in namespace %s has not been ready since %s", leader->pod,
                             leader->namespace, at);
    leader->next =
        xasprintf("kubectl logs %s -n %s --tail 20   (why is it not ready? The disk of its journal may "
                  "be full)",
                  leader->pod, leader->namespace);
}

static int list_leases(struct ctl_server *server, const char *namespace, cJSON **ret)
{
    CLEANUP_FREE char *path = lease_view_list_path(namespace);
    return ctl_get(server, path, "Leases", ret, NULL);
}

/* NULL if they cannot be read. The caller frees it. */
static cJSON *read_leases(struct ctl_server *server)
{
    cJSON *list = NULL;
    if (list_leases(server, NULL, &list) == -ERROR_FORBIDDEN)
        (void)list_leases(server, usual_namespace, &list);
    return list;
}

static void read_pod(struct ctl_server *server, struct ctl_leader *leader)
{
    if (!leader->pod)
        return;
    CLEANUP_JSON cJSON *pod = ctl_find(server, KUBE_POD, leader->namespace, leader->pod);
    if (pod)
        leader_take_pod(pod, kube_client_server_us(server->client), leader);
}

void ctl_leader_read(struct ctl_server *server, struct ctl_leader *ret)
{
    CLEANUP_JSON cJSON *list = read_leases(server);
    leader_make(json_get(list, "items"), server->namespace, kube_client_server_us(server->client), ret);
    read_pod(server, ret);
}

char *ctl_leader_warning(struct ctl_server *server, const cJSON *sets)
{
    CLEANUP_JSON cJSON *list = read_leases(server);
    CLEANUP_FREE char *checked_pod = NULL;
    char *warning = NULL;
    const char *previous = NULL;
    for (const cJSON *set = sets->child; set && !warning; set = set->next) {
        const char *namespace = kube_object_namespace(set);
        if (!namespace || str_equal(namespace, previous))
            continue;
        previous = namespace;
        struct ctl_leader leader;
        leader_make(json_get(list, "items"), namespace, kube_client_server_us(server->client), &leader);
        char *pod = leader.pod ? xasprintf("%s/%s", leader.namespace, leader.pod) : NULL;
        if (!str_equal(pod, checked_pod))
            read_pod(server, &leader);
        free(checked_pod);
        checked_pod = pod;
        if (leader.away)
            warning = xasprintf("warning: this status may be out of date, because no neoset-controller is "
                                "active for namespace %s: %s; run: %s",
                                namespace, leader.away, leader.next);
        ctl_leader_done(&leader);
    }
    return warning;
}

void ctl_leader_done(struct ctl_leader *leader)
{
    free(leader->conflict);
    free(leader->away);
    free(leader->next);
    free(leader->journal);
    free(leader->namespace);
    free(leader->pod);
    *leader = (struct ctl_leader){0};
}
