/* SPDX-License-Identifier: Apache-2.0 */
#include "kubesim/charts.h"

#include "kubesim/actor.h"
#include "kubesim/kinds.h"

/* A manifest may define its StorageClass after the workload that uses it. The wait lets that one come first.
 */
enum { DELAY_US = US_PER_S };

static const struct actor actor = {"kubesim", "system:kubesim"};

static int warn_of_no_effect(struct call *call, cJSON *object, const cJSON *old)
{
    if (old)
        return 0;
    CLEANUP_FREE char *warning =
        xasprintf("%s %s is stored, but has no effect in this simulated cluster", call->kind->name,
                  meta_str(object, "name") ?: meta_str(object, "generateName") ?: "");
    str_replace(&call->response->warning, warning);
    return 0;
}

const struct kind_hooks stored_only_hooks = {.admit = warn_of_no_effect};

void kubesim_accept_charts(struct kubesim *sim)
{
    PRE(!sim->accepts_charts);
    sim->accepts_charts = true;
    kinds_add_stored_only(sim);
}

void charts_note(struct kubesim *sim, const struct kind *kind)
{
    if (sim->accepts_charts &&
        (kind->hooks == &claim_hooks || kind->hooks == &service_hooks || kind->hooks == &deployment_hooks))
        sim->charts_due_us = MIN(sim->charts_due_us, sim_now_us(sim) + DELAY_US);
}

static void create_missing_class(struct kubesim *sim, const cJSON *claim)
{
    const char *name = claim_class_name(claim);
    if (!name || !*name || !str_equal(json_path_str(claim, "status", "phase", NULL), "Pending") ||
        store_find(kind_find(sim, "storage.k8s.io", "storageclasses"), NULL, name))
        return;
    cJSON *class = json_new_object();
    json_add_str(meta_of(class), "name", name);
    json_add_str(class, "provisioner", "kubesim.neo.io/volumes");
    json_add_bool(class, "allowVolumeExpansion", true);
    (void)actor_ask(sim, &actor, "POST", JSON_TYPE, class, "/apis/storage.k8s.io/v1/storageclasses");
}

/* Helm 3 waits for the address. The top-level domain "invalid" is reserved, so the name leads nowhere. */
static void give_address(struct kubesim *sim, const cJSON *service)
{
    if (!str_equal(json_path_str(service, "spec", "type", NULL), "LoadBalancer") ||
        json_path(service, "status", "loadBalancer", "ingress", NULL))
        return;
    cJSON *address = json_new_object();
    json_add_str(address, "hostname", "load-balancer.invalid");
    cJSON *patch = json_new_object();
    cJSON *balancer = json_add_object(json_add_object(patch, "status"), "loadBalancer");
    json_append_item(json_add_array(balancer, "ingress"), address);
    (void)actor_ask(sim, &actor, "PATCH", MERGE_TYPE, patch, "/api/v1/namespaces/%s/services/%s/status",
                    meta_str(service, "namespace"), meta_str(service, "name"));
}

/* Helm 3 reads a Deployment's readiness from the ReplicaSet that has its template. Each Deployment gets one
 * ReplicaSet of the same name, which repeats its spec and status. */
static void mirror_as_replica_set(struct kubesim *sim, const cJSON *deployment)
{
    static const char path[] = "/apis/apps/v1/namespaces/%s/replicasets%s%s%s";
    static const char *const copied[] = {"replicas", "selector", "template"};
    static const char *const counts[] = {"replicas", "readyReplicas", "availableReplicas"};
    if (meta_is_deleting(deployment))
        return;
    const char *namespace = meta_str(deployment, "namespace");
    const char *name = meta_str(deployment, "name");
    CLEANUP_JSON cJSON *set = json_new_object();
    json_add_str(meta_of(set), "name", name);
    tree_copy_member(meta_of(set), json_path(deployment, "spec", "template", "metadata", NULL), "labels");
    cJSON *owner = json_new_object();
    json_add_str(owner, "apiVersion", "apps/v1");
    json_add_str(owner, "kind", "Deployment");
    json_add_str(owner, "name", name);
    json_add_str(owner, "uid", meta_str(deployment, "uid"));
    json_add_bool(owner, "controller", true);
    json_append_item(json_add_array(meta_of(set), "ownerReferences"), owner);
    for (size_t i = 0; i < ARRAY_SIZE(copied); i++)
        tree_copy_member(json_ensure_object(set, "spec"), json_get(deployment, "spec"), copied[i]);
    for (size_t i = 0; i < ARRAY_SIZE(counts); i++)
        tree_copy_member(json_ensure_object(set, "status"), json_get(deployment, "status"), counts[i]);
    if (store_find(kind_find(sim, "apps", "replicasets"), namespace, name))
        (void)actor_ask(sim, &actor, "PUT", JSON_TYPE, json_copy(set), path, namespace, "/", name, "");
    else
        (void)actor_ask(sim, &actor, "POST", JSON_TYPE, json_copy(set), path, namespace, "", "", "");
    (void)actor_ask(sim, &actor, "PUT", JSON_TYPE, json_copy(set), path, namespace, "/", name, "/status");
}

void charts_tick(struct kubesim *sim)
{
    if (sim->charts_due_us > sim_now_us(sim))
        return;
    sim->charts_due_us = INT64_MAX;
    store_visit(sim, kind_find(sim, "", "persistentvolumeclaims"), create_missing_class);
    store_visit(sim, kind_find(sim, "", "services"), give_address);
    store_visit(sim, kind_find(sim, "apps", "deployments"), mirror_as_replica_set);
}
