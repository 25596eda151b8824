/* SPDX-License-Identifier: Apache-2.0
 *
 * The manager owns what reconcilers share: leader election, the gateway, journal recovery, readiness, metrics
 * and shutdown. Each reconciler keeps its own watches and work queue. The manager never prints. */
#pragma once

#include "control/gateway/gateway.h"
#include "control/manager/event.h"

struct manager;

enum report_level { REPORT_DEBUG, REPORT_INFO, REPORT_WARNING, REPORT_ERROR };

/* --- for the program ------------------------------------------------------------------------------------ */

/* Everything is borrowed and must outlive the manager. */
struct manager_options {
    struct env *env;
    struct kube_client *client;
    struct journal *journal;
    const char *namespace;       /* the namespace to reconcile; NULL: all */
    const char *own_namespace;   /* where this process runs; NULL: unknown */
    const char *lease_namespace; /* NULL: no leader election */
    const char *lease_name;
    const char *identity;     /* pod or host name */
    bool once;                /* exit when no reconciler has work left */
    int64_t once_patience_us; /* --once-timeout; 0: 2 minutes */
    /* A failed assertion about one object stalls only that object. Tests leave this false, and abort. */
    bool contains_bugs;
    /* Objects that keep crashing this version are skipped. The count is beside the journal. NULL: none is. */
    const char *journal_path, *version;
    bool records_users;   /* an admission policy keeps HISTORY_USERS_ANNOTATION, so it can be believed */
    bool is_history_only; /* it writes nothing but its Lease, and counts as no leader */
    bool keeps_logs;      /* needs journal_path */
    bool skips_statefulset_logs;
    /* A log line. object: "NeoSet/default/mysql", or NULL. */
    void (*report)(void *context, enum report_level level, const char *object, const char *sentence);
    /* A log line for programs to read, with a fixed message. May be NULL. */
    void (*report_fields)(void *context, enum report_level level, const char *object, const char *message,
                          const cJSON *fields);
    /* Called once, when the journal has failed or --once has finished. exit_code is 0 or 1. */
    void (*ended)(void *context, int exit_code, const char *sentence);
    void *context;
};

/* Make the manager, add the reconcilers, then start it. */
struct manager *manager_make(const struct manager_options *options);
void manager_start(struct manager *manager);
/* Lets the reconcilers wind down for up to 2 s, or longer after gateway_delay_stop(). Then refuses new steps,
 * waits up to 10 s for responses, releases the Lease, and calls done. */
void manager_stop(struct manager *manager, env_callback *done, void *context);
/* Frees the reconcilers, last added first, and cancels all requests. Accepts NULL. */
void manager_free(struct manager *manager);
/* On false, *ret_why is valid until the event loop runs again. */
bool manager_is_ready(const struct manager *manager, const char **ret_why);
/* Appends Prometheus text. */
void manager_write_metrics(const struct manager *manager, struct buf *text);

/* --- for reconcilers ------------------------------------------------------------------------------------ */

/* Any member may be NULL. Callbacks enqueue work; they must not submit steps themselves. */
struct reconciler_ops {
    /* Enqueue everything: leadership, recovery or the journal's health changed, or a pause has ended. */
    void (*resume)(void *context);
    /* The gateway was busy and has capacity again: call loop_resume(). */
    void (*room)(void *context);
    void (*lost_lead)(void *context);
    /* The Lease names another journal, which has the history from here on. */
    void (*handed_over)(void *context);
    /* A term begins, and caches may lack what happened before it. `resume` follows. */
    void (*resync)(void *context);
    /* Enqueue this object: an earlier run left its operation open, or one of its steps was resolved or must
     * be submitted again. Every reconciler is called for every kind. */
    void (*wake)(void *context, const struct kube_ref *object);
    /* Called repeatedly before a leader stops, while steps can still be made. True once it may stop. */
    bool (*wind_down)(void *context);
    /* For /readyz. On false, set *ret_why. */
    bool (*is_ready)(void *context, const char **ret_why);
    /* For --once: no work is left. */
    bool (*is_quiet)(void *context);
    /* For --once, called when no work is left: what did not converge, or NULL. The manager frees it. */
    char *(*failure)(void *context);
    /* For --once: what prevents any work (a failing watch), or NULL. The run fails after 2 minutes of it. */
    const char *(*trouble)(void *context);
    void (*write_metrics)(void *context, struct buf *text);
    /* The shared services still exist during this call. No step or write calls back after it. */
    void (*free)(void *context);
};

/* Call before manager_start(). ops must outlive the manager. */
void manager_add(struct manager *manager, const struct reconciler_ops *ops, void *context);

struct manager_services {
    struct env *env;
    struct kube_client *client;
    struct journal *journal;
    struct gateway *gateway;
    struct unjournaled *unjournaled;
    struct event_recorder *recorder;
    struct trouble_log *troubles;
    const char *namespace;     /* the namespace to reconcile; NULL: all */
    const char *own_namespace; /* where this process runs; NULL: unknown */
    bool contains_bugs;
    bool records_users;
    bool is_history_only;
    bool keeps_logs;
    bool skips_statefulset_logs;
    const char *journal_path; /* or NULL */
};
/* Valid from manager_make() to manager_free(). */
const struct manager_services *manager_services(const struct manager *manager);

/* This process leads, has recovered its journal and is not stopping. `resume` follows when it turns true. */
bool manager_may_reconcile(const struct manager *manager);
/* How long there had been no leader when this process became it. 0 without a Lease. */
int64_t manager_leaderless_us(const struct manager *manager);
/* The wall time at which the leader before it last renewed the Lease, or 0. */
int64_t manager_last_leader_us(const struct manager *manager);
/* "<namespace>/<name>", or NULL without a Lease. The caller frees it. */
char *manager_lease_text(const struct manager *manager);
/* The Lease showed that this journal is an older or forked copy. */
bool manager_journal_went_back(const struct manager *manager);
/* Call when the result of `is_quiet` or `trouble` may have changed. */
void manager_check_once(struct manager *manager);
void manager_report_fields(const struct manager *manager, enum report_level level, const char *object,
                           const char *message, const cJSON *fields);
void manager_report(const struct manager *manager, enum report_level level, const char *object,
                    const char *format, ...) __attribute__((format(printf, 4, 5)));
