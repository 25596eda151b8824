/* SPDX-License-Identifier: Apache-2.0 */
#include "observer/logs.h"

#include "env/blame.h"
#include "kube/container_status.h"
#include "kube/object.h"
#include "kube/pod.h"
#include "observer/internal.h"
#include "observer/log_fetch.h"
#include "observer/state.h"

#include <stdio.h>
#include <utlist.h>

#define DOWN_US (30 * US_PER_S)
#define BACKOFF_MIN_US (60 * US_PER_S)
/* A container that was ready for this long has left its crash loop. */
#define RECOVERED_US (600 * US_PER_S)
#define RETRY_US (2 * US_PER_S)
#define PAUSE_US (50 * US_PER_MS)
#define WARNING_PAUSE_US (600 * US_PER_S)
#define PRUNE_US (60 * US_PER_S)
#define ONCE_WAIT_US (30 * US_PER_S)
enum { PROMPT_EXITS = 3, DOUBLINGS_MAX = 6, ATTEMPTS_MAX = 3, FETCHES_MAX = 8, CONTAINERS_MAX = 128 };

struct backoff {
    int count;
    int64_t until_boot_us;
};

struct container {
    UT_hash_handle hh;
    char *key; /* "<pod uid>/<name>" */
    struct log_keeper *keeper;
    char *pod_uid, *node;
    char *spec;          /* the fields whose change restarts it */
    struct kept_log log; /* its names, and what was last requested */
    int64_t restarts;
    int64_t started_us;       /* of the current run; 0 unless it is running */
    int64_t asked_started_us; /* of the run that a change of the spec ends */
    int64_t exit_us;          /* of the last exit */
    bool wants_exit, is_exit_previous;
    bool is_ready, is_down, is_deleting, is_gone;
    int64_t ready_boot_us, down_boot_us;
    struct backoff exits, downs;
    int attempts;
    struct log_fetch *fetch;
    struct container *next; /* that has a fetch */
};

struct log_keeper {
    struct observer *observer;
    const struct manager_services *services;
    struct container *containers, *fetching;
    struct queue *queue;
    struct env_timer *timer, *prune_timer;
    int64_t next_boot_us, warn_boot_us;
    int64_t once_boot_us; /* --once waits for logs no longer than that */
    bool is_busy;
};

/* --- requests ------------------------------------------------------------------------------------------- */

static void fetch_due(void *context);

static void start_timer(void *context)
{
    struct log_keeper *keeper = context;
    struct env *env = keeper->services->env;
    int64_t now_us = env_boot_us(env), due_us = MAX(queue_next_us(keeper->queue), keeper->next_boot_us);
    BLAME_SCOPE(NULL);
    env_timer_cancel(env, &keeper->timer);
    if (due_us != INT64_MAX && manager_may_reconcile(keeper->observer->manager))
        keeper->timer = env_timer_start(env, MAX(0, due_us - now_us), fetch_due, keeper);
    bool was_busy = keeper->is_busy;
    keeper->is_busy = (keeper->fetching || due_us <= now_us + RETRY_US) && now_us < keeper->once_boot_us;
    if (keeper->is_busy != was_busy)
        manager_check_once(keeper->observer->manager);
}

static void container_free(struct log_keeper *keeper, struct container *container)
{
    PRE(keeper->containers);
    HASH_DEL(keeper->containers, container);
    log_fetch_cancel(container->fetch);
    free(container->key);
    free(container->pod_uid);
    free(container->node);
    free(container->spec);
    free(container);
}

/* A request can outlast its pod, since the response may be on its way. */
static void schedule(struct container *container)
{
    struct log_keeper *keeper = container->keeper;
    queue_remove(keeper->queue, container->key);
    if (container->fetch)
        return;
    if (container->is_gone)
        container_free(keeper, container);
    else if (container->wants_exit)
        queue_add(keeper->queue, container->key, container->exits.until_boot_us);
    else if (container->is_down)
        queue_add(keeper->queue, container->key,
                  MAX(container->down_boot_us + DOWN_US, container->downs.until_boot_us));
    start_timer(keeper);
}

