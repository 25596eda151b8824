/* SPDX-License-Identifier: Apache-2.0
 *
 * `status`: shows a NeoSet's pods from the highest ordinal down, in rollout order. Each pod gets a line or,
 * in a large NeoSet, one character of a bar. partition and currentPartition are marked between the pods. */
#include "base/time_text.h"
#include "cli/escape.h"
#include "cli/hint.h"
#include "cli/short.h"
#include "ctl/status/report.h"
#include "neoset/client/view_database.h"
#include "neoset/model/rules/order.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    LINES_MAX = 20,  /* with more pods, a bar is drawn */
    TROUBLE_MAX = 8, /* pods that are listed below a bar */
    BAR_GROUP = 10,
    BAR_ROW = 50,
    BAR_ROW_NARROW = 20,
    BAR_WIDTH = 72, /* columns for a row of BAR_ROW pods with its marks */
    BAR_PODS_MAX = 10000,
};

/* --- a pod --- */

enum {
    POD_NAME,
    POD_ORDINAL,
    POD_REVISION,
    POD_VERSION,
    POD_IMAGES,
    POD_READY,
    POD_RESTARTS,
    POD_WAITS_FOR,
    POD_TROUBLE,
    POD_STATE,
    POD_SINCE,
    POD_UNTIL,
    POD_ROLE,
    POD_HOOK,
    POD_HOOK_STATE,
    POD_MEMBER,
    POD_HEALTH,
    POD_TAGS,
    POD_SHORT_STATE,
    POD_COLUMNS
};

static const struct sheet_column pod_columns[POD_COLUMNS] = {
    [POD_NAME] = {"pod", "POD", SHEET_TEXT, IN_ALL, 1, 1},
    [POD_ORDINAL] = {"ordinal", "ORDINAL", SHEET_NUMBER, IN_WIDE | IN_DATA, 2, 0},
    [POD_REVISION] = {"revision", "REVISION", SHEET_TEXT, IN_WIDE | IN_DATA, 3, 0},
    [POD_VERSION] = {"is", "IS", SHEET_TEXT, IN_ALL, 4, 0},
    [POD_IMAGES] = {"images", "IMAGE", SHEET_TEXT, IN_ALL, 6, 0},
    [POD_READY] = {"ready", "READY", SHEET_BOOL, IN_ALL, 7, 3},
    [POD_RESTARTS] = {"restarts", "RESTARTS", SHEET_NUMBER, IN_ALL, 8, 6},
    [POD_WAITS_FOR] = {"waits_for", "WAITS FOR", SHEET_TEXT, IN_ALL, 9, 7},
    [POD_TROUBLE] = {"trouble", "TROUBLE", SHEET_BOOL, IN_DATA, 10, 0},
    [POD_STATE] = {"state", "STATE", SHEET_TEXT, IN_ALL, 5, 0},
    [POD_SINCE] = {"since", "SINCE", SHEET_TIME, IN_WIDE | IN_DATA, 11, 0},
    [POD_UNTIL] = {"until", "UNTIL", SHEET_TIME, IN_WIDE | IN_DATA, 12, 0},
    [POD_ROLE] = {"role", "ROLE", SHEET_TEXT, IN_ALL, 13, 2},
    [POD_HOOK] = {"hook", "HOOK", SHEET_TEXT, IN_WIDE | IN_DATA, 14, 0},
    [POD_HOOK_STATE] = {"hook_state", "HOOK STATE", SHEET_TEXT, IN_WIDE | IN_DATA, 15, 0},
    [POD_MEMBER] = {"member", "MEMBER", SHEET_TEXT, IN_WIDE | IN_DATA, 16, 0},
    [POD_HEALTH] = {"health", "HEALTH", SHEET_TEXT, IN_WIDE | IN_DATA, 17, 0},
    [POD_TAGS] = {.title = "VERSION", .short_place = 5},
    [POD_SHORT_STATE] = {.title = "STATE", .short_place = 4},
};

