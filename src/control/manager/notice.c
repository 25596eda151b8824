/* SPDX-License-Identifier: Apache-2.0 */
#include "control/manager/notice.h"

#include "base/json_make.h"
#include "base/utf8.h"
#include "control/manager/internal.h"
#include "journal/members.h"
#include "journal/write/notes.h"
#include "kube/object.h"

#include <uthash.h>

/* An object gets at most REPEATS_MAX notes of one reason, until it has had none for QUIET_US. */
enum { REPEATS_MAX = 16, RECENT_MAX = 20000, MESSAGE_MAX = 1000 };
#define QUIET_US (600 * US_PER_S)
/* A report reads the notes of the week before its range. */
#define REPEAT_US (US_PER_S * 86400 * 6)

struct recent_notice {
    UT_hash_handle hh;
    int64_t last_us;
    unsigned message_hash;
    int count;
    char key[];
};

struct open_problems {
    UT_hash_handle hh;
    enum kube_resource resource;
    char *key, *namespace, *name;
    cJSON *scopes; /* by reason */
    cJSON *notes;  /* by reason: {action, at_us, detail} of its last note */
};

/* --- problems that last --- */

static struct open_problems *find_problems(const struct manager *manager, const struct kube_ref *owner)
{
    if (!manager->problems)
        return NULL;
    CLEANUP_FREE char *key = kube_object_ref_text(owner->resource, owner->namespace, owner->name);
    struct open_problems *problems = NULL;
    HASH_FIND_STR(manager->problems, key, problems);
    return problems;
}

static void open_problem(struct manager *manager, const struct kube_ref *owner, const char *reason,
                         const char *action, int64_t at_us, const cJSON *detail)
{
    struct open_problems *problems = find_problems(manager, owner);
    if (!problems) {
        problems = xcalloc(1, sizeof(*problems));
        problems->key = kube_object_ref_text(owner->resource, owner->namespace, owner->name);
        problems->resource = owner->resource;
        problems->namespace = xstrdup(owner->namespace);
        problems->name = xstrdup(owner->name);
        problems->scopes = json_new_object();
        problems->notes = json_new_object();
        HASH_ADD_STR(manager->problems, key, problems);
    }
    json_set_str(problems->scopes, reason, json_str(detail, HISTORY_SCOPE) ?: "");
    json_set_item(problems->notes, reason,
                  json_make("{action: %s, at_us: %jd, detail: %p}", action, at_us, json_copy(detail)));
}

static void problems_free(struct open_problems *problems)
{
    free(problems->key);
    free(problems->namespace);
    free(problems->name);
    json_delete(problems->scopes);
    json_delete(problems->notes);
    free(problems);
}

static void drop_if_empty(struct manager *manager, struct open_problems *problems)
{
    if (problems->scopes->child)
        return;
    HASH_DEL(manager->problems, problems);
    problems_free(problems);
}

void notices_forget(struct manager *manager)
{
    FREE_TABLE(manager->problems, problems_free);
    FREE_TABLE(manager->recent, free);
}

void notices_restore(void *context, const struct journal_entry *note)
{
    struct manager *manager = context;
    if (str_equal(note->action, HISTORY_NOTE_STANDBY))
        notices_forget(manager);
    bool is_stall = str_equal(note->action, HISTORY_NOTE_STALLED);
    bool is_end = str_equal(note->action, HISTORY_NOTE_PROBLEM_END);
    struct kube_ref owner = {.namespace = note->namespace, .name = note->name};
    CLEANUP_JSON cJSON *detail = NULL;
    bool is_about_problem = is_stall || is_end || str_equal(note->action, HISTORY_NOTE_PROBLEM);
    if (!is_about_problem || !note->namespace)
        return;
    if (kube_resource_by_name(note->object, &owner.resource) < 0 ||
        json_parse(note->detail, strlen(note->detail), &detail, NULL) < 0)
        return;
    const char *reason = is_stall ? HISTORY_REASON_STALLED : json_str(detail, HISTORY_REASON) ?: "";
    struct open_problems *problems = find_problems(manager, &owner);
    if (is_end && problems) {
        json_remove(problems->scopes, reason);
        drop_if_empty(manager, problems);
    } else if (json_get(detail, HISTORY_BLOCKS)) {
        open_problem(manager, &owner, reason, note->action, note->at_us, detail);
    }
}

