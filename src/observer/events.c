/* SPDX-License-Identifier: Apache-2.0
 *
 * Lists and notes the Events of pods that stay down, lost Ready, restarted or were disrupted. The API server
 * has no index for that, and reads all Events of the namespace each time. So the leader sends one list at a
 * time, and pauses longer after a slow one. With hundreds of failing pods, that queue takes minutes, so the
 * lists that a repair waits for have their own. */
#include "observer/internal.h"

#include "base/json_make.h"
#include "base/slab.h"
#include "env/blame.h"
#include "kube/object.h"
#include "observer/messages.h"

#define DOWN_US (30 * US_PER_S)
#define BACKOFF_MIN_US (30 * US_PER_S)
#define BACKOFF_MAX_US (600 * US_PER_S)
/* Only an Event says why such a pod does not start. */
#define BACKOFF_CREATING_US (60 * US_PER_S)
/* After a failed list that a repair waits for. */
#define RETRY_US (5 * US_PER_S)
/* An evictor sends its Event after the eviction, when the pod may be gone already. */
#define GONE_US (2 * US_PER_S)
/* Events expire after this time, and their counts start again. */
#define EVENT_TTL_US (3600 * US_PER_S)
#define TIMEOUT_US (10 * US_PER_S)
#define PAUSE_US (500 * US_PER_MS)
enum { PAUSE_PER_DURATION = 4 };

/* Of one pod. */
struct event_reader {
    struct pod_warnings warnings;
    cJSON *noted; /* the detail of its last note, or NULL */
    struct kube_call *call;
    int64_t down_boot_us;
    int64_t gone_boot_us;
    int64_t listed_boot_us;
    int64_t backoff_us; /* 0 before the first list */
    bool is_asked_for;  /* by the planner, since the last list that gave a result */
    bool has_failed;    /* the last list gave none */
    bool is_down;
    bool was_listed_down; /* at the last list */
    bool is_creating;
    bool has_restarted;   /* since the last list */
    bool has_mounted;     /* after a volume had failed, and since the last list */
    bool expects_restart; /* for a new image */
    bool has_lost_ready;  /* although nobody asked for that, and since the last list */
    /* Of a StatefulSet's failed pod that has gone: its deletion, which the owner's Events may explain; or 0.
     */
    int64_t deleted_us;
    bool lists_owner; /* its own Events are read, so the next list is of those */
    char uid[];
};

static struct slabs reader_slabs;

static void cancel_list(struct observer *observer, struct event_reader *reader)
{
    if (!reader->call)
        return;
    struct event_lister *lister =
        observer->for_repair.reader == reader ? &observer->for_repair : &observer->for_history;
    kube_call_cancel(manager_services(observer->manager)->client, &reader->call);
    lister->listing = NULL;
    lister->reader = NULL;
    schedule_start(observer, &lister->schedule, lister->next_boot_us);
}

static void reader_free(struct observer *observer, struct event_reader *reader)
{
    if (!reader)
        return;
    cancel_list(observer, reader);
    pod_warnings_done(&reader->warnings);
    json_delete(reader->noted);
    slab_free(reader);
}

static struct event_reader *reader_for(struct observer *observer, struct subject *member, const char *uid)
{
    if (member->events && str_equal(member->events->uid, uid))
        return member->events;
    reader_free(observer, member->events);
    size_t uid_size = strlen(uid) + 1;
    member->events = slab_alloc(&reader_slabs, sizeof(*member->events) + uid_size);
    memcpy(member->events->uid, uid, uid_size);
    return member->events;
}

/* Something has happened that needs a list even if the pod serves again. */
static bool has_unread_trouble(const struct event_reader *reader)
{
    return reader->has_restarted || reader->has_mounted || reader->has_lost_ready;
}