/* The requested log is saved, or given up. */
static void back_off(struct container *container, int64_t now_us)
{
    const struct kept_log *log = &container->log;
    struct backoff *backoff = log->has_exited ? &container->exits : &container->downs;
    int doublings = ++backoff->count - (log->has_exited ? PROMPT_EXITS : 1);
    backoff->until_boot_us = doublings < 0 ? 0 : now_us + (BACKOFF_MIN_US << MIN(doublings, DOUBLINGS_MAX));
    container->attempts = 0;
    if (log->has_exited && log->at_us == container->exit_us)
        container->wants_exit = false;
}

static void fetched(void *context, const struct error *err)
{
    struct container *container = context;
    struct log_keeper *keeper = container->keeper;
    const struct kept_log *log = &container->log;
    int64_t now_us = env_boot_us(keeper->services->env);
    container->fetch = NULL;
    LL_DELETE(keeper->fetching, container);
    if (err && err->code != ERROR_GONE && now_us >= keeper->warn_boot_us) {
        keeper->warn_boot_us = now_us + WARNING_PAUSE_US;
        CLEANUP_FREE char *pod = kube_object_ref_text(KUBE_POD, log->namespace, log->pod);
        manager_report(keeper->observer->manager, REPORT_WARNING, pod,
                       "cannot keep the log of container %s: %s", log->container, err->text);
    }
    if (err && err->code != ERROR_FORBIDDEN && ++container->attempts < ATTEMPTS_MAX)
        (log->has_exited ? &container->exits : &container->downs)->until_boot_us = now_us + RETRY_US;
    else
        back_off(container, now_us);
    schedule(container);
}

/* Each node gets one request at a time, so that a kubelet that hangs does not hold up the others. */
static bool may_fetch(const struct log_keeper *keeper, const struct container *container)
{
    int count = 0;
    for (const struct container *each = keeper->fetching; each; each = each->next)
        if (++count == FETCHES_MAX || str_equal(each->node, container->node))
            return false;
    return observer_may_note(keeper->observer);
}

static void start_fetch(struct log_keeper *keeper, struct container *container, int64_t now_us)
{
    struct kept_log *log = &container->log;
    log->has_exited = container->wants_exit;
    log->at_us = log->has_exited ? container->exit_us : env_wall_us(keeper->services->env);
    CLEANUP_FREE char *file = kept_log_file(log);
    /* The names come from the API server, and must not lead out of the folder. */
    if (!kept_log_parse(file, &(struct kept_log){0}) ||
        kept_log_exists(keeper->services->journal_path, log)) {
        back_off(container, now_us);
        schedule(container);
        return;
    }
    LL_PREPEND(keeper->fetching, container);
    container->fetch =
        log_fetch_start(&(struct log_request){.manager = keeper->observer->manager,
                                              .log = *log,
                                              .pod_uid = container->pod_uid,
                                              .is_previous = log->has_exited && container->is_exit_previous,
                                              .done = fetched,
                                              .context = container});
}

static struct container *find_key(const struct log_keeper *keeper, const char *key)
{
    struct container *container = NULL;
    HASH_FIND_STR(keeper->containers, key, container);
    return container;
}

static void fetch_due(void *context)
{
    struct log_keeper *keeper = context;
    int64_t now_us = env_boot_us(keeper->services->env);
    keeper->timer = NULL;
    keeper->next_boot_us = now_us + PAUSE_US;
    if (keeper->observer->is_listed)
        keeper->once_boot_us = MIN(keeper->once_boot_us, now_us + ONCE_WAIT_US);
    CLEANUP_FREE char *key = queue_take_due(keeper->queue, now_us);
    struct container *container = key ? find_key(keeper, key) : NULL;
    if (container && may_fetch(keeper, container))
        start_fetch(keeper, container, now_us);
    else if (container)
        queue_add(keeper->queue, key, now_us);
    start_timer(keeper);
}

/* --- containers ----------------------------------------------------------------------------------------- */

