/* SPDX-License-Identifier: Apache-2.0
 *
 * The simulated cluster of a day: a user's requests, and the readiness probes of the database. */
#include "../../unit/neoset/cluster_scene.h"
#include "day.h"

#define CONTAINERS "containers: [{name: db, image: '%s', readinessProbe: {tcpSocket: {port: 1}%s}}]"
#define CLAIMS                                                                                               \
    ", volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce],"                 \
    " resources: {requests: {storage: 1Gi}}}}]"

enum { FAILURE_THRESHOLD = 3 };

int64_t cluster_now_us(const struct day *day)
{
    return env_wall_us(day->scene->world) - day->clock_ahead_us;
}

static void take_change(void *context, const struct kubesim_change *change)
{
    struct day *day = context;
    truth_take_change(&day->truth, change, cluster_now_us(day));
    events_take_change(day, change);
}

/* The server keeps managedFields, which date an edit, only with an audit log. */
static void ignore_audit(void *context, const char *line, size_t length)
{
    (void)context;
    (void)line;
    (void)length;
}

void cluster_make(struct day *day)
{
    struct scene *scene = day->scene = xcalloc(1, sizeof(*scene));
    journal_fixture_setup(&scene->files);
    scene->world = scene->files.env;
    env_sim_reseed(scene->world, day->seed);
    env_sim_on_route(scene->world, latency, NULL);
    scene->server = sim_server_make_watched(scene->world, &(struct sim_server_hooks){.changed = take_change,
                                                                                     .audited = ignore_audit,
                                                                                     .context = day,
                                                                                     .sends_date = true});
    struct kubelet_options kubelet = {.seed = day->seed, .node_count = 3, .caller_answers_probes = true};
    kubelet_options_real(&kubelet);
    sim_server_attach_kubelet(scene->server, &kubelet);
    cluster_begin(scene);
    create("/api/v1/namespaces", "{apiVersion: v1, kind: Namespace, metadata: {name: neo}}");
    if (day->settings.is_neoset)
        sim_server_apply_file(scene->server, "deploy/crd.yaml");
    else
        kubesim_run_statefulsets(sim_server_kubesim(scene->server));
    if (day->settings.has_volumes) {
        sim_server_apply_file(scene->server, "tools/kubesim/storage-class.yaml");
        kubesim_run_volumes(sim_server_kubesim(scene->server));
    }
    recorders_make(day, scene->files.folder);
}

void cluster_free(struct day *day)
{
    void *scene = day->scene;
    if (scene)
        cluster_teardown(&scene);
    events_forget(day);
    free(day->deployments);
}

/* The kubelet lists the init container too. */
static bool see_database(const struct day *day, int ordinal, struct kubelet_truth *ret)
{
    struct kubelet_truth all[2];
    size_t count = kubelet_see_truth(sim_server_kubelet(day->scene->server), day->truth.uids[ordinal], all,
                                     ARRAY_SIZE(all));
    for (size_t i = 0; i < MIN(count, ARRAY_SIZE(all)); i++)
        if (str_starts_with(all[i].image, "db:")) {
            *ret = all[i];
            return true;
        }
    return false;
}

static void answer_probe(struct day *day, int ordinal)
{
    struct kubelet *kubelet = sim_server_kubelet(day->scene->server);
    struct container *container = &day->containers[ordinal];
    const char *uid = day->truth.uids[ordinal];
    struct kubelet_truth seen;
    if (!*uid || !see_database(day, ordinal, &seen) || !seen.running)
        return;
    if (!str_equal(uid, container->uid) || seen.restarts != container->restarts) {
        *container = (struct container){.restarts = seen.restarts};
        memcpy(container->uid, uid, sizeof(container->uid));
    }
    bool is_standby = day->settings.has_standbys && ordinal != day->active && ordinal != day->successor;
    container->has_started |= container->age_s++ >= day->settings.startup_s;
    bool passes = container->has_started && !is_standby && !(day->failing & 1U << ordinal) &&
                  !strstr(seen.image, "unready");
    int period_s = day->settings.probe_period_s;
    if (period_s && (container->age_s + ordinal) % period_s != 0)
        return;
    if (period_s && !passes)
        events_tell_failed_probe(day, ordinal, container->age_s <= day->settings.startup_s);
    container->failures = passes ? 0 : container->failures + 1;
    passes |= period_s && container->passes && container->failures < FAILURE_THRESHOLD;
    if (passes != container->passes)
        kubelet_answer_probe(kubelet, uid, passes, cluster_now_us(day));
    container->passes = passes;
}