/* Call it after each change of the member's readers. */
static void schedule_list(struct observer *observer, const struct subject *member)
{
    const struct event_reader *reader = member->events, *gone = member->gone_events;
    queue_remove(observer->for_history.schedule.queue, member->key);
    queue_remove(observer->for_repair.schedule.queue, member->key);
    if (gone && !gone->call)
        schedule_add(observer, &observer->for_history.schedule, member, gone->gone_boot_us + GONE_US);
    if (!reader || reader->call || !(reader->is_down || has_unread_trouble(reader)))
        return;
    bool is_urgent = reader->is_creating && reader->warnings.status != WARNINGS_FORBIDDEN;
    int64_t backoff_us = is_urgent ? MIN(reader->backoff_us, BACKOFF_CREATING_US) : reader->backoff_us;
    /* The lists after some short outages must not put off the first one of a long outage. */
    bool is_new_outage = reader->is_down && !reader->was_listed_down && !reader->has_restarted;
    if (is_new_outage && reader->warnings.status != WARNINGS_FORBIDDEN)
        backoff_us = MIN(backoff_us, BACKOFF_MIN_US);
    if (reader->is_asked_for && reader->has_failed)
        backoff_us = RETRY_US;
    if (reader->has_mounted && !reader->has_failed)
        backoff_us = 0;
    struct event_lister *lister = reader->is_asked_for ? &observer->for_repair : &observer->for_history;
    bool is_due = reader->has_restarted || reader->has_mounted || !reader->is_down;
    int64_t due_us = is_due ? 0 : reader->down_boot_us + DOWN_US;
    schedule_add(observer, &lister->schedule, member, MAX(due_us, reader->listed_boot_us + backoff_us));
}

void events_free(struct observer *observer, struct subject *member)
{
    reader_free(observer, STEAL(member->events));
    reader_free(observer, STEAL(member->gone_events));
    schedule_list(observer, member);
}

/* Events outlive their pod. One that a healthy rollout deletes gets no list. */
static void follow_gone_pod(struct observer *observer, struct subject *member, const cJSON *last_state)
{
    struct event_reader *reader = reader_for(observer, member, json_str(last_state, MEMBER_UID));
    bool had_trouble = has_unread_trouble(reader) || json_get(last_state, HISTORY_REASON) ||
                       json_get(last_state, MEMBER_ENDED);
    if (!had_trouble || reader->warnings.status == WARNINGS_FORBIDDEN ||
        !manager_may_reconcile(observer->manager))
        return;
    cancel_list(observer, reader);
    reader->gone_boot_us = env_boot_us(observer->env);
    bool had_failed = json_get(last_state, MEMBER_ENDED) || reader->noted;
    if (had_failed && member->workload->kind == KUBE_STATEFULSET)
        reader->deleted_us = json_int64_or(last_state, MEMBER_DELETED_US, env_wall_us(observer->env));
    reader_free(observer, member->gone_events);
    member->gone_events = STEAL(member->events);
}

static bool has_failed_volume(const struct pod_warnings *warnings)
{
    return ANY(warning, warnings->items, warnings->count, message_is_of_volume(warning->reason));
}

/* A deletion, a closed readiness gate or a new image explains why the pod is down. */
static bool is_down_on_request(const struct event_reader *reader, const cJSON *state)
{
    return json_get(state, MEMBER_DELETED_US) || json_get(state, MEMBER_GATED) || reader->expects_restart;
}

void events_follow(struct observer *observer, struct subject *member, const cJSON *before, const cJSON *after)
{
    const char *uid = json_str(after, MEMBER_UID);
    if (json_str(before, MEMBER_UID) && !str_equal(json_str(before, MEMBER_UID), uid))
        follow_gone_pod(observer, member, before);
    if (!uid) {
        reader_free(observer, STEAL(member->events));
        schedule_list(observer, member);
        return;
    }
    struct event_reader *reader = reader_for(observer, member, uid);
    if (str_equal(json_str(before, MEMBER_UID), uid)) {
        reader->expects_restart |= state_images_differ(before, after);
        if (state_serves(before) && !state_serves(after) && !is_down_on_request(reader, after))
            reader->has_lost_ready = true;
        if (state_restarts(after) > state_restarts(before)) {
            reader->has_restarted |= !reader->expects_restart;
            /* Otherwise a probe that kills a slow start would be unknown for up to BACKOFF_MAX_US. */
            if (reader->has_restarted && !state_restarts(before) &&
                reader->warnings.status != WARNINGS_FORBIDDEN)
                reader->backoff_us = MIN(reader->backoff_us, BACKOFF_MIN_US);
            reader->expects_restart = false;
        }
    }
    if (!reader->is_down) {
        int64_t age_us = observer->is_listed ? 0 : env_wall_us(observer->env) - state_newest_us(after);
        reader->down_boot_us = env_boot_us(observer->env) - MAX(0, age_us);
    }
    reader->is_down = !state_serves(after);
    reader->has_mounted |=
        reader->is_creating && !state_is_creating(after) && has_failed_volume(&reader->warnings);
    reader->is_creating = state_is_creating(after);
    if (!reader->is_down && !has_unread_trouble(reader) && !reader->expects_restart && !reader->backoff_us &&
        !reader->noted)
        reader_free(observer, STEAL(member->events));
    schedule_list(observer, member);
}