/* A table leaves out what the NeoSet does not use. columns must outlive the sheet. */
static struct sheet *begin_pods(struct out *out, const struct sheet_look *look, const struct set_view *set,
                                struct sheet_column columns[static POD_COLUMNS])
{
    memcpy(columns, pod_columns, sizeof pod_columns);
    if (!set->spec.has_primary)
        columns[POD_ROLE].where = IN_DATA;
    if (!set->owes_hooks)
        columns[POD_HOOK].where = columns[POD_HOOK_STATE].where = IN_DATA;
    return sheet_begin(out, look, columns, POD_COLUMNS);
}

static const char *version_text(const struct set_view *set, const struct pod_view *pod)
{
    if (pod->is_missing)
        return "missing";
    if (pod->version == POD_ON_UPDATE)
        return set->is_rolling && !set->is_way_back ? "target" : "stable";
    return pod->version == POD_ON_CURRENT ? "stable" : "other";
}

static const struct {
    const char *text;
    char sign;
} states[POD_STATE_COUNT] = {
#define X(name, text, sign) [POD_##name] = {text, sign},
    POD_STATES(X)
#undef X
};

static const char *state_text(const struct set_view *set, enum pod_state state)
{
    PRE(state < POD_STATE_COUNT);
    return state == POD_DONE && !set->is_rolling ? "ready" : states[state].text;
}

/* For people. Scripts read state_text(), so its words never change. */
static const char *state_label(const struct set_view *set, enum pod_state state)
{
    return state == POD_EXTRA ? "scaling down" : state_text(set, state);
}

static enum sheet_tone state_tone(enum pod_state state)
{
    switch (state) {
    case POD_DONE:
        return TONE_GOOD;
    case POD_BROKEN:
    case POD_HOOK_FAILED:
        return TONE_BAD;
    case POD_WAITING:
        return TONE_NONE;
    case POD_HELD:
        return TONE_DIM;
    default:
        return TONE_WARN;
    }
}

static void pod_cells(const struct set_view *set, const struct pod_view *pod, struct sheet_cell *cells)
{
    enum sheet_tone tone = pod->is_trouble ? TONE_BAD : TONE_WARN;
    cells[POD_NAME] = cell_text(pod->name);
    cells[POD_ORDINAL] = cell_number(pod->ordinal);
    cells[POD_REVISION] = cell_text(pod->revision);
    cells[POD_VERSION] = cell_text(version_text(set, pod));
    cells[POD_IMAGES] = cell_text(pod->images);
    cells[POD_READY] = cell_number(pod->is_ready);
    cells[POD_READY].tone = pod->is_ready ? TONE_GOOD : tone;
    cells[POD_RESTARTS] = cell_number(pod->restarts);
    cells[POD_WAITS_FOR] = cell_text(pod->waits_for);
    cells[POD_WAITS_FOR].tone = pod->is_ready ? TONE_NONE : tone;
    cells[POD_TROUBLE] = cell_number(pod->is_trouble);
    cells[POD_STATE] = cell_text(state_text(set, pod->state));
    cells[POD_STATE].tone = state_tone(pod->state);
    cells[POD_SHORT_STATE] = cells[POD_STATE];
    cells[POD_SHORT_STATE].text = state_label(set, pod->state);
    cells[POD_SINCE] = cell_number_or_null(pod->since_us);
    cells[POD_UNTIL] = cell_number_or_null(pod->until_us);
    cells[POD_ROLE] = cell_text(pod->role);
    cells[POD_HOOK] = cell_text(pod->hook);
    cells[POD_HOOK_STATE] = cell_text(pod->hook_state);
    cells[POD_MEMBER] = cell_text(pod->member);
    cells[POD_HEALTH] = cell_text(pod->health);
}

static bool add_pod(struct sheet *sheet, const struct set_view *set, const struct pod_view *pod)
{
    struct sheet_cell cells[POD_COLUMNS];
    CLEANUP_FREE char *tags = short_versions(pod->images);
    pod_cells(set, pod, cells);
    cells[POD_TAGS] = cell_text(tags);
    return sheet_row(sheet, cells);
}

/* --- marks --- */

