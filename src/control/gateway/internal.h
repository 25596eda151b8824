/* SPDX-License-Identifier: Apache-2.0
 *
 * Shared by the files of this folder. A flight is the state of one open step, from intent to outcome.
 * gateway.c submits, sends and closes steps, and flight_index.c looks them up. flight.c handles responses.
 * doubt.c resolves steps in doubt, and block.c blocks those that are no longer needed. recover.c resumes the
 * steps of earlier runs. late.c detects writes that were applied after their step was closed. horizon.c
 * chooses timeouts. */
#pragma once

#include "base/time_text.h"
#include "control/crash.h"
#include "control/gateway/gateway.h"
#include "control/gateway/response.h"
#include "control/resolve.h"

#include <uthash.h>

/*   NEW --> INTENT --> SENT <----------------- UNKNOWN
 *    |                  |                       ^   |
 *    | recovered        | no final response     |   | cannot be sent now
 *    |                  v              resubmit |   v
 *    +--------------> PAUSE <--> READING -----> OPEN ----> BLOCKING
 *                     ^ ^ |                     ^ |           |
 *                     | | +--- after 401, 429 --+ |           |
 *                     | +------ read again -------+           |
 *                     +------------- the block ended ---------+
 *
 * flight.c has the table of successors. flight_close() frees a flight that has an outcome. */
enum flight_state {
    FLIGHT_NEW,
    FLIGHT_INTENT,   /* waits until its intent is durable */
    FLIGHT_SENT,     /* the HTTP client has the request */
    FLIGHT_PAUSE,    /* backs off before a GET, or before it may be sent again */
    FLIGHT_READING,  /* a GET of its object is in flight */
    FLIGHT_OPEN,     /* may still be applied; the next reconcile resubmits it or gives it up */
    FLIGHT_UNKNOWN,  /* waits until the `unknown` entry of its last attempt is durable */
    FLIGHT_BLOCKING, /* waits for a block step, which invalidates its resourceVersion */
    FLIGHT_STATE_COUNT,
};

/* The object of an operation, such as a NeoSet, with its flights. */
struct workload {
    UT_hash_handle hh;
    char *key;              /* "NeoSet/<namespace>/<name>" */
    struct flight *flights; /* oldest first */
};

struct flight {
    struct gateway *gateway;
    struct flight *prev, *next; /* in gateway.flights, oldest first */
    struct workload *workload;  /* NULL: the operation's object is no longer known */
    struct flight *workload_prev, *workload_next;
    UT_hash_handle hh; /* in gateway.by_object; blocks are not */
    char *object_key;
    char *blame; /* see env/blame.h */
    enum flight_state state;

    int64_t step;      /* seq of the intent */
    int64_t operation; /* seq of the begin */
    char *key;         /* journal_step_key() */
    enum step_kind kind;
    enum kube_resource resource;
    char *namespace;
    char *name;
    char *subresource;
    char *uid;
    char *version;
    char *fingerprint;
    char *owner; /* uid of the controller in a create's body */
    char *body;  /* the exact bytes; NULL if the journal did not store them */
    enum kube_resource operation_resource;
    char *operation_namespace;
    char *operation_name; /* NULL: no longer known */
    bool lowers_availability;
    char *field_manager;  /* NULL: the gateway's */
    char *applied_before; /* of an apply: see step_request */
    bool is_forced;
    bool is_strict;