static struct container *need_container(struct log_keeper *keeper, const struct workload *workload,
                                        const cJSON *pod, const char *name)
{
    CLEANUP_FREE char *key = xasprintf("%s/%s", kube_object_uid(pod), name);
    struct container *container = find_key(keeper, key);
    if (container)
        return container;
    container = xmalloc(sizeof(*container));
    *container = (struct container){.key = STEAL(key),
                                    .keeper = keeper,
                                    .pod_uid = xstrdup(kube_object_uid(pod)),
                                    .node = xstrdup_or_null(json_str(pod, "spec", "nodeName"))};
    struct kept_log *log = &container->log;
    snprintf(log->namespace, sizeof(log->namespace), "%s", workload->namespace);
    snprintf(log->kind, sizeof(log->kind), "%s", kube_resource_id(workload->kind));
    snprintf(log->pod, sizeof(log->pod), "%s", kube_object_name(pod));
    snprintf(log->container, sizeof(log->container), "%s", name);
    HASH_ADD_STR(keeper->containers, key, container);
    return container;
}

/* A deletion or an update in place is about to take the log away, so what was put off is due now. */
static void follow_spec(struct container *container, const cJSON *pod, const cJSON *spec)
{
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    buf_add_text(&text, json_str(spec, "image") ?: "");
    JSON_EACH (policy, json_get(spec, "resizePolicy")) {
        const char *resource = json_str(policy, "resourceName");
        if (resource && str_equal(json_str(policy, "restartPolicy"), "RestartContainer"))
            buf_addf(&text, " %s %s", json_str(spec, "resources", "requests", resource) ?: "",
                     json_str(spec, "resources", "limits", resource) ?: "");
    }
    if (str_equal(container->spec, buf_text(&text)) && container->is_deleting == kube_object_is_deleting(pod))
        return;
    str_replace(&container->spec, buf_text(&text));
    container->is_deleting = kube_object_is_deleting(pod);
    container->asked_started_us = container->started_us ?: container->asked_started_us;
    container->exits = container->downs = (struct backoff){0};
    container->down_boot_us -= DOWN_US;
}

static bool was_asked(const struct container *container, const cJSON *pod, const cJSON *ended, bool is_found)
{
    /* Of an update in place that we did not see, only the readiness gate that opened after it remains. */
    const cJSON *gate = kube_object_condition(pod, STEP_GATE_CONDITION);
    if (is_found && str_equal(json_str(gate, "status"), "True") &&
        state_read_time(gate, "lastTransitionTime") >= container->exit_us)
        return true;
    return container->is_deleting || (container->asked_started_us &&
                                      container->asked_started_us == state_read_time(ended, "startedAt"));
}

static void follow_container(struct container *container, const cJSON *pod, const cJSON *spec,
                             const cJSON *status, bool is_init)
{
    struct env *env = container->keeper->services->env;
    int64_t now_us = env_boot_us(env);
    bool is_found = !container->spec;
    follow_spec(container, pod, spec);
    if (container->is_ready && now_us - container->ready_boot_us >= RECOVERED_US)
        container->exits = container->downs = (struct backoff){0};

    const cJSON *ended = kube_container_latest_exit(status);
    int64_t restarts = json_int64_or(status, "restartCount", 0);
    bool has_restarted = restarts != container->restarts;
    /* A request cannot name a run, so the response may now be about the next one. */
    if (has_restarted)
        log_fetch_distrust(container->fetch);
    container->restarts = restarts;
    container->is_exit_previous = !kube_container_terminated(status);
    if (state_read_time(ended, "finishedAt") != container->exit_us) {
        bool has_completed = is_init && !str_equal(json_str(spec, "restartPolicy"), "Always") &&
                             json_int64_or(ended, "exitCode", 0) == 0;
        container->exit_us = state_read_time(ended, "finishedAt");
        container->wants_exit = container->exit_us > env_wall_us(env) - KEPT_LOG_AGE_MAX_US &&
                                !has_completed && !was_asked(container, pod, ended, is_found);
    }

    container->started_us = state_read_time(kube_container_running(status), "startedAt");
    int64_t since_us =
        MAX(container->started_us,
            state_read_time(kube_object_condition(pod, "ContainersReady"), "lastTransitionTime"));
    if (!container->is_down || has_restarted)
        container->down_boot_us = now_us - (is_found ? MAX(0, env_wall_us(env) - since_us) : 0);
    if (!container->is_ready || has_restarted)
        container->ready_boot_us = now_us;
    container->is_ready = json_bool_or(status, "ready", false);
    container->is_down = container->started_us && !container->is_ready && !kube_pod_node_is_lost(pod);
    container->is_gone = false;
    schedule(container);
}