/* The item of the array that agrees with this one in these keys, which end with NULL. */
static const cJSON *find_alike(const cJSON *array, const cJSON *item, const char *const *keys)
{
    JSON_EACH (each, array) {
        const char *const *key = keys;
        while (*key && str_equal(json_str(each, *key), json_str(item, *key)))
            key++;
        if (!*key)
            return each;
    }
    return NULL;
}

/* An item is of a new kind, has a new cause or twice the count, or is over lag_us newer than its note. */
static bool has_news(const cJSON *items, const cJSON *noted_items, int64_t lag_us)
{
    static const char *const kind[] = {
        HISTORY_REASON, MEMBER_PROBE, HISTORY_CONTAINER, MEMBER_MISSING, MEMBER_DRIVER, MEMBER_BY, NULL};
    static const char *const phrase[] = {MEMBER_PHRASE, NULL};
    JSON_EACH (item, items) {
        const cJSON *noted = find_alike(noted_items, item, kind);
        if (!noted || json_int64_or(item, MEMBER_COUNT, 0) / 2 >= json_int64_or(noted, MEMBER_COUNT, 0) ||
            json_int64_or(item, MEMBER_LAST_US, 0) - lag_us > json_int64_or(noted, MEMBER_LAST_US, 0))
            return true;
        JSON_EACH (cause, json_get(item, MEMBER_CAUSES))
            if (!find_alike(json_get(noted, MEMBER_CAUSES), cause, phrase))
                return true;
    }
    return false;
}

void events_restore(struct observer *observer, struct subject *member, const cJSON *detail)
{
    if (!json_str(detail, MEMBER_UID))
        return;
    struct event_reader *reader = reader_for(observer, member, json_str(detail, MEMBER_UID));
    json_delete(reader->noted);
    reader->noted = json_copy(detail);
}

static void note_news(struct observer *observer, struct subject *member, struct event_reader *reader,
                      const cJSON *list)
{
    CLEANUP_JSON cJSON *detail = pod_events_note(list, reader->uid);
    /* The last list says when the trouble ended. */
    int64_t lag_us = reader->has_mounted || reader == member->gone_events ? 0 : EVENT_TTL_US;
    /* A new outage needs Events of its own time. A pod that flaps needs its few notes for its states. */
    if (reader->has_lost_ready && reader->backoff_us < BACKOFF_MAX_US)
        lag_us = 0;
    if (!has_news(json_get(detail, MEMBER_WARNINGS), json_get(reader->noted, MEMBER_WARNINGS), lag_us) &&
        !has_news(json_get(detail, MEMBER_NORMAL), json_get(reader->noted, MEMBER_NORMAL), lag_us))
        return;
    if (!observer_may_note(observer) || !series_take_note(&member->series, env_boot_us(observer->env)))
        return;
    subject_note(observer, member, MEMBER_NOTE_WARNINGS, detail);
    json_delete(reader->noted);
    reader->noted = STEAL(detail);
}

/* The list has the Events of the StatefulSet. */
static void note_deletion(const struct observer *observer, const struct subject *member,
                          const struct event_reader *reader, const cJSON *list)
{
    CLEANUP_FREE char *pod = xasprintf("%s-%d", member->workload->name, member->ordinal);
    bool is_proven =
        JSON_ANY(event, json_get(list, "items"), event_proves_deletion(event, pod, reader->deleted_us));
    if (!is_proven || !observer_may_note(observer))
        return;
    CLEANUP_JSON cJSON *detail =
        json_make("{%s: %s, %s: %jd, %s: %s}", MEMBER_UID, reader->uid, MEMBER_DELETED_US, reader->deleted_us,
                  MEMBER_BY, MEMBER_BY_CONTROLLER);
    subject_note(observer, member, MEMBER_NOTE_DELETION, detail);
}

