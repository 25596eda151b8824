/* SPDX-License-Identifier: Apache-2.0
 *
 * The NeoSet is marked (mark.h), and then the PVCs are deleted before the pod. Kubernetes keeps them while
 * the pod runs, and the controller recreates no pod on a terminating PVC, so the new pod cannot get the old
 * volumes. Every write follows a new read, and passes every check again: a failover may make the pod the
 * primary at any time. */
#include "ctl/replace/replace.h"

#include "base/time_text.h"
#include "control/preconditions.h"
#include "ctl/replace/internal.h"
#include "neoset/model/cache/object.h"

#include <stdio.h>
#include <unistd.h>

#define OPERATION "replace"
#define CHECKS_LAST_US (5 * US_PER_S)
#define SAID_MAX (1 << 20)
#define POLL_US (1 * US_PER_S)

static int parse_pod(struct replace *replace, const char *argument, struct error **err)
{
    const char *slash = strchr(argument, '/');
    CLEANUP_FREE char *kind = slash ? xstrndup(argument, (size_t)(slash - argument)) : xstrdup("pod");
    enum kube_resource resource = KUBE_NEOSET;
    size_t length = 0;
    int ordinal = -1;
    replace->pod = slash ? slash + 1 : argument;
    if (kube_resource_by_name(kind, &resource) < 0 || resource != KUBE_POD ||
        !neoset_split_pod_name(replace->pod, &length, &ordinal))
        return error_set(err, ERROR_USAGE, "replace takes one pod of a NeoSet, such as db-2, not %.80s",
                         argument);
    replace->set_name = xstrndup(replace->pod, length);
    return 0;
}

static bool has_writes_left(const struct replace *replace)
{
    return replace_claim_to_delete(replace) || replace_pod_to_evict(replace);
}

static int check(const struct replace *replace, struct error **err)
{
    CLEANUP_FREE char *refusal = replacement_refusal(&replace->seen);
    return refusal ? error_set(err, ERROR_REFUSED, "%s cannot be replaced: %s", replace->pod, refusal) : 0;
}

static int confirm(const struct replace *replace, struct error **err)
{
    char answer[OBJECT_NAME_MAX + 2] = "";
    if (!isatty(STDIN_FILENO))
        return error_set(err, ERROR_REFUSED, "nothing was written: without a terminal, confirm with --yes");
    fprintf(stderr, "This cannot be undone. Type the pod's name to continue: ");
    if (fgets(answer, sizeof answer, stdin))
        answer[strcspn(answer, "\n")] = '\0';
    if (!str_equal(answer, replace->pod))
        return error_set(err, ERROR_REFUSED, "nothing was written: the answer was not %s", replace->pod);
    return 0;
}

static void say_wait(struct replace *replace, const char *text)
{
    if (!str_equal(text, replace->last_wait))
        replace_say(replace, "waiting: %s", text);
    str_replace(&replace->last_wait, text);
}

/* --- writing -------------------------------------------------------------------------------------------- */

/* Sends the request as a step of the replacement, for the object as it was read. Takes ownership of it. */
static int send_step(struct replace *replace, struct step_request *request, const cJSON *object,
                     bool *ret_again, struct error **err)
{
    if (!kube_object_uid(object) || !preconditions_version_is_real(kube_object_version(object))) {
        step_request_free(request);
        return error_set(err, ERROR_FAILED, "the API server returned %s without a UID or version",
                         kube_object_name(object));
    }
    request->uid = xstrdup(kube_object_uid(object));
    request->version = xstrdup(kube_object_version(object));
    request->operation_kind = xstrdup(OPERATION);
    request->operation_resource = KUBE_NEOSET;
    request->operation_namespace = xstrdup(replace->server->namespace);
    request->operation_name = xstrdup(replace->set_name);
    request->operation_detail = replace_operation_detail(replace);
    request->come_from = xstrdup(replace->old_uids);
    request->go_to = xstrdup(replace->pod);
    return ctl_session_step(&replace->session, request, ret_again, err);
}

static int submit(struct replace *replace, enum step_kind kind, enum kube_resource resource,
                  const cJSON *object, struct error **err)
{
    bool evicts = kind == STEP_EVICT, is_pod = resource == KUBE_POD;
    const char *name = kube_object_name(object);
    struct step_request *request = step_request_make(kind, resource, replace->server->namespace, name);
    request->subresource = evicts ? xstrdup("eviction") : NULL;
    request->fingerprint = xstrdup(OPERATION);
    request->reason = is_pod ? xasprintf("%s %s, so that it gets new PVCs", evicts ? "evict" : "delete", name)
                             : xasprintf("delete PVC %s, so that %s gets a new one", name, replace->pod);
    bool again = false;
    int r = send_step(replace, request, object, &again, err);
    replace->has_written |= replace->session.is_in_doubt || (r == 0 && !again);
    if (r == 0 && !again)
        replace_say(replace, "%s/%s %s", is_pod ? "pod" : "persistentvolumeclaim", name,
                    evicts ? "evicted" : "deleted");
    return r;
}

