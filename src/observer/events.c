/* SPDX-License-Identifier: Apache-2.0
 *
 * Lists the Warning Events of pods that stay down or have restarted, and notes them. The API server has no
 * index for that, and reads all Events of the namespace each time. So the leader sends one list at a time,
 * and pauses longer after a slow one. With hundreds of failing pods, that queue takes minutes, so the
 * lists that a repair waits for have their own. */
#include "observer/internal.h"

#include "base/json_make.h"
#include "env/blame.h"
#include "kube/object.h"

#define DOWN_US (30 * US_PER_S)
#define BACKOFF_MIN_US (30 * US_PER_S)
#define BACKOFF_MAX_US (600 * US_PER_S)
/* Only an Event says why such a pod does not start. */
#define BACKOFF_CREATING_US (60 * US_PER_S)
/* After a failed list that a repair waits for. */
#define RETRY_US (5 * US_PER_S)
/* Events expire after this time, and their counts start again. */
#define EVENT_TTL_US (3600 * US_PER_S)
#define TIMEOUT_US (10 * US_PER_S)
#define PAUSE_US (500 * US_PER_MS)
enum { PAUSE_PER_DURATION = 4 };

/* Of one pod. */
struct event_reader {
    char *uid;
    struct pod_warnings warnings;
    cJSON *noted; /* MEMBER_WARNINGS of its last note, or NULL */
    struct kube_call *call;
    int64_t down_boot_us;
    int64_t listed_boot_us;
    int64_t backoff_us; /* 0 before the first list */
    bool is_asked_for;  /* by the planner, since the last list that gave a result */
    bool has_failed;    /* the last list gave none */
    bool is_down;
    bool is_creating;
    bool has_restarted;   /* since the last list */
    bool expects_restart; /* for a new image */
};

static void leave_lister(struct event_lister *lister, const struct subject *member)
{
    queue_remove(lister->schedule.queue, member->key);
    if (lister->listing != member)
        return;
    lister->listing = NULL;
    schedule_start(lister->observer, &lister->schedule, lister->next_boot_us);
}

void events_free(struct observer *observer, struct subject *member)
{
    struct event_reader *reader = STEAL(member->events);
    if (!reader)
        return;
    kube_call_cancel(manager_services(observer->manager)->client, &reader->call);
    leave_lister(&observer->for_history, member);
    leave_lister(&observer->for_repair, member);
    pod_warnings_done(&reader->warnings);
    json_delete(reader->noted);
    free(reader->uid);
    free(reader);
}

static struct event_reader *reader_for(struct observer *observer, struct subject *member, const char *uid)
{
    if (member->events && str_equal(member->events->uid, uid))
        return member->events;
    events_free(observer, member);
    member->events = xcalloc(1, sizeof(*member->events));
    member->events->uid = xstrdup(uid);
    return member->events;
}

static void schedule_list(struct observer *observer, const struct subject *member)
{
    const struct event_reader *reader = member->events;
    if (reader->call)
        return;
    leave_lister(&observer->for_history, member);
    leave_lister(&observer->for_repair, member);
    if (!reader->is_down && !reader->has_restarted)
        return;
    bool is_urgent = reader->is_creating && reader->warnings.status != WARNINGS_FORBIDDEN;
    int64_t backoff_us = is_urgent ? MIN(reader->backoff_us, BACKOFF_CREATING_US) : reader->backoff_us;
    if (reader->is_asked_for && reader->has_failed)
        backoff_us = RETRY_US;
    struct event_lister *lister = reader->is_asked_for ? &observer->for_repair : &observer->for_history;
    int64_t due_us = reader->has_restarted ? 0 : reader->down_boot_us + DOWN_US;
    schedule_add(observer, &lister->schedule, member, MAX(due_us, reader->listed_boot_us + backoff_us));
}

void events_follow(struct observer *observer, struct subject *member, const cJSON *before, const cJSON *after)
{
    const char *uid = json_str(after, MEMBER_UID);
    if (!uid) {
        events_free(observer, member);
        return;
    }
    struct event_reader *reader = reader_for(observer, member, uid);
    if (str_equal(json_str(before, MEMBER_UID), uid)) {
        reader->expects_restart |= state_images_differ(before, after);
        if (state_restarts(after) > state_restarts(before)) {
            reader->has_restarted |= !reader->expects_restart;
            reader->expects_restart = false;
        }
    }
    if (!reader->is_down) {
        int64_t age_us = observer->is_listed ? 0 : env_wall_us(observer->env) - state_newest_us(after);
        reader->down_boot_us = env_boot_us(observer->env) - MAX(0, age_us);
    }
    reader->is_down = !state_serves(after);
    reader->is_creating = state_is_creating(after);
    if (reader->is_down || reader->has_restarted || reader->expects_restart || reader->backoff_us ||
        reader->noted)
        schedule_list(observer, member);
    else
        events_free(observer, member);
}