    int unknowns;                /* `unknown` entries; the current attempt is this + 1 */
    bool attempt_is_open;        /* that attempt may have been sent and has no `unknown` entry */
    int64_t newest_seq;          /* its intent, or its newest `unknown` entry */
    bool in_flight;              /* counted in gateway.in_flight */
    bool left;                   /* the current attempt may have been sent */
    bool unanswered;             /* an attempt may have been sent, and its result is unknown */
    bool was_blocked;            /* a block invalidated its resourceVersion, so it was not applied */
    bool refused;                /* the API server rejected the newest attempt */
    int64_t decided_boot_us;     /* when it was last submitted */
    int64_t read_boot_us;        /* when the newest GET began */
    bool in_doubt;               /* fell in doubt at least once */
    bool recovered;              /* an earlier run left it open */
    bool other_leader_wrote;     /* a controller with another journal has led since it was sent */
    bool undecided;              /* gateway_recover waits for its first verdict */
    bool parked;                 /* cannot be resolved for now; may need `neosetctl settle` */
    unsigned reads_failed;       /* in a row */
    bool lacks_its_bytes;        /* it is still wanted after a restart, but its body cannot be rebuilt */
    unsigned blocks_refused;     /* in a row */
    int64_t block_after_boot_us; /* no block is sent before this time */
    bool delays_service;         /* it delays a write that would return its pod to service */
    bool block_wanted;           /* block it if it is still open after this GET */
    int64_t open_since_boot_us;

    bool intent_is_long;                /* its intent has DETAIL_HORIZON */
    int64_t horizon_us;                 /* of the current attempt */
    int64_t begun_boot_us;              /* when that attempt's timeout began */
    int64_t expires_boot_us;            /* no attempt can be applied after this time */
    int64_t expires_wall_us;            /* the same, to compare with an apply's time in managedFields */
    int64_t unanswered_expires_boot_us; /* the same for the attempts without a response */

    int last_http;       /* of the last response; 0: none */
    bool is_unconfirmed; /* it is being closed, and may have been applied */
    char *last_reason;   /* the Status reason */
    char *last_summary;

    struct env_timer *timer;
    struct kube_call *call;
    step_done *done; /* NULL: recovered, or a block */
    void *context;

    struct flight *blocks; /* of a block: the blocked flight; NULL once that is closed */
    struct flight *block;  /* the block step that it waits for */
};

struct closed_key {
    char *key;
    int64_t step;
    int64_t operation;
    UT_hash_handle hh; /* in order of insertion */
};
enum {
    CLOSED_KEYS_MAX = 4096,
    /* Slots in the table that keeps late.c from looking up a key of an earlier run twice. */
    ASKED_PLACES = 16384,
    QUESTIONS_MAX = 16384,
    LATE_NEWEST = 256,
};

/* The step keys that late.c looks up in the journal. */
struct late {
    bool forgot;                    /* closed_keys has evicted a key of this run */
    uint64_t *asked;                /* ASKED_PLACES hashes of keys already looked up, or NULL */
    struct journal_look *questions; /* not looked up yet, newest last; or NULL */
    size_t count;
    bool asking;
    int64_t newest[LATE_NEWEST]; /* ring of the steps that last got a `late` entry */
    size_t newest_at;
};

struct pending_end {
    int64_t operation;
    char *outcome; /* NULL: handed over to another leader */
    char *reason;
    struct pending_end *prev, *next;
};

struct gateway {
    struct gateway_options options;
    struct flight *flights;
    struct flight *by_object;
    struct workload *workloads;
    struct closed_key *closed_keys;
    struct server_error *server_errors;
    struct late late;
    struct pending_end *pending_ends;
    cJSON *end_facts;             /* of open operations, by their ids; or NULL */
    struct done_edge *done_edges; /* in a build with crash points */
    int in_flight;                /* flights between intent and response */
    int stop_delays;              /* callers of gateway_delay_stop() */
    bool expects_stop;
    int64_t made_boot_us; /* earlier runs sent nothing after this time */
    int64_t hold_until_boot_us;
    int64_t slow_until_boot_us;
    unsigned not_sent_in_a_row;
    struct env_timer *hold_timer;
    struct env_timer *room_timer;
    env_callback *recovered;
    void *recovered_context;
    struct env_timer *recover_timer;
    bool has_seen_other_leader;
    bool stopping;
    struct env_timer *stop_timer;
    env_callback *stopped;
    void *stopped_context;
    struct gateway_metrics metrics;
};