/* The partition mark to draw below the pod with this index, or NULL. The caller frees it. */
static char *mark_below(const struct set_view *set, int64_t index, bool is_short)
{
    if (order_uses_roles(&set->spec)) /* the partitions are then counts of pods, not ordinals */
        return NULL;
    bool is_fence = set->partition > 0 && index == set->partition;
    bool is_stage = set->is_rolling && set->current_partition > 0 && index == set->current_partition;
    int64_t start = set->spec.start;
    if (is_fence && set->is_on_delete)
        return xstrdup(is_short ? "OnDelete" : "OnDelete: a pod is updated when you delete it");
    if (is_fence)
        return xasprintf("%spartition %" PRId64 "%s", is_stage ? "currentPartition and " : "",
                         start + set->partition, is_short ? "" : ": the pods below are held back");
    if (is_stage)
        return xasprintf("currentPartition %" PRId64 "%s", start + set->current_partition,
                         is_short ? "" : ": the pods below are queued");
    return NULL;
}

static void add_rule(struct sheet *sheet, const struct set_view *set, int64_t index)
{
    CLEANUP_FREE char *mark = mark_below(set, index, false);
    if (!mark)
        return;
    bool is_fence = set->partition > 0 && index == set->partition;
    CLEANUP_FREE char *line = xasprintf(is_fence ? "==== %s ====" : "---- %s ----", mark);
    sheet_rule(sheet, line, TONE_WARN);
}

/* --- one line per pod --- */

static void add_pods(struct out *out, const struct sheet_look *look, const struct set_view *set,
                     const struct pod_views *pods)
{
    struct sheet_column columns[POD_COLUMNS];
    struct sheet *sheet = begin_pods(out, look, set, columns);
    sheet_set_name_prefix(sheet, "pod/");
    bool has_marks = pods->count > 0 && !set->is_deleting;
    if (has_marks && set->partition >= set->desired)
        add_rule(sheet, set, set->partition);
    for (size_t i = 0; i < pods->count; i++) {
        int64_t index = pods->items[i].ordinal - set->spec.start;
        if (!add_pod(sheet, set, &pods->items[i]))
            break;
        /* If two pods have the same ordinal, draw the mark only once. */
        bool is_last = i + 1 == pods->count || pods->items[i + 1].ordinal != pods->items[i].ordinal;
        if (has_marks && is_last && index < set->desired)
            add_rule(sheet, set, index);
    }
    sheet_end(sheet);
}

/* --- one character per pod --- */

struct bar {
    uint8_t *states; /* an enum pod_state for each index */
    int64_t count;
    int label;   /* digits of the highest ordinal */
    int64_t row; /* pods per row */
};

static void bar_make(const struct sheet_look *look, const struct set_view *set, const struct pod_views *pods,
                     struct bar *ret)
{
    *ret = (struct bar){.count = MIN(set->desired, (int64_t)BAR_PODS_MAX)};
    ret->states = xcalloc((size_t)ret->count + 1, 1);
    memset(ret->states, POD_MISSING, (size_t)ret->count);
    EACH (pod, pods->items, pods->count) {
        int64_t index = pod->ordinal - set->spec.start;
        if (index >= 0 && index < ret->count)
            ret->states[index] = (uint8_t)pod->state;
    }
    CLEANUP_FREE char *highest = xasprintf("%" PRId64, set->spec.start + ret->count - 1);
    ret->label = (int)strlen(highest);
    ret->row = look->columns >= BAR_WIDTH || !look->is_terminal ? BAR_ROW : BAR_ROW_NARROW;
}

static size_t bar_column(const struct bar *bar, int64_t place)
{
    return (size_t)(2 + bar->label + 2 + place + place / BAR_GROUP);
}

/* Draws the mark for index under its character, with the label on whichever side has room. */
static void add_bar_mark(struct buf *text, const struct sheet_look *look, const struct set_view *set,
                         const struct bar *bar, int64_t index, int64_t place)
{
    CLEANUP_FREE char *mark = mark_below(set, index, true);
    if (!mark)
        return;
    int column = (int)bar_column(bar, place);
    int length = (int)strlen(mark);
    buf_add_text(text, sheet_tone_on(look, TONE_WARN));
    if (column > length + 1)
        buf_addf(text, "%*s%s ^", column - length - 1, "", mark);
    else
        buf_addf(text, "%*s^ %s", column, "", mark);
    buf_add_text(text, sheet_tone_off(look, TONE_WARN));
    buf_add_char(text, '\n');
}

