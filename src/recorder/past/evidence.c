/* SPDX-License-Identifier: Apache-2.0
 *
 * Reduces the StatefulSets, pods and Events of the first lists to times, counts and fixed reasons, and
 * sorts them by member and pod.
 *
 * A pod that exists has its status. A deleted pod is known only by its Events, which have its UID. For
 * example, "Stopping container db" with the UID A at 100 and "Scheduled" with the UID B at 110 give the
 * member db-0 two pods, A and then B. */
#include "recorder/past/evidence.h"

#include "base/redact.h"
#include "control/step.h"
#include "journal/history.h"
#include "kube/container_error.h"
#include "kube/container_status.h"
#include "kube/kubelet_reason.h"
#include "kube/object.h"
#include "kube/pod.h"
#include "neoset/model/cache/object_read.h"
#include "recorder/refusal.h"

/* So that a count times a period cannot overflow. */
enum { COUNT_MAX = 1000000, SECONDS_MAX = 86400 };
enum { NAME_BYTES_MAX = 253 };
enum { PODS_MAX = 64, EVENTS_MAX = 64, CONTAINERS_MAX = 64 };

static int64_t time_of(const cJSON *object, const char *key)
{
    return object_read_time(json_str(object, key));
}

static int64_t number_of(const cJSON *object, const char *key, int64_t fallback)
{
    return MAX(0, MIN(json_int64_or(object, key, fallback), SECONDS_MAX));
}

static struct past_set *find_set(struct evidence *evidence, const char *namespace, const char *name,
                                 size_t length, bool adds)
{
    CLEANUP_FREE char *key = xasprintf("%s/%.*s", namespace ?: "", (int)length, name);
    struct past_set *set = NULL;
    HASH_FIND_STR(evidence->sets, key, set);
    if (set || !adds)
        return set;
    set = xcalloc(1, sizeof(*set));
    set->key = arena_copy_text(&evidence->arena, key);
    HASH_ADD_KEYPTR(hh, evidence->sets, set->key, strlen(set->key), set);
    return set;
}

static struct past_member *need_member(struct evidence *evidence, struct past_set *set, const char *name,
                                       int ordinal)
{
    struct past_member *member = NULL;
    HASH_FIND_STR(set->members, name, member);
    if (!member) {
        member = xmalloc(sizeof(*member));
        *member = (struct past_member){.name = arena_copy_text(&evidence->arena, name), .ordinal = ordinal};
        HASH_ADD_KEYPTR(hh, set->members, member->name, strlen(member->name), member);
    }
    return member;
}

/* NULL if the member has too many. */
static struct past_pod *need_pod(struct evidence *evidence, struct past_member *member, const char *uid)
{
    EACH_MUTABLE (pod, member->pods, member->pod_count)
        if (str_equal(pod->uid, uid))
            return pod;
    member->is_cut |= member->pod_count == PODS_MAX;
    return member->is_cut ? NULL
                          : APPEND(member->pods, member->pod_count,
                                   (struct past_pod){.uid = arena_copy_text(&evidence->arena, uid)});
}

/* --- StatefulSets and pods ------------------------------------------------------------------------------ */

void evidence_add_set(struct evidence *evidence, const cJSON *object)
{
    const char *name = kube_object_name(object) ?: "";
    struct past_set *set = find_set(evidence, kube_object_namespace(object), name, strlen(name), true);
    set->exists = true;
    set->created_us = kube_object_created_us(object);
    set->scaled_us = kube_object_generation(object) == 1 ? set->created_us : INT64_MAX;
    /* An entry of the scale subresource has no time. */
    JSON_EACH (entry, json_get(object, "metadata", "managedFields"))
        if (json_get(entry, "fieldsV1", "f:spec", "f:replicas"))
            set->scaled_us = MIN(set->scaled_us, time_of(entry, "time") ?: INT64_MAX);
}

static const char *first_image(const cJSON *pod)
{
    return json_str(json_first(json_get(pod, "spec", "containers")), "image");
}

