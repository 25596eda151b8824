/* SPDX-License-Identifier: Apache-2.0 */
#include "observer/state.h"

#include "base/json_make.h"
#include "base/redact.h"
#include "base/time_text.h"
#include "base/utf8.h"
#include "control/step.h"
#include "kube/container_status.h"
#include "kube/kubelet_reason.h"
#include "kube/object.h"
#include "kube/pod.h"
#include "kube/spec_lists.h"
#include "observer/messages.h"
#include "observer/warnings.h"

enum { TEXT_MAX = 512, CONTAINERS_MAX = 256 };

static void add_text(cJSON *state, const char *key, const char *text)
{
    CLEANUP_FREE char *cut = text && strlen(text) > TEXT_MAX ? utf8_cut(text, TEXT_MAX) : NULL;
    if (text && *text)
        json_add_str(state, key, cut ?: text);
}

static void add_number(cJSON *state, const char *key, int64_t number)
{
    if (number > 0)
        json_add_int64(state, key, number);
}

static void add_flag(cJSON *state, const char *key, bool is_set)
{
    if (is_set)
        json_add_bool(state, key, true);
}

int64_t state_read_time(const cJSON *object, const char *key)
{
    const char *text = json_str(object, key);
    int64_t at_us = 0;
    return text && time_parse_rfc3339(text, &at_us, NULL) == 0 ? at_us : 0;
}

static int64_t count_of(const cJSON *object, const char *key)
{
    return MAX(0, MIN(json_int64_or(object, key, 0), INT32_MAX));
}

static cJSON *state_of_object(const cJSON *object, bool has_creation)
{
    cJSON *state = json_new_object();
    add_text(state, MEMBER_UID, kube_object_uid(object));
    if (has_creation)
        add_number(state, MEMBER_CREATED_US, kube_object_created_us(object));
    int64_t grace_s = count_of(json_get(object, "metadata"), "deletionGracePeriodSeconds");
    add_number(state, MEMBER_DELETED_US, kube_object_deleting_us(object) - grace_s * US_PER_S);
    return state;
}

static void add_status(cJSON *container, const cJSON *status, bool is_init)
{
    const cJSON *waiting = kube_container_waiting(status);
    const char *reason = json_str(waiting, "reason"), *message = json_str(waiting, "message");
    CLEANUP_FREE char *missing =
        str_equal(reason, "CreateContainerConfigError") ? pod_warnings_next_missing(&message) : NULL;
    int64_t restarts = count_of(status, "restartCount");
    add_number(container, MEMBER_RESTARTS, restarts);
    add_text(container, MEMBER_WAITING, kubelet_reason_known(reason));
    add_text(container, MEMBER_MISSING, missing);

    const cJSON *ended = kube_container_latest_exit(status);
    int64_t code = json_int64_or(ended, "exitCode", 0);
    if (!ended || (is_init && code == 0 && restarts == 0))
        return;
    cJSON *last_exit = json_add_object(container, MEMBER_EXIT);
    json_add_int64(last_exit, MEMBER_CODE, code);
    add_text(last_exit, HISTORY_REASON, kubelet_reason_known(json_str(ended, "reason")));
    add_text(last_exit, MEMBER_PHRASE, message_exit_phrase(json_str(ended, "message")));
    add_number(last_exit, MEMBER_STARTED_US, state_read_time(ended, "startedAt"));
    add_number(last_exit, MEMBER_FINISHED_US, state_read_time(ended, "finishedAt"));
}

/* A status shows its last exit for as long as the pod lives, also after a resize has raised the limit. So an
 * exit keeps the limit that it had when it was first seen. `known` is the container in the pod's last state.
 */