static void add_bar_row(struct buf *text, const struct sheet_look *look, const struct set_view *set,
                        const struct bar *bar, int64_t highest)
{
    buf_addf(text, "  %*" PRId64 "  ", bar->label, set->spec.start + highest);
    int64_t count = MIN(bar->row, highest + 1);
    for (int64_t place = 0; place < count; place++) {
        enum pod_state state = bar->states[highest - place];
        if (place > 0 && place % BAR_GROUP == 0)
            buf_add_char(text, ' ');
        buf_add_text(text, sheet_tone_on(look, state_tone(state)));
        buf_add_char(text, states[state].sign);
        buf_add_text(text, sheet_tone_off(look, state_tone(state)));
    }
    buf_add_char(text, '\n');
    for (int64_t place = 0; place < count; place++)
        add_bar_mark(text, look, set, bar, highest - place, place);
}

/* Adds each state's character, name and number of pods. */
static void add_legend(struct buf *text, const struct sheet_look *look, const struct set_view *set,
                       const struct bar *bar)
{
    int64_t counts[POD_STATE_COUNT] = {0};
    for (int64_t i = 0; i < bar->count; i++)
        counts[bar->states[i]]++;
    buf_add_char(text, '\n');
    size_t width = 0;
    for (enum pod_state state = 0; state < POD_STATE_COUNT; state++) {
        if (counts[state] == 0)
            continue;
        CLEANUP_FREE char *entry =
            xasprintf("%c %s %" PRId64, states[state].sign, state_label(set, state), counts[state]);
        if (width > 0 && width + 3 + strlen(entry) > look->columns) {
            buf_add_char(text, '\n');
            width = 0;
        }
        buf_addf(text, "%s%s%s%s", width > 0 ? "   " : "  ", sheet_tone_on(look, state_tone(state)), entry,
                 sheet_tone_off(look, state_tone(state)));
        width += 3 + strlen(entry);
    }
    buf_add_char(text, '\n');
}

static bool is_worth_telling(const struct pod_view *pod)
{
    return pod->state != POD_DONE && pod->state != POD_WAITING && pod->state != POD_HELD;
}

/* Lists the pods that hold up the rollout, failing ones first. */
static void add_troubles(struct out *out, const struct sheet_look *look, const struct set_view *set,
                         const struct pod_views *pods)
{
    int64_t count = 0;
    struct sheet_column columns[POD_COLUMNS];
    struct sheet *sheet = NULL;
    for (int trouble = 1; trouble >= 0; trouble--) {
        EACH (pod, pods->items, pods->count) {
            if (pod->is_trouble != (trouble == 1) || !is_worth_telling(pod) || count++ >= TROUBLE_MAX)
                continue;
            if (!sheet) {
                buf_add_char(&out->text, '\n');
                sheet = begin_pods(out, look, set, columns);
            }
            add_pod(sheet, set, pod);
        }
    }
    if (count > TROUBLE_MAX) {
        CLEANUP_FREE char *more =
            xasprintf("... and %" PRId64 " more: -o wide shows each pod", count - TROUBLE_MAX);
        sheet_rule(sheet, more, TONE_NONE);
    }
    if (sheet)
        sheet_end(sheet);
}

/* Draws a mark that lies above the highest ordinal. */
static void add_mark_above(struct buf *text, const struct set_view *set, int64_t index)
{
    CLEANUP_FREE char *mark = mark_below(set, index, true);
    if (mark)
        buf_addf(text, "  %s\n", mark);
}

static void add_bar(struct out *out, const struct sheet_look *look, const struct set_view *set,
                    const struct pod_views *pods)
{
    struct bar bar;
    bar_make(look, set, pods, &bar);
    if (set->partition >= bar.count)
        add_mark_above(&out->text, set, set->partition);
    if (set->current_partition >= bar.count && set->current_partition != set->partition)
        add_mark_above(&out->text, set, set->current_partition);
    for (int64_t highest = bar.count - 1; highest >= 0; highest -= bar.row)
        add_bar_row(&out->text, look, set, &bar, highest);
    add_legend(&out->text, look, set, &bar);
    free(bar.states);
    add_troubles(out, look, set, pods);
}

/* --- the summary --- */

static char *from_to(bool differs, const char *from, const char *to)
{
    return differs ? xasprintf("%s -> %s", from, to) : xstrdup(to);
}

