/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/run_hook.h"

#include "base/json_make.h"
#include "base/time_text.h"
#include "cli/escape.h"
#include "control/preconditions.h"
#include "ctl/convert/patch.h"
#include "ctl/shared/manual_hook.h"
#include "ctl/shared/pod_log.h"
#include "ctl/status/snapshot.h"
#include "journal/history.h"
#include "kube/container_status.h"
#include "kube/kubelet_reason.h"
#include "neoset/client/view_database.h"

#define OPERATION "hooks"
#define POLL_US (500 * US_PER_MS)

struct run {
    const struct ctl_run_hook *wanted;
    struct manual_hook hook;
    cJSON *patches;
    char *title; /* "the beforeUpdate hook for db-0" */
    struct ctl_session session;
    const cJSON *body; /* the one of hook.pods that is admitted */
    cJSON *pod;        /* of the hook's name, as last read; NULL: there is none */
    char *uid;         /* of the pod that this command created */
    bool has_log;      /* it was read, as far as possible */
    bool keeps_pod;    /* for a log that could not be read */
};

static __attribute__((format(printf, 2, 3))) void say(const struct run *run, const char *format, ...)
{
    CLEANUP_FREE char *text = FORMAT_ARGUMENTS(format);
    run->wanted->say(run->wanted->context, text);
}

static int read_pod(struct run *run, struct error **err)
{
    struct ctl_server *server = run->wanted->server;
    CLEANUP_FREE char *path = kube_path(KUBE_POD, server->namespace, run->hook.pod_name, NULL);
    CLEANUP_ERROR struct error *own = NULL;
    json_delete(STEAL(run->pod));
    int r = ctl_get(server, path, "the hook's pod", &run->pod, &own);
    return r == 0 || r == -ERROR_NOT_FOUND ? 0 : error_set(err, ERROR_FAILED, "%s", error_text(own));
}

/* Reads the cluster, checks that the hook may run, and builds its pod. */
static int prepare(struct run *run, struct error **err)
{
    struct ctl_server *server = run->wanted->server;
    struct ctl_picture picture;
    int r = ctl_picture_read(server, run->wanted->name, &picture, err);
    CLEANUP_JSON cJSON *patched = r == 0 ? json_copy(picture.object) : NULL, *hook_pods = NULL;
    if (r == 0)
        r = convert_patches_try(patched, run->patches, err);
    CLEANUP_FREE char *selector = xasprintf(NEOSET_HOOK_LABEL "=%s", run->wanted->name);
    if (r == 0)
        r = ctl_list(server, KUBE_POD, server->namespace, selector, "pods", &hook_pods, err);
    if (r == 0)
        r = manual_hook_check(&picture.set, hook_pods, err);
    if (r == 0)
        r = manual_hook_build(&run->hook, patched, picture.pod_objects, err);
    if (r == 0) {
        const cJSON *earlier = kube_object_find(hook_pods, run->hook.pod_name);
        json_delete(run->pod);
        run->pod = earlier ? json_copy(earlier) : NULL;
    }
    ctl_picture_done(&picture);
    return r;
}

/* --- writing -------------------------------------------------------------------------------------------- */

/* Creates the hook's pod, or deletes run->pod. */
static int submit(struct run *run, enum step_kind kind, bool *ret_again, struct error **err)
{
    const char *namespace = run->wanted->server->namespace, *name = run->hook.pod_name;
    if (kind == STEP_DELETE &&
        (!kube_object_uid(run->pod) || !preconditions_version_is_real(kube_object_version(run->pod))))
        return error_set(err, ERROR_FAILED, "the API server returned %s without a UID or version", name);
    struct step_request *request = step_request_make(kind, KUBE_POD, namespace, name);
    if (kind == STEP_DELETE) {
        request->uid = xstrdup(kube_object_uid(run->pod));
        request->version = xstrdup(kube_object_version(run->pod));
    } else {
        request->body = json_copy(run->body);
        request->is_strict = true;
        request->facts = json_make("{%s: [{%s: %s, %s: %s}]}", HISTORY_HOOKS, HISTORY_HOOK,
                                   hook_kind_text(run->hook.kind), HISTORY_POD, run->hook.target);
    }
    request->fingerprint = xasprintf("run-hook/%s/%s", hook_kind_text(run->hook.kind), run->hook.target);
    request->reason =
        kind == STEP_DELETE ? xstrdup("remove the pod of run-hook") : xasprintf("run %s", run->title);
    request->operation_kind = xstrdup(OPERATION);
    request->operation_resource = KUBE_NEOSET;
    request->operation_namespace = xstrdup(namespace);
    request->operation_name = xstrdup(run->wanted->name);
    request->go_to = xasprintf("%s for %s", hook_kind_text(run->hook.kind), run->hook.target);
    return ctl_session_step(&run->session, request, ret_again, err);
}