static void add_memory_limit(cJSON *container, const cJSON *known, const cJSON *spec, const cJSON *status)
{
    cJSON *last_exit = json_get(container, MEMBER_EXIT);
    if (!str_equal(json_str(last_exit, HISTORY_REASON), "OOMKilled"))
        return;
    const cJSON *known_exit = json_get(known, MEMBER_EXIT);
    if (known_exit &&
        json_int64_or(known_exit, MEMBER_FINISHED_US, 0) == json_int64_or(last_exit, MEMBER_FINISHED_US, 0)) {
        add_text(last_exit, MEMBER_MEMORY_LIMIT, json_str(known_exit, MEMBER_MEMORY_LIMIT));
        return;
    }
    /* During a resize, the status has the limit that is in force. */
    const cJSON *resources = json_get(status, "resources") ?: json_get(spec, "resources");
    add_text(last_exit, MEMBER_MEMORY_LIMIT, json_str(resources, "limits", "memory"));
}

/* A change of this text tells a reader that the next exit was asked for. Most containers have none. */
static void add_restart_size(cJSON *container, const cJSON *spec)
{
    CLEANUP_BUF struct buf text = BUF_INIT(TEXT_MAX);
    JSON_EACH (policy, json_get(spec, "resizePolicy")) {
        const char *name = json_str(policy, "resourceName");
        if (name && str_equal(json_str(policy, "restartPolicy"), "RestartContainer"))
            buf_addf(&text, "%s%s=%s/%s", text.length ? "," : "", name,
                     json_str(spec, "resources", "requests", name) ?: "",
                     json_str(spec, "resources", "limits", name) ?: "");
    }
    add_text(container, MEMBER_RESTART_SIZE, buf_text(&text));
}

static void add_containers(cJSON *containers, const cJSON *known, const cJSON *pod, bool is_init)
{
    const char *default_name = kube_object_annotation(pod, "kubectl.kubernetes.io/default-container");
    const cJSON *statuses = json_get(pod, "status", is_init ? "initContainerStatuses" : "containerStatuses");
    JSON_EACH (spec, json_get(pod, "spec", is_init ? "initContainers" : "containers")) {
        if (cJSON_GetArraySize(containers) == CONTAINERS_MAX)
            return;
        const char *name = json_str(spec, "name");
        CLEANUP_FREE char *image = redact_image(json_str(spec, "image"));
        cJSON *container = json_new_object();
        add_text(container, MEMBER_NAME, name);
        add_text(container, MEMBER_IMAGE, image);
        add_flag(container, MEMBER_INIT, is_init);
        add_restart_size(container, spec);
        const cJSON *status = JSON_FIND(each, statuses, str_equal(json_str(each, "name"), name));
        add_status(container, status, is_init);
        add_memory_limit(container, JSON_FIND(each, known, str_equal(json_str(each, MEMBER_NAME), name)),
                         spec, status);
        if (!is_init && str_equal(name, default_name))
            cJSON_InsertItemInArray(containers, 0, container);
        else
            json_append_item(containers, container);
    }
}

int64_t state_last_start_us(const cJSON *pod)
{
    int64_t last_us = 0;
    EACH_CONTAINER_STATUS (status, pod)
        last_us = MAX(last_us, state_read_time(kube_container_running(status), "startedAt"));
    return last_us;
}

/* The kubelet can report a closed gate after we have opened it again. A new pod has no such condition yet. */
static bool is_gated(const cJSON *pod)
{
    const char *gate = json_str(kube_object_condition(pod, STEP_GATE_CONDITION), "status");
    const char *why_unready = json_str(kube_object_condition(pod, "Ready"), "message") ?: "";
    return gate && (!str_equal(gate, "True") || strstr(why_unready, STEP_GATE_CONDITION "\" is not"));
}

/* The kubelet's final delete has a grace period of 0 too, but follows its report that the pod has ended. A
 * pod without a node never gets a grace period. */
bool state_pod_is_forced(const cJSON *pod)
{
    const cJSON *spec = json_get(pod, "spec");
    const char *phase = json_str(pod, "status", "phase");
    return json_int64_or(json_get(pod, "metadata"), "deletionGracePeriodSeconds", -1) == 0 &&
           count_of(spec, "terminationGracePeriodSeconds") > 0 && json_str(spec, "nodeName") &&
           IS_ONE_OF(phase, "Running", "Pending");
}