/* Sets the mark, or removes it if mark is NULL. */
static int write_mark(struct replace *replace, const cJSON *mark, bool *ret_again, struct error **err)
{
    struct step_request *request =
        step_request_make(STEP_PATCH_METADATA, KUBE_NEOSET, replace->server->namespace, replace->set_name);
    request->body = replace_mark_patch(replace->pod, mark);
    request->fingerprint = xasprintf("%s/%s", mark ? "mark" : "unmark", replace->pod);
    request->reason = xasprintf("%s the note of the old PVCs of %s", mark ? "add" : "remove", replace->pod);
    return send_step(replace, request, replace->object, ret_again, err);
}

static int set_mark(struct replace *replace, struct error **err)
{
    CLEANUP_JSON cJSON *mark = replace_operation_detail(replace);
    json_add_str(mark, MARK_UIDS, replace->old_uids);
    bool again = false;
    return write_mark(replace, mark, &again, err);
}

static int remove_mark(struct replace *replace, struct error **err)
{
    int r = 0;
    for (bool again = true; r == 0 && again;) {
        json_delete(STEAL(replace->object));
        r = ctl_get_set(replace->server, replace->set_name, &replace->object, err);
        again = false;
        if (r == 0 && replace_is_marked(replace))
            r = write_mark(replace, NULL, &again, err);
    }
    return r;
}

/* The failure does not fail the command. The mark may be gone after all, and a retry would then delete the
 * new PVCs. */
static void remove_mark_or_warn(struct replace *replace)
{
    CLEANUP_ERROR struct error *own = NULL;
    if (remove_mark(replace, &own) == 0)
        return;
    warnings_printf(
        &replace->server->warnings,
        "NeoSet %s may still show the replacement of %s as unfinished, so that the next one would "
        "only resume it. Run `neosetctl continue --cancel %s -n %s`. The cause: %s",
        replace->set_name, replace->pod, replace->pod, replace->server->namespace, error_text(own));
}

/* An eviction that fails its precondition has used up a disruption of the PodDisruptionBudget for two
 * minutes, and some databases update their pod every few seconds. So the pod's resourceVersion is read again
 * after the dry run, just before the eviction. */
static int evict(struct replace *replace, const cJSON *checked, struct error **err)
{
    CLEANUP_ERROR struct error *own = NULL;
    CLEANUP_FREE char *path = kube_path(KUBE_POD, replace->server->namespace, replace->pod, NULL);
    CLEANUP_JSON cJSON *pod = NULL;
    int64_t checked_us = env_boot_us(replace->server->env);
    int r = checked_us < replace->evictable_until_us ? 0 : replace_try_eviction(replace, checked, &own);
    int64_t tried_us = env_boot_us(replace->server->env);
    replace->evictable_until_us = 0;
    if (r == 0)
        r = ctl_get(replace->server, path, replace->pod, &pod, &own);
    if (r == -ERROR_REFUSED || r == -ERROR_CONFLICT || r == -ERROR_NOT_FOUND) {
        say_wait(replace, error_text(own));
        ctl_session_pause(&replace->session, POLL_US);
        return 0;
    }
    if (r < 0)
        return error_set(err, own->code, "%s cannot be evicted: %s", replace->pod, error_text(own));
    /* If a 429 or slow admission has delayed the dry run, the checks are too old to act on. The caller
     * repeats them, and the next try skips the dry run, which would outdate them again. */
    if (env_boot_us(replace->server->env) - checked_us >= CHECKS_LAST_US) {
        replace->evictable_until_us = tried_us + CHECKS_LAST_US;
        return 0;
    }
    /* The checks saw an older version of the pod. A failover since then would show in its labels, so they
     * still hold if the UID and the labels are the same. */
    bool is_checked =
        str_equal(kube_object_uid(pod), kube_object_uid(checked)) &&
        json_equal(json_get(pod, "metadata", "labels"), json_get(checked, "metadata", "labels"));
    /* A PodDisruptionBudget can forbid the eviction of a pod that it counts as down already, so that pod is
     * deleted. A failed deletion uses up no disruption, so it can require the version that was checked. */
    enum step_kind kind = replacement_counts_as_down(&replace->seen) ? STEP_DELETE : STEP_EVICT;
    return is_checked ? submit(replace, kind, KUBE_POD, kind == STEP_DELETE ? checked : pod, err) : 0;
}

