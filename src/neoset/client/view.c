/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/client/view.h"
#include "base/redact.h"
#include "base/time_text.h"
#include "kube/object.h"
#include "neoset/client/standing.h"
#include "neoset/client/view_database.h"
#include "neoset/model/observed/outage.h"
#include "neoset/model/observed/waits.h"
#include "neoset/model/rules/selector.h"
#include "volume/backup.h"

#include <inttypes.h>

enum { PODS_MAX = 10000, PHRASE_MAX = 4096 };

static const char *text_or(const char *text, const char *fallback)
{
    return text && *text ? text : fallback;
}

static const char *database_wait_of(const cJSON *object)
{
    static const char *const reasons[] = {NEOSET_HOOK_FAILED,         NEOSET_RUNNING_HOOK,
                                          NEOSET_NO_PRIMARY,          NEOSET_NO_REPLICA,
                                          NEOSET_AWAITING_SWITCHOVER, NEOSET_DISRUPTION_BUDGET,
                                          NEOSET_TOO_MANY_PRIMARIES,  NEOSET_AWAITING_TURN};
    const char *reason = json_str(kube_object_condition(object, "Ready"), "reason");
    for (size_t i = 0; i < ARRAY_SIZE(reasons); i++)
        if (str_equal(reason, reasons[i]))
            return reason;
    return NULL;
}

void set_view_make(const cJSON *object, struct set_view *ret)
{
    const cJSON *status = json_get(object, "status");
    struct neoset_spec spec = {0};
    CLEANUP_FREE char *problem = NULL; /* the controller reports it in status */
    neoset_spec_read(json_get(object, "spec"), &spec, &problem, &problem);
    /* Without replicas, currentPartition is INT32_MAX. */
    int64_t current_partition = MIN(json_int64_or(status, "currentPartition", 0), spec.replicas);
    *ret = (struct set_view){
        .object = object,
        .namespace = text_or(kube_object_namespace(object), ""),
        .name = text_or(kube_object_name(object), ""),
        .uid = kube_object_uid(object),
        .version = kube_object_version(object),
        .generation = kube_object_generation(object),
        .observed_generation = json_int64_or(status, "observedGeneration", 0),
        .created_us = kube_object_created_us(object),
        .is_deleting = kube_object_is_deleting(object),
        /* The CRD's default is {observedGeneration: 0}. */
        .has_status =
            cJSON_GetArraySize(status) > (json_int64_or(status, "observedGeneration", -1) == 0 ? 1 : 0),
        .spec = spec,
        .desired = spec.replicas,
        .replicas = json_int64_or(status, "replicas", 0),
        .ready = json_int64_or(status, "readyReplicas", 0),
        .updated = json_int64_or(status, "updatedReplicas", 0),
        .available = json_int64_or(status, "availableReplicas", 0),
        .phase = text_or(json_str(status, "phase"), "-"),
        .current_image = text_or(json_str(status, "currentImage"), "-"),
        .target_image = text_or(json_str(status, "targetImage"), "-"),
        .current_revision = text_or(json_str(status, "currentRevisionName"), "-"),
        .update_revision = text_or(json_str(status, "updateRevisionName"), "-"),
        .message = text_or(json_str(status, "message"), ""),
        .available_revisions = json_get(status, "provenRevisionNames"),
        .done_ordinals = json_get(status, "doneOrdinals"),
        .partition = spec.partition,
        .is_on_delete = spec.strategy == NEOSET_ON_DELETE,
        .current_partition = MAX(current_partition, spec.partition),
        .max_unavailable = json_int64_or(status, "effectiveMaxUnavailable", spec.max_unavailable),
        .is_paused = spec.pause,
        .is_stalled = kube_object_condition_is_true(object, "Stalled"),
        .is_invalid =
            str_equal(json_str(kube_object_condition(object, "Stalled"), "reason"), NEOSET_INVALID_SPEC),
        .is_restoring = kube_object_condition_is_true(object, NEOSET_RETRIES_SUSPENDED),
        .lacks_room =
            str_equal(json_str(kube_object_condition(object, "Stalled"), "reason"), NEOSET_JOURNAL_FULL),
        .volumes_grow =
            str_equal(json_str(kube_object_condition(object, "VolumesConverged"), "status"), "False"),
        .is_adopting = kube_object_annotation(object, NEOSET_ADOPTS_ANNOTATION) != NULL,
        .conditions = json_get(status, "conditions"),
        .status = status,
        .database_wait = database_wait_of(object),
        .owes_hooks = cJSON_GetArraySize(json_get(status, "hooks")) > 0,
        .overlap = json_str(kube_object_condition(object, NEOSET_MULTIPLE_PRIMARIES), "message"),
        .primary_selector = json_path(object, "spec", "updateStrategy", "primary", "selector", NULL),
        .budget = json_path_str(object, "spec", "updateStrategy", "podDisruptionBudget", NULL),
        .waited_for = text_or(json_str(status, "currentUpdatePod"), ""),
        .recreates = spec.strategy == NEOSET_RECREATE ? "the update strategy is Recreate" : NULL,
    };
    const char *progress = json_str(kube_object_condition(object, "Progressing"), "reason");
    ret->template_waits =
        str_equal(progress, NEOSET_TEMPLATE_PENDING) || str_equal(progress, NEOSET_TEMPLATE_REFUSED);
    bool differs = !str_equal(ret->update_revision, ret->current_revision);
    /* Only the phase shows a rollback to the current revision. */
    ret->is_way_back = !differs && !ret->template_waits && !str_equal(ret->update_revision, "-") &&
                       (str_equal(ret->phase, "RollingOut") || str_equal(ret->phase, "Canary"));
    ret->is_rolling = differs || ret->is_way_back;
}

