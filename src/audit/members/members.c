/* SPDX-License-Identifier: Apache-2.0
 *
 * Joins the notes of all journals into one sequence of states for each member, and looks states up. */
#include "audit/members/members.h"

#include "audit/query/records.h"

static int compare_owners(const struct member_state *left, const struct member_state *right)
{
    return strcmp(left->owner, right->owner) ?: strcmp(left->namespace, right->namespace);
}

static int compare_members(const struct member_state *left, const struct member_state *right)
{
    return compare_owners(left, right) ?: strverscmp(left->pod, right->pod);
}

static int by_member_then_journal(const void *a, const void *b)
{
    const struct member_state *left = a, *right = b;
    int order = compare_members(left, right) ?: COMPARE(left->journal, right->journal);
    return order ?: COMPARE(left->seq, right->seq);
}

static int by_writing(const void *a, const void *b)
{
    const struct member_state *left = a, *right = b;
    return COMPARE(left->noted_us, right->noted_us) ?: COMPARE(left->seq, right->seq);
}

static int by_start(const void *a, const void *b)
{
    const struct member_state *left = a, *right = b;
    /* The clock can go back between two notes of one journal. */
    int order = left->journal == right->journal ? COMPARE(left->seq, right->seq) : by_writing(a, b);
    return COMPARE(left->since_us, right->since_us) ?: order;
}

static bool is_same_container(const struct member_container *a, const struct member_container *b)
{
    return str_equal(a->image, b->image) && str_equal(a->waiting, b->waiting) &&
           str_equal(a->missing, b->missing) && a->restarts == b->restarts && a->exit_code == b->exit_code &&
           a->finished_us == b->finished_us;
}

static bool is_same_volume(const struct member_volume *a, const struct member_volume *b)
{
    return str_equal(a->uid, b->uid) && str_equal(a->volume, b->volume) &&
           str_equal(a->capacity, b->capacity) && a->is_terminating == b->is_terminating;
}

static bool is_same_state(const struct member_state *a, const struct member_state *b)
{
    bool is_same = state_runs_same(a, b) && a->is_terminating == b->is_terminating &&
                   str_equal(a->node, b->node) && str_equal(a->reason, b->reason) &&
                   a->is_ready == b->is_ready && a->is_released == b->is_released &&
                   a->replicas == b->replicas && a->start == b->start &&
                   a->scale_deletes == b->scale_deletes && a->is_on_delete == b->is_on_delete &&
                   a->container_count == b->container_count && a->volume_count == b->volume_count;
    for (size_t i = 0; is_same && i < a->container_count; i++)
        is_same = is_same_container(&a->containers[i], &b->containers[i]);
    for (size_t i = 0; is_same && i < a->volume_count; i++)
        is_same = is_same_volume(&a->volumes[i], &b->volumes[i]);
    return is_same;
}

/* The notes that are dropped move behind the member's count, where members_done() frees them. */
static void keep_note(struct member_states *member, size_t index)
{
    struct member_state dropped = member->items[member->count];
    member->items[member->count++] = member->items[index];
    member->items[index] = dropped;
}

static void merge_journals(struct member_state *notes, size_t count)
{
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && notes[end].journal == notes[first].journal)
            end++;
        members_correct_times(&notes[first], end - first);
    }
    SORT(notes, count, by_writing);
}

/* notes are one member's, by journal. */
static struct member_states order_notes(const struct audit *audit, struct member_state *notes, size_t count)
{
    merge_journals(notes, count);
    struct member_states member = {.items = notes};
    bool has_noted[AUDIT_JOURNALS_MAX] = {0};
    int64_t latest_us = 0;
    for (size_t i = 0; i < count; i++) {
        bool *has_original = &has_noted[notes[i].journal - audit->journals];
        /* A new leader also repeats what it saw as a standby, without the states that led there. */
        if (notes[i].is_repeated && i > 0 && notes[i].since_us > latest_us)
            notes[i].is_found = true;
        else if (notes[i].is_repeated && *has_original)
            continue;
        *has_original = true;
        if (notes[i].is_found && !notes[i].is_repeated && member.count > 0)
            notes[i].since_us =
                MAX(latest_us, members_date_found(&notes[member.count - 1], &notes[i], count - i));
        latest_us = MAX(latest_us, notes[i].since_us);
        keep_note(&member, i);
    }
    SORT(member.items, member.count, by_start);
    return member;
}

static struct member_states join_notes(struct member_states notes, int64_t known_us)
{
    struct member_states member = {.items = notes.items};
    for (size_t i = 0; i < notes.count; i++)
        if (i == 0 || notes.items[i].folded_us ||
            !is_same_state(&member.items[member.count - 1], &notes.items[i]))
            keep_note(&member, i);
    for (size_t i = 0; i < member.count; i++) {
        struct member_state *state = &member.items[i];
        state->previous = i > 0 ? state - 1 : NULL;
        state->is_open = i + 1 == member.count;
        state->until_us = state->is_open ? MAX(known_us, state->since_us) : state[1].since_us;
    }
    return member;
}

static int by_key_then_count(const void *a, const void *b)
{
    const struct member_warning *left = a, *right = b;
    return strcmp(left->key, right->key) ?: COMPARE(right->count, left->count);
}

static void keep_highest_counts(struct members *members)
{
    SORT(members->warnings, members->warning_count, by_key_then_count);
    size_t kept = 0;
    for (size_t i = 0; i < members->warning_count; i++)
        if (kept == 0 || !str_equal(members->warnings[kept - 1].key, members->warnings[i].key))
            members->warnings[kept++] = members->warnings[i];
    members->warning_count = kept;
}