static void follow_containers(struct log_keeper *keeper, const struct workload *workload, const cJSON *pod,
                              bool is_init)
{
    const cJSON *specs = json_get(pod, "spec", is_init ? "initContainers" : "containers");
    const cJSON *statuses = json_get(pod, "status", is_init ? "initContainerStatuses" : "containerStatuses");
    /* logs_follow() finds a pod's containers in its state, which lists only so many. */
    if (cJSON_GetArraySize(json_get(pod, "spec", "containers")) > CONTAINERS_MAX ||
        cJSON_GetArraySize(specs) > CONTAINERS_MAX)
        return;
    JSON_EACH (spec, specs) {
        const char *name = json_str(spec, "name");
        JSON_EACH (status, statuses)
            if (name && str_equal(json_str(status, "name"), name))
                follow_container(need_container(keeper, workload, pod, name), pod, spec, status, is_init);
    }
}

void logs_follow(struct log_keeper *keeper, const struct subject *member, const cJSON *before,
                 const cJSON *pod)
{
    bool is_skipped = member->workload->kind == KUBE_STATEFULSET && keeper->services->skips_statefulset_logs;
    if (!keeper->services->keeps_logs || is_skipped)
        return;
    follow_containers(keeper, member->workload, pod, true);
    follow_containers(keeper, member->workload, pod, false);
    const char *old_uid = json_str(before, MEMBER_UID);
    if (!old_uid || str_equal(old_uid, kube_object_uid(pod)))
        return;
    JSON_EACH (each, json_get(before, MEMBER_CONTAINERS)) {
        CLEANUP_FREE char *key = xasprintf("%s/%s", old_uid, json_str(each, MEMBER_NAME) ?: "");
        struct container *container = find_key(keeper, key);
        if (!container)
            continue;
        container->is_gone = true;
        schedule(container);
    }
}

/* --- the manager ---------------------------------------------------------------------------------------- */

struct pruning {
    int64_t now_us;
    char journal_path[];
};

static void prune(void *context)
{
    const struct pruning *pruning = context;
    kept_logs_prune(pruning->journal_path, pruning->now_us);
}

static void start_pruning(void *context)
{
    struct log_keeper *keeper = context;
    struct env *env = keeper->services->env;
    size_t size = strlen(keeper->services->journal_path) + 1;
    struct pruning *pruning = xmalloc(sizeof(*pruning) + size);
    pruning->now_us = env_wall_us(env);
    memcpy(pruning->journal_path, keeper->services->journal_path, size);
    env_background(env, prune, free, free, pruning);
    keeper->prune_timer = env_timer_start(env, PRUNE_US, start_pruning, keeper);
}

static bool is_quiet(void *context)
{
    const struct log_keeper *keeper = context;
    return !keeper->is_busy;
}

static void keeper_free(void *context)
{
    struct log_keeper *keeper = context;
    struct container *container = NULL, *next = NULL;
    HASH_ITER (hh, keeper->containers, container, next)
        container_free(keeper, container);
    env_timer_cancel(keeper->services->env, &keeper->timer);
    env_timer_cancel(keeper->services->env, &keeper->prune_timer);
    queue_free(keeper->queue);
    free(keeper);
}

struct log_keeper *logs_add(struct observer *observer)
{
    static const struct reconciler_ops ops = {
        .resume = start_timer, .is_quiet = is_quiet, .free = keeper_free};
    const struct manager_services *services = manager_services(observer->manager);
    struct log_keeper *keeper = xmalloc(sizeof(*keeper));
    *keeper = (struct log_keeper){
        .observer = observer, .services = services, .queue = queue_make(), .once_boot_us = INT64_MAX};
    manager_add(observer->manager, &ops, keeper);
    size_t count = 0;
    if (services->journal_path)
        free(kept_logs_list(services->journal_path, &count));
    if (services->keeps_logs || count > 0)
        start_pruning(keeper);
    return keeper;
}