static struct past_container read_container(const cJSON *spec, const cJSON *status)
{
    const cJSON *probe = json_get(spec, "readinessProbe"), *startup = json_get(spec, "startupProbe");
    const cJSON *ended = kube_container_previous_exit(status);
    return (struct past_container){
        .delay_us = number_of(probe, "initialDelaySeconds", 0) * US_PER_S,
        .period_us = probe ? number_of(probe, "periodSeconds", 10) * US_PER_S : 0,
        .timeout_us = number_of(probe, "timeoutSeconds", 1) * US_PER_S,
        .failure_threshold = number_of(probe, "failureThreshold", 3),
        .success_threshold = number_of(probe, "successThreshold", 1),
        .startup_period_us = startup ? number_of(startup, "periodSeconds", 10) * US_PER_S : 0,
        .restarts = number_of(status, "restartCount", 0),
        .started_us = time_of(kube_container_running(status), "startedAt"),
        .exit_us = time_of(ended, "finishedAt"),
        .exit_code = json_int64_or(ended, "exitCode", 0),
        .exit_reason = kubelet_reason_known(json_str(ended, "reason")) ?: "Error",
    };
}

static void add_containers(struct evidence *evidence, struct past_pod *pod, const cJSON *object, bool is_init)
{
    const cJSON *statuses =
        json_get(object, "status", is_init ? "initContainerStatuses" : "containerStatuses");
    JSON_EACH (spec, json_get(object, "spec", is_init ? "initContainers" : "containers")) {
        /* Of the init containers, only a native sidecar keeps running and counts for Ready. */
        if (is_init && !object_is_sidecar(spec))
            continue;
        const char *name = json_str(spec, "name") ?: "";
        const cJSON *status = JSON_FIND(each, statuses, str_equal(json_str(each, "name"), name));
        if (pod->container_count < CONTAINERS_MAX)
            APPEND(pod->containers, pod->container_count, read_container(spec, status))->name =
                arena_copy_text(&evidence->arena, name);
    }
}

void evidence_read_containers(struct evidence *evidence, struct past_pod *pod, const cJSON *object)
{
    pod->grace_us = number_of(json_get(object, "spec"), "terminationGracePeriodSeconds", 30) * US_PER_S;
    pod->container_count = 0;
    add_containers(evidence, pod, object, false);
    add_containers(evidence, pod, object, true);
    CLEANUP_FREE char *image = redact_image(first_image(object));
    pod->image = arena_copy_text(&evidence->arena, image);
}

void evidence_add_pod(struct evidence *evidence, const cJSON *object)
{
    const char *name = kube_object_name(object), *uid = kube_object_uid(object);
    size_t length = 0;
    int ordinal = 0;
    bool is_of_statefulset = str_equal(json_str(kube_object_controller(object), "kind"), "StatefulSet");
    if (!is_of_statefulset || !name || !uid || !kube_split_ordinal(name, &length, &ordinal))
        return;
    struct past_set *set = find_set(evidence, kube_object_namespace(object), name, length, true);
    struct past_pod *pod = need_pod(evidence, need_member(evidence, set, name, ordinal), uid);
    if (!pod || pod->exists)
        return;
    set->was_neoset |= kube_object_annotation(object, STEP_ANNOTATION) != NULL;
    pod->exists = true;
    pod->node = arena_copy_text(&evidence->arena, json_str(object, "spec", "nodeName"));
    pod->revision = arena_copy_text(&evidence->arena, kube_object_label(object, KUBE_REVISION_LABEL));
    pod->is_ready = kube_object_condition_is_true(object, "Ready");
    pod->since_us = kube_object_created_us(object);
    pod->until_us = time_of(kube_object_condition(object, "Ready"), "lastTransitionTime");
    /* The kubelet adds the condition when it takes the pod. */
    if (!pod->is_ready &&
        pod->until_us <= time_of(json_get(object, "status"), "startTime") + KUBE_TIME_TOLERANCE_US)
        pod->until_us = pod->since_us;
    evidence_read_containers(evidence, pod, object);
}

/* --- Events --------------------------------------------------------------------------------------------- */