#define READ_TIMEOUT_US (10 * US_PER_S)
/* How often the object of an open step is read while no reconcile resubmits the step or gives it up. */
#define REREAD_US (30 * US_PER_S)
/* A step is parked after this long without an outcome, or after this many failed GETs. */
#define PARK_AFTER_US (60 * US_PER_S)
enum { PARK_AFTER_READS = 5 };
/* The limit of in-flight requests. It keeps eight connections and each commit busy, lets no request time out
 * in the queue, and is below the API server's default max-mutating-requests-inflight of 200. */
enum { IN_FLIGHT_MAX = 64 };
/* The operations of one resource may have this many in flight even above that limit. */
enum { IN_FLIGHT_RESERVED = 8 };

/* gateway.c */
struct flight *flight_make(struct gateway *gateway, enum step_kind kind, enum kube_resource resource,
                           const char *namespace, const char *name);
/* Appends the outcome `kind`, calls done and frees the flight. object may be NULL. http is 0 if a GET found
 * the outcome. */
void flight_close(struct flight *flight, enum journal_kind kind, int http, const cJSON *object,
                  const char *reason);
void flight_notify(struct flight *flight, enum journal_kind kind, int http, const cJSON *object);
void flight_wake_operation(const struct flight *flight);
/* Whether a block for this step may be sent. This process must lead and be neither stopping, backing off nor
 * busy. The journal must be healthy, or merely full if the step keeps a pod out of service. */
bool flight_has_room(const struct flight *flight);
void gateway_hold_until(struct gateway *gateway, int64_t until_boot_us);
/* Builds flight->body, appends the intent, and sends the request once the intent is durable. */
void flight_append_intent(struct flight *flight, const struct step_request *request);

void flight_set_in_flight(struct flight *flight, bool in_flight);
/* Checks the preconditions in the serialized body and passes it to the HTTP client. */
void flight_hand_over(struct flight *flight, bool (*before_send)(void *context), kube_done *done);

/* flight_index.c */
/* "Pod/<namespace>/<name>". The caller frees it. */
char *gateway_object_key(enum kube_resource resource, const char *namespace, const char *name);
/* The object's open step other than a block, or NULL. */
struct flight *gateway_find_flight(const struct gateway *gateway, enum kube_resource resource,
                                   const char *namespace, const char *name);
/* The flight of this open step, or NULL. */
struct flight *gateway_find_step(const struct gateway *gateway, int64_t step);
struct workload *gateway_find_workload(const struct gateway *gateway, enum kube_resource resource,
                                       const char *namespace, const char *name);
/* Adds the flight to the list of its operation's object. */
void flight_join_workload(struct flight *flight, enum kube_resource resource, const char *namespace,
                          const char *name);
void flight_leave_workload(struct flight *flight);

/* operation.c */
/* The step's operation: the open one, or a new one. 0: the previous operation has not ended yet. */
int64_t gateway_take_operation(struct gateway *gateway, const struct step_request *request);
/* Ends the operation if its end was deferred and its last step has closed. */
void gateway_end_pending(struct gateway *gateway, const struct workload *workload, int64_t operation);
void gateway_drop_pending_end(struct gateway *gateway, struct pending_end *end);
bool gateway_is_elsewhere(const struct gateway *gateway, int64_t operation);
/* A journal_step_carried, whose context is the gateway. */
void gateway_follow_carried(void *context, int64_t old_step, int64_t step, int64_t operation);

/* flight.c */
/* The only writer of flight->state. Aborts unless `next` is a successor of the current state. */
void flight_set_state(struct flight *flight, enum flight_state next);
/* Sends the request once entry seq is durable: the intent, or the last attempt's `unknown`. */
void flight_send_when_durable(struct flight *flight, int64_t seq);
/* Appends an `unknown` entry for an attempt that may have been sent, unless it has one. */
void flight_close_attempt(struct flight *flight);
/* The number of the newest attempt that may have been sent. */
int flight_newest_attempt(const struct flight *flight);
/* Marks the step as unresolvable for now, in the metrics and with an `unknown` entry. */
void flight_park(struct flight *flight);
/* Closes the last attempt, then sends the same bytes again. */
void flight_send_again(struct flight *flight);

