/* SPDX-License-Identifier: Apache-2.0
 *
 * Words the parts of a down and their phases: how a part began, what its pod waited for, and how it ended.
 *
 * Example: a part begins with "recreated by the rollout". Its phase "being set up" has the evidence "could
 * not pull db:2". It ends with "Ready: a new pod, with db:2". */
#include "audit/tell/phases.h"

#include "audit/tell/sources.h"
#include "audit/tell/wording.h"
#include "journal/history.h"
#include "kube/kubelet_reason.h"

enum { FACTS_MAX = 6, REASONS_MAX = 7 };
#define RECREATED_BY_ROLLOUT "recreated by the rollout"

static const struct {
    const char *name, *words;
    const char *reasons[REASONS_MAX + 1]; /* of the Events that can explain it */
} kinds[PHASE_KINDS] = {
    [PHASE_TERMINATING] = {"terminating", "terminating", {"FailedKillPod", "FailedPreStopHook"}},
    [PHASE_NO_POD] = {"no-pod", "without a pod", {NULL}},
    [PHASE_UNSCHEDULED] = {"unscheduled", "unscheduled", {"FailedScheduling"}},
    [PHASE_SETUP] = {"setup",
                     "being set up",
                     {"FailedAttachVolume", "FailedMount", "FailedMapVolume", "FailedCreatePodSandBox",
                      "NetworkNotReady", "Failed", "Evicted"}},
    [PHASE_INIT] = {"init", "in init containers", {"Killing", "Unhealthy"}},
    [PHASE_RESTART] = {"restart-wait", "waiting for a restart", {"Killing", "FailedPostStartHook"}},
    [PHASE_RUNNING] = {"running-not-ready", "running but not Ready", {"Killing", "Unhealthy"}},
    [PHASE_NODE_LOST] = {"node-not-ready", "on a NotReady node", {NULL}},
    [PHASE_FOLDED] = {"folded", "changing too often to list", {NULL}},
    [PHASE_UNRECORDED] = {"unrecorded", "not recorded", {NULL}},
};

const char *phase_name(enum phase_kind kind)
{
    return kinds[kind].name;
}

const char *phase_words(enum phase_kind kind)
{
    return kinds[kind].words;
}

/* `facts` is an array of distinct texts. */
static __attribute__((format(printf, 2, 3))) void facts_add(cJSON *facts, const char *format, ...)
{
    CLEANUP_FREE char *text = FORMAT_ARGUMENTS(format);
    int count = cJSON_GetArraySize(facts);
    if (count <= FACTS_MAX && !json_has_str(facts, text))
        json_append_str(facts, count < FACTS_MAX ? text : "and more");
}

char *facts_text(const cJSON *facts)
{
    struct buf text = BUF_INIT(SIZE_MAX);
    JSON_EACH (fact, facts)
        buf_addf(&text, "%s%s", fact->valuestring, fact->next ? "; " : "");
    return buf_take(&text);
}

/* --- evidence ------------------------------------------------------------------------------------------- */

static void add_warning(cJSON *facts, const struct member_warning *warning, int64_t since_us,
                        int64_t until_us)
{
    /* The kubelet announces these before the container stops. */
    bool is_announced = IS_ONE_OF(warning->reason, "Killing", "Evicted");
    if (warning->first_us > until_us || warning->last_us < since_us - (is_announced ? STOP_US : SLACK_US))
        return;
    if (str_equal(warning->reason, "Failed") && !warning->phrase && !warning->missing) /* says nothing */
        return;
    /* In every start, probes fail for a moment, and a new PVC holds up the scheduler. */
    bool is_routine = IS_ONE_OF(warning->reason, "Unhealthy", "FailedScheduling");
    if (is_routine && until_us - since_us < LONG_PHASE_US)
        return;
    CLEANUP_FREE char *verb = warning_verb(warning);
    facts_add(facts, "%s", verb);
}

static void add_warnings(cJSON *facts, const struct members *members, const struct phase *phase, size_t kind)
{
    if (!phase->first->uid)
        return;
    for (const char *const *reason = kinds[kind].reasons; *reason; reason++)
        for (const struct member_warning *warning = members_find_warning(members, phase->first->uid, *reason);
             warning; warning = members_next_warning(members, warning))
            add_warning(facts, warning, phase->since_us, phase->until_us);
}

char *refusal_text(const char *phrase)
{
    /* The StatefulSet controller says "pvc data-db-1 is being deleted". */
    return xasprintf("%s%s", str_equal(phrase, "is being deleted") ? "its PVC " : "", phrase);
}

