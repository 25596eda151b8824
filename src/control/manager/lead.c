/* SPDX-License-Identifier: Apache-2.0
 *
 * Leader election, journal recovery, and the reaction to an unhealthy journal. */
#include "control/manager/internal.h"
#include "journal/history.h"

/* The journal reports a slow disk after a third of the renew deadline; the Lease is released this much later.
 */
#define LET_GO_AFTER_US (10 * US_PER_S)

/* Logs a lasting problem once. */
static void report_once(struct manager *manager, enum report_level level, const char *sentence)
{
    if (str_equal(manager->reported, sentence))
        return;
    str_replace(&manager->reported, sentence);
    manager_report(manager, level, NULL, "%s", sentence);
}

static void wake_operation(void *context, const struct journal_open_operation *operation)
{
    struct kube_ref object = {.namespace = operation->namespace, .name = operation->name};
    if (kube_resource_by_name(operation->object, &object.resource) == 0)
        manager_wake(context, &object);
}

static void recovered(void *context)
{
    struct manager *manager = context;
    manager->recovered = true;
    manager_report(manager, REPORT_DEBUG, NULL, "journal recovery finished");
    journal_open_operations_each(manager->services.journal, wake_operation, manager);
    notices_enqueue_owners(manager);
    manager_resume(manager);
    manager_check_once(manager);
}

static void append_note(struct manager *manager, const char *reason)
{
    journal_append(manager->services.journal,
                   &(struct journal_entry){.kind = JOURNAL_NOTE, .reason = reason});
    journal_commit_soon(manager->services.journal);
}

/* See README.md, "A restored or replaced journal". */
static void judge_head(struct manager *manager, enum journal_head_verdict head)
{
    switch (head) {
    case JOURNAL_HEAD_GOES_ON:
        return;
    case JOURNAL_HEAD_WENT_BACK:
    case JOURNAL_HEAD_FORKED:
        manager->went_back = true;
        append_note(manager, head == JOURNAL_HEAD_FORKED
                                 ? "the journal forked: the lease names another history"
                                 : "the journal went back: the lease names a later entry");
        manager_report(manager, REPORT_ERROR, NULL,
                       "the journal %s (a restored backup or a second copy); closing its open steps as "
                       "overtaken and continuing from the cluster's state",
                       head == JOURNAL_HEAD_FORKED ? "forked" : "went back");
        return;
    case JOURNAL_HEAD_REPLACED:
        append_note(manager, "took over from a controller with another journal");
        manager_report(manager, REPORT_INFO, NULL, "took over from a controller with another journal");
        return;
    case JOURNAL_HEAD_UNREADABLE:
        if (journal_health(manager->services.journal) == JOURNAL_DEAD)
            return; /* our own journal could not be read; the exit message reports that */
        append_note(manager, "the journal head in the lease cannot be read");
        manager_report(manager, REPORT_WARNING, NULL,
                       "the annotation %s of the lease cannot be read; ignored", LEASE_HEAD_ANNOTATION);
        return;
    }
    UNREACHABLE();
}

static void recover_once(struct manager *manager)
{
    if (manager->recovering)
        return;
    manager->recovering = true;
    gateway_recover(manager->services.gateway, manager->went_back, recovered, manager);
}

struct wait_list {
    int64_t *items;
    size_t count;
};

static void collect_wait(void *context, int64_t wait, const char *, const char *, const char *, const char *)
{
    struct wait_list *list = context;
    APPEND(list->items, list->count, wait);
}

/* Another leader continues what is open in our journal. A wait that stayed open would later count against an
 * unrelated update of the same pod. */
static void hand_over(void *context)
{
    struct manager *manager = context;
    const struct manager_services *services = &manager->services;
    if (manager->has_handed_over || manager->stopping)
        return;
    manager->has_handed_over = true;
    recover_once(manager);
    gateway_note_other_leader(services->gateway);
    struct wait_list waits = {0};
    journal_open_waits_each(services->journal, collect_wait, &waits);
    EACH (wait, waits.items, waits.count)
        journal_wait_end(services->journal, *wait, "dropped");
    free(waits.items);
    notices_forget(manager);
    for (const struct reconciler *each = manager->reconcilers; each; each = each->next)
        if (each->ops->handed_over)
            each->ops->handed_over(each->context);
    gateway_hand_over_operations(services->gateway);
    journal_append(services->journal, &(struct journal_entry){.kind = JOURNAL_NOTE,
                                                              .action = HISTORY_NOTE_STANDBY,
                                                              .reason = "the Lease names another journal"});
    journal_commit_soon(services->journal);
}

static int64_t pending_us(void *context)
{
    const struct manager *manager = context;
    return gateway_pending_us(manager->services.gateway);
}

static bool is_slow(void *context)
{
    const struct manager *manager = context;
    return gateway_is_slow(manager->services.gateway);
}

static void note_slow(void *context)
{
    const struct manager *manager = context;
    gateway_note_slow(manager->services.gateway);
}

static void begin_to_lead(struct manager *manager, enum journal_head_verdict head)
{
    /* If another controller may have led since the caches were filled, they can lack its last writes. The
     * reconcilers then list again before they decide anything. */
    bool may_be_stale = manager->has_led || head == JOURNAL_HEAD_REPLACED ||
                        (manager->lease && lease_has_waited(manager->lease));
    manager->leads = true;
    manager->has_led = true;
    manager->has_handed_over = false;
    judge_head(manager, head);
    recover_once(manager);
    if (may_be_stale)
        manager_resync(manager);
    if (manager->recovered)
        journal_open_operations_each(manager->services.journal, wake_operation, manager);
    manager_resume(manager);
}