/* It is of a new kind, its count has doubled, or its note is old. */
static bool is_news(const struct pod_warning *warning, const cJSON *noted)
{
    const cJSON *each = NULL;
    cJSON_ArrayForEach (each, noted)
        if (str_equal(json_str(each, HISTORY_REASON), warning->reason) &&
            str_equal(json_str(each, MEMBER_PROBE), warning->probe) &&
            str_equal(json_str(each, HISTORY_CONTAINER), warning->container) &&
            str_equal(json_str(each, MEMBER_MISSING), warning->missing))
            return warning->count / 2 >= json_int64_or(each, MEMBER_COUNT, 0) ||
                   warning->last_us - EVENT_TTL_US > json_int64_or(each, MEMBER_LAST_US, 0);
    return true;
}

static cJSON *describe(const struct pod_warning *warning)
{
    cJSON *item =
        json_make("{%s: %s, %s: %p, %s: %p, %s: %p}", HISTORY_REASON, warning->reason, HISTORY_CONTAINER,
                  json_optional_str(warning->container), MEMBER_PROBE, json_optional_str(warning->probe),
                  MEMBER_MISSING, json_optional_str(warning->missing));
    if (warning->phrase)
        json_add_str(item, MEMBER_PHRASE, warning->phrase);
    json_add_int64(item, MEMBER_COUNT, warning->count);
    json_add_int64(item, MEMBER_FIRST_US, warning->first_us);
    json_add_int64(item, MEMBER_LAST_US, warning->last_us);
    return item;
}

void events_restore(struct observer *observer, struct subject *member, const cJSON *detail)
{
    if (!json_str(detail, MEMBER_UID) || !json_get(detail, MEMBER_WARNINGS))
        return;
    struct event_reader *reader = reader_for(observer, member, json_str(detail, MEMBER_UID));
    json_delete(reader->noted);
    reader->noted = json_copy(json_get(detail, MEMBER_WARNINGS));
}

static void note_news(struct observer *observer, struct subject *member)
{
    const struct event_reader *reader = member->events;
    CLEANUP_JSON cJSON *detail = json_make("{%s: %s}", MEMBER_UID, reader->uid);
    cJSON *items = json_add_array(detail, MEMBER_WARNINGS);
    bool has_news = false;
    for (size_t i = 0; i < reader->warnings.count; i++) {
        has_news |= is_news(&reader->warnings.items[i], reader->noted);
        json_append_item(items, describe(&reader->warnings.items[i]));
    }
    if (!has_news || !observer_may_note(observer) ||
        !series_take_note(&member->series, env_boot_us(observer->env)))
        return;
    subject_note(observer, member, MEMBER_NOTE_WARNINGS, detail);
    events_restore(observer, member, detail);
}

static void tell_owner(const struct observer *observer, const struct subject *member)
{
    const struct workload *workload = member->workload;
    const struct source *source = &observer->sources[workload->kind];
    const struct pod_warnings *warnings = &member->events->warnings;
    bool matters = member->events->is_asked_for || warnings->status == WARNINGS_FORBIDDEN;
    for (size_t i = 0; i < warnings->count; i++)
        matters |= warnings->items[i].missing != NULL;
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
    struct event_reader *reader = member->events;
    int64_t now_us = env_boot_us(observer->env);
    reader->call = NULL;
    if (response->outcome == KUBE_OK) {
        pod_warnings_done(&reader->warnings);
        pod_warnings_parse(response->body, reader->uid, &reader->warnings);
        reader->has_restarted = false;
        note_news(observer, member);
    } else if (response->http == 403) {
        pod_warnings_done(&reader->warnings);
        reader->warnings.status = WARNINGS_FORBIDDEN;
        reader->has_restarted = false;
        reader->backoff_us = BACKOFF_MAX_US;
    }
    reader->has_failed = response->outcome != KUBE_OK && response->http != 403;
    if (!reader->has_failed) {
        tell_owner(observer, member);
        reader->is_asked_for = false;
    }
    lister->next_boot_us += PAUSE_PER_DURATION * MIN(now_us - reader->listed_boot_us, TIMEOUT_US);
    schedule_list(observer, member);
    schedule_start(observer, &lister->schedule, lister->next_boot_us);
}

static void list_due(struct event_lister *lister)
{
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
    struct event_reader *reader = lister->listing->events;
    bool is_first = !reader->backoff_us || now_us - reader->listed_boot_us > 2 * BACKOFF_MAX_US;
    reader->backoff_us = is_first ? BACKOFF_MIN_US : MIN(2 * reader->backoff_us, BACKOFF_MAX_US);
    reader->listed_boot_us = now_us;
    lister->next_boot_us = now_us + PAUSE_US;
    const struct workload *workload = lister->listing->workload;
    BLAME_SCOPE(kube_object_ref_text(workload->kind, workload->namespace, workload->name));
    CLEANUP_FREE char *path = pod_warnings_path(workload->namespace, reader->uid);
    reader->call = kube_get(manager_services(observer->manager)->client, path, TIMEOUT_US, listed, lister);
}

void events_list_for_history(void *context)
{
    struct observer *observer = context;
    list_due(&observer->for_history);
}

void events_list_for_repair(void *context)
{
    struct observer *observer = context;
    list_due(&observer->for_repair);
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