void cluster_run_second(struct day *day)
{
    for (int i = 0; i < PODS_MAX; i++)
        answer_probe(day, i);
    events_run_second(day);
    run_for(1);
    /* Kubernetes stores whole seconds, so changes must also fall between them. */
    pass(day->scene, 7 * US_PER_MS);
}

static const char *workloads(const struct day *day)
{
    return day->settings.is_neoset ? SETS_PATH : APPS "/statefulsets";
}

/* Notes the deployment, and returns the other fields of the probe. */
static const char *deploy_probe(struct day *day)
{
    struct deployment *added =
        APPEND(day->deployments, day->deployment_count, (struct deployment){.at_us = cluster_now_us(day)});
    memcpy(added->image, day->image, sizeof(added->image));
    return day->settings.probe_period_s ? TEXT(", periodSeconds: %d", day->settings.probe_period_s) : "";
}

void cluster_create_workload(struct day *day, int replicas)
{
    const struct settings *settings = &day->settings;
    day_log(day, "create with %d of %s", replicas, day->image);
    pruning_take_edit(day, false);
    create(workloads(day),
           TEXT("{apiVersion: %s, metadata: {name: db}, spec: {replicas: %d, serviceName: db,"
                " podManagementPolicy: %s, updateStrategy: {type: %s%s}, selector: {matchLabels: {app: db}},"
                " template: {metadata: {labels: {app: db}%s}, spec: {%s" CONTAINERS "}}%s}}",
                settings->is_neoset ? "apps.neo.io/v1alpha1, kind: NeoSet" : "apps/v1, kind: StatefulSet",
                replicas, settings->is_parallel ? "Parallel" : "OrderedReady", settings->strategy,
                settings->lacks_gate ? ", inPlaceUpdateStrategy: {readinessGate: Never}" : "",
                settings->lacks_gate ? ", annotations: {kubesim.neo.io/behaviour: slow-stop}" : "",
                settings->lacks_gate ? "terminationGracePeriodSeconds: 15, " : "", day->image,
                deploy_probe(day), settings->has_volumes ? CLAIMS : ""));
}

void cluster_delete_workload(struct day *day, const char *propagation)
{
    day_log(day, "delete the workload (%s)", propagation);
    pruning_take_edit(day, true);
    const char *path = TEXT("%s/db", workloads(day));
    request("DELETE", path, KUBE_JSON,
            TEXT("{apiVersion: v1, kind: DeleteOptions, propagationPolicy: %s}", propagation));
    for (int i = 0; i < 600 && exists(path); i++)
        day_wait(day, 1);
}

static void change_spec(const struct day *day, const char *spec)
{
    request("PATCH", TEXT("%s/db?fieldManager=helm", workloads(day)), KUBE_MERGE, TEXT("{spec: {%s}}", spec));
}

void cluster_scale(struct day *day, int replicas)
{
    day_log(day, "scale to %d", replicas);
    pruning_take_edit(day, false);
    change_spec(day, TEXT("replicas: %d", replicas));
}

void cluster_deploy(struct day *day)
{
    day_log(day, "deploy %s", day->image);
    change_spec(day, TEXT("template: {spec: {" CONTAINERS "}}", day->image, deploy_probe(day)));
}

