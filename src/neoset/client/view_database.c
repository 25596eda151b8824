/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/client/view_database.h"

#include "kube/container_status.h"
#include "kube/object.h"
#include "neoset/model/observed/budget.h"
#include "neoset/model/rules/eviction.h"
#include "neoset/model/rules/lost_node.h"
#include "neoset/model/rules/turn.h"

bool pod_object_is_helper(const cJSON *object)
{
    size_t length = 0;
    return kube_object_name(object) && neoset_split_helper_name(kube_object_name(object), &length);
}

const char *pod_object_lost_node(const cJSON *object, int64_t now_us)
{
    if (kube_object_condition_is_true(object, "Ready") && !kube_object_is_deleting(object))
        return NULL;
    CLEANUP_INTERN struct intern *pool = intern_make();
    CLEANUP_CACHED_POD struct cached_pod *cached = cached_pod_make(pool, object);
    return cached && node_lost_from_us(cached) <= now_us ? json_str(object, "spec", "nodeName") : NULL;
}

char *pod_object_node_remedy(const cJSON *object)
{
    CLEANUP_INTERN struct intern *pool = intern_make();
    CLEANUP_CACHED_POD struct cached_pod *cached = cached_pod_make(pool, object);
    return node_lost_remedy(cached);
}

/* --- roles ---------------------------------------------------------------------------------------------- */

static bool is_live(const struct pod_view *pod)
{
    return !pod->is_missing && !pod->is_terminating;
}

/* Why a healthy pod is not taken down yet; NULL if neither a role nor the budget is the cause. */
static char *phrase_of_wait(const struct set_view *set, const struct pod_view *pod)
{
    const char *wait = set->database_wait;
    bool must_switch_over = pod->is_primary && set->spec.awaits_switchover && set->desired > 0;
    if (pod->state == POD_EXTRA && must_switch_over)
        return xstrdup("to be deleted after a switchover");
    if (pod->is_postponed && pod->state == POD_HELD)
        return xstrdup("postponed by its beforeUpdate hook, and held back by the partition");
    bool updates_pods = set->is_rolling && !set->is_paused && !set->is_on_delete;
    if (pod->state != POD_WAITING || !updates_pods)
        return NULL;
    if (str_equal(wait, NEOSET_AWAITING_TURN))
        return xstrdup("to be updated once updateStrategy.order allows it");
    if (str_equal(wait, NEOSET_NO_PRIMARY))
        return xstrdup("to be updated once a Ready pod is the primary");
    if (str_equal(wait, NEOSET_NO_REPLICA))
        return xstrdup("to be updated once a pod is a replica");
    if (str_equal(wait, NEOSET_TOO_MANY_PRIMARIES))
        return xstrdup("to be updated once there are fewer primaries");
    if (pod->is_primary && str_equal(wait, NEOSET_AWAITING_SWITCHOVER))
        return xstrdup("to be updated after a switchover");
    if (!pod->is_queued && str_equal(wait, NEOSET_DISRUPTION_BUDGET) && set->budget)
        return xasprintf("to be updated once PodDisruptionBudget %s allows it", set->budget);
    if (pod->is_postponed)
        return xstrdup("postponed by its beforeUpdate hook: to be updated last");
    return pod->is_primary && set->desired > 1 ? xstrdup("to be updated last, as the primary") : NULL;
}

/* --- hooks ---------------------------------------------------------------------------------------------- */

/* A pod can have runs of several hooks. Returns the one that it waits for, which is running or has failed;
 * otherwise the first, or NULL. */
static const struct hook_run *find_run(const struct hook_runs *runs, const struct pod_view *pod)
{
    const struct hook_run *found = NULL;
    for (enum hook_kind kind = 0; kind < HOOK_KIND_COUNT; kind++) {
        const struct hook_run *run = hook_runs_find(runs, (int)pod->ordinal, kind);
        if (run && (run->state == HOOK_RUNNING || run->state == HOOK_FAILED))
            return run;
        found = found ?: run;
    }
    return found;
}

/* The controller deletes the pod of a hook that timed out, and a rejected hook never had one. */
static const cJSON *find_hook_pod(const cJSON *objects, const char *name)
{
    const cJSON *object = kube_object_find(objects, name);
    return object && !kube_object_is_deleting(object) ? object : NULL;
}