/* The first match counts. */
static const struct {
    const char *reason, *prefix;
    enum past_kind kind;
    const char *trouble;
} kinds[] = {
    {"Scheduled", "", PAST_SCHEDULED, NULL},
    {"FailedScheduling", "", PAST_DELAYED, "Unschedulable"},
    {"FailedMount", "", PAST_DELAYED, "FailedMount"},
    {"FailedAttachVolume", "", PAST_DELAYED, "FailedAttachVolume"},
    {"FailedMapVolume", "", PAST_DELAYED, "FailedMapVolume"},
    {"FailedCreatePodSandBox", "", PAST_DELAYED, "FailedCreatePodSandBox"},
    {"Failed", "Failed to pull image ", PAST_ERROR, "ErrImagePull"},
    {"Failed", "Error: ", PAST_ERROR, "Failed"},
    {"Started", "", PAST_STARTED, NULL},
    {"Unhealthy", "Startup probe ", PAST_STARTING, NULL},
    {"Unhealthy", "Readiness probe failed", PAST_UNREADY, NULL},
    {"Unhealthy", "Readiness probe ", PAST_UNPROBED, NULL},
    {"BackOff", "Back-off restarting ", PAST_CRASH_LOOP, "CrashLoopBackOff"},
    {"Killing", "Stopping container ", PAST_STOPPED, NULL},
    {"Evicted", "Evicted pod", PAST_OTHER, NULL}, /* Karpenter's, as for any drain */
    {"Evicted", "", PAST_EVICTED, "Evicted"},
    {"Preempting", "", PAST_EVICTED, "Preempting"},
    {"Preempted", "", PAST_DISRUPTED, "PreemptionByScheduler"},
    {"TaintManagerEviction", "Marking for deletion ", PAST_DISRUPTED, "DeletionByTaintManager"},
    {"NodeNotReady", "", PAST_NODE_LOST, HISTORY_REASON_NODE_LOST},
    {"SuccessfulDelete", "", PAST_DELETED, NULL},
    {"FailedCreate", "", PAST_REFUSED, "FailedCreate"},
};

static struct past_event classify(const char *reason, const struct event_facts *facts)
{
    struct past_event event = {
        .count = MIN(facts->count, COUNT_MAX), .first_us = facts->first_us, .last_us = facts->last_us};
    const char *message = facts->message;
    EACH (row, kinds, ARRAY_SIZE(kinds))
        if (str_equal(reason, row->reason) && str_starts_with(message, row->prefix)) {
            event.kind = row->kind;
            event.reason = row->trouble;
            break;
        }
    if (str_equal(reason, "Killing") &&
        (strstr(message, " definition changed") || strstr(message, " resize ")))
        event.kind = PAST_CHANGED;
    if (str_equal(event.reason, "Failed"))
        event.reason = kube_container_error(message + strlen("Error: ")) ?: event.reason;
    CLEANUP_FREE char *missing =
        event.kind == PAST_ERROR || event.kind == PAST_DELAYED ? pod_warnings_next_missing(&message) : NULL;
    if (missing && event.kind == PAST_ERROR)
        event.reason = "CreateContainerConfigError";
    else if (missing)
        event.kind = PAST_LACKING;
    return event;
}

static void add_event(struct past_events *events, struct past_event event)
{
    /* The scheduler has its own limit. */
    events->sent += str_equal(event.reason, "Unschedulable") ? 0 : event.count;
    if (events->count == EVENTS_MAX) /* one is dropped, so the pod counts as muted */
        events->sent += EVIDENCE_BURST;
    else if (event.kind != PAST_OTHER)
        APPEND(events->items, events->count, event);
}

/* "delete Pod db-2 in StatefulSet db successful" */
static void add_event_of_set(struct evidence *evidence, struct past_set *set, const cJSON *object,
                             const struct event_facts *facts)
{
    struct past_event event = classify(json_str(object, "reason"), facts);
    const char *mention = strstr(facts->message, "Pod ");
    if (mention && !facts->is_combined && event.kind != PAST_OTHER) {
        mention += strlen("Pod ");
        CLEANUP_FREE char *pod = xstrndup(mention, MIN(strcspn(mention, " "), NAME_BYTES_MAX));
        event.target = arena_copy_text(&evidence->arena, pod);
        /* A pod that could never be created has no other trace. */
        size_t length = 0;
        int ordinal = 0;
        if (event.kind == PAST_REFUSED && set->events.count < EVENTS_MAX &&
            kube_split_ordinal(pod, &length, &ordinal))
            need_member(evidence, set, pod, ordinal);
    }
    if (event.kind == PAST_REFUSED)
        event.refusal = refusal_known_phrase(facts->message);
    add_event(&set->events, event);
}