/* Sets run->body to the first form of the hook's pod that a dry run admits, because no single form passes
 * every quota and policy. */
static int choose_size(struct run *run, struct error **err)
{
    const struct ctl_server *server = run->wanted->server;
    int r = 0;
    JSON_EACH (pod, run->hook.pods) {
        run->body = pod;
        const struct unjournaled_request request = {.kind = UNJOURNALED_DRY_RUN,
                                                    .method = "POST",
                                                    .resource = KUBE_POD,
                                                    .namespace = server->namespace,
                                                    .content_type = KUBE_JSON,
                                                    .body = run->body,
                                                    .is_strict = true,
                                                    .timeout_us = server->timeout_us};
        CLEANUP_JSON cJSON *admitted = NULL;
        r = ctl_session_dry_run(&run->session, &request, &admitted, run->body->next ? NULL : err);
        if (r == 0)
            return ctl_session_is_over(&run->session) ? ctl_session_over(&run->session, err) : 0;
    }
    return error_wrap(err, r, "nothing was run");
}

/* A create with an unknown outcome is never repeated, because the hook could then run twice. */
static int start(struct run *run, struct error **err)
{
    struct ctl_session *session = &run->session;
    const struct kube_ref *set = &session->object;
    int r =
        ctl_session_settle(session, &(struct kube_ref){KUBE_POD, set->namespace, run->hook.pod_name}, err);
    if (r < 0)
        return r;
    gateway_end_operation(session->gateway, OPERATION, set->resource, set->namespace, set->name, "superseded",
                          NULL);
    bool again = false;
    /* The confirmation prompt may have been open for long, so the checks are repeated. A pod that an earlier
     * run left has the same name, and must be gone first. */
    for (r = prepare(run, err); r == 0 && run->pod; r = prepare(run, err)) {
        r = kube_object_is_deleting(run->pod) ? 0 : submit(run, STEP_DELETE, &again, err);
        ctl_session_pause(session, POLL_US);
        if (r < 0 || ctl_session_is_over(session))
            return r < 0 ? r : ctl_session_over(session, err);
    }
    again = false;
    if (r == 0)
        r = choose_size(run, err);
    if (r == 0)
        r = submit(run, STEP_CREATE_POD, &again, err);
    if (r < 0)
        return r;
    run->uid = again ? NULL : xstrdup_or_null(kube_object_uid(session->answer));
    if (!run->uid)
        return error_set(err, ERROR_FAILED, "it is unknown whether %s has started: see kubectl logs %s -n %s",
                         run->title, run->hook.pod_name, set->namespace);
    say(run, "running %s in pod %s", run->title, run->hook.pod_name);
    return 0;
}

static void remove_pod(struct run *run)
{
    CLEANUP_ERROR struct error *err = NULL;
    /* The pod is removed even after an interrupt or a timeout, because that is what stops the hook. */
    ctl_server_forget_interrupt(run->wanted->server);
    ctl_session_extend(&run->session, run->wanted->server->timeout_us);
    for (bool again = true; again && !err;) {
        again = false;
        if (read_pod(run, &err) == 0 && str_equal(kube_object_uid(run->pod), run->uid))
            (void)submit(run, STEP_DELETE, &again, &err);
    }
    if (err)
        say(run, "pod %s is left, and may still run: %s", run->hook.pod_name, error_text(err));
}

/* --- following ------------------------------------------------------------------------------------------ */

static void print_line(void *context, const char *line)
{
    struct out *out = context;
    escape_plain(&out->text, line);
    out_say(out, "");
}

static void print_log(struct run *run)
{
    CLEANUP_ERROR struct error *err = NULL;
    run->has_log = true;
    run->keeps_pod = hook_log_follow(&run->session, run->pod, print_line, run->wanted->out, &err) < 0;
    if (err)
        say(run, "%s. The pod is kept for: kubectl logs %s -n %s", error_text(err),
            kube_object_name(run->pod), run->wanted->server->namespace);
}

static int judge(const struct run *run, struct error **err)
{
    const cJSON *end = kube_container_terminated(hook_object_status(run->pod));
    const char *reason = json_str(run->pod, "status", "reason");
    int code = (int)json_int64_or(end, "exitCode", -1);
    if (reason || !end)
        return error_set(err, ERROR_FAILED, "%s was stopped: %s", run->title,
                         reason ? kubelet_reason_known(reason) : "its pod failed");
    if (code != 0)
        gateway_set_end_facts(run->session.gateway, OPERATION, &run->session.object,
                              json_make("{%s: %d}", HISTORY_EXIT_CODE, code));
    if (code != 0 && str_equal(json_str(end, "reason"), "OOMKilled"))
        return error_set(err, ERROR_FAILED,
                         "%s failed with exit code %d, OOMKilled: raise the hook's resources.limits.memory",
                         run->title, code);
    if (code != 0)
        return error_set(err, ERROR_FAILED, "%s failed with exit code %d", run->title, code);
    say(run, "%s succeeded with exit code 0", run->title);
    return 0;
}