const cJSON *hook_object_status(const cJSON *pod)
{
    const cJSON *own = NULL;
    JSON_EACH (status, json_get(pod, "status", "containerStatuses"))
        if (str_equal(json_str(status, "name"),
                      kube_object_annotation(pod, NEOSET_DEFAULT_CONTAINER_ANNOTATION)))
            own = status;
    if (own && !kube_container_waiting(own))
        return own;
    JSON_EACH (status, json_get(pod, "status", "initContainerStatuses"))
        if (!json_bool_or(status, "ready", false))
            return status;
    return own;
}

bool hook_object_has_log(const cJSON *pod)
{
    const cJSON *status = hook_object_status(pod);
    return json_str(status, "containerID") && !kube_container_waiting(status);
}

const char *hook_object_obstacle(const cJSON *pod)
{
    const cJSON *state = json_get(hook_object_status(pod), "state");
    if (!state)
        return json_str(kube_object_condition(pod, "PodScheduled"), "message");
    bool is_start_error = str_equal(json_str(state, "terminated", "reason"), "StartError");
    return json_str(state, is_start_error ? "terminated" : "waiting", "message");
}

static char *logs_of_failed(const struct set_view *set, const cJSON *object)
{
    JSON_EACH (init, json_get(object, "status", "initContainerStatuses"))
        if (kube_container_has_failed(init) && json_str(init, "name"))
            return xasprintf("kubectl logs %s -n %s -c %s", kube_object_name(object), set->namespace,
                             json_str(init, "name"));
    return xasprintf("kubectl logs %s -n %s", kube_object_name(object), set->namespace);
}

static bool has_started(const cJSON *hook_pod)
{
    const char *phase = json_str(hook_pod, "status", "phase");
    return phase && !str_equal(phase, "Pending");
}

static char *phrase_of_hook(const struct hook_run *run, const cJSON *hook_pod)
{
    const char *kind = hook_kind_text(run->kind), *failure = run->failure ?: "no reason given";
    int failures = hook_run_failures(run);
    const char *waiting = run->is_eviction      ? "; its eviction waits for it"
                          : run->is_replacement ? "; drains wait for it"
                                                : "";
    if (failures == 0)
        return xasprintf("%s hook %s in pod %s%s", kind,
                         has_started(hook_pod) ? "is running" : "has not started yet", run->pod, waiting);
    return xasprintf("%s hook failed (attempt %d): %s%s", kind, failures, failure,
                     has_started(hook_pod) ? "; it is running again" : "");
}

/* Takes phrase, which may be NULL. */
static void set_phrase(struct pod_view *pod, char *phrase)
{
    if (!phrase)
        return;
    free(pod->waits_for);
    pod->waits_for = phrase;
}

static void add_hook(const struct set_view *set, const cJSON *objects, const struct hook_run *run,
                     struct pod_view *pod)
{
    pod->hook = hook_kind_text(run->kind);
    pod->hook_state = hook_state_text(run->state);
    if (run->state != HOOK_RUNNING && run->state != HOOK_FAILED)
        return;
    pod->hook_has_failed = hook_run_failures(run) > 0;
    const cJSON *failed = pod->hook_has_failed ? find_hook_pod(objects, run->failed_pod) : NULL;
    pod->failed_hook_pod = failed;
    pod->hook_logs = failed ? logs_of_failed(set, failed) : NULL;
    pod->hook_pod = run->state == HOOK_RUNNING ? find_hook_pod(objects, run->pod) : NULL;
    if (!is_live(pod) || pod->is_trouble) /* the pod's own problem matters more */
        return;
    set_phrase(pod, phrase_of_hook(run, pod->hook_pod));
    pod->state = pod->hook_has_failed ? POD_HOOK_FAILED : POD_IN_HOOK;
    pod->since_us = MAX(run->since_us, 0);
    pod->until_us = 0; /* time in a hook does not count against the readiness deadline */
}

static const cJSON *find_lost_hook_pod(const struct set_view *set, const cJSON *objects, int64_t now_us)
{
    if (!set->uid)
        return NULL;
    JSON_EACH (object, objects)
        if (pod_object_is_helper(object) && kube_object_is_controlled_by(object, set->uid) &&
            pod_object_lost_node(object, now_us))
            return object;
    return NULL;
}