void cluster_deploy_with_init(struct day *day, const char *image)
{
    day_log(day, "deploy %s, with the init container %s", day->image, image);
    change_spec(day,
                TEXT("updateStrategy: {inPlaceUpdateStrategy: {keepInitResults: [chown]}}, template: {spec: {"
                     "initContainers: [{name: chown, image: '%s'}], " CONTAINERS "}}",
                     image, day->image, deploy_probe(day)));
}

bool cluster_pod_is_updated(const struct day *day, int ordinal)
{
    struct kubelet_truth seen;
    return see_database(day, ordinal, &seen) && str_equal(seen.image, day->image);
}

void cluster_delete_pod(struct day *day, int ordinal)
{
    if (!*day->truth.uids[ordinal])
        return;
    day_log(day, "delete db-%d", ordinal);
    delete_object(TEXT(PODS_PATH "/db-%d", ordinal));
}

void cluster_evict_pod(struct day *day, int ordinal)
{
    if (!*day->truth.uids[ordinal])
        return;
    day_log(day, "evict db-%d", ordinal);
    request("POST", TEXT(PODS_PATH "/db-%d/eviction", ordinal), KUBE_JSON,
            TEXT("{apiVersion: policy/v1, kind: Eviction, metadata: {name: db-%d}}", ordinal));
}

void cluster_kill_container(struct day *day, int ordinal)
{
    day_log(day, "kill the container of db-%d", ordinal);
    kubelet_kill_container(sim_server_kubelet(day->scene->server), "default", TEXT("db-%d", ordinal), "db",
                           cluster_now_us(day));
}

void cluster_lose_node(struct day *day, int ordinal, bool is_lost)
{
    day_log(day, "the node of db-%d %s", ordinal, is_lost ? "is lost" : "returns");
    edit(TEXT(PODS_PATH "/db-%d", ordinal),
         TEXT("{metadata: {annotations: {kubesim.neo.io/behaviour: %s}}}", is_lost ? "node-lost" : "ok"));
}

void cluster_delete_pvc(struct day *day, int ordinal)
{
    day_log(day, "delete the PVC of db-%d", ordinal);
    delete_object(TEXT(V1 "/persistentvolumeclaims/data-db-%d", ordinal));
}

void cluster_fill_nodes(struct day *day, bool are_full)
{
    day_log(day, "the nodes %s", are_full ? "are full" : "have room");
    kubelet_set_behaviour(sim_server_kubelet(day->scene->server), are_full ? "pending" : "ok");
    /* The kubelet looks at a pod again only when that changes. */
    for (int i = 0; !are_full && i < PODS_MAX; i++)
        if (*day->truth.uids[i])
            edit(TEXT(PODS_PATH "/db-%d", i),
                 TEXT("{metadata: {annotations: {room: '%jd'}}}", cluster_now_us(day)));
}

void cluster_fill_quota(struct day *day, bool is_full)
{
    day_log(day, "the quota %s", is_full ? "is used up" : "has room");
    if (is_full)
        create(V1 "/resourcequotas", "{apiVersion: v1, kind: ResourceQuota, metadata: {name: limit}, spec: "
                                     "{hard: {count/pods: '0'}}}");
    else
        delete_object(V1 "/resourcequotas/limit");
}

void cluster_mark_unschedulable(struct day *day, int ordinal)
{
    if (*day->truth.uids[ordinal])
        edit(TEXT(PODS_PATH "/db-%d/status", ordinal),
             "{status: {conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable}]}}");
}

void cluster_track_primary(struct day *day, bool tracks)
{
    change_spec(day, TEXT("updateStrategy: {primary: %s}",
                          tracks ? "{selector: {matchLabels: {role: primary}}}" : "null"));
}

void cluster_set_role(struct day *day, int ordinal, const char *role)
{
    day_log(day, "db-%d gets the role %s", ordinal, role);
    edit(TEXT(PODS_PATH "/db-%d", ordinal), TEXT("{metadata: {labels: {role: %s}}}", role));
}
