/* SPDX-License-Identifier: Apache-2.0
 *
 * Parses the notes about members, one at a time: states, Events, deletions and kept logs.
 * journal/members.h defines their fields.
 *
 * Example: a note about Pod db-0 whose detail has a UID and "ready" becomes a state in which db-0 serves.
 * Its end is set later, by join/members/states.c. */
#include "audit/load/member_notes.h"

#include "audit/load/record.h"
#include "audit/load/values.h"
#include "journal/members.h"

static const char *keep(struct member_notes *members, const cJSON *object, const char *key)
{
    return record_keep(&members->arena, object, key);
}

static int count_of(const cJSON *object, const char *key)
{
    enum { COUNT_MAX = 1 << 30 };
    int64_t count = json_int64_or(object, key, 0);
    return count < 0 ? 0 : (int)MIN(count, COUNT_MAX);
}

static void read_containers(struct member_notes *members, const cJSON *list, struct noted_state *state)
{
    if (!json_first(list))
        return;
    state->containers = xcalloc((size_t)cJSON_GetArraySize(list), sizeof *state->containers);
    JSON_EACH (item, list) {
        const cJSON *last = json_get(item, MEMBER_EXIT);
        state->containers[state->container_count++] =
            (struct member_container){.name = keep(members, item, MEMBER_NAME) ?: "",
                                      .image = keep(members, item, MEMBER_IMAGE) ?: "",
                                      .waiting = keep(members, item, MEMBER_WAITING),
                                      .missing = keep(members, item, MEMBER_MISSING),
                                      .restart_size = keep(members, item, MEMBER_RESTART_SIZE),
                                      .is_init = json_bool_or(item, MEMBER_INIT, false),
                                      .restarts = count_of(item, MEMBER_RESTARTS),
                                      .exit_code = (int)json_int64_or(last, MEMBER_CODE, NOT_KNOWN),
                                      .exit_reason = keep(members, last, HISTORY_REASON),
                                      .exit_phrase = keep(members, last, MEMBER_PHRASE),
                                      .memory_limit = keep(members, last, MEMBER_MEMORY_LIMIT),
                                      .started_us = json_int64_or(last, MEMBER_STARTED_US, 0),
                                      .finished_us = json_int64_or(last, MEMBER_FINISHED_US, 0)};
    }
}

static void read_volumes(struct member_notes *members, const cJSON *list, struct noted_state *state)
{
    if (!json_first(list))
        return;
    state->volumes = xcalloc((size_t)cJSON_GetArraySize(list), sizeof *state->volumes);
    JSON_EACH (item, list) {
        CLEANUP_FREE char *claim = xasprintf("%s-%s", json_str(item, MEMBER_NAME) ?: "", state->pod);
        state->volumes[state->volume_count++] =
            (struct member_volume){.claim = arena_copy_text(&members->arena, claim),
                                   .uid = keep(members, item, MEMBER_UID),
                                   .volume = keep(members, item, MEMBER_VOLUME),
                                   .capacity = keep(members, item, MEMBER_CAPACITY),
                                   .is_terminating = json_get(item, MEMBER_DELETED_US) != NULL};
    }
}

static int64_t first_us_of(const cJSON *cause)
{
    return json_int64_or(cause, MEMBER_FIRST_US, 0);
}

static void add_cause(struct buf *text, const char *separator, const cJSON *cause, int nodes)
{
    buf_add_text(text, separator);
    if (nodes > 0)
        buf_addf(text, "%d ", nodes);
    buf_add_text(text, json_str(cause, MEMBER_PHRASE) ?: "");
}

/* "2 Insufficient cpu, 1 node(s) had untolerated taint; later: ...", or NULL. A report gives it the time of
 * the first message. */