cJSON *state_of_pod(const cJSON *pod, const cJSON *before)
{
    cJSON *state = state_of_object(pod, true);
    /* The kubelet's final delete moves the timestamp. */
    const cJSON *deleted = json_get(before, MEMBER_DELETED_US);
    bool is_same = str_equal(json_str(before, MEMBER_UID), kube_object_uid(pod));
    if (deleted && kube_object_is_deleting(pod) && is_same)
        json_set_item(state, MEMBER_DELETED_US, json_copy(deleted));
    add_text(state, HISTORY_REVISION, kube_object_label(pod, KUBE_REVISION_LABEL));
    add_text(state, HISTORY_NODE, json_str(pod, "spec", "nodeName"));
    add_flag(state, MEMBER_READY, kube_object_condition_is_true(pod, "Ready"));
    add_number(state, MEMBER_READY_US,
               state_read_time(kube_object_condition(pod, "Ready"), "lastTransitionTime"));
    add_text(state, HISTORY_REASON, kube_pod_reason(pod));
    const cJSON *status = json_get(pod, "status");
    const char *cause = message_cause(json_str(status, "reason"), json_str(status, "message") ?: "");
    if (cause)
        json_add_item(state, MEMBER_CAUSES, json_make("[{%s: %s}]", MEMBER_PHRASE, cause));
    add_flag(state, MEMBER_FORCED, state_pod_is_forced(pod));
    /* Every deleted pod reaches a final phase. One that the kubelet evicts can be Succeeded, without a
     * reason. */
    const char *phase = json_str(status, "phase");
    add_flag(state, MEMBER_ENDED,
             kube_object_is_deleting(pod) ? is_same && json_get(before, MEMBER_ENDED)
                                          : IS_ONE_OF(phase, "Succeeded", "Failed"));
    cJSON *containers = json_add_array(state, MEMBER_CONTAINERS);
    const cJSON *known = is_same ? json_get(before, MEMBER_CONTAINERS) : NULL;
    add_containers(containers, known, pod, false);
    add_containers(containers, known, pod, true);
    return state;
}

void state_add_gate(cJSON *state, const cJSON *pod, const cJSON *before)
{
    /* The gate alone makes no new state, which would cost two more notes for each update. */
    add_flag(state, MEMBER_GATED, json_bool_or(before, MEMBER_GATED, false));
    if (!before || !json_equal(before, state)) {
        json_remove(state, MEMBER_GATED);
        add_flag(state, MEMBER_GATED, is_gated(pod));
    }
}

cJSON *state_of_claim(const cJSON *claim)
{
    cJSON *state = state_of_object(claim, false);
    add_text(state, MEMBER_VOLUME, json_str(claim, "spec", "volumeName"));
    add_text(state, MEMBER_CAPACITY, json_str(claim, "status", "capacity", "storage"));
    return state;
}

cJSON *state_of_workload(const cJSON *workload, const cJSON *before)
{
    const cJSON *spec = json_get(workload, "spec");
    cJSON *state = state_of_object(workload, true);
    /* The garbage collector removes the finalizer before the workload is gone. */
    bool was_orphaning = json_get(before, HISTORY_ORPHANS) &&
                         str_equal(json_str(before, MEMBER_UID), kube_object_uid(workload));
    add_flag(state, HISTORY_ORPHANS,
             kube_object_is_deleting(workload) &&
                 (was_orphaning || kube_object_has_finalizer(workload, "orphan")));
    json_add_int64(state, HISTORY_REPLICAS, json_int64_or(spec, "replicas", 1));
    add_number(state, MEMBER_START, count_of(json_get(spec, "ordinals"), "start"));
    add_flag(state, MEMBER_ON_DELETE, str_equal(json_str(spec, "updateStrategy", "type"), "OnDelete"));
    const char *when_scaled = json_str(spec, "persistentVolumeClaimRetentionPolicy", "whenScaled");
    add_flag(state, MEMBER_SCALE_DELETES, str_equal(when_scaled, "Delete"));
    JSON_EACH (template, kube_claim_templates(workload))
        if (kube_object_name(template))
            json_append_str(json_get(state, MEMBER_CLAIMS) ?: json_add_array(state, MEMBER_CLAIMS),
                            kube_object_name(template));
    return state;
}