bool set_view_is_observed(const struct set_view *set)
{
    return set->has_status && set->observed_generation >= set->generation;
}

bool set_view_has_failed(const struct set_view *set)
{
    return !set->is_deleting && set_view_is_observed(set) && str_equal(set->phase, "Failed");
}

char *set_view_selector(const cJSON *object)
{
    return selector_print(json_path(object, "spec", "selector", NULL));
}

/* --- images --------------------------------------------------------------------------------------------- */

/* The image of a single container, or "name=image" for each of several. */
static char *images_of(const cJSON *pod_spec)
{
    const cJSON *containers = json_get(pod_spec, "containers");
    int count = cJSON_GetArraySize(containers);
    struct buf text = BUF_INIT((size_t)1024 * 1024);
    const cJSON *container = NULL;
    cJSON_ArrayForEach (container, containers) {
        if (text.length > 0)
            buf_add_text(&text, ", ");
        if (count > 1)
            buf_addf(&text, "%s=", text_or(json_str(container, "name"), "?"));
        CLEANUP_FREE char *image = redact_image(json_str(container, "image"));
        buf_add_text(&text, text_or(image, "?"));
    }
    if (text.length == 0)
        buf_add_char(&text, '-');
    return buf_take(&text);
}

/* --- what a pod waits for ------------------------------------------------------------------------------- */

/* "REASON: message", with the first line of the message if there is one. */
static void add_reason(struct buf *text, const cJSON *state)
{
    const char *message = text_or(json_str(state, "message"), "");
    /* JSON, as in our own gate, is not meant for people. */
    if (*message == '{')
        message = "";
    buf_add_text(text, text_or(json_str(state, "reason"), "no reason given"));
    size_t length = MIN(strcspn(message, "\n"), (size_t)512);
    if (length > 0) {
        buf_add_text(text, ": ");
        buf_add(text, message, length);
    }
}

/* Any other reason for waiting is an error. */
static bool is_starting(const char *reason)
{
    return !reason || str_equal(reason, "ContainerCreating") || str_equal(reason, "PodInitializing");
}