void pod_views_add_database(const struct set_view *set, const cJSON *objects, int64_t now_us,
                            struct pod_views *pods)
{
    if (!pods->lost_pod && (set->owes_hooks || set->is_rolling))
        pods->lost_pod = find_lost_hook_pod(set, objects, now_us);
    struct hook_runs runs;
    hook_runs_read(&runs, json_get(set->status, "hooks"));
    EACH_MUTABLE (pod, pods->items, pods->count) {
        const struct hook_run *run = find_run(&runs, pod);
        set_phrase(pod, phrase_of_wait(set, pod));
        if (run)
            add_hook(set, objects, run, pod);
    }
    hook_runs_done(&runs);
}

/* --- the next command ----------------------------------------------------------------------------------- */

static char *next_of_hook(const struct set_view *set, const struct pod_views *pods)
{
    const struct pod_view *running = NULL;
    EACH (pod, pods->items, pods->count) {
        /* The scale-down was called off after its hook had started. Repairing that hook would remove a member
         * that is wanted again, so the advice is to take the hook out. */
        if (pod->hook_has_failed && str_equal(pod->hook, hook_kind_text(HOOK_BEFORE_SCALE_DOWN)) &&
            spec_has_ordinal(&set->spec, pod->ordinal))
            return xasprintf("kubectl patch neo/%s -n %s --type merge -p "
                             "'{\"spec\":{\"hooks\":{\"beforeScaleDown\":null}}}'   (keeps %s: first check "
                             "that it is still a "
                             "member and save the hook, then add it back)",
                             set->name, set->namespace, pod->name);
        if (pod->hook_logs)
            return xasprintf("%s   (output of the failed %s hook)", pod->hook_logs, pod->hook);
        if (pod->hook_has_failed)
            return xasprintf("kubectl edit neo/%s -n %s   (correct spec.hooks.%s, or fix the cause in the "
                             "message; its pod is gone)",
                             set->name, set->namespace, pod->hook);
        running = pod->hook_pod ? pod : running;
    }
    if (!running)
        return NULL;
    const char *name = kube_object_name(running->hook_pod);
    if (!has_started(running->hook_pod))
        return xasprintf("kubectl describe pod %s -n %s   (the %s hook has not started)", name,
                         set->namespace, running->hook);
    return xasprintf("kubectl logs -f %s -n %s   (output of the running %s hook)", name, set->namespace,
                     running->hook);
}

enum turn_rule set_view_turn(const struct set_view *set)
{
    return turn_rule_of(json_str(set->status, "turn", "rule"));
}

static bool is_earlier(const struct set_view *set, const char *other)
{
    CLEANUP_JSON cJSON *group =
        order_group(json_get(set->object, "spec", "updateStrategy", "order"), set->name);
    const cJSON *name = json_first(group);
    while (name && !str_equal(name->valuestring, other) && !str_equal(name->valuestring, set->name))
        name = name->next;
    return name && !str_equal(name->valuestring, set->name);
}

/* `neosetctl skip-order` can pass a bad release on to this NeoSet, so it is suggested only if nothing else
 * applies. */
static char *next_of_turn(const struct set_view *set)
{
    enum turn_rule rule = set_view_turn(set);
    const char *other = json_str(set->status, "turn", "neoSet");
    CLEANUP_FREE char *peer = str_shell_word(other ?: "");
    if (rule == TURN_STALLED || rule == TURN_HELD || rule == TURN_AHEAD || rule == TURN_UNAVAILABLE)
        return xasprintf("neosetctl why %s -n %s   (the NeoSet that this one waits for)", peer,
                         set->namespace);
    CLEANUP_UNDO_ADVICE struct undo_advice back;
    set_view_undo_advice(set, &back);
    if (turn_rule_rejects_release(rule))
        return xasprintf("%s   (%s; %s %s)", back.command, back.effect, peer,
                         rule == TURN_STOPPED ? "has not finished this release"
                                              : "no longer has this release");
    if (!set->is_stalled)
        return xasprintf("neosetctl status %s -n %s -w   (continues once the apply is complete)", set->name,
                         set->namespace);
    if ((rule == TURN_OTHER_RELEASE || rule == TURN_OLD_IMAGE) && is_earlier(set, other))
        return xasprintf("%s   (%s; or deploy this release to %s too)", back.command, back.effect, peer);
    return xasprintf("neosetctl skip-order %s -n %s   (if you cannot deploy %s to match)", set->name,
                     set->namespace, peer);
}