static char *fence_text(const struct set_view *set)
{
    int64_t held = MIN(set->partition, set->desired);
    if (set->is_on_delete)
        return xstrdup("not used: the update strategy is OnDelete");
    if (set->partition <= 0)
        return xstrdup("0: no pod is held back");
    if (order_uses_roles(&set->spec))
        return xasprintf("%" PRId64 ": at most %" PRId64 " of %" PRId64 " pods are updated", set->partition,
                         set->desired - held, set->desired);
    if (held == 1)
        return xasprintf("%" PRId64 ": pod %" PRId64 " is held back", set->partition,
                         (int64_t)set->spec.start);
    return xasprintf("%" PRId64 ": the %" PRId64 " pods below ordinal %" PRId64 " are held back",
                     set->partition, held, set->spec.start + set->partition);
}

static char *current_partition_text(const struct set_view *set)
{
    if (set->current_partition <= 0)
        return xstrdup("every pod may be updated");
    if (order_uses_roles(&set->spec))
        return xasprintf("%" PRId64 " of %" PRId64 " pods may be updated, replicas first",
                         MAX(set->desired - set->current_partition, 0), set->desired);
    return xasprintf("ordinals %" PRId64 " and above may be updated",
                     set->spec.start + set->current_partition);
}

char *ctl_times_text(const struct set_view *set, const struct pod_view *pod, int64_t now_us)
{
    struct buf text = BUF_INIT(1024);
    char time[TIME_TEXT_SIZE];
    duration_format(MAX(now_us - pod->since_us, 0), time);
    if (pod->since_us > 0)
        buf_addf(&text, "%s so far", time);
    /* A Ready pod only has to stay Ready, usually for seconds. Its timeout would read like the time left. */
    if (pod->until_us <= 0 || (pod->is_ready && !pod->is_trouble && pod->state != POD_TERMINATING))
        return buf_take(&text);
    buf_add_text(&text, text.length > 0 ? ", " : "");
    duration_format(llabs(pod->until_us - now_us), time);
    if (set->is_paused && pod->state != POD_TERMINATING)
        buf_add_text(&text, "timeout suspended while paused");
    else
        buf_addf(&text, pod->until_us > now_us ? "times out in %s" : "timed out %s ago", time);
    return buf_take(&text);
}

static void add_waited_for(struct buf *text, const struct sheet_look *look, const struct set_view *set,
                           const struct pod_views *pods, int64_t now_us)
{
    const struct pod_view *pod = pod_views_waited_for(set, pods);
    if (!pod)
        return;
    CLEANUP_FREE char *what = xasprintf("%s: %s", pod->name, *pod->waits_for ? pod->waits_for : "-");
    CLEANUP_FREE char *times = ctl_times_text(set, pod, now_us);
    ctl_add_field(text, look, "waits for", what);
    if (*times)
        ctl_add_field(text, look, "", times);
    CLEANUP_FREE char *logs = pod_view_logs(set, pod);
    if (logs)
        ctl_add_command(text, "logs", logs);
    if (pod->hook_logs)
        ctl_add_command(text, "hook log", pod->hook_logs);
}

static void add_differing_claims(struct buf *text, const struct sheet_look *look, const struct set_view *set)
{
    int count = 0;
    bool needs_new = false;
    JSON_EACH (claim, set->differing_claims) {
        CLEANUP_FREE char *line = xasprintf("%s has %s; its template has %s", json_str(claim, "name"),
                                            json_str(claim, "has"), json_str(claim, "template"));
        bool is_shown = count < TROUBLE_MAX || look->format == SHEET_WIDE;
        if (is_shown)
            ctl_add_field(text, look, count == 0 ? "PVCs" : "", line);
        if (is_shown && json_str(claim, "patch"))
            ctl_add_command(text, "", json_str(claim, "patch"));
        if (is_shown && json_str(claim, "advice"))
            ctl_add_field(text, look, "", json_str(claim, "advice"));
        needs_new |= !json_get(claim, "patch_only");
        count++;
    }
    CLEANUP_FREE char *more = xasprintf("... and %d more: -o wide shows each PVC", count - TROUBLE_MAX);
    if (count > TROUBLE_MAX && look->format != SHEET_WIDE)
        ctl_add_field(text, look, "", more);
    if (needs_new && !set->volumes_grow && !set->is_shrink_refused)
        ctl_add_field(text, look, "", "`neosetctl replace POD` deletes a pod's data and gives it new PVCs");
}