static bool container_phrase(const cJSON *status, struct buf *text, bool *ret_trouble)
{
    const cJSON *waiting = json_path(status, "state", "waiting", NULL);
    const cJSON *terminated = json_path(status, "state", "terminated", NULL);
    const char *name = text_or(json_str(status, "name"), "?");
    if (waiting) {
        buf_addf(text, "container %s: ", name);
        add_reason(text, waiting);
        *ret_trouble = !is_starting(json_str(waiting, "reason"));
        return true;
    }
    if (terminated) {
        buf_addf(text, "container %s terminated with exit code %" PRId64 ": ", name,
                 json_int64_or(terminated, "exitCode", -1));
        add_reason(text, terminated);
        *ret_trouble = true;
        return true;
    }
    if (!json_bool_or(status, "ready", false)) {
        bool is_started = json_bool_or(status, "started", true);
        buf_addf(text, "container %s is running but not %s yet", name, is_started ? "ready" : "started");
        return true;
    }
    return false;
}

static bool condition_phrase(const cJSON *pod, const char *type, const char *lead, struct buf *text)
{
    const cJSON *condition = kube_object_condition(pod, type);
    if (!condition || !str_equal(json_str(condition, "status"), "False"))
        return false;
    buf_addf(text, "%s: ", lead);
    add_reason(text, condition);
    return true;
}

static void phrase_of_pod(const cJSON *pod, int64_t now_us, struct buf *text, bool *ret_trouble)
{
    const cJSON *status = json_get(pod, "status");
    const char *phase = text_or(json_str(status, "phase"), "");
    if (kube_object_is_deleting(pod)) {
        char age[TIME_TEXT_SIZE];
        int64_t beyond_us = now_us - kube_object_deleting_us(pod);
        duration_format(MAX(beyond_us, 0), age);
        buf_add_text(text, "terminating");
        if (beyond_us > 0)
            buf_addf(text, ", for %s beyond its grace period", age);
        return;
    }
    if (str_equal(phase, "Failed") || str_equal(phase, "Succeeded")) {
        buf_addf(text, "%s: ", phase);
        add_reason(text, status);
        *ret_trouble = true;
        return;
    }
    if (condition_phrase(pod, "PodScheduled", "not scheduled", text)) {
        *ret_trouble = true;
        return;
    }
    static const char *const lists[] = {"initContainerStatuses", "containerStatuses"};
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        const cJSON *container = NULL;
        cJSON_ArrayForEach (container, json_get(status, lists[i])) {
            bool is_done = i == 0 && json_int64_or(json_path(container, "state", "terminated", NULL),
                                                   "exitCode", 1) == 0;
            bool is_init_running = i == 0 && json_path(container, "state", "running", NULL);
            if (!is_done && !is_init_running && container_phrase(container, text, ret_trouble))
                return;
        }
    }
    if (condition_phrase(pod, NEOSET_GATE, "readiness gate is False", text))
        return;
    if (!kube_object_condition_is_true(pod, "Ready") && !condition_phrase(pod, "Ready", "not ready", text))
        buf_add_text(text, "not ready yet");
}

/* Why a healthy pod is not updated yet. */
static void phrase_of_old(const struct set_view *set, const struct pod_view *pod, struct buf *text)
{
    if (str_equal(set->update_revision, "-") || !set->is_rolling)
        return;
    if (set->is_on_delete)
        buf_add_text(text, "updated when you delete it");
    else if (pod->is_held)
        buf_addf(text, "held back by partition %" PRId64, set->partition);
    else if (set->is_invalid)
        buf_add_text(text, "to be updated once the spec is valid");
    else if (set->is_paused)
        buf_add_text(text, "to be updated; the NeoSet is paused");
    else if (pod->is_queued)
        buf_add_text(text, "to be updated later");
    else
        buf_add_text(text, "to be updated next");
}

/* The controller counts the ordinal as done, or keeps no list. */
static bool is_done(const struct set_view *set, int64_t pod_ordinal)
{
    if (!set->is_rolling || !cJSON_IsArray(set->done_ordinals))
        return true;
    const cJSON *ordinal = NULL;
    cJSON_ArrayForEach (ordinal, set->done_ordinals) {
        if (cJSON_IsNumber(ordinal) && ordinal->valuedouble == (double)pod_ordinal)
            return true;
    }
    return false;
}