static void add_refusal(cJSON *facts, const char *phrase)
{
    CLEANUP_FREE char *text = refusal_text(phrase);
    facts_add(facts, "the new pod could not be created: %s", text);
}

/* A pod that is updated in place shows its former error at first, so that says nothing about the new image.
 */
static bool keeps_former_error(const struct noted_state *state, const struct member_container *container)
{
    for (const struct noted_state *before = state->previous; before && str_equal(before->uid, state->uid);
         before = before->previous) {
        const struct member_container *old = state_find_container(before, container->name);
        if (!old || !str_equal(old->waiting, container->waiting))
            return false;
        if (!str_equal(old->image, container->image))
            return true;
    }
    return false;
}

static void add_obstacle(cJSON *facts, const struct noted_state *state,
                         const struct member_container *container)
{
    if (!kubelet_reason_is_error(container->waiting) || str_equal(container->waiting, "CrashLoopBackOff"))
        return;
    CLEANUP_FREE char *image = phrase_image(container->image);
    if (container->missing)
        facts_add(facts, "needed %s, which was missing", container->missing);
    else if (keeps_former_error(state, container))
        facts_add(facts, "container %s still had %s", container->name, container->waiting);
    else if (kubelet_reason_is_pull(container->waiting))
        facts_add(facts, "could not pull %s", image);
    else
        facts_add(facts, "container %s had %s", container->name, container->waiting);
}

static void add_status(cJSON *facts, const struct noted_state *state, enum phase_kind kind)
{
    const struct member_container *init = state_find_running_init(state);
    if (kind == PHASE_INIT && init)
        facts_add(facts, "container %s was running", init->name);
    if (kind == PHASE_TERMINATING && state->is_forced)
        facts_add(facts, "deleted by force");
    if (kind == PHASE_TERMINATING && str_equal(state->reason, HISTORY_REASON_NODE_LOST))
        facts_add(facts, "its node %s was NotReady", text_or(state->node, "(unknown)"));
    if (state->has_ended && state->reason && !kubelet_reason_is_disruption(state->reason))
        facts_add(facts, "the pod ended with %s", state->reason);
    if (kind == PHASE_SETUP)
        EACH (container, state->containers, state->container_count)
            add_obstacle(facts, state, container);
}

static void add_absence(cJSON *facts, const struct incidents *incidents, const struct workload *workload,
                        const struct phase *phase)
{
    if (phase->until_us - phase->since_us < LONG_PHASE_US)
        return;
    EACH (trouble, incidents->notes.troubles, incidents->notes.trouble_count) {
        if (!trouble->refusal || trouble->at_us < phase->since_us - SLACK_US ||
            trouble->at_us > phase->until_us)
            continue;
        if (str_equal(trouble->name, phase->first->pod) && str_equal(trouble->namespace, workload->namespace))
            add_refusal(facts, trouble->refusal);
    }
    const char *lower = phase_find_lower_pod(workload, phase);
    if (lower)
        facts_add(facts, "mostly while %s was not Ready", lower);
    for (const struct noted_state *own = states_at(&workload->own, phase->since_us);
         own && own->since_us < phase->until_us; own = state_next(own))
        if (!own->uid)
            facts_add(facts, "%s was gone for a time", workload->owner);
}

void phase_add_evidence(cJSON *facts, const struct incidents *incidents, const struct workload *workload,
                        const struct phase *phase)
{
    if (phase->kind == PHASE_NO_POD)
        add_absence(facts, incidents, workload, phase);
    for (const struct noted_state *state = phase->first; state <= phase->last; state++)
        add_status(facts, state, phase->kind);
    for (size_t kind = 0; kind < PHASE_KINDS; kind++)
        if (kind == phase->kind || phase_is_hidden(phase))
            add_warnings(facts, &incidents->members, phase, kind);
}

/* --- exits ---------------------------------------------------------------------------------------------- */

char *exit_text(const struct member_container *container)
{
    struct buf text = BUF_INIT(SIZE_MAX);
    buf_addf(&text, "container %s exited", container->name);
    if (container->exit_code != NOT_KNOWN)
        buf_addf(&text, " with code %d", container->exit_code);
    const char *reason = container->exit_reason;
    if (reason && container->memory_limit)
        buf_addf(&text, " (%s, memory limit %s)", reason, container->memory_limit);
    else if (reason && !IS_ONE_OF(reason, "Error", "Completed"))
        buf_addf(&text, " (%s)", reason);
    if (container->exit_phrase)
        buf_addf(&text, ", reporting %s", container->exit_phrase);
    return buf_take(&text);
}