static void tell_owner(const struct observer *observer, const struct subject *member)
{
    const struct workload *workload = member->workload;
    const struct source *source = &observer->sources[workload->kind];
    const struct pod_warnings *warnings = &member->events->warnings;
    bool matters = member->events->is_asked_for || warnings->status == WARNINGS_FORBIDDEN;
    EACH (warning, warnings->items, warnings->count)
        matters |= warning->missing != NULL;
    if (matters && source->warned)
        source->warned(source->context,
                       &(struct kube_ref){workload->kind, workload->namespace, workload->name});
}

/* After any error but a 403, the previous list stays. */
static void listed(void *context, const struct kube_answer *response)
{
    struct event_lister *lister = context;
    struct observer *observer = lister->observer;
    struct subject *member = STEAL(lister->listing);
    struct event_reader *reader = STEAL(lister->reader);
    int64_t now_us = env_boot_us(observer->env);
    reader->call = NULL;
    if (response->outcome == KUBE_OK && reader->lists_owner) {
        note_deletion(observer, member, reader, response->body);
    } else if (response->outcome == KUBE_OK) {
        pod_warnings_done(&reader->warnings);
        pod_warnings_parse(response->body, reader->uid, &reader->warnings);
        note_news(observer, member, reader, response->body);
    } else if (response->http == 403) {
        pod_warnings_done(&reader->warnings);
        reader->warnings.status = WARNINGS_FORBIDDEN;
        reader->backoff_us = BACKOFF_MAX_US;
    }
    reader->has_failed = response->outcome != KUBE_OK && response->http != 403;
    lister->next_boot_us += PAUSE_PER_DURATION * MIN(now_us - reader->listed_boot_us, TIMEOUT_US);
    if (response->outcome == KUBE_OK && reader->deleted_us && !reader->lists_owner) {
        reader->lists_owner = true;
    } else if (reader == member->gone_events) {
        reader_free(observer, STEAL(member->gone_events));
        schedule_add(observer, &observer->notes, member, 0); /* which forgets a member that has ended */
    } else if (!reader->has_failed) {
        reader->has_restarted = reader->has_mounted = reader->has_lost_ready = false;
        tell_owner(observer, member);
        reader->is_asked_for = false;
    }
    schedule_list(observer, member);
    schedule_start(observer, &lister->schedule, lister->next_boot_us);
}

void events_list_due(void *context)
{
    struct event_lister *lister = context;
    struct observer *observer = lister->observer;
    int64_t now_us = env_boot_us(observer->env);
    lister->schedule.timer = NULL;
    if (lister->listing || !manager_may_reconcile(observer->manager))
        return;
    if (now_us >= lister->next_boot_us)
        lister->listing = schedule_take(observer, &lister->schedule);
    if (!lister->listing) {
        schedule_start(observer, &lister->schedule, lister->next_boot_us);
        return;
    }
    struct event_reader *gone = lister == &observer->for_history ? lister->listing->gone_events : NULL;
    struct event_reader *reader =
        gone && gone->gone_boot_us + GONE_US <= now_us ? gone : lister->listing->events;
    lister->reader = reader;
    bool is_first = !reader->backoff_us || now_us - reader->listed_boot_us > 2 * BACKOFF_MAX_US;
    reader->backoff_us = is_first ? BACKOFF_MIN_US : MIN(2 * reader->backoff_us, BACKOFF_MAX_US);
    reader->listed_boot_us = now_us;
    reader->was_listed_down = reader->is_down;
    lister->next_boot_us = now_us + PAUSE_US;
    const struct workload *workload = lister->listing->workload;
    BLAME_SCOPE(kube_object_ref_text(workload->kind, workload->namespace, workload->name));
    CLEANUP_JSON cJSON *owner = reader->lists_owner ? series_state(&workload->subjects->series) : NULL;
    CLEANUP_FREE char *path =
        pod_events_path(workload->namespace, json_str(owner, MEMBER_UID) ?: reader->uid);
    reader->call = kube_get(manager_services(observer->manager)->client, path, TIMEOUT_US, listed, lister);
}

const struct pod_warnings *observer_warnings(struct observer *observer, const char *namespace,
                                             const char *name, const char *uid)
{
    static const struct pod_warnings unread = {.status = WARNINGS_UNREAD};
    for (enum kube_resource kind = 0; kind < KUBE_RESOURCE_COUNT; kind++) {
        const struct subject *member = subject_find_member(observer, kind, namespace, name);
        if (!member || !member->events || !str_equal(member->events->uid, uid))
            continue;
        member->events->is_asked_for = true;
        schedule_list(observer, member);
        return &member->events->warnings;
    }
    return &unread;
}