void notices_enqueue_owners(struct manager *manager)
{
    for (const struct open_problems *problems = manager->problems; problems; problems = problems->hh.next)
        manager_wake(manager, &(struct kube_ref){problems->resource, problems->namespace, problems->name});
}

/* --- notes --- */

/* Nothing is noted while the journal is unhealthy. On a full disk, notes would use up the space that is
 * reserved for finishing writes. */
static bool may_record(const struct manager *manager)
{
    return manager->leads && journal_health(manager->services.journal) == JOURNAL_WELL;
}

/* Counts the notice, and returns whether it would only fill the journal. */
static bool is_repeat(struct manager *manager, const struct notice *notice)
{
    if (notice->kind == NOTICE_EDIT)
        return false;
    const struct event_subject *subject = &notice->subject;
    CLEANUP_FREE char *key =
        xasprintf("%s/%s/%s/%s/%s", kube_resource_id(subject->resource), subject->namespace, subject->name,
                  notice->reason, notice->scope ?: "");
    struct recent_notice *recent = NULL, *oldest = manager->recent;
    HASH_FIND_STR(manager->recent, key, recent);
    if (recent && notice->scope)
        return true;
    if (!recent) {
        recent = xcalloc(1, sizeof(*recent) + strlen(key) + 1);
        memcpy(recent->key, key, strlen(key) + 1);
        HASH_ADD_STR(manager->recent, key, recent);
    }
    int64_t now_us = env_boot_us(manager->services.env);
    if (now_us - recent->last_us > QUIET_US)
        recent->count = 0;
    unsigned hash = 0;
    HASH_VALUE(notice->message, strlen(notice->message), hash);
    bool repeats = recent->count == REPEATS_MAX ||
                   (notice->kind == NOTICE_WARNING && recent->count > 0 && hash == recent->message_hash);
    recent->count += !repeats;
    recent->last_us = now_us;
    recent->message_hash = hash;
    if (oldest && HASH_COUNT(manager->recent) > RECENT_MAX) {
        HASH_DEL(manager->recent, oldest);
        free(oldest);
    }
    return repeats;
}

/* Returns its detail, which the caller frees. */
static cJSON *write_note(const struct manager *manager, const char *action, const struct kube_ref *owner,
                         const struct notice *notice)
{
    cJSON *detail = notice->detail ? json_copy(notice->detail) : json_new_object();
    CLEANUP_FREE char *owner_text = xasprintf("%s/%s", kube_resource_id(owner->resource), owner->name);
    CLEANUP_FREE char *message = notice->message ? utf8_cut(notice->message, MESSAGE_MAX) : NULL;
    json_set_str(detail, HISTORY_OWNER, owner_text);
    json_add_str(detail, HISTORY_REASON, notice->reason);
    if (message)
        json_add_str(detail, HISTORY_MESSAGE, message);
    if (notice->kind >= NOTICE_PROBLEM) {
        json_add_bool(detail, HISTORY_BLOCKS, notice->kind != NOTICE_PROBLEM);
        json_add_str(detail, HISTORY_SCOPE, notice->scope ?: "");
    }
    journal_note(manager->services.journal,
                 (struct journal_entry){.operation = notice->operation,
                                        .action = action,
                                        .object = kube_resource_id(notice->subject.resource),
                                        .namespace = notice->subject.namespace,
                                        .name = notice->subject.name,
                                        .reason = notice->kind == NOTICE_STALL ? NULL : notice->reason},
                 detail);
    return detail;
}

