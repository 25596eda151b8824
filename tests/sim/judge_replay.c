/* SPDX-License-Identifier: Apache-2.0
 *
 * Replay: at the end of a run, `export members` must say what each pod was in the server. */
#include "judge_parts.h"
#include "plants.h"

#include "../lib/whole_file.h"

#include "audit/render/report/export.h"
#include "control/manager/manager.h"
#include "kube/object.h"

#include <fcntl.h>
#include <unistd.h>

/* Timestamps are whole seconds, and a kubelet reports a change a little later. */
#define BLUR_US (3 * US_PER_S)
/* A killed controller loses the notes of this time. */
#define UNCOMMITTED_US (8 * US_PER_S)

/* What a pod or PVC was for some time. */
struct truth {
    char *name;
    char *state; /* NULL: not a NeoSet's pod, or no PVC */
    bool is_pod;
    int64_t since_us, until_us;
};

struct blind_time {
    int64_t since_us, until_us;
    bool has_thief; /* of the Lease */
};

/* Each run has its own process. Times are the world's. */
static struct {
    struct truth *truths;
    size_t truth_count;
    struct blind_time *blind;
    size_t blind_count;
    bool is_blind;
    unsigned thefts; /* that have their blind time */
} replay;

static char *describe(const char *state, const char *uid, const char *revision, const char *node,
                      int64_t restarts)
{
    return xasprintf("%s, uid %s, revision %s, node %s, %lld restarts", state, uid ?: "-", revision ?: "-",
                     node ?: "-", (long long)restarts);
}

static char *describe_pod(const cJSON *pod)
{
    static const char *const lists[] = {"containerStatuses", "initContainerStatuses"};
    int64_t restarts = 0;
    const cJSON *container = NULL;
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++)
        cJSON_ArrayForEach (container, json_path(pod, "status", lists[i], NULL))
            restarts += json_int64_or(container, "restartCount", 0);
    const char *state = !pod                                          ? "absent"
                        : kube_object_is_deleting(pod)                ? "terminating"
                        : kube_object_condition_is_true(pod, "Ready") ? "ready"
                                                                      : "not-ready";
    return describe(state, kube_object_uid(pod), kube_object_label(pod, KUBE_REVISION_LABEL),
                    json_path_str(pod, "spec", "nodeName", NULL), restarts);
}

static char *describe_row(const cJSON *row)
{
    return describe(json_str(row, "state") ?: "absent", json_str(row, "uid"), json_str(row, "revision"),
                    json_str(row, "node"), json_int64_or(row, "restarts", 0));
}

static char *describe_change(const struct kubesim_change *change, bool is_pod)
{
    const char *volume = json_path_str(change->after, "spec", "volumeName", NULL);
    if (!is_pod)
        return change->after ? xasprintf("%s%s%s (", change->name, volume ? "=" : "", volume ?: "") : NULL;
    const cJSON *pod = change->after ? change->after : change->before;
    bool is_member = str_equal(json_str(kube_object_controller(pod), "kind"), "NeoSet") &&
                     !strstr(change->name, "-hook-") && !strstr(change->name, "-prefetch-");
    return is_member ? describe_pod(change->after) : NULL;
}

void judge_replay_take_change(const struct judge *judge, const struct kubesim_change *change)
{
    bool is_pod = str_equal(change->kind, "Pod");
    if (!is_pod && !str_equal(change->kind, "PersistentVolumeClaim"))
        return;
    CLEANUP_FREE char *state = describe_change(change, is_pod);
    for (size_t i = replay.truth_count; i-- > 0;) {
        struct truth *last = &replay.truths[i];
        if (!str_equal(last->name, change->name))
            continue;
        if (str_equal(last->state, state))
            return;
        last->until_us = judge_now_us(judge);
        break;
    }
    APPEND(replay.truths, replay.truth_count,
           (struct truth){xstrdup(change->name), STEAL(state), is_pod, judge_now_us(judge), INT64_MAX});
}

void judge_replay_look(const struct judge *judge)
{
    int64_t now_us = judge_now_us(judge);
    bool has_leader = false;
    for (int i = 0; i < judge->world->program_count; i++) {
        const struct manager *manager = judge->world->programs[i].manager;
        const char *why = NULL;
        has_leader |= manager && manager_may_reconcile(manager) && manager_is_ready(manager, &why);
    }
    bool is_blind = !has_leader || now_us <= judge->blind_until_us;
    if (is_blind && !replay.is_blind)
        APPEND(replay.blind, replay.blind_count, (struct blind_time){now_us, INT64_MAX, false});
    else if (!is_blind && replay.is_blind)
        replay.blind[replay.blind_count - 1].until_us = now_us;
    replay.is_blind = is_blind;
    if (!has_leader && judge->world->draw->with_lease && replay.thefts < judge->thefts) {
        replay.blind[replay.blind_count - 1].has_thief = true;
        replay.thefts = judge->thefts;
    }
}

static bool hides(const struct blind_time *blind, int64_t at_us)
{
    return at_us >= blind->since_us - UNCOMMITTED_US && at_us - BLUR_US <= blind->until_us;
}

static bool ended_under_thief(const struct truth *pod)
{
    for (size_t i = 0; pod->until_us != INT64_MAX && i < replay.blind_count; i++)
        if (replay.blind[i].has_thief && hides(&replay.blind[i], pod->until_us))
            return true;
    return false;
}