/* A chart can create a ConfigMap a moment after its pod, so a brief lack does not count. */
static void mark_missing_objects(struct members *members)
{
    for (size_t i = 0; i < members->warning_count; i++) {
        const struct member_warning *warning = &members->warnings[i];
        const struct workload *workload = members_find_workload(members, warning->namespace, warning->owner);
        const struct member_state *state =
            states_at(workload_find_member(workload, warning->pod), warning->last_us);
        if (warning->missing && state && !state->is_ready &&
            state->until_us - state->since_us >= 20 * US_PER_S)
            members->all.items[state - members->all.items].lacks_object = true;
    }
}

void members_finish(struct members *members, const struct audit *audit, int64_t until_us)
{
    int64_t known_us = 0;
    for (size_t i = 0; i < audit->count; i++)
        if (!audit->journals[i].is_neosetctl)
            known_us = MAX(known_us, model_known_until_us(audit, &audit->journals[i]));
    known_us = MIN(known_us, until_us ?: INT64_MAX);
    struct member_state *all = members->all.items;
    struct workload *workload = NULL;
    SORT(all, members->all.count, by_member_then_journal);
    for (size_t first = 0, end = 0; first < members->all.count; first = end) {
        while (end < members->all.count && compare_members(&all[first], &all[end]) == 0)
            end++;
        if (!workload || compare_owners(&all[first - 1], &all[first]) != 0)
            workload =
                APPEND(members->workloads, members->workload_count,
                       (struct workload){.namespace = all[first].namespace, .owner = all[first].owner});
        struct member_states joined = join_notes(order_notes(audit, &all[first], end - first), known_us);
        if (*all[first].pod)
            members_find_changes(workload, APPEND(workload->members, workload->member_count, joined));
        else
            workload->own = joined;
    }
    for (size_t i = 0; i < members->workload_count; i++)
        members_count_ready(&members->workloads[i]);
    keep_highest_counts(members);
    mark_missing_objects(members);
}

void members_mark_update(struct members *members, const struct model_outage *outage)
{
    const struct workload *workload = members_find_workload(members, outage->namespace, outage->owner);
    const struct member_state *state =
        states_at(workload_find_member(workload, outage->pod), outage->down_us + 2 * US_PER_S);
    while (state && state->previous && !state->previous->is_ready)
        state = state->previous;
    if (state)
        members->all.items[state - members->all.items].is_update = true;
}

void members_done(struct members *members)
{
    for (size_t i = 0; i < members->all.count; i++) {
        free(members->all.items[i].containers);
        free(members->all.items[i].volumes);
    }
    for (size_t i = 0; i < members->workload_count; i++) {
        free(members->workloads[i].members);
        free(members->workloads[i].levels);
        free(members->workloads[i].standstills);
    }
    free(members->all.items);
    free(members->workloads);
    free(members->warnings);
    arena_done(&members->arena);
    *members = (struct members){0};
}

static int compare_workloads(const void *a, const void *b)
{
    const struct workload *left = a, *right = b;
    return strcmp(left->owner, right->owner) ?: strcmp(left->namespace, right->namespace);
}

const struct workload *members_find_workload(const struct members *members, const char *namespace,
                                             const char *owner)
{
    const struct workload key = {.namespace = namespace, .owner = owner};
    if (!namespace || !owner || members->workload_count == 0)
        return NULL;
    return bsearch(&key, members->workloads, members->workload_count, sizeof key, compare_workloads);
}

static int compare_pod(const void *pod, const void *member)
{
    return strverscmp(pod, ((const struct member_states *)member)->items->pod);
}

const struct member_states *workload_find_member(const struct workload *workload, const char *pod)
{
    if (!workload || !pod || workload->member_count == 0)
        return NULL;
    return bsearch(pod, workload->members, workload->member_count, sizeof *workload->members, compare_pod);
}

static int compare_time(const void *time, const void *item)
{
    const struct member_state *state = item;
    int64_t at_us = *(const int64_t *)time;
    return at_us < state->since_us ? -1 : !state->is_open && at_us >= state->until_us;
}

const struct member_state *states_at(const struct member_states *states, int64_t at_us)
{
    if (!states || states->count == 0)
        return NULL;
    return bsearch(&at_us, states->items, states->count, sizeof *states->items, compare_time);
}

const struct member_container *state_find_container(const struct member_state *state, const char *name)
{
    for (size_t i = 0; state && i < state->container_count; i++)
        if (str_equal(state->containers[i].name, name))
            return &state->containers[i];
    return NULL;
}

const struct member_volume *state_find_volume(const struct member_state *state, const char *claim)
{
    for (size_t i = 0; state && i < state->volume_count; i++)
        if (str_equal(state->volumes[i].claim, claim))
            return &state->volumes[i];
    return NULL;
}

const struct member_state *workload_find_absence(const struct workload *workload, const char *pod,
                                            int64_t since_us, int64_t until_us)
{
    const char *dash = strrchr(pod, '-');
    int64_t ordinal = dash ? strtoll(dash + 1, NULL, 10) : 0;
    const struct member_state *first = states_at(&workload->own, since_us) ?: workload->own.items;
    for (const struct member_state *own = first; own && own->since_us <= until_us; own = state_next(own))
        if (state_is_deleted(own) || !str_equal(own->uid, first->uid) || ordinal < own->start ||
            ordinal - own->start >= own->replicas)
            return own;
    return NULL;
}