/* Scripts pass differing_pvcs to `replace`, so a PVC that needs only a patch is listed apart. */
static void add_claims_json(struct buf *text, const struct set_view *set, const char *key, bool patch_only)
{
    CLEANUP_JSON cJSON *claims = json_new_array();
    JSON_EACH (claim, set->differing_claims)
        if (json_bool_or(claim, "patch_only", false) == patch_only &&
            (!patch_only || json_get(claim, "patch")))
            json_append_item(claims, json_copy(claim));
    CLEANUP_FREE char *printed = json_print(claims);
    if (claims->child)
        buf_addf(text, ",\n \"%s\": %s", key, printed);
}

static void add_summary(struct buf *text, const struct sheet_look *look, const struct set_view *set,
                        const struct pod_views *pods, int64_t now_us)
{
    bool differs = set->is_rolling && !set->is_way_back;
    CLEANUP_FREE char *image = from_to(differs && !str_equal(set->current_image, set->target_image),
                                       set->current_image, set->target_image);
    CLEANUP_FREE char *revision = set->is_way_back
                                      ? xasprintf("back to %s", set->current_revision)
                                      : from_to(differs, set->current_revision, set->update_revision);
    CLEANUP_FREE char *fence = fence_text(set);
    CLEANUP_FREE char *stage = current_partition_text(set);
    CLEANUP_FREE char *primaries = set_view_primaries(set);
    CLEANUP_FREE char *budget =
        xasprintf("maxUnavailable %" PRId64 "; %" PRId64 " of %" PRId64 " are available",
                  set->max_unavailable, set->available, set->desired);
    CLEANUP_FREE char *outdated = ctl_outdated_text(set);
    if (outdated)
        ctl_add_field(text, look, "before", outdated);
    else if (*set->message)
        ctl_add_field(text, look, "message", set->message);
    ctl_add_field(text, look, "image", image);
    /* The short form leaves out defaults, and what the pods' rows show. */
    bool is_full = look->format != SHEET_SHORT;
    if (is_full || set->is_way_back || (differs && str_equal(set->current_image, set->target_image)))
        ctl_add_field(text, look, "revision", revision);
    if (differs && set->recreates)
        ctl_add_field(text, look, "", set->recreates);
    if (is_full || set->partition > 0)
        ctl_add_field(text, look, "partition", fence);
    if (set->is_rolling && set->desired > 0 && (is_full || order_uses_roles(&set->spec)))
        ctl_add_field(text, look, "rollout", stage);
    if (is_full || set->max_unavailable > 1)
        ctl_add_field(text, look, "replicas", budget);
    if (primaries)
        ctl_add_field(text, look, "primary", primaries);
    CLEANUP_FREE char *evictions = set_view_evictions(set);
    if (evictions)
        ctl_add_field(text, look, "drains", evictions);
    if (set->overlap)
        ctl_add_field(text, look, "warning", set->overlap);
    if (set->is_paused)
        ctl_add_field(text, look, "paused", "yes: no update is started");
    add_differing_claims(text, look, set);
    add_waited_for(text, look, set, pods, now_us);
}

/* --- the report --- */

/* {"set": {...}, "next": ..., "pods": [...], "waits_for": ...}; YAML takes the same text. */
static void status_document(struct out *out, const struct sheet_look *look, const struct set_view *set,
                            const struct pod_views *pods, const char *next)
{
    struct sheet_cell cells[POD_COLUMNS];
    buf_add_text(&out->text, "{\"set\": ");
    ctl_add_set_json(&out->text, look, set);
    buf_add_text(&out->text, ",\n \"next\": ");
    escape_json(&out->text, next);
    buf_add_text(&out->text, ",\n \"pods\": [");
    for (size_t i = 0; i < pods->count; i++) {
        pod_cells(set, &pods->items[i], cells);
        buf_add_text(&out->text, i > 0 ? ",\n  " : "\n  ");
        sheet_add_json_row(&out->text, look, pod_columns, POD_COLUMNS, cells);
    }
    buf_add_text(&out->text, pods->count > 0 ? "\n ]" : "]");
    const struct pod_view *pod = pod_views_waited_for(set, pods);
    buf_add_text(&out->text, ",\n \"waits_for\": ");
    if (pod)
        escape_json(&out->text, pod->name);
    else
        buf_add_text(&out->text, "null");
    if (set->leader_conflict) {
        buf_add_text(&out->text, ",\n \"warning\": ");
        escape_json(&out->text, set->leader_conflict);
    }
    add_claims_json(&out->text, set, "differing_pvcs", false);
    add_claims_json(&out->text, set, "pvcs_to_patch", true);
    buf_add_text(&out->text, "}\n");
}