static const char *keep_causes(struct member_notes *members, const cJSON *object)
{
    const cJSON *causes = json_get(object, MEMBER_CAUSES);
    int64_t first_us = INT64_MAX, changed_us = 0;
    JSON_EACH (cause, causes) {
        first_us = MIN(first_us, first_us_of(cause));
        changed_us = MAX(changed_us, first_us_of(cause));
    }
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    const char *separator = "";
    bool has_any_lasted = false;
    JSON_EACH (cause, causes) {
        if (first_us_of(cause) > first_us)
            continue;
        /* A count is that of the last message, so it says nothing about the first one then. */
        bool has_lasted = changed_us > first_us && json_int64_or(cause, MEMBER_LAST_US, 0) >= changed_us;
        add_cause(&text, separator, cause, has_lasted ? 0 : count_of(cause, MEMBER_NODES));
        has_any_lasted |= has_lasted;
        separator = ", ";
    }
    separator = has_any_lasted ? "; later also: " : "; later: ";
    JSON_EACH (cause, causes) {
        if (first_us_of(cause) == first_us)
            continue;
        add_cause(&text, separator, cause, count_of(cause, MEMBER_NODES));
        separator = ", ";
    }
    return text.length ? arena_copy_text(&members->arena, buf_text(&text)) : NULL;
}

static void read_state(struct member_notes *members, const cJSON *detail, struct noted_state *state)
{
    const cJSON *folded = json_get(detail, MEMBER_FOLDED);
    state->since_us = json_int64_or(detail, MEMBER_SINCE_US, state->noted_us);
    state->is_found = json_bool_or(detail, MEMBER_FOUND, false);
    state->is_repeated = json_bool_or(detail, MEMBER_REPEATED, false);
    state->uid = keep(members, detail, MEMBER_UID);
    state->is_terminating = json_get(detail, MEMBER_DELETED_US) != NULL;
    state->created_us = json_int64_or(detail, MEMBER_CREATED_US, 0);
    state->deleted_us = json_int64_or(detail, MEMBER_DELETED_US, 0);
    state->ready_us = json_int64_or(detail, MEMBER_READY_US, 0);
    state->revision = keep(members, detail, HISTORY_REVISION);
    state->node = keep(members, detail, HISTORY_NODE);
    state->reason = keep(members, detail, HISTORY_REASON);
    state->has_ready_condition = json_bool_or(detail, MEMBER_READY, false);
    state->is_ready = state->has_ready_condition && !state->is_terminating;
    state->is_released = json_bool_or(detail, MEMBER_RELEASED, false);
    state->folded_us = json_int64_or(folded, MEMBER_SINCE_US, 0);
    state->folded_states = count_of(folded, MEMBER_STATES);
    state->folded_downs = count_of(folded, MEMBER_DOWNS);
    state->folded_down_us = json_int64_or(folded, MEMBER_DOWN_US, NOT_KNOWN);
    state->folding_us = json_bool_or(detail, MEMBER_FOLDING, false) ? state->noted_us : 0;
    state->causes = keep_causes(members, detail);
    state->is_forced = json_bool_or(detail, MEMBER_FORCED, false);
    state->has_ended = json_bool_or(detail, MEMBER_ENDED, false);
    state->is_gated = json_bool_or(detail, MEMBER_GATED, false);
    state->ip_changes = count_of(detail, MEMBER_IP_CHANGES);
    state->replicas = count_of(detail, HISTORY_REPLICAS);
    state->start = count_of(detail, MEMBER_START);
    state->scale_deletes = json_bool_or(detail, MEMBER_SCALE_DELETES, false);
    state->is_on_delete = json_bool_or(detail, MEMBER_ON_DELETE, false);
    read_containers(members, json_get(detail, MEMBER_CONTAINERS), state);
    read_volumes(members, json_get(detail, MEMBER_VOLUMES), state);
}

