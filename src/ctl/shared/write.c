/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/write.h"
#include "base/json_make.h"
#include "cli/hint.h"
#include "ctl/shared/errors.h"
#include "ctl/shared/managers.h"
#include "ctl/shared/session.h"
#include "ctl/shared/undo_rules.h"
#include "journal/history.h"
#include "kube/object.h"
#include "neoset/client/view.h"

#include <inttypes.h>

enum { TRIES_MAX = 1000 };

/* An object and the change to make to it. */
struct target {
    struct ctl_session *session;
    struct kube_ref ref;
    enum step_kind step;
    const struct ctl_change *wanted;
};

static int get(struct ctl_server *server, const struct kube_ref *ref, cJSON **ret, struct error **err)
{
    if (ref->resource == KUBE_NEOSET && str_equal(ref->namespace, server->namespace))
        return ctl_get_set(server, ref->name, ret, err);
    return ctl_get_object(server, *ref, ret, err);
}

/* Records the generation that this write will create. The controller's operation for that generation is in
 * another journal, and by this neoset-audit finds the user behind it. */
static void record_next_generation(struct step_request *request, const cJSON *object)
{
    CLEANUP_FREE char *identity =
        xasprintf("%s/%lld", request->uid, (long long)kube_object_generation(object) + 1);
    if (!request->operation_detail)
        request->operation_detail = json_new_object();
    json_set_str(request->operation_detail, HISTORY_CREATES, identity);
}

static int make_request(const struct target *target, const cJSON *object, struct step_request **ret,
                        struct error **err)
{
    const struct kube_ref *ref = &target->ref;
    struct step_request *request = step_request_make(target->step, ref->resource, ref->namespace, ref->name);
    request->uid = xstrdup_or_null(kube_object_uid(object));
    request->version = xstrdup_or_null(kube_object_version(object));
    request->operation_kind = xstrdup(target->wanted->kind);
    request->operation_resource = ref->resource;
    request->operation_namespace = xstrdup_or_null(ref->namespace);
    request->operation_name = xstrdup(ref->name);
    if (target->wanted->user)
        *target->wanted->user = target->session->user;
    int r = target->wanted->fill(target->wanted->context, object, request, err);
    if (r == 0 && ref->resource == KUBE_NEOSET && request->uid && json_get(request->body, "spec"))
        record_next_generation(request, object);
    /* Returning fields to their manager belongs to the same operation as the change that took them. */
    const struct journal_open_operation *open =
        journal_open_operation_find(target->session->journal, request->operation_kind,
                                    kube_resource_id(ref->resource), ref->namespace, ref->name);
    if (open && target->step == STEP_PATCH_METADATA)
        str_replace(&request->go_to, open->go_to);
    if (r < 0)
        step_request_free(request);
    else
        *ret = request;
    return r;
}

/* Submits the step until it has an outcome. Gets the object each time, because another client may change
 * it. */
static int converge(const struct target *target, enum ctl_written *ret, struct error **err)
{
    struct ctl_session *session = target->session;
    const struct kube_ref *ref = &target->ref;
    bool was_sent = false;
    for (int tries = 0; tries < TRIES_MAX && !ctl_session_is_over(session); tries++) {
        CLEANUP_JSON cJSON *object = NULL;
        int r = get(session->server, ref, &object, err);
        if (r < 0)
            return r;
        bool is_open = gateway_is_open(session->gateway, ref->resource, ref->namespace, ref->name);
        /* A step that is still open may yet change the object, and needs its outcome, so what was read counts
         * only after that. */
        if (!is_open && target->wanted->is_done(target->wanted->context, object)) {
            *ret = was_sent ? CTL_WRITTEN : CTL_ALREADY;
            return 0;
        }
        struct step_request *request = NULL;
        r = make_request(target, object, &request, err);
        if (r < 0)
            return r;
        bool again = false;
        r = ctl_session_step(session, request, &again, err);
        if (r == 0 && !again)
            *ret = CTL_WRITTEN;
        if (r < 0 || !again)
            return r;
        was_sent = true;
    }
    return ctl_session_over(session, err);
}

static cJSON *managers_wanted(const cJSON *tool, const cJSON *object)
{
    return tool ? managers_after_apply(object, tool) : managers_after_patch(object);
}

static bool has_wanted_managers(void *tool, const cJSON *object)
{
    CLEANUP_JSON cJSON *entries = managers_wanted(tool, object);
    return !entries;
}

static int fill_managers(void *tool, const cJSON *object, struct step_request *request, struct error **)
{
    request->body = json_make("{metadata: {managedFields: %p}}", managers_wanted(tool, object));
    request->fingerprint = xstrdup("managers");
    request->reason = xasprintf("%s: return fields to their field manager", request->name);
    return 0;
}