/* Only its hash is kept, which a revision then confirms. */
static void take_image(struct past_pod *pod, const char *message)
{
    const char *start = strstr(message, "image \"");
    if (!start)
        return;
    start += strlen("image \"");
    CLEANUP_FREE char *image = xstrndup(start, strcspn(start, "\""));
    /* It takes its own place again, or the first free one, or else the last. */
    uint64_t hash = text_hash64(image), *place = pod->pulled_hashes;
    const uint64_t *last = &pod->pulled_hashes[ARRAY_SIZE(pod->pulled_hashes) - 1];
    while (place < last && *place && *place != hash)
        place++;
    *place = hash;
}

bool evidence_fits_template(const struct past_pod *pod, const cJSON *template)
{
    uint64_t hash = text_hash64(first_image(template) ?: "");
    return ANY(pulled, pod->pulled_hashes, ARRAY_SIZE(pod->pulled_hashes), *pulled == hash);
}

static void add_event_of_pod(struct evidence *evidence, struct past_pod *pod, const cJSON *object,
                             const struct event_facts *facts)
{
    const char *reason = json_str(object, "reason") ?: "", *type = json_str(object, "type");
    pod_warnings_add(str_equal(type, "Warning") ? &pod->warnings : &pod->normal, object);
    struct past_event event = classify(reason, facts);
    /* The first times of combined Events can be of another container, or another probe. */
    event.first_us = facts->is_combined ? event.last_us : event.first_us;
    event.target = arena_copy_text(&evidence->arena, facts->container);
    /* Readiness ignores the container of `kubectl debug`. */
    if (strstr(json_str(object, "involvedObject", "fieldPath") ?: "", "ephemeralContainers"))
        event.kind = PAST_OTHER;
    add_event(&pod->events, event);
    pod->has_birth |= event.kind == PAST_SCHEDULED || str_equal(event.reason, "Unschedulable");
    if (pod->exists)
        return;
    pod->since_us = MIN(pod->since_us ?: INT64_MAX, facts->first_us);
    pod->until_us = MAX(pod->until_us, facts->last_us);
    if (str_starts_with(reason, "Pull"))
        take_image(pod, facts->message);
    if (!pod->node && str_equal(json_str(object, "source", "component"), "kubelet")) {
        const char *node = json_str(object, "source", "host") ?: "";
        bool is_name = *node && strlen(node) <= NAME_BYTES_MAX &&
                       !node[strspn(node, "abcdefghijklmnopqrstuvwxyz0123456789.-")];
        pod->node = is_name ? arena_copy_text(&evidence->arena, node) : NULL;
    }
}

static void add_event_of_member(struct evidence *evidence, struct past_member *member, const char *uid,
                                const cJSON *object, const struct event_facts *facts)
{
    if (uid) {
        struct past_pod *pod = need_pod(evidence, member, uid);
        if (pod)
            add_event_of_pod(evidence, pod, object, facts);
        return;
    }
    const struct past_event event = classify(json_str(object, "reason"), facts);
    if (event.kind == PAST_DISRUPTED)
        add_event(&member->taints, event);
}

void evidence_add_event(struct evidence *evidence, const cJSON *event)
{
    const cJSON *about = json_get(event, "involvedObject");
    const char *name = json_str(about, "name"), *uid = json_str(about, "uid"),
               *kind = json_str(about, "kind");
    bool is_of_pod = str_equal(kind, "Pod");
    CLEANUP_EVENT_FACTS struct event_facts facts = event_facts_of(event);
    if (!name || facts.last_us <= 0 || (!is_of_pod && !str_equal(kind, "StatefulSet")))
        return;
    evidence->events_us = MIN(evidence->events_us, MAX(facts.last_us, kube_object_created_us(event)));
    size_t length = strlen(name);
    int ordinal = 0;
    if (is_of_pod && !kube_split_ordinal(name, &length, &ordinal))
        return;
    struct past_set *set = find_set(evidence, kube_object_namespace(event), name, length, false);
    if (set && is_of_pod)
        add_event_of_member(evidence, need_member(evidence, set, name, ordinal), uid, event, &facts);
    else if (set)
        add_event_of_set(evidence, set, event, &facts);
}

/* --- reading the evidence ------------------------------------------------------------------------------- */