/* Waits for the hook to end. A failed read is reported and retried: returning would delete the pod, perhaps
 * in the middle of a switchover. */
static int follow(struct run *run, struct error **err)
{
    CLEANUP_FREE char *said = NULL;
    for (; !ctl_session_is_over(&run->session); ctl_session_pause(&run->session, POLL_US)) {
        CLEANUP_ERROR struct error *own = NULL;
        if (read_pod(run, &own) == 0 &&
            (!str_equal(kube_object_uid(run->pod), run->uid) || kube_object_is_deleting(run->pod)))
            return error_set(err, ERROR_FAILED, "%s was stopped: its pod was deleted", run->title);
        const char *obstacle = own ? error_text(own) : hook_object_obstacle(run->pod);
        if (obstacle && !str_equal(obstacle, said))
            say(run, "%s: %s", run->hook.pod_name, obstacle);
        str_replace(&said, obstacle);
        /* The log is read once the pod runs or has stopped. Before that, there is only an init container's
         * log, which matters only if it fails. A quick hook ends without its pod ever being seen Running. */
        bool has_stopped = run->pod && manual_hook_has_stopped(run->pod);
        bool is_running = str_equal(json_str(run->pod, "status", "phase"), "Running");
        if (!run->has_log && (has_stopped || is_running) && hook_object_has_log(run->pod))
            print_log(run);
        if (has_stopped)
            return judge(run, err);
    }
    run->keeps_pod = false;
    return error_set(err, ERROR_FAILED, "%s %s; check what it has changed in the database", run->title,
                     run->wanted->server->is_interrupted ? "was interrupted" : "exceeded its timeoutSeconds");
}

static int carry_out(struct run *run, struct error **err)
{
    struct ctl_server *server = run->wanted->server;
    const struct kube_ref set = {KUBE_NEOSET, server->namespace, run->wanted->name};
    int r = ctl_session_open(&run->session, server, &set,
                             (struct ctl_limit){server->timeout_us, "--request-timeout"}, err);
    if (r == 0)
        r = start(run, err);
    if (r == 0 && !server->is_interrupted)
        ctl_session_extend(&run->session, run->hook.timeout_seconds * US_PER_S);
    if (r == 0)
        r = follow(run, err);
    const char *outcome = r == 0 ? "completed" : server->is_interrupted ? "cancelled" : "failed";
    if (run->uid && !run->keeps_pod)
        remove_pod(run);
    ctl_session_close(&run->session, OPERATION, outcome, r < 0 && run->uid ? error_text(*err) : NULL);
    if (run->uid && run->hook.needs_after_update)
        say(run,
            "%s stays prepared for an update, so afterUpdate must follow. If you evict the pod and "
            "afterReplacement is set, the controller runs it. Otherwise, when you are done, run%s: "
            "neosetctl run-hook %s afterUpdate %s -n %s",
            run->hook.target, run->patches->child ? " with the same patch" : "", set.name, run->hook.target,
            set.namespace);
    return r;
}

int ctl_run_hook(const struct ctl_run_hook *wanted, struct error **err)
{
    PRE(err);
    const char *hook = option_argument(wanted->options, 1), *pod = option_argument(wanted->options, 2);
    struct run run = {.wanted = wanted,
                      .hook.target = str_starts_with(pod, "pod/") ? pod + strlen("pod/") : pod};
    while (run.hook.kind < HOOK_KIND_COUNT && !str_equal(hook, hook_kind_text(run.hook.kind)))
        run.hook.kind++;
    if (run.hook.kind == HOOK_KIND_COUNT)
        return error_set(err, ERROR_USAGE, "HOOK is beforeUpdate, afterUpdate or beforeScaleDown, not %.80s",
                         hook);
    run.title = xasprintf("the %s hook for %s", hook, run.hook.target);
    run.patches = json_new_array();
    CLEANUP_FREE char *question =
        xasprintf("Run %s? It acts on the real database%s.", run.title,
                  run.hook.kind == HOOK_BEFORE_SCALE_DOWN ? ", and may remove that member for good"
                  : run.hook.kind == HOOK_BEFORE_UPDATE   ? ", and may change its primary"
                                                          : "");
    int r = convert_patches_read(wanted->options, run.patches, err);
    if (r == 0)
        r = prepare(&run, err);
    if (r == 0 && !wanted->confirm(wanted->context, question))
        r = error_set(err, ERROR_REFUSED, "nothing was run: answer y, or confirm with --yes");
    if (r == 0)
        r = carry_out(&run, err);
    json_delete(run.hook.pods);
    json_delete(run.patches);
    json_delete(run.pod);
    free(run.title);
    free(run.uid);
    return r;
}