static bool phrase_of_stopping(const cJSON *object, struct buf *text)
{
    struct intern *pool = intern_make();
    struct cached_pod *pod = cached_pod_make(pool, object);
    bool is_stopping = false;
    for (size_t i = 0; pod && !is_stopping && i < pod->container_count; i++) {
        is_stopping = outage_container_is_stopping(pod, &pod->containers[i]);
        if (is_stopping)
            buf_addf(text, "its container %s is being stopped for the update", pod->containers[i].name);
    }
    cached_pod_free(pod);
    intern_free(pool);
    return is_stopping;
}

static void phrase_of_new(const struct set_view *set, const struct pod_view *pod, struct buf *text)
{
    if (!is_done(set, pod->ordinal) && phrase_of_stopping(pod->object, text))
        return;
    if (!is_done(set, pod->ordinal) || (!pod->is_available && set->available < set->ready))
        buf_add_text(text, "ready, but not yet for long enough to count as available");
}

/* --- states --------------------------------------------------------------------------------------------- */

static enum pod_state state_of_old(const struct set_view *set, const cJSON *object,
                                   const struct pod_view *pod)
{
    const cJSON *gate = kube_object_condition(object, NEOSET_GATE);
    bool is_gate_closed = gate && str_equal(json_str(gate, "status"), "False");
    if (!pod->is_ready)
        return is_gate_closed ? POD_UPDATING : POD_STARTING;
    if (!set->is_rolling)
        return str_equal(set->update_revision, "-") ? POD_DONE : POD_WAITING;
    return pod->is_held ? POD_HELD : POD_WAITING;
}

static enum pod_state state_of_pod(const struct set_view *set, const cJSON *object,
                                   const struct pod_view *pod)
{
    if (pod->is_terminating)
        return POD_TERMINATING;
    if (!spec_has_ordinal(&set->spec, pod->ordinal))
        return POD_EXTRA;
    if (pod->is_trouble)
        return POD_BROKEN;
    if (pod->version != POD_ON_UPDATE)
        return state_of_old(set, object, pod);
    if (!is_done(set, pod->ordinal))
        return POD_UPDATING;
    return pod->is_ready ? POD_DONE : POD_STARTING;
}

static int64_t changed_us(const cJSON *object, const char *condition)
{
    const char *text = json_str(kube_object_condition(object, condition), "lastTransitionTime");
    int64_t at_us = 0;
    return text && time_parse_rfc3339(text, &at_us, NULL) == 0 ? at_us : 0;
}

/* Estimates the controller's deadline: it starts with the patch, or when a new pod is scheduled. */
static void time_of_update(const struct set_view *set, const cJSON *object, struct pod_view *pod)
{
    struct intern *pool = intern_make();
    struct cached_pod *cached = cached_pod_make(pool, object);
    int64_t start_us = 0;
    if (cached && cached->state && str_equal(cached->state->revision, pod->revision))
        start_us = cached->state->at_us;
    pod->since_us = start_us > 0 ? start_us : MAX(kube_object_created_us(object), 0);
    if (start_us <= 0 && kube_object_condition_is_true(object, "PodScheduled"))
        start_us = changed_us(object, "PodScheduled");
    if (cached && start_us > 0)
        pod->until_us = start_us + wait_ready_limit_us(&set->spec, cached);
    cached_pod_free(cached);
    intern_free(pool);
}

static void time_of_pod(const struct set_view *set, const cJSON *object, struct pod_view *pod)
{
    bool is_being_updated = set->is_rolling && pod->version == POD_ON_UPDATE && !is_done(set, pod->ordinal) &&
                            !pod->is_terminating && !pod->lost_node;
    if (is_being_updated)
        time_of_update(set, object, pod);
    else if (pod->state == POD_TERMINATING)
        pod->until_us = MAX(kube_object_deleting_us(object), 0);
    else if (pod->state == POD_UPDATING)
        pod->since_us = changed_us(object, NEOSET_GATE);
    else if (!pod->is_ready)
        pod->since_us = changed_us(object, "Ready");
}

/* --- pods ----------------------------------------------------------------------------------------------- */