static void add_warnings(struct member_notes *members, const cJSON *detail, const char *type,
                         const struct noted_state *note)
{
    JSON_EACH (item, json_get(detail, type)) {
        struct member_warning warning = {.namespace = note->namespace,
                                         .owner = note->owner,
                                         .pod = note->pod,
                                         .reason = keep(members, item, HISTORY_REASON) ?: "Unknown",
                                         .container = keep(members, item, HISTORY_CONTAINER),
                                         .probe = keep(members, item, MEMBER_PROBE),
                                         .phrase =
                                             keep_causes(members, item) ?: keep(members, item, MEMBER_PHRASE),
                                         .by = keep(members, item, MEMBER_BY),
                                         .driver = keep(members, item, MEMBER_DRIVER),
                                         .uid = keep(members, detail, MEMBER_UID),
                                         .missing = keep(members, item, MEMBER_MISSING),
                                         .count = count_of(item, MEMBER_COUNT),
                                         .first_us = json_int64_or(item, MEMBER_FIRST_US, note->noted_us),
                                         .last_us = json_int64_or(item, MEMBER_LAST_US, note->noted_us)};
        CLEANUP_FREE char *key = xasprintf("%s %s %s %s %s %s %lld", warning.uid ?: "",
                                           warning.reason, warning.container ?: "", warning.probe ?: "",
                                           warning.missing ?: warning.by ?: "", warning.driver ?: "", (long long)warning.first_us);
        warning.key = arena_copy_text(&members->arena, key);
        APPEND(members->warnings, members->warning_count, warning);
    }
}

static void add_events(struct member_notes *members, const cJSON *detail, const struct noted_state *about)
{
    JSON_EACH (item, json_get(detail, MEMBER_EVENTS))
        APPEND(members->events, members->event_count,
               (struct member_event){
                   about->namespace, about->owner, about->pod, .reason = keep(members, item, HISTORY_REASON),
                   .uid = keep(members, item, MEMBER_UID), .node = keep(members, item, HISTORY_NODE),
                   .image = keep(members, item, MEMBER_IMAGE), .phrase = keep(members, item, MEMBER_PHRASE),
                   .count = count_of(item, MEMBER_COUNT), .first_us = json_int64_or(item, MEMBER_FIRST_US, 0),
                   .last_us = json_int64_or(item, MEMBER_LAST_US, 0)});
}

void member_notes_add(struct member_notes *members, const struct audit_journal *journal,
                      const struct journal_entry *entry)
{
    bool is_workload = str_equal(entry->action, MEMBER_NOTE_WORKLOAD);
    bool has_warnings = str_equal(entry->action, MEMBER_NOTE_WARNINGS);
    bool is_log = str_equal(entry->action, KEPT_LOG_NOTE);
    bool is_deletion = str_equal(entry->action, MEMBER_NOTE_DELETION);
    bool is_state = is_workload || str_equal(entry->action, MEMBER_NOTE);
    bool has_events = str_equal(entry->action, MEMBER_NOTE_EVENTS);
    if (!is_state && !has_warnings && !is_log && !is_deletion && !has_events)
        return;
    CLEANUP_JSON cJSON *detail = record_detail(entry);
    if (!entry->namespace || !entry->name || !strchr(json_str(detail, HISTORY_OWNER) ?: "", '/'))
        return;
    struct noted_state state = {.namespace = arena_copy_text(&members->arena, entry->namespace),
                                .owner = keep(members, detail, HISTORY_OWNER),
                                .pod = is_workload ? "" : arena_copy_text(&members->arena, entry->name),
                                .journal = journal,
                                .seq = entry->seq,
                                .noted_us = entry->at_us};
    if (has_warnings) {
        add_warnings(members, detail, MEMBER_WARNINGS, &state);
        add_warnings(members, detail, MEMBER_NORMAL, &state);
    } else if (has_events) {
        add_events(members, detail, &state);
    } else if (is_deletion) {
        APPEND(members->deletions, members->deletion_count,
               (struct member_deletion){state.namespace, state.owner, state.pod,
                                        keep(members, detail, MEMBER_UID), keep(members, detail, MEMBER_BY),
                                        json_int64_or(detail, MEMBER_DELETED_US, entry->at_us)});
    } else if (is_log) {
        struct member_log log = {.journal = journal, .owner = state.owner};
        if (kept_log_parse(json_str(detail, KEPT_LOG_FILE) ?: "", &log.log))
            APPEND(members->logs, members->log_count, log);
    } else {
        read_state(members, detail, APPEND(members->states, members->state_count, state));
    }
}

void member_notes_done(struct member_notes *members)
{
    EACH (state, members->states, members->state_count) {
        free(state->containers);
        free(state->volumes);
    }
    free(members->states);
    free(members->warnings);
    free(members->logs);
    free(members->deletions);
    free(members->events);
    arena_done(&members->arena);
}