/* The object that the step writes, with any uid. */
static inline struct response_target flight_target(const struct flight *flight)
{
    return (struct response_target){
        .resource = flight->resource, .namespace = flight->namespace, .name = flight->name};
}

/* edge.c; nothing in a build without crash points */
#ifdef NEOSET_CRASH_POINTS
/* Counts the crash point "answer" when the request is sent. If it is due, the response triggers the crash. */
void flight_pass_answer_edge(struct flight *flight);
void flight_end_at_answer_edge(const struct flight *flight);
/* Passes the crash point "done" once the outcome entry seq is durable. */
void flight_watch_done_edge(struct flight *flight, int64_t seq);
void gateway_forget_done_edges(struct gateway *gateway);
#else
static inline void flight_pass_answer_edge(struct flight *flight)
{
    (void)flight;
}
static inline void flight_end_at_answer_edge(const struct flight *flight)
{
    (void)flight;
}
static inline void flight_watch_done_edge(struct flight *flight, int64_t seq)
{
    (void)flight;
    (void)seq;
}
static inline void gateway_forget_done_edges(struct gateway *gateway)
{
    (void)gateway;
}
#endif

/* doubt.c */
/* Reads the object after delay_us and resolves the step. */
void flight_read(struct flight *flight, int64_t delay_us);
/* Handles the verdict open: a block is sent again, and any other step waits for a reconcile. */
void flight_set_open(struct flight *flight);

/* horizon.c */
/* In an intent's detail: the horizon of the first attempt, unless that is HORIZON_US. */
#define DETAIL_HORIZON "horizon_us"
/* Returns the timeout of the attempt that is about to go to the HTTP client. */
int64_t flight_begin_attempt(struct flight *flight);
/* Call just before the first byte. False: the Lease does not cover the horizon, so do not send. */
bool flight_start_horizon(struct flight *flight);
/* Whether steps need the long timeout, but the Lease does not allow it yet. */
bool gateway_awaits_long_lease(const struct gateway *gateway);
/* The longest horizon that an earlier run can have given this step. Any retry may have had the long one. */
int64_t gateway_journaled_horizon_us(const struct journal_open_step *step);

/* block.c */
/* Blocks an open step. A create cannot be blocked, so it waits for its horizon. */
void flight_give_up(struct flight *flight);
/* A block ended: kind is its outcome. */
void flight_block_ended(struct flight *blocked, enum journal_kind kind);

/* recover.c */
/* Call when a recovered step has its first verdict or is parked. With NULL, only checks whether recovery is
 * complete. */
void gateway_note_decided(struct gateway *gateway, struct flight *decided);
/* Logs what became of a step, if an earlier run left it open. reason may be NULL. */
void flight_report_recovery(const struct flight *flight, const char *result, const char *reason);

/* server_error.c */
/* Call after a 5xx or a timeout. */
void flight_count_server_error(const struct flight *flight, bool timed_out);
/* Call when the step was applied, rejected or overtaken. */
void flight_end_server_error(const struct flight *flight);
/* Forgets the error of this operation's object if its write was not submitted again. */
void gateway_forget_unwanted_error(struct gateway *gateway, enum kube_resource resource,
                                   const char *namespace, const char *name);
void gateway_drop_server_error(struct gateway *gateway, struct server_error *error);

/* late.c */
void gateway_remember_closed(struct gateway *gateway, const struct flight *flight);
void gateway_forget_closed(struct gateway *gateway);

/* gateway.c, stopping */
void gateway_check_stopped(struct gateway *gateway);

static inline bool gateway_may_write(const struct gateway *gateway)
{
    return !gateway->options.may_write || gateway->options.may_write(gateway->options.context);
}

/* The others follow in workload_next. workload may be NULL. */
static inline const struct flight *first_flight(const struct workload *workload)
{
    return workload ? workload->flights : NULL;
}