/* A container in a crash loop. Its cause is in `kubectl logs --previous`. */
static const char *crashing_container(const cJSON *pod)
{
    static const char *const lists[] = {"initContainerStatuses", "containerStatuses"};
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        const cJSON *container = NULL;
        cJSON_ArrayForEach (container, json_path(pod, "status", lists[i], NULL)) {
            const cJSON *state = json_get(container, "state");
            bool waits = str_equal(json_path_str(state, "waiting", "reason", NULL), "CrashLoopBackOff");
            bool ended = i > 0 && json_get(state, "terminated");
            if ((waits || ended) && json_int64_or(container, "restartCount", 0) > 0)
                return json_str(container, "name");
        }
    }
    return NULL;
}

static const char *starting_container(const cJSON *pod)
{
    static const char *const lists[] = {"initContainerStatuses", "containerStatuses"};
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        const cJSON *container = NULL;
        cJSON_ArrayForEach (container, json_path(pod, "status", lists[i], NULL))
            if (json_path(container, "state", "running", NULL) && !json_bool_or(container, "ready", false))
                return json_str(container, "name");
    }
    return NULL;
}

static void view_of_pod(const struct set_view *set, const cJSON *object, int64_t now_us, struct pod_view *ret)
{
    size_t set_length;
    int ordinal = -1;
    const char *name = text_or(kube_object_name(object), "");
    neoset_split_pod_name(name, &set_length, &ordinal);
    const char *revision = text_or(kube_object_label(object, NEOSET_REVISION_LABEL), "-");
    *ret = (struct pod_view){
        .name = name,
        .object = object,
        .ordinal = ordinal,
        .crashing = crashing_container(object),
        .starting = starting_container(object),
        .is_ready = kube_object_condition_is_true(object, "Ready"),
        .is_terminating = kube_object_is_deleting(object),
        .version = POD_ON_OTHER,
        .revision = revision,
        .images = images_of(json_get(object, "spec")),
    };
    if (str_equal(revision, set->update_revision))
        ret->version = POD_ON_UPDATE;
    else if (str_equal(revision, set->current_revision))
        ret->version = POD_ON_CURRENT;
    const cJSON *container = NULL;
    cJSON_ArrayForEach (container, json_path(object, "status", "containerStatuses", NULL)) {
        ret->restarts += json_int64_or(container, "restartCount", 0);
    }
    const cJSON *gate = kube_object_condition(object, NEOSET_GATE);
    struct gate_message message = {0};
    if (str_equal(json_str(gate, "status"), "False") &&
        gate_message_parse(json_str(gate, "message"), &message))
        ret->awaits_patch = message.revision && !str_equal(message.revision, revision);
    gate_message_done(&message);
    struct buf text = BUF_INIT(PHRASE_MAX);
    ret->lost_node = pod_object_lost_node(object, now_us);
    if (ret->lost_node) {
        buf_addf(&text, "%snode %s is not ready or does not answer",
                 ret->is_terminating ? "terminating; " : "", ret->lost_node);
        ret->is_trouble = true;
        ret->crashing = ret->starting = NULL;
    } else if (!ret->is_ready || ret->is_terminating)
        phrase_of_pod(object, now_us, &text, &ret->is_trouble);
    ret->waits_for = buf_take(&text);
}

static char *phrase_of_ready(const struct set_view *set, const struct pod_view *pod)
{
    struct buf text = BUF_INIT(PHRASE_MAX);
    if (pod->ordinal - set->spec.start >= set->desired)
        buf_addf(&text, "beyond the %" PRId64 " desired replicas: to be deleted%s", set->desired,
                 set->is_invalid ? " once the spec is valid" : "");
    else if (pod->version != POD_ON_UPDATE)
        phrase_of_old(set, pod, &text);
    else
        phrase_of_new(set, pod, &text);
    return buf_take(&text);
}

/* What depends on the pod's place in the order, and so on the other pods. */
static void add_progress(const struct set_view *set, struct pod_view *pod)
{
    if (pod->is_ready && !pod->is_terminating) {
        free(pod->waits_for);
        pod->waits_for = phrase_of_ready(set, pod);
    }
    pod->state = state_of_pod(set, pod->object, pod);
    time_of_pod(set, pod->object, pod);
}