/* Of a pod that was found, only the last exit is known. */
static int exits_in(const struct down_part *part, const struct noted_state *state,
                    const struct member_container *container)
{
    if (!state_has_older_pod(state))
        return container->failures;
    if (state->is_terminating || (container->is_init && container->exit_code == 0))
        return 0;
    return container->finished_us >= part->since_us - SLACK_US ? 1 : 0;
}

static void count_exits(cJSON *counts, const struct down_part *part)
{
    for (const struct noted_state *state = part->first;
         state && state != part->next && state->since_us <= part->until_us; state = state_next(state))
        EACH (container, state->containers, state->container_count) {
            int count = exits_in(part, state, container);
            CLEANUP_FREE char *text = count > 0 ? exit_text(container) : NULL;
            if (text)
                json_set_item(counts, text, json_new_int64(json_int64_or(counts, text, 0) + count));
        }
}

void down_parts_add_exits(cJSON *facts, const struct down_part *parts, size_t count)
{
    CLEANUP_JSON cJSON *counts = json_new_object();
    EACH (part, parts, count)
        count_exits(counts, part);
    JSON_EACH (each, counts) {
        long long times = json_int64_or(counts, each->string, 0);
        if (times > 1)
            facts_add(facts, "%s, %lld times", each->string, times);
        else
            facts_add(facts, "%s", each->string);
    }
}

/* --- the start and the end ------------------------------------------------------------------------------ */

bool down_is_update(const struct member_down *down)
{
    if (!down->is_asked || kubelet_reason_is_disruption(down->first->reason))
        return false;
    if (down->outage && down->outage->is_update && llabs(down->outage->down_us - down->since_us) < SLACK_US)
        return true;
    return down->successor && str_equal(down->successor->uid, down->left->uid);
}

/* The kubelet stops the containers first, and sets the pod's reason afterwards. */
static const char *find_eviction_causes(const struct members *members, const struct noted_state *first)
{
    const struct member_warning *event = members_find_warning(members, first->uid, "Evicted");
    if (event && event->phrase && event->first_us <= first->since_us + SLACK_US)
        return event->phrase;
    for (const struct noted_state *state = first;
         state && str_equal(state->uid, first->uid) && state->since_us <= first->since_us + SLACK_US;
         state = state_next(state))
        if (state->causes)
            return state->causes;
    return NULL;
}

/* NULL unless Kubernetes gave a reason. */
static char *disruption_text(const struct members *members, const struct noted_state *state)
{
    const char *node = text_or(state->node, "no node");
    if (str_equal(state->reason, MEMBERS_EVICTED)) {
        const char *by = members_find_evictor(members, state->uid, state->since_us);
        return xasprintf("evicted from %s %s%s", node, by ? "by " : "(Eviction API)", by ?: "");
    }
    if (str_equal(state->reason, HISTORY_REASON_NODE_LOST))
        return state->is_terminating ? NULL : xasprintf("its node %s became NotReady", node);
    const char *causes = find_eviction_causes(members, state);
    if (causes)
        return xasprintf("evicted by the kubelet: %s", causes);
    if (!kubelet_reason_is_disruption(state->reason))
        return NULL;
    return xasprintf("removed from %s (%s)", node, state->reason);
}

static char *deletion_text(const struct down_part *part)
{
    const struct noted_state *old = part->first->previous;
    if (down_part_is_first(part) && down_is_update(part->down))
        return xstrdup(RECREATED_BY_ROLLOUT);
    struct buf text = BUF_INIT(SIZE_MAX);
    buf_add_text(&text, "deleted");
    if (old->deleter)
        buf_addf(&text, " by the %s", old->deleter);
    if (down_part_is_first(part))
        return buf_take(&text);
    buf_add_text(&text, " while down");
    const struct noted_state *next = part->first;
    while (next && (!next->uid || str_equal(next->uid, old->uid)))
        next = state_next(next);
    if (next && next->since_us <= part->until_us && !str_equal(next->revision, old->revision))
        buf_add_text(&text, ", before it had the newest template");
    return buf_take(&text);
}

/* The first container that has another image in `now` than in `old`, or NULL. */
static const struct member_container *find_new_image(const struct noted_state *old,
                                                     const struct noted_state *now)
{
    EACH (container, now->containers, now->container_count) {
        const struct member_container *before = state_find_container(old, container->name);
        if (before && !str_equal(before->image, container->image))
            return container;
    }
    return NULL;
}

/* A reader takes an update for one of the pod's main container, so any other container is named. */
static char *in_place_text(const struct noted_state *old, const struct noted_state *now, const char *remark)
{
    const struct member_container *updated = find_new_image(old, now);
    if (updated && updated != now->containers)
        return xasprintf("container %s updated in place%s", updated->name, remark);
    return xasprintf("updated in place%s", remark);
}