static void status_text(struct out *out, const struct sheet_look *look, const struct set_view *set,
                        const struct pod_views *pods, int64_t now_us, const struct findings *findings,
                        const char *next)
{
    ctl_add_away(&out->text, look, set, &findings->journals, now_us);
    ctl_add_head(&out->text, look, set);
    add_summary(&out->text, look, set, pods, now_us);
    ctl_add_findings(&out->text, look, findings);
    buf_add_char(&out->text, '\n');
    if (pods->count == 0)
        buf_add_text(&out->text,
                     set->desired == 0 ? "no pods: scaled to zero (replicas is 0)\n" : "no pods\n");
    else if (pods->count > LINES_MAX && look->format != SHEET_WIDE)
        add_bar(out, look, set, pods);
    else
        add_pods(out, look, set, pods);
    ctl_add_next(&out->text, look, next);
}

int ctl_report_status(struct out *out, const struct sheet_look *look, const struct set_view *set,
                      const struct pod_views *pods, int64_t now_us, struct audit *journal, struct error **err)
{
    CLEANUP_FINDINGS struct findings findings = {0};
    findings.only_problems = look->format == SHEET_SHORT;
    int r = journal ? ctl_find_controller(journal, set, &findings, err) : 0;
    if (r == 0 && journal)
        r = ctl_find_in_journal(journal, &(struct kube_ref){KUBE_NEOSET, set->namespace, set->name},
                                &findings, err);
    CLEANUP_FREE char *next = set_view_next(set, pods, &findings.journals);
    if (r < 0)
        return r;
    if (look->format == SHEET_JSON || look->format == SHEET_YAML)
        status_document(out, look, set, pods, next);
    else if (!sheet_is_table(look))
        add_pods(out, look, set, pods);
    else
        status_text(out, look, set, pods, now_us, &findings, next);
    return 0;
}

static void add_postponed(struct buf *text, const struct pod_views *pods)
{
    enum { NAMES_MAX = 3 };
    int count = 0;
    EACH (pod, pods->items, pods->count) {
        if (!pod->is_postponed || ++count > NAMES_MAX)
            continue;
        buf_add_text(text, ", ");
        escape_plain(text, pod->name);
    }
    if (count > NAMES_MAX)
        buf_addf(text, " and %d more", count - NAMES_MAX);
    if (count > 0)
        buf_add_text(text, " postponed by the beforeUpdate hook");
}

char *ctl_status_line(const struct set_view *set, const struct pod_views *pods,
                      const struct journals_view *journals)
{
    struct sheet_look plain = {.format = SHEET_TABLE, .columns = 100};
    struct buf text = BUF_INIT((size_t)64 * 1024);
    if (set->leader_conflict) {
        escape_plain(&text, set->leader_conflict);
        buf_add_char(&text, ' ');
    }
    CLEANUP_FREE char *away = set_view_away(set, journals);
    if (away) {
        escape_plain(&text, away);
        buf_add_text(&text, "; ");
    }
    ctl_add_head(&text, &plain, set);
    buf_trim_end(&text);
    if (!set_view_is_observed(set))
        return buf_take(&text);
    if (set->is_rolling && set->partition > 0)
        buf_addf(&text, ", currentPartition %" PRId64,
                 (order_uses_roles(&set->spec) ? 0 : set->spec.start) + set->current_partition);
    add_postponed(&text, pods);
    if (*set->message) {
        buf_add_text(&text, ": ");
        hint_add_message(&text, set->message);
    }
    return buf_take(&text);
}