/* Gives the steps of a killed run their outcomes. */
static int settle(struct replace *replace, struct error **err)
{
    const char *namespace = replace->server->namespace;
    int r = ctl_session_settle(&replace->session, &(struct kube_ref){KUBE_POD, namespace, replace->pod}, err);
    if (r == 0)
        r = ctl_session_settle(&replace->session, &replace->session.object, err);
    JSON_EACH (template, replace_templates(replace)) {
        CLEANUP_FREE char *name = replacement_claim_name(template, replace->pod);
        if (r == 0)
            r = ctl_session_settle(&replace->session, &(struct kube_ref){KUBE_CLAIM, namespace, name}, err);
    }
    return r;
}

/* --- waiting -------------------------------------------------------------------------------------------- */

static const cJSON *first_old_claim(const struct replace *replace)
{
    JSON_EACH (template, replace_templates(replace))
        if (replace_old_claim(replace, template))
            return replace_old_claim(replace, template);
    return NULL;
}

/* A run that only waits for the new pod leaves another mark alone, because that of a later run with --again
 * has the PVCs that are old by now. */
static bool needs_mark(const struct replace *replace)
{
    if (first_old_claim(replace))
        return !replace_is_marked(replace);
    CLEANUP_JSON cJSON *mark = replace_mark_read(replace->object, replace->pod);
    return !mark;
}

static char *awaited(const struct replace *replace)
{
    const cJSON *old = first_old_claim(replace);
    if (old)
        return xasprintf("the old PVC %s is terminating", kube_object_name(old));
    const char *why = replacement_unavailable(&replace->seen);
    return why ? xasprintf("%s %s", replace->pod, why) : NULL;
}

static int stopped(const struct replace *replace, struct error **err)
{
    const struct ctl_session *session = &replace->session;
    if (!replace->has_written && !replace->last_wait)
        return ctl_session_over(session, err);
    return error_set(
        err, ERROR_TIMED_OUT, "%s%s%s. See `neosetctl why %s -n %s`, and rerun this command to resume",
        replace->server->is_interrupted ? "interrupted" : "timed out", replace->last_wait ? ": " : "",
        replace->last_wait ? replace->last_wait : "", replace->set_name, replace->server->namespace);
}

/* The PVCs are listed before the pods. So a pod that has just appeared may already have the new PVCs, and is
 * evicted only if the next read shows it beside the old ones again. Until then there is nothing to check. */
static bool is_eviction_due(const struct replace *replace)
{
    return replace_pod_to_evict(replace) && replace->is_same_pod;
}

static int drive(struct replace *replace, struct error **err)
{
    /* The NeoSet is read before the pod, so its status may not yet show a hook that the new pod owes. The pod
     * must therefore be available in two reads in a row. */
    bool was_available = false;
    while (!ctl_session_is_over(&replace->session)) {
        int r = settle(replace, err);
        if (r == 0)
            r = replace_read(replace, err);
        if (r == 0 && (replace_claim_to_delete(replace) || is_eviction_due(replace)))
            r = check(replace, err);
        if (r < 0)
            return r;
        CLEANUP_FREE char *wait = awaited(replace);
        if (!wait && was_available)
            return 0;
        was_available = !wait;
        if (wait && needs_mark(replace)) {
            r = set_mark(replace, err);
        } else if (replace_claim_to_delete(replace)) {
            r = submit(replace, STEP_DELETE, KUBE_CLAIM, replace_claim_to_delete(replace), err);
        } else if (is_eviction_due(replace)) {
            r = evict(replace, replace_pod_to_evict(replace), err);
        } else if (wait && !replace_pod_to_evict(replace)) {
            say_wait(replace, wait);
            ctl_session_pause(&replace->session, POLL_US);
        }
        if (r < 0)
            return r;
    }
    return stopped(replace, err);
}

/* --- the command ---------------------------------------------------------------------------------------- */

static bool has_terminating_claim(const struct replace *replace)
{
    return JSON_ANY(template, replace_templates(replace),
                    kube_object_is_deleting(replace_old_claim(replace, template)));
}

/* The steps would otherwise join an unfinished operation that lists other PVCs. */
static void supersede_other_operation(struct replace *replace)
{
    const struct kube_ref *set = &replace->session.object;
    const struct journal_open_operation *open = ctl_session_operation(&replace->session, OPERATION);
    if (open && !(replace->is_resumed && str_equal(open->come_from, replace->old_uids)))
        gateway_end_operation(replace->session.gateway, OPERATION, set->resource, set->namespace, set->name,
                              "superseded", "replaced");
}