bool past_pod_is_muted(const struct past_pod *pod)
{
    return pod->events.sent >= EVIDENCE_BURST;
}

bool past_set_was_neoset_at(const struct past_set *set, int64_t at_us)
{
    return set->was_neoset && at_us < set->created_us;
}

struct past_event past_events_sum(const struct past_events *events, enum past_kind kind, const char *target)
{
    struct past_event sum = {.kind = kind};
    EACH (each, events->items, events->count) {
        if (each->kind != kind || (target && each->target && !str_equal(each->target, target)))
            continue;
        if (sum.count == 0 || each->first_us < sum.first_us) {
            sum.first_us = each->first_us;
            sum.reason = each->reason;
        }
        if (each->last_us >= sum.last_us)
            sum.refusal = each->refusal;
        sum.count += each->count;
        sum.last_us = MAX(sum.last_us, each->last_us);
    }
    return sum;
}

/* A pod that was deleted by force can be stopped after its successor was scheduled. */
static int64_t birth_order_us(const struct past_pod *pod)
{
    bool has_start = pod->exists || pod->has_birth || *pod->pulled_hashes ||
                     past_events_sum(&pod->events, PAST_STARTED, NULL).count > 0;
    return has_start ? pod->since_us : 0;
}

static int by_birth(const void *a, const void *b)
{
    const struct past_pod *left = a, *right = b;
    return COMPARE(birth_order_us(left), birth_order_us(right)) ?: COMPARE(left->exists, right->exists) ?: COMPARE(left->until_us, right->until_us);
}

/* The taint manager means the pod that had the name then. Its successor can be created in the same second. */
static void assign_taint(struct past_member *member, struct past_event event, int64_t at_us)
{
    struct past_pod *evicted = NULL;
    EACH_MUTABLE (pod, member->pods, member->pod_count)
        if (birth_order_us(pod) < at_us)
            evicted = pod;
    event.count = 1;
    event.first_us = event.last_us = at_us;
    if (evicted)
        add_event(&evicted->events, event);
}

void evidence_order_pods(const struct evidence *evidence, struct past_member *member)
{
    if (member->pod_count == 0)
        return;
    SORT(member->pods, member->pod_count, by_birth);
    /* If the Events reach back to an earlier pod, or to the pod's creation, they cover its whole life. */
    EACH_MUTABLE (pod, member->pods, member->pod_count) {
        bool follows_other = pod > member->pods && birth_order_us(pod);
        bool is_younger_than_events = pod->exists && pod->since_us >= evidence->events_us;
        pod->has_birth |= follows_other || is_younger_than_events;
    }
    EACH (taint, member->taints.items, member->taints.count) {
        assign_taint(member, *taint, taint->first_us);
        if (taint->last_us > taint->first_us)
            assign_taint(member, *taint, taint->last_us);
    }
}

/* --- freeing -------------------------------------------------------------------------------------------- */

static void events_done(struct past_events *events)
{
    free(events->items);
    *events = (struct past_events){0};
}

static void forget_events_of(struct past_member *member)
{
    size_t kept = 0;
    EACH_MUTABLE (pod, member->pods, member->pod_count) {
        events_done(&pod->events);
        pod_warnings_done(&pod->warnings);
        pod_warnings_done(&pod->normal);
        pod->has_birth = false;
        if (pod->exists)
            member->pods[kept++] = *pod;
        else
            free(pod->containers);
    }
    member->pod_count = kept;
    member->is_cut = false;
    events_done(&member->taints);
}

void evidence_forget_events(struct evidence *evidence)
{
    evidence->events_us = INT64_MAX;
    for (struct past_set *set = evidence->sets; set; set = set->hh.next) {
        events_done(&set->events);
        for (struct past_member *member = set->members; member; member = member->hh.next)
            forget_events_of(member);
    }
}

static void member_free(struct past_member *member)
{
    EACH (pod, member->pods, member->pod_count)
        free(pod->containers);
    free(member->pods);
    free(member);
}

static void set_free(struct past_set *set)
{
    FREE_TABLE(set->members, member_free);
    free(set);
}

void evidence_done(struct evidence *evidence)
{
    evidence_forget_events(evidence);
    FREE_TABLE(evidence->sets, set_free);
    arena_done(&evidence->arena);
}