static bool was_recorded(const struct judge *judge, int64_t at_us)
{
    for (size_t i = 0; i < replay.blind_count; i++)
        if (hides(&replay.blind[i], at_us))
            return false;
    return at_us > judge->journal_lost_us && !judge->clock_jumped;
}

static void ignore_remark(void *context, const char *sentence)
{
    (void)context;
    (void)sentence;
}

static cJSON *export_members(const struct world *world)
{
    const char *journals[CONTROLLERS_MAX] = {0};
    for (int i = 0; i < world->program_count; i++)
        journals[i] = world->programs[i].journal_path;
    CLEANUP_FREE char *path = xasprintf("%s/members.json", world->folder);
    CLEANUP_CLOSE int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    struct out out;
    out_init(&out, fd);
    struct audit audit = {
        .out = &out, .look.format = SHEET_JSON, .now_us = env_wall_us(world->env), .notice = ignore_remark};
    CLEANUP_ERROR struct error *err = NULL;
    if (audit_open(&audit, journals, (size_t)world->program_count, &err) < 0 ||
        audit_export_members(&audit, &(struct audit_filter){0}, &err) < 0)
        report_break(world->report, REPLAY, "the members cannot be exported: %s", error_text(err));
    audit_close(&audit);
    out_done(&out);
    CLEANUP_FREE char *text = whole_file(path, NULL);
    cJSON *rows = NULL;
    ENSURE(json_parse(text, strlen(text), &rows, NULL) == 0);
    return rows;
}

/* At the end of the run, it is the pod's last row, whatever the clocks did. */
static const cJSON *find_row(const struct judge *judge, const cJSON *rows, const char *pod, int64_t at_us)
{
    int64_t ago_us = judge_now_us(judge) - at_us;
    char time[TIME_TEXT_SIZE];
    time_format_micros(env_wall_us(judge->world->env) - ago_us, time);
    const cJSON *row = NULL;
    cJSON_ArrayForEach (row, rows) {
        if (!str_equal(json_str(row, "pod"), pod))
            continue;
        const char *ended = json_str(row, "ended");
        if (ago_us == 0 ? !ended
                        : strcmp(json_str(row, "begun"), time) <= 0 && (!ended || strcmp(time, ended) < 0))
            break;
    }
    return row;
}

static const cJSON *find_row_before(const struct judge *judge, const cJSON *rows, const char *pod,
                                    int64_t at_us)
{
    char time[TIME_TEXT_SIZE];
    time_format_micros(env_wall_us(judge->world->env) - (judge_now_us(judge) - at_us), time);
    const cJSON *row = NULL, *last = NULL;
    cJSON_ArrayForEach (row, rows)
        if (str_equal(json_str(row, "pod"), pod) && strcmp(json_str(row, "begun"), time) <= 0)
            last = row;
    return last;
}

static void compare(const struct judge *judge, const cJSON *rows, const struct truth *pod, int64_t at_us)
{
    const cJSON *row = find_row(judge, rows, pod->name, at_us);
    /* No journal says when a thief took the Lease, so a state that ended under it is known only until the
     * previous leader's last note. */
    if (!row && ended_under_thief(pod))
        row = find_row_before(judge, rows, pod->name, at_us);
    if (json_int64_or(row, "folded", 0) > 0)
        return;
    double seconds = (double)(at_us - judge->world->begun_us) / US_PER_S;
    CLEANUP_FREE char *said = describe_row(row);
    if (!str_equal(said, pod->state))
        report_break(judge->world->report, REPLAY, "at %.3f s, %s was %s; the history says %s", seconds,
                     pod->name, pod->state, said);
    CLEANUP_FREE char *name = xasprintf("data-%s", pod->name);
    const char *volumes = json_str(row, "volumes") ?: "no volumes";
    for (size_t i = 0; json_str(row, "uid") && i < replay.truth_count; i++) {
        const struct truth *claim = &replay.truths[i];
        if (claim->since_us + BLUR_US > at_us || claim->until_us - BLUR_US < at_us ||
            !str_equal(claim->name, name))
            continue;
        if (claim->state ? !strstr(volumes, claim->state) : strstr(volumes, name) != NULL)
            report_break(judge->world->report, REPLAY, "at %.3f s, %s had %s; the history says %s", seconds,
                         pod->name, claim->state ? name : "no PVC", volumes);
    }
}

void judge_replay(const struct judge *judge)
{
    if (!report_seeks(judge->world->report, REPLAY))
        return;
    CLEANUP_JSON cJSON *rows = export_members(judge->world);
    int64_t now_us = judge_now_us(judge);
    for (size_t i = 0; i < replay.truth_count; i++) {
        const struct truth *pod = &replay.truths[i];
        int64_t first_us = pod->since_us + BLUR_US, last_us = MIN(pod->until_us, now_us) - BLUR_US;
        if (!pod->is_pod || !pod->state || first_us > last_us)
            continue;
        const int64_t moments_us[] = {first_us, (first_us + last_us) / 2, last_us};
        for (size_t k = 0; k < ARRAY_SIZE(moments_us); k++)
            if (was_recorded(judge, moments_us[k]))
                compare(judge, rows, pod, moments_us[k]);
        if (pod->until_us == INT64_MAX)
            compare(judge, rows, pod, now_us);
    }
}