static void lease_gained(void *context, enum journal_head_verdict head)
{
    struct manager *manager = context;
    manager_report(manager, REPORT_INFO, NULL, "leading, epoch %lld",
                   (long long)journal_epoch(manager->services.journal));
    free(STEAL(manager->lease_trouble));
    begin_to_lead(manager, head);
    manager_check_once(manager);
}

static void lease_lost(void *context, const char *why)
{
    struct manager *manager = context;
    manager->leads = false;
    free(STEAL(manager->reported));
    for (const struct reconciler *each = manager->reconcilers; each; each = each->next)
        if (each->ops->lost_lead)
            each->ops->lost_lead(each->context);
    journal_commit_soon(manager->services.journal); /* no further reconcile may come to commit it */
    manager_report(manager, REPORT_WARNING, NULL, "lost leadership: %s", why);
    str_replace(&manager->lease_trouble, why);
    manager_check_once(manager);
}

static void lease_report(void *context, bool is_trouble, const char *sentence)
{
    struct manager *manager = context;
    report_once(manager, is_trouble ? REPORT_WARNING : REPORT_INFO, sentence);
    if (!manager->leads)
        str_replace(&manager->lease_trouble, sentence);
    manager_check_once(manager);
}

static void lease_refused(void *context)
{
    struct manager *manager = context;
    CLEANUP_FREE char *sentence =
        xasprintf("the Lease %s/%s belongs to a controller: give --history-only another --lease, or none",
                  manager->options.lease_namespace, manager->options.lease_name);
    manager_end(manager, 1, sentence);
}

static void lead_without_lease(struct manager *manager)
{
    journal_set_epoch(manager->services.journal, journal_epoch(manager->services.journal) + 1);
    journal_append(manager->services.journal,
                   &(struct journal_entry){.kind = JOURNAL_EPOCH, .reason = manager->options.identity});
    journal_commit(manager->services.journal);
    begin_to_lead(manager, JOURNAL_HEAD_GOES_ON);
}

static void start_to_lead(struct manager *manager)
{
    const struct manager_options *options = &manager->options;
    if (!options->lease_namespace) {
        lead_without_lease(manager);
        return;
    }
    manager->lease = lease_start(&(struct lease_options){
        .env = options->env,
        .client = options->client,
        .unjournaled = manager->services.unjournaled,
        .journal = options->journal,
        .namespace = options->lease_namespace,
        .name = options->lease_name,
        .identity = options->identity,
        .scope = options->namespace,
        .is_recorder = options->is_history_only,
        .refused = lease_refused,
        .gained = lease_gained,
        .other_journal = hand_over,
        .pending_us = pending_us,
        .is_slow = is_slow,
        .note_slow = note_slow,
        .lost = lease_lost,
        .report = lease_report,
        .context = manager,
    });
}

/* --- the journal's health ------------------------------------------------------------------------------- */

static void disk_is_stuck(void *context)
{
    struct manager *manager = context;
    manager->stuck_disk = NULL;
    if (manager->lease)
        lease_let_go(manager->lease, "the journal's disk is not responding");
}

static void health_changed(void *context)
{
    struct manager *manager = context;
    enum journal_health health = journal_health(manager->services.journal);
    if (health == JOURNAL_DEAD) {
        manager_end(manager, 1, journal_problem(manager->services.journal));
        return;
    }
    if (health == JOURNAL_WELL) {
        env_timer_cancel(manager->services.env, &manager->stuck_disk);
        manager_report(manager, REPORT_INFO, NULL, "the journal is writable again");
        if (manager->lease && !manager->stopping)
            lease_resume(manager->lease);
        gateway_health_changed(manager->services.gateway);
        return;
    }
    report_once(manager, REPORT_ERROR, journal_problem(manager->services.journal));
    if (health == JOURNAL_FULL)
        manager_resume(manager);
    if (health == JOURNAL_SLOW && !manager->stuck_disk)
        manager->stuck_disk = env_timer_start(manager->services.env, LET_GO_AFTER_US, disk_is_stuck, manager);
}

static void journal_warns(void *context, const char *sentence)
{
    manager_report(context, REPORT_WARNING, NULL, "%s", sentence);
}

static void journal_removes(void *context, const char *sentence)
{
    manager_report(context, REPORT_INFO, NULL, "%s", sentence);
}

void manager_start(struct manager *manager)
{
    journal_on_health(manager->services.journal, health_changed, manager);
    journal_on_warning(manager->services.journal, journal_warns, manager);
    journal_on_removal(manager->services.journal, journal_removes, manager);
    journal_require_reserve(manager->services.journal);
    start_to_lead(manager);
}

int64_t manager_leaderless_us(const struct manager *manager)
{
    return manager->lease ? lease_vacancy_us(manager->lease) : 0;
}

int64_t manager_last_leader_us(const struct manager *manager)
{
    return manager->lease ? lease_last_renewal_us(manager->lease) : 0;
}

char *manager_lease_text(const struct manager *manager)
{
    const struct manager_options *options = &manager->options;
    return options->lease_namespace ? xasprintf("%s/%s", options->lease_namespace, options->lease_name)
                                    : NULL;
}