cJSON *state_of_deleted_workload(const cJSON *before)
{
    cJSON *state = json_new_object();
    add_flag(state, HISTORY_ORPHANS, json_bool_or(before, HISTORY_ORPHANS, false));
    if (json_get(before, MEMBER_CLAIMS))
        json_add_item(state, MEMBER_CLAIMS, json_copy(json_get(before, MEMBER_CLAIMS)));
    return state;
}

/* --- questions ------------------------------------------------------------------------------------------ */

static bool is_equal(const cJSON *a, const cJSON *b)
{
    return a && b ? json_equal(a, b) : a == b;
}

static bool is_creating(const char *reason)
{
    return IS_ONE_OF(reason, "ContainerCreating", "PodInitializing");
}

bool state_serves(const cJSON *state)
{
    return json_get(state, MEMBER_READY) && !json_get(state, MEMBER_DELETED_US);
}

bool state_is_creating(const cJSON *state)
{
    return is_creating(json_str(json_first(json_get(state, MEMBER_CONTAINERS)), MEMBER_WAITING));
}

int64_t state_restarts(const cJSON *state)
{
    int64_t restarts = 0;
    JSON_EACH (each, json_get(state, MEMBER_CONTAINERS))
        restarts += count_of(each, MEMBER_RESTARTS);
    return restarts;
}

int64_t state_newest_us(const cJSON *state)
{
    int64_t newest_us = 0;
    if (state && state->string && json_node_int64(state, &newest_us))
        return str_ends_with(state->string, "_us") ? newest_us : 0;
    JSON_EACH (each, state)
        newest_us = MAX(newest_us, state_newest_us(each));
    return newest_us;
}

bool state_images_differ(const cJSON *before, const cJSON *after)
{
    const cJSON *a = json_first(json_get(before, MEMBER_CONTAINERS));
    const cJSON *b = json_first(json_get(after, MEMBER_CONTAINERS));
    for (; a && b; a = a->next, b = b->next)
        if (!str_equal(json_str(a, MEMBER_IMAGE), json_str(b, MEMBER_IMAGE)))
            return true;
    return false;
}

bool state_may_fold(const cJSON *before, const cJSON *after)
{
    static const char *const kept[] = {MEMBER_UID,   MEMBER_DELETED_US, HISTORY_REVISION,
                                       HISTORY_NODE, HISTORY_REASON,    MEMBER_VOLUMES,
                                       MEMBER_GATED, MEMBER_FORCED,     MEMBER_ENDED};
    for (size_t i = 0; i < ARRAY_SIZE(kept); i++)
        if (!is_equal(json_get(before, kept[i]), json_get(after, kept[i])))
            return false;
    return json_get(after, MEMBER_CONTAINERS) && !state_images_differ(before, after);
}

static const cJSON *counterpart(const cJSON *parent, const cJSON *child, int index)
{
    return child->string ? json_get(parent, child->string) : cJSON_GetArrayItem(parent, index);
}

bool state_adds_nothing(const cJSON *state, const cJSON *before, const cJSON *after)
{
    if (!cJSON_IsObject(state) && !cJSON_IsArray(state))
        return is_equal(state, before) || is_equal(state, after) ||
               str_equal(state->string, MEMBER_READY_US) || is_creating(cJSON_GetStringValue(state));
    int index = 0;
    for (const cJSON *each = state->child; each; each = each->next, index++)
        if (!state_adds_nothing(each, counterpart(before, each, index), counterpart(after, each, index)))
            return false;
    return true;
}
