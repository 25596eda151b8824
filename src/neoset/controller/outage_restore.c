/* SPDX-License-Identifier: Apache-2.0
 *
 * At the start, replays the notes of outage_notes.c. An outage that outlasts a restart of the controller so
 * keeps its start and its reason. */
#include "neoset/controller/tracking.h"

#include "journal/history.h"
#include "journal/write/carry.h"
#include "journal/write/notes.h"
#include "kube/kubelet_reason.h"

static void restore_reason(struct outage *outage, const cJSON *detail)
{
    static const char *const harmless[] = {HISTORY_REASONS_WITHOUT_TROUBLE};
    const char *reason = json_str(detail, HISTORY_REASON);
    for (size_t i = 0; i < ARRAY_SIZE(harmless); i++)
        if (str_equal(reason, harmless[i]))
            outage->reason = harmless[i];
    if (outage->reason || !reason)
        return;
    outage->reason = kubelet_reason_known(reason);
    outage->has_trouble = true;
    outage->has_exit_code = json_get(detail, HISTORY_EXIT_CODE) != NULL;
    outage->exit_code = (int)json_int64_or(detail, HISTORY_EXIT_CODE, 0);
}

static void restore_outage(struct tracked_set *tracked, struct outages *outages, int ordinal,
                           const struct journal_entry *note, const cJSON *detail)
{
    bool is_end = IS_ONE_OF(note->action, HISTORY_NOTE_UP, HISTORY_NOTE_PRIMARY_UP, HISTORY_NOTE_OVERLAP_END);
    if (is_end || !detail) {
        outages_restore(outages, ordinal, NULL);
        return;
    }
    const char *bound = json_str(detail, HISTORY_BOUND);
    CLEANUP_FREE char *node = xstrdup_or_null(json_str(detail, HISTORY_NODE));
    str_replace(&tracked->uid, json_str(detail, HISTORY_OWNER_UID));
    outages_restore(outages, ordinal,
                    &(struct outage){.down_us = json_int64_or(detail, HISTORY_DOWN_US, note->at_us),
                                     .seen_us = note->at_us,
                                     .note_seq = note->seq,
                                     .node = node,
                                     .successor = FAILOVER_NO_POD,
                                     .bound = !bound                                    ? OUTAGE_EXACT
                                              : str_equal(bound, HISTORY_BOUND_AT_MOST) ? OUTAGE_AT_MOST
                                                                                        : OUTAGE_AT_LEAST,
                                     .is_flapping = json_bool_or(detail, HISTORY_FLAPPING, false),
                                     .has_operation = note->operation != 0});
    restore_reason(outages_find(outages, ordinal), detail);
}

static void restore_failover(struct controller *controller, const struct journal_entry *note, bool is_overlap)
{
    CLEANUP_JSON cJSON *detail = object_parse(note->detail);
    CLEANUP_FREE char *key = xasprintf("%s/%s", note->namespace, note->name);
    struct tracked_set *tracked = tracking_need(controller, key);
    const char *from = json_str(detail, HISTORY_FROM);
    int ordinal = from ? neoset_pod_ordinal(from) : FAILOVER_NO_POD;
    struct outages *list = is_overlap ? &tracked->failovers.overlaps : &tracked->failovers.outages;
    outages_done(list);
    restore_outage(tracked, list, ordinal, note, detail);
    if (is_overlap && list->open)
        list->open->primaries = xstrdup_or_null(json_str(detail, HISTORY_TO));
}

/* A standby writes no ends, so what its journal has open may have ended since, and begun again. */
static void forget_exact_ends(const struct controller *controller)
{
    for (struct tracked_set *tracked = controller->tracked; tracked; tracked = tracked->hh.next) {
        struct outages *lists[] = {&tracked->outages, &tracked->failovers.outages,
                                   &tracked->failovers.overlaps};
        for (size_t i = 0; i < ARRAY_SIZE(lists); i++)
            for (struct outage *outage = lists[i]->open; outage; outage = outage->hh.next)
                if (outage->bound == OUTAGE_EXACT)
                    outage->bound = OUTAGE_AT_MOST;
    }
}

bool tracking_is_own_note(const struct controller *controller, const struct journal_entry *note)
{
    bool is_of_statefulset = strstr(note->detail, "\"" HISTORY_OWNER "\":\"StatefulSet/") != NULL;
    return is_of_statefulset == (controller->kind == KUBE_STATEFULSET);
}

static void restore(void *context, const struct journal_entry *note)
{
    if (str_equal(note->action, HISTORY_NOTE_STANDBY))
        forget_exact_ends(context);
    if (!note->namespace || !tracking_is_own_note(context, note))
        return;
    if (IS_ONE_OF(note->action, HISTORY_NOTE_PRIMARY_DOWN, HISTORY_NOTE_PRIMARY_UP))
        restore_failover(context, note, false);
    if (IS_ONE_OF(note->action, HISTORY_NOTE_OVERLAP, HISTORY_NOTE_OVERLAP_END))
        restore_failover(context, note, true);
    bool is_down = str_equal(note->action, HISTORY_NOTE_DOWN);
    size_t length = 0;
    int ordinal = -1;
    if ((!is_down && !str_equal(note->action, HISTORY_NOTE_UP)) ||
        !neoset_split_pod_name(note->name, &length, &ordinal))
        return;
    CLEANUP_FREE char *key = xasprintf("%s/%.*s", note->namespace, (int)length, note->name);
    struct tracked_set *tracked = tracking_need(context, key);
    CLEANUP_JSON cJSON *detail = is_down ? object_parse(note->detail) : NULL;
    restore_outage(tracked, &tracked->outages, ordinal, note, detail);
}

void tracking_restore(struct controller *controller)
{
    journal_recent_notes_each(controller->journal, restore, controller);
}