/* During an adoption: a pod of our name that is orphaned, or still owned by the StatefulSet. */
static bool awaits_adoption(const struct set_view *set, const cJSON *object, const cJSON **ret_owner)
{
    size_t length = 0;
    int ordinal = -1;
    const char *name = text_or(kube_object_name(object), "");
    *ret_owner = kube_object_controller(object);
    bool is_of_set = str_equal(json_str(*ret_owner, "kind"), "StatefulSet") &&
                     str_equal(json_str(*ret_owner, "name"), set->name);
    return set->is_adopting && (!*ret_owner || is_of_set) && neoset_split_pod_name(name, &length, &ordinal) &&
           length == strlen(set->name) && str_starts_with(name, set->name);
}

static void view_of_foreign(const struct set_view *set, const cJSON *object, const cJSON *old_owner,
                            int64_t now_us, struct pod_view *ret)
{
    view_of_pod(set, object, now_us, ret);
    if (ret->is_trouble || ret->is_terminating)
        return;
    free(ret->waits_for);
    ret->waits_for = old_owner ? xasprintf("still owned by StatefulSet %s", set->name)
                               : xstrdup("orphaned: to be adopted");
    ret->state = POD_FOREIGN;
}

static void add_missing(const struct set_view *set, struct pod_views *pods, size_t room)
{
    size_t found = pods->count;
    for (int64_t index = 0; index < set->desired && index < PODS_MAX && pods->count < room; index++) {
        int64_t ordinal = set->spec.start + index;
        bool is_there = false;
        for (size_t i = 0; i < found && !is_there; i++)
            is_there = pods->items[i].ordinal == ordinal;
        if (is_there)
            continue;
        struct pod_view *pod = &pods->items[pods->count++];
        *pod = (struct pod_view){.memory = xasprintf("%s-%" PRId64, set->name, ordinal),
                                 .ordinal = ordinal,
                                 .is_missing = true,
                                 .state = POD_MISSING,
                                 .version = POD_ON_OTHER,
                                 .revision = "-",
                                 .images = xstrdup("-"),
                                 .waits_for = xstrdup("missing: to be created")};
        pod->name = pod->memory;
    }
}

static int compare_pods(const void *a, const void *b)
{
    const struct pod_view *left = a;
    const struct pod_view *right = b;
    if (left->ordinal != right->ordinal)
        return left->ordinal > right->ordinal ? -1 : 1;
    return strcmp(left->name, right->name);
}

static void add_standings(const struct set_view *set, const cJSON *objects, int64_t now_us,
                          struct pod_views *pods)
{
    CLEANUP_STANDINGS struct standings standings;
    standings_make(set->object, objects, now_us, &standings);
    for (size_t i = 0; i < pods->count; i++) {
        struct pod_view *pod = &pods->items[i];
        const struct standing *standing = standings_find(&standings, pod->ordinal);
        pod->is_available = !standing->unavailable;
        pod->is_held = standing->is_held;
        pod->is_queued = standing->is_queued;
        pod->is_primary = standing->is_primary;
        pod->is_postponed = standing->is_postponed;
        if (set->spec.has_primary && !pod->is_missing && !pod->is_terminating && pod->state != POD_FOREIGN)
            pod->role = pod->is_primary ? "primary" : "replica";
    }
    pods->lacks_primary = standings.lacks_primary && set->desired > 0 && !set->is_deleting &&
                          !set->is_invalid && cJSON_GetArraySize(set->available_revisions) > 0;
}