/* For a pod that had served, and was not deleted. */
static char *loss_text(const struct member_down *down)
{
    const struct member_container *failed = state_find_failure(down->first);
    if (down_is_update(down) && down->successor)
        return str_equal(down->successor->uid, down->left->uid)
                   ? in_place_text(down->left, down->successor, "")
                   : xstrdup(RECREATED_BY_ROLLOUT);
    if (down->first->is_gated)
        return xstrdup("taken out of service by the NeoSet controller");
    return failed ? exit_text(failed) : xstrdup("stopped being Ready");
}

/* A pod's status dates only its last exit, so its failures can be older than its down. */
static char *found_text(const struct noted_state *state)
{
    bool has_earlier_exits = ANY(container, state->containers, state->container_count, container->exits > 1);
    return xasprintf("already down when first seen%s", has_earlier_exits ? ", and had restarted before" : "");
}

char *down_part_start_text(const struct members *members, const struct down_part *part)
{
    const struct noted_state *state = part->first, *old = state->previous;
    bool is_first = down_part_is_first(part);
    if (is_first && state->folded_us && part->since_us < state->since_us)
        return xstrdup("further changes, only counted");
    if (state_has_older_pod(state))
        return found_text(state);
    if (!old || (is_first && !part->down->is_outage))
        return xstrdup("started");
    bool is_same = str_equal(old->uid, state->uid);
    if (!is_first && is_same && !state->is_terminating)
        return in_place_text(old, state, " while down");
    char *disruption = is_same ? disruption_text(members, state) : NULL;
    if (disruption)
        return disruption;
    if (is_first && state->is_found)
        return xstrdup("went down while nothing was recording");
    return state->is_terminating || !is_same ? deletion_text(part) : loss_text(part->down);
}

static bool has_other_volume(const struct noted_state *old, const struct noted_state *now)
{
    EACH (before, old->volumes, old->volume_count) {
        const struct member_volume *volume = state_find_volume(now, before->claim);
        if (volume && volume->volume && before->volume && !str_equal(volume->volume, before->volume))
            return true;
    }
    return false;
}

static void add_new_template(struct buf *text, const struct noted_state *old, const struct noted_state *now)
{
    const struct member_container *updated = find_new_image(old, now);
    bool has_new_main_image = !str_equal(state_image(old), state_image(now));
    CLEANUP_FREE char *image =
        phrase_image(updated && !has_new_main_image ? updated->image : state_image(now));
    if (has_new_main_image)
        buf_addf(text, ", with %s", image);
    else if (updated)
        buf_addf(text, ", with %s in container %s", image, updated->name);
    else if (!str_equal(old->revision, now->revision))
        buf_add_text(text, ", with a changed template");
}

/* Another node or another volume than when the member last served. */
static void add_new_place(struct buf *text, const struct noted_state *served, const struct noted_state *now,
                          int64_t up_us)
{
    if (served->node && now->node && !str_equal(served->node, now->node))
        buf_addf(text, ", moved to %s", now->node);
    /* The watch of the PVCs can be behind that of the pods. */
    const struct noted_state *later = now;
    while (!later->is_open && later[1].is_ready && later->until_us < up_us + LONG_PHASE_US)
        later++;
    if (has_other_volume(served, later))
        buf_add_text(text, ", on another volume");
}

char *down_part_end_text(const struct down_part *part)
{
    const struct member_down *down = part->down;
    if (part->next)
        return xstrdup("still down");
    if (down->is_open)
        return xstrdup("still down when the record ends");
    const struct noted_state *now =
        states_at(workload_find_member(part->workload, part->first->pod), down->until_us);
    if (down->is_removed)
        return xstrdup(now && now->is_released ? "taken by another controller" : "no longer desired");
    const struct noted_state *old = down_part_is_first(part) ? down->left : part->first->previous;
    if (now && !now->is_open && !now->is_ready && now[1].folded_us)
        return xstrdup("further changes, only counted");
    if (!old || !now || !now->is_ready)
        return xstrdup("Ready");
    struct buf text = BUF_INIT(SIZE_MAX);
    bool is_same = str_equal(old->uid, now->uid);
    buf_add_text(&text, is_same ? "Ready: the same pod" : "Ready: a new pod");
    add_new_template(&text, old, now);
    if (is_same && now->ip_changes > old->ip_changes)
        buf_add_text(&text, ", with another IP");
    add_new_place(&text, down->left ?: old, now, down->until_us);
    return buf_take(&text);
}