void notice_record(struct manager *manager, const struct notice *notice)
{
    static const char *const actions[] = {
        [NOTICE_MILESTONE] = HISTORY_NOTE_MILESTONE, [NOTICE_EDIT] = HISTORY_NOTE_EDIT,
        [NOTICE_WARNING] = HISTORY_NOTE_PROBLEM,     [NOTICE_PROBLEM] = HISTORY_NOTE_PROBLEM,
        [NOTICE_BLOCKER] = HISTORY_NOTE_PROBLEM,     [NOTICE_STALL] = HISTORY_NOTE_STALLED};
    if (notice->kind == NOTICE_PROGRESS || !may_record(manager))
        return;
    const struct kube_ref subject = {notice->subject.resource, notice->subject.namespace,
                                     notice->subject.name};
    const char *reason = notice->kind == NOTICE_STALL ? HISTORY_REASON_STALLED : notice->reason;
    const struct open_problems *problems = find_problems(manager, &subject);
    const char *open_scope = problems ? json_str(problems->scopes, reason) : NULL;
    bool lasts = notice->kind >= NOTICE_PROBLEM;
    if (lasts ? str_equal(open_scope, notice->scope ?: "") : open_scope || is_repeat(manager, notice))
        return;
    CLEANUP_JSON cJSON *detail =
        write_note(manager, actions[notice->kind], notice->owner ?: &subject, notice);
    if (lasts)
        open_problem(manager, &subject, reason, actions[notice->kind], env_wall_us(manager->services.env),
                     detail);
}

void notice_repeat_old(struct manager *manager)
{
    int64_t now_us = env_wall_us(manager->services.env);
    for (const struct open_problems *each = manager->problems; each && may_record(manager);
         each = each->hh.next)
        for (const cJSON *problem = each->scopes->child; problem; problem = problem->next) {
            cJSON *note = json_get(each->notes, problem->string), *detail = json_get(note, "detail");
            if (now_us - json_int64_or(note, "at_us", 0) < REPEAT_US)
                continue;
            json_set_item(note, "at_us", json_new_int64(now_us));
            json_set_item(detail, MEMBER_REPEATED, cJSON_CreateTrue());
            journal_note(manager->services.journal,
                         (struct journal_entry){.action = json_str(note, "action"),
                                                .object = kube_resource_id(each->resource),
                                                .namespace = each->namespace,
                                                .name = each->name},
                         detail);
        }
}

void notice_record_expansion(struct manager *manager, const struct kube_ref *owner, int64_t operation,
                             const char *pvc, const char *capacity)
{
    CLEANUP_FREE char *scope = xasprintf("%lld/%s", (long long)operation, capacity);
    notice_record(manager, &(struct notice){.kind = NOTICE_MILESTONE,
                                            .subject = {KUBE_CLAIM, owner->namespace, pvc, NULL},
                                            .owner = owner,
                                            .reason = HISTORY_REASON_EXPANDED,
                                            .message = capacity,
                                            .scope = scope,
                                            .operation = operation});
}

void notice_announce(struct manager *manager, const struct notice *notice)
{
    const struct event_subject *subject = &notice->subject;
    bool is_warning = notice->kind >= NOTICE_WARNING;
    event_record(manager->services.recorder, subject, is_warning, notice->reason, notice->message);
    notice_record(manager, notice);
    if (notice->kind == NOTICE_PROGRESS || notice->is_logged)
        return;
    CLEANUP_FREE char *object = kube_object_ref_text(subject->resource, subject->namespace, subject->name);
    manager_report(manager, is_warning ? REPORT_WARNING : REPORT_INFO, object, "%s: %s", notice->reason,
                   notice->message);
}

void notice_end_problems(struct manager *manager, const struct kube_ref *owner, const cJSON *lasting)
{
    struct open_problems *problems = find_problems(manager, owner);
    if (!problems || !may_record(manager))
        return;
    for (cJSON *problem = problems->scopes->child, *next = NULL; problem; problem = next) {
        next = problem->next;
        if (json_has_str(lasting, problem->string))
            continue;
        json_delete(
            write_note(manager, HISTORY_NOTE_PROBLEM_END, owner,
                       &(struct notice){.subject = {owner->resource, owner->namespace, owner->name, NULL},
                                        .reason = problem->string}));
        json_delete(cJSON_DetachItemViaPointer(problems->scopes, problem));
    }
    drop_if_empty(manager, problems);
}