int ctl_write_managers(struct ctl_session *session, const struct kube_ref *ref, const char *kind,
                       const cJSON *tool, struct error **err)
{
    struct ctl_change change = {
        .kind = kind, .is_done = has_wanted_managers, .fill = fill_managers, .context = (void *)tool};
    struct target target = {.session = session, .ref = *ref, .step = STEP_PATCH_METADATA, .wanted = &change};
    enum ctl_written written = CTL_ALREADY;
    if (converge(&target, &written, err) == 0)
        return 0;
    return error_wrap(err, -ERROR_FAILED,
                      "the change was made, but neosetctl may still manage its fields, so your next "
                      "server-side apply may need --force-conflicts");
}

int ctl_write(struct ctl_server *server, const char *name, const struct ctl_change *change,
              enum ctl_written *ret, struct error **err)
{
    bool in_namespace = kube_resource_info(change->resource)->namespaced;
    struct ctl_session session;
    struct target target = {.session = &session,
                            .step = STEP_PATCH,
                            .ref = {change->resource, in_namespace ? server->namespace : NULL, name},
                            .wanted = change};
    CLEANUP_JSON cJSON *object = NULL;
    int r = get(server, &target.ref, &object, err);
    if (r < 0)
        return r;
    bool returns_fields = (change->resource == KUBE_NEOSET || change->resource == KUBE_GITLABCORE) &&
                          managers_spec_is_applied(object);
    if (change->is_done(change->context, object) && (!returns_fields || has_wanted_managers(NULL, object))) {
        *ret = CTL_ALREADY;
        return 0;
    }
    CLEANUP_ERROR struct error *own = NULL;
    r = ctl_session_open_edit(&session, server, &target.ref, &own);
    if (r == 0)
        r = converge(&target, ret, &own);
    if (r == 0 && returns_fields)
        r = ctl_write_managers(&session, &target.ref, change->kind, NULL, &own);
    const char *outcome = r == 0 ? "completed" : (session.is_closed ? "failed" : "cancelled");
    bool is_open =
        session.gateway && gateway_is_open(session.gateway, target.ref.resource, target.ref.namespace, name);
    ctl_session_close(&session, change->kind, is_open ? NULL : outcome, r == 0 ? NULL : error_text(own));
    return ctl_pass_error(r, &own, err);
}

/* --- the changes ---------------------------------------------------------------------------------------- */

static bool is_paused_as_wanted(void *context, const cJSON *object)
{
    const bool *is_paused = context;
    struct set_view set;
    set_view_make(object, &set);
    return set.is_paused == *is_paused;
}

static int fill_pause(void *context, const cJSON *object, struct step_request *request, struct error **)
{
    const bool *is_paused = context;
    const char *wanted = *is_paused ? "true" : "false";
    struct set_view set;
    set_view_make(object, &set);
    request->body = json_make("{spec: {updateStrategy: {pause: %p}}}", cJSON_CreateBool(*is_paused));
    request->fingerprint = xasprintf("pause=%s", wanted);
    request->reason = xasprintf("%s: %s", set.name, *is_paused ? "pause" : "resume");
    request->come_from = xasprintf("pause: %s", set.is_paused ? "true" : "false");
    request->go_to = xasprintf("pause: %s", wanted);
    return 0;
}

int ctl_write_pause(struct ctl_server *server, const char *name, bool is_paused, enum ctl_written *ret,
                    struct error **err)
{
    struct ctl_change change = {
        .kind = "settings", .is_done = is_paused_as_wanted, .fill = fill_pause, .context = &is_paused};
    return ctl_write(server, name, &change, ret, err);
}

static bool is_undone(void *context, const cJSON *set)
{
    return ctl_undo_is_done(context, set);
}

static int fill_undo(void *context, const cJSON *set, struct step_request *request, struct error **err)
{
    const struct ctl_undo *undo = context;
    if (!ctl_undo_is_done(undo, set) && !ctl_undo_is_as_seen(undo, set))
        return error_set(err, ERROR_REFUSED,
                         "another writer changed the template of NeoSet %s during the undo; review the "
                         "change, then run the command again",
                         request->name);
    request->body = ctl_undo_patch(undo, set);
    request->fingerprint = xasprintf("template=%s", undo->digest);
    request->reason =
        xasprintf("%s: undo to revision %" PRId64 ": %s", request->name, undo->number, undo->change);
    request->come_from =
        undo->from_number > 0 ? xasprintf("revision %" PRId64, undo->from_number) : xstrdup("a new template");
    request->go_to = xasprintf("revision %" PRId64 " (%s)", undo->number, undo->name);
    return 0;
}

int ctl_write_undo(struct ctl_server *server, const char *name, const struct ctl_undo *undo,
                   enum ctl_written *ret, struct error **err)
{
    struct ctl_change change = {
        .kind = "undo", .is_done = is_undone, .fill = fill_undo, .context = (void *)undo};
    return ctl_write(server, name, &change, ret, err);
}

void ctl_add_hint_after_write(struct buf *text, const char *name, const char *namespace, bool is_paused)
{
    if (is_paused)
        hint_add_line(text, "the NeoSet is paused; to resume: neosetctl resume %s -n %s", name, namespace);
    else
        hint_add_line(text, "to watch: neosetctl status %s -n %s -w", name, namespace);
}
