/* SPDX-License-Identifier: Apache-2.0
 *
 * What `adopt --undo` does in place of neoset-controller, once the NeoSet is gone. Nothing else would set a
 * readiness gate True, or delete an orphaned hook or prefetch pod. */
#include "ctl/adopt/internal.h"

#include "neoset/model/bodies/body.h"

#define GATE_REMEDY                                                                                          \
    "cannot set the readiness gate of %s True (get the permission to patch pods/status, or delete that pod)"

/* The first pod of the set whose gate is not True, or NULL. *ret_patch sets it; the caller frees that. */
static const cJSON *find_closed_gate(const struct adoption *adoption, const struct sight *sight,
                                     const cJSON *set, cJSON **ret_patch)
{
    CLEANUP_INTERN struct intern *pool = intern_make();
    JSON_EACH (pod, sight->pods) {
        CLEANUP_CACHED_POD struct cached_pod *cached =
            pod_is_live_member(set, pod) ? cached_pod_make(pool, pod) : NULL;
        if (cached && cached->has_gate && cached->gate != IS_TRUE) {
            *ret_patch = body_open_gate(cached, NULL, NULL, adoption_server_us(adoption));
            return pod;
        }
    }
    return NULL;
}

int cleanup_try_gate(struct adoption *adoption, const struct sight *sight, struct error **err)
{
    struct ctl_server *server = adoption->wanted->server;
    CLEANUP_JSON cJSON *patch = NULL, *response = NULL;
    const cJSON *pod = find_closed_gate(adoption, sight, sight->neo, &patch);
    if (!pod)
        return 0;
    struct unjournaled_request request = {.kind = UNJOURNALED_DRY_RUN,
                                          .method = "PATCH",
                                          .resource = KUBE_POD,
                                          .namespace = server->namespace,
                                          .name = kube_object_name(pod),
                                          .subresource = "status",
                                          .content_type = KUBE_STRATEGIC,
                                          .body = patch,
                                          .timeout_us = server->timeout_us};
    int r = ctl_session_dry_run(&adoption->session, &request, &response, err);
    return r < 0 ? error_wrap(err, r, GATE_REMEDY, kube_object_name(pod)) : 0;
}

int cleanup_open_gate(struct adoption *adoption, const struct sight *sight, bool *ret_any, struct error **err)
{
    cJSON *patch = NULL;
    const cJSON *pod = find_closed_gate(adoption, sight, sight->set, &patch);
    *ret_any = pod != NULL;
    if (!pod)
        return 0;
    const char *name = kube_object_name(pod);
    struct step_request *request = adoption_step(adoption, STEP_GATE, KUBE_POD, name, pod, "open",
                                                 xasprintf("%s: set readiness gate True", name));
    request->subresource = xstrdup("status");
    request->body = patch;
    int r = adoption_send_last(adoption, request, err);
    return r < 0 ? error_wrap(err, r, GATE_REMEDY, name) : 0;
}

int cleanup_delete_helper_pod(struct adoption *adoption, bool *ret_any, struct error **err)
{
    static const struct {
        const char *label, *infix;
    } kinds[] = {{NEOSET_HOOK_LABEL, NEOSET_HOOK_INFIX}, {NEOSET_PREFETCH_LABEL, NEOSET_PREFETCH_INFIX}};
    struct ctl_server *server = adoption->wanted->server;
    *ret_any = false;
    EACH (kind, kinds, ARRAY_SIZE(kinds)) {
        CLEANUP_FREE char *selector = xasprintf("%s=%s", kind->label, adoption->wanted->name);
        CLEANUP_FREE char *prefix = xasprintf("%s%s", adoption->wanted->name, kind->infix);
        CLEANUP_JSON cJSON *pods = NULL;
        int r = ctl_list(server, KUBE_POD, server->namespace, selector, "pods", &pods, err);
        if (r < 0)
            return r;
        JSON_EACH (pod, pods) {
            const char *name = kube_object_name(pod);
            if (kube_object_is_deleting(pod) || kube_object_controller(pod) || !str_starts_with(name, prefix))
                continue;
            *ret_any = true;
            return adoption_send_last(adoption,
                                      adoption_step(adoption, STEP_DELETE, KUBE_POD, name, pod, "drop-helper",
                                                    xasprintf("helper pod %s of the NeoSet deleted", name)),
                                      err);
        }
    }
    return 0;
}