static int carry_out(struct replace *replace, struct ctl_limit limit, struct error **err)
{
    struct kube_ref set = {KUBE_NEOSET, replace->server->namespace, replace->set_name};
    CLEANUP_ERROR struct error *own = NULL;
    int r = ctl_session_open(&replace->session, replace->server, &set, limit, &own);
    if (r == 0) {
        supersede_other_operation(replace);
        r = drive(replace, &own);
    }
    bool is_refusal = r == -ERROR_REFUSED || r == -ERROR_FORBIDDEN || r == -ERROR_INVALID;
    bool is_half_done = replace->has_written || has_terminating_claim(replace);
    /* Once anything may be deleted, the mark and the open operation stay for a rerun. */
    const char *failure = is_refusal && !is_half_done && !replace->is_resumed ? "failed" : NULL;
    if (r == 0 || (failure && replace->session.has_applied))
        remove_mark_or_warn(replace);
    ctl_session_close(&replace->session, OPERATION, r == 0 ? "completed" : failure,
                      r == 0 ? NULL : error_text(own));
    if (r == 0) {
        replace_say(replace, "%s is available with %s", replace->pod,
                    replace->is_resumed && !replace->has_written ? "the PVCs of the earlier replacement"
                                                                 : "new PVCs");
        return 0;
    }
    if (is_refusal && is_half_done)
        return error_set(err, replace->has_written ? ERROR_FAILED : own->code,
                         "%s. A PVC of %s is already deleted, and its data lasts only as long as the pod. "
                         "Rerun this command to finish",
                         error_text(own), replace->pod);
    return error_set(err, (enum error_code) - r, "%s", error_text(own));
}

static int preview(struct replace *replace, struct ctl_limit limit, struct error **err)
{
    struct kube_ref set = {KUBE_NEOSET, replace->server->namespace, replace->set_name};
    buf_clear(&replace->said);
    ctl_session_open_dry(&replace->session, replace->server, &set, limit);
    int r = replace_preview(replace, err);
    ctl_session_close(&replace->session, OPERATION, NULL, NULL);
    return r;
}

/* The prompt may have waited for hours, and the user has agreed only to what it showed. So the preview is
 * repeated silently, and any difference stops the command. */
static int preview_again(struct replace *replace, struct ctl_limit limit, struct error **err)
{
    CLEANUP_FREE char *shown = buf_take(&replace->said);
    int r = replace_read(replace, err);
    if (r == 0)
        r = check(replace, err);
    replace->is_quiet = true;
    if (r == 0)
        r = preview(replace, limit, err);
    replace->is_quiet = false;
    if (r == 0 && !str_equal(shown, buf_text(&replace->said)))
        return error_set(
            err, ERROR_REFUSED,
            "nothing was written: what was shown has changed since. Rerun this command to see it");
    return r;
}

static int prepare(struct replace *replace, bool may_resume, struct ctl_limit limit, struct error **err)
{
    int r = replace_read(replace, err);
    if (r == 0)
        r = replace_find_old_uids(replace, may_resume, err);
    if (r < 0)
        return r;
    if (!has_writes_left(replace) && (replace->is_resumed || has_terminating_claim(replace))) {
        replace_say(replace, "Resuming the replacement of %s. Nothing is left to delete.%s", replace->pod,
                    has_terminating_claim(replace) ? "" : " To delete its new PVCs too, use --again.");
        return 0;
    }
    r = check(replace, err);
    if (r == 0 && !has_writes_left(replace))
        r = error_set(err, ERROR_REFUSED, "%s has no PVC to delete: neosetctl why %s -n %s", replace->pod,
                      replace->set_name, replace->server->namespace);
    return r < 0 ? r : preview(replace, limit, err);
}

int ctl_replace(struct ctl_server *server, const struct options *options, int64_t limit_us, struct out *out,
                struct error **err)
{
    struct replace replace = {.server = server,
                              .out = out,
                              .said = BUF_INIT(SAID_MAX),
                              .others_have_data = option_flag(options, "others-have-data")};
    struct ctl_limit limit = {limit_us, "--timeout"};
    bool is_dry = option_flag(options, "dry-run");
    int r = parse_pod(&replace, option_argument(options, 0), err);
    if (r == 0)
        r = prepare(&replace, !option_flag(options, "again"), limit, err);
    if (r == 0 && is_dry)
        replace_say(&replace, "nothing was written (--dry-run)");
    if (r == 0 && !is_dry && has_writes_left(&replace) && !option_flag(options, "yes")) {
        r = confirm(&replace, err);
        if (r == 0 && !has_terminating_claim(&replace)) /* otherwise it is too late to keep the data */
            r = preview_again(&replace, limit, err);
    }
    if (r == 0 && !is_dry)
        r = carry_out(&replace, limit, err);
    replace_forget(&replace);
    free(replace.set_name);
    free(replace.old_uids);
    free(replace.last_wait);
    buf_done(&replace.said);
    return r;
}