char *set_view_next_of_database(const struct set_view *set, const struct pod_views *pods)
{
    const char *wait = set->database_wait;
    PRE(wait);
    if (IS_ONE_OF(wait, NEOSET_NO_PRIMARY, NEOSET_NO_REPLICA, NEOSET_TOO_MANY_PRIMARIES))
        return set_view_next_of_roles(set);
    if (str_equal(wait, NEOSET_AWAITING_TURN))
        return next_of_turn(set);
    CLEANUP_FREE char *budget = str_shell_word(set->budget ?: "it");
    if (str_equal(wait, NEOSET_DISRUPTION_BUDGET))
        return xasprintf("kubectl get pdb -n %s   (%s must select the pods and allow a disruption)",
                         set->namespace, budget);
    if (str_equal(wait, NEOSET_AWAITING_SWITCHOVER))
        return xasprintf("neosetctl status %s -n %s -w   (continues once the database has another primary)",
                         set->name, set->namespace);
    char *next = next_of_hook(set, pods);
    return next ?: xasprintf("neosetctl status %s -n %s -w", set->name, set->namespace);
}

char *set_view_primaries(const struct set_view *set)
{
    if (!set->spec.has_primary)
        return NULL;
    struct buf text = BUF_INIT(SIZE_MAX);
    JSON_EACH (name, json_get(set->status, "primaryPods"))
        if (cJSON_IsString(name))
            buf_addf(&text, "%s%s", text.length > 0 ? "," : "", name->valuestring);
    if (text.length == 0)
        buf_add_text(&text, "none");
    return buf_take(&text);
}

static char *describe_evictions(const struct set_view *view, const struct cached_set *set)
{
    const char *webhook = json_str(view->status, "evictionWebhook");
    const char *needs = eviction_hook_needs(set);
    if (!webhook)
        return xasprintf(
            "an eviction runs no hook: it needs %s%s%s in evictionHooks.namespaces of neoset's chart",
            needs ?: "", needs ? ", and " : "", set->namespace);
    if (needs)
        return xasprintf("an eviction runs no hook: it needs %s", needs);
    if (str_equal(webhook, EVICTION_WEBHOOK_UNREACHABLE))
        return xstrdup("an eviction runs no hook: the API server does not reach the eviction webhook");
    if (view->away)
        return xstrdup("an eviction runs no hook while no controller leads");
    if (view->budget_problem)
        return xstrdup(view->budget_problem);
    return xasprintf("an eviction%s runs beforeUpdate first", set->primary_only ? " of the primary" : "");
}

char *set_view_evictions(const struct set_view *set)
{
    if (!json_get(set->object, "spec", "hooks", "beforeUpdate"))
        return NULL;
    CLEANUP_INTERN struct intern *pool = intern_make();
    CLEANUP_CACHED_SET struct cached_set *cached = cached_set_make(pool, set->object);
    return cached ? describe_evictions(set, cached) : NULL;
}

char *set_view_budget_problem(const char *name, const cJSON *object, const cJSON *all,
                              const struct pod_views *pods)
{
    struct budget *budget = budget_make(name, object, object ? 200 : 404, NULL, 0);
    CLEANUP_INTERN struct intern *pool = intern_make();
    char *problem = NULL;
    EACH (pod, pods->items, pods->count) {
        CLEANUP_CACHED_POD struct cached_pod *cached =
            pod->is_missing || problem ? NULL : cached_pod_make(pool, pod->object);
        CLEANUP_FREE char *why = NULL;
        if (cached)
            why = budget_overlap(all, cached) ?: budget_why_not_listed(budget, cached);
        if (why)
            problem = xasprintf("an eviction of %s runs no hook: %s", pod->name, why);
    }
    budget_free(budget);
    return problem;
}

char *set_view_next_of_roles(const struct set_view *set)
{
    return xasprintf("kubectl get pods -n %s --show-labels   (compare them with "
                     "spec.updateStrategy.primary.selector)",
                     set->namespace);
}