void pod_views_make(const struct set_view *set, const cJSON *objects, int64_t now_us, struct pod_views *ret)
{
    int64_t desired = MIN(MAX(set->desired, 0), (int64_t)PODS_MAX);
    size_t room = (size_t)cJSON_GetArraySize(objects) + (size_t)desired;
    *ret = (struct pod_views){.items = xcalloc(room + 1, sizeof *ret->items)};
    const cJSON *object = NULL;
    const cJSON *old_owner = NULL;
    cJSON_ArrayForEach (object, objects) {
        if (set->uid && kube_object_is_controlled_by(object, set->uid) && !pod_object_is_helper(object))
            view_of_pod(set, object, now_us, &ret->items[ret->count++]);
        else if (awaits_adoption(set, object, &old_owner))
            view_of_foreign(set, object, old_owner, now_us, &ret->items[ret->count++]);
    }
    if (!set->is_deleting)
        add_missing(set, ret, room);
    qsort(ret->items, ret->count, sizeof *ret->items, compare_pods);
    add_standings(set, objects, now_us, ret);
    for (size_t i = 0; i < ret->count; i++)
        if (!ret->items[i].is_missing && ret->items[i].state != POD_FOREIGN)
            add_progress(set, &ret->items[i]);
    for (size_t i = 0; i < ret->count; i++)
        ret->lost_pod = ret->items[i].lost_node ? ret->items[i].object : ret->lost_pod;
    pod_views_add_database(set, objects, now_us, ret);
}

void pod_views_done(struct pod_views *pods)
{
    for (size_t i = 0; i < pods->count; i++) {
        free(pods->items[i].memory);
        free(pods->items[i].images);
        free(pods->items[i].waits_for);
        free(pods->items[i].hook_logs);
    }
    free(pods->items);
    *pods = (struct pod_views){0};
}

const struct pod_view *pod_views_waited_for(const struct set_view *set, const struct pod_views *pods)
{
    static const enum pod_state order[] = {POD_BROKEN,   POD_HOOK_FAILED, POD_IN_HOOK, POD_UPDATING,
                                           POD_STARTING, POD_TERMINATING, POD_FOREIGN};
    for (size_t i = 0; i < pods->count; i++)
        if (str_equal(pods->items[i].name, set->waited_for) && pods->items[i].state != POD_DONE)
            return &pods->items[i];
    for (size_t i = 0; i < ARRAY_SIZE(order); i++)
        for (size_t j = 0; j < pods->count; j++)
            if (pods->items[j].state == order[i])
                return &pods->items[j];
    /* Pods are created from the lowest ordinal up. */
    for (size_t i = pods->count; i > 0; i--)
        if (pods->items[i - 1].state == POD_MISSING)
            return &pods->items[i - 1];
    return NULL;
}

/* --- revisions ------------------------------------------------------------------------------------------ */

static int compare_revisions(const void *a, const void *b)
{
    const struct revision_view *left = a;
    const struct revision_view *right = b;
    if (left->number != right->number)
        return left->number > right->number ? -1 : 1;
    return strcmp(left->name, right->name);
}

void revision_views_make(const struct set_view *set, const cJSON *objects, const struct pod_views *pods,
                         struct revision_views *ret)
{
    size_t room = (size_t)cJSON_GetArraySize(objects);
    *ret = (struct revision_views){.items = xcalloc(room + 1, sizeof *ret->items)};
    const cJSON *object = NULL;
    cJSON_ArrayForEach (object, objects) {
        /* The manifest backup of an adopted StatefulSet is a ControllerRevision too. */
        if (!set->uid || !kube_object_is_owned_by(object, set->uid) ||
            kube_object_label(object, BACKUP_LABEL))
            continue;
        struct revision_view *revision = &ret->items[ret->count++];
        *revision = (struct revision_view){
            .name = text_or(kube_object_name(object), ""),
            .number = json_int64_or(object, "revision", 0),
            .created_us = kube_object_created_us(object),
            .images = images_of(json_path(object, "data", "spec", "template", "spec", NULL)),
        };
        for (size_t i = 0; i < pods->count; i++)
            revision->pods += str_equal(pods->items[i].revision, revision->name);
    }
    qsort(ret->items, ret->count, sizeof *ret->items, compare_revisions);
}

void revision_views_done(struct revision_views *revisions)
{
    for (size_t i = 0; i < revisions->count; i++)
        free(revisions->items[i].images);
    free(revisions->items);
    *revisions = (struct revision_views){0};
}
