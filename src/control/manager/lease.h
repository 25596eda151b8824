/* SPDX-License-Identifier: Apache-2.0
 *
 * Leader election with a Lease. A controller acquires it only when no write from another journal can still be
 * applied (README.md, "Leader election"). Only this process's boot clock is trusted.
 *
 * A leader's journal entries carry the epoch max(its last epoch, leaseTransitions) + 1, which is written back
 * to the Lease. The Lease also stores the journal's head, which reveals a journal restored from an older
 * copy. */
#pragma once

#include "control/gateway/unjournaled.h"
#include "journal/journal.h"

struct lease;

struct lease_options {
    struct env *env;
    struct kube_client *client;
    struct unjournaled *unjournaled;
    struct journal *journal;
    const char *namespace;
    const char *name;
    const char *identity; /* pod or host name; the run's nonce is added */
    const char *scope;    /* the namespace that this controller reconciles; NULL: all */
    bool is_recorder;
    /* A recorder has found a controller's Lease, and has stopped reading it. */
    void (*refused)(void *context);
    /* This process leads, and the epoch is journaled. head compares the Lease's journal head with the
     * journal. */
    void (*gained)(void *context, enum journal_head_verdict head);
    /* A read showed that a controller with another journal leads or led last. Optional. */
    void (*other_journal)(void *context);
    /* For how long a write of ours may still be applied; published on release. NULL: one horizon. */
    int64_t (*pending_us)(void *context);
    /* Whether writes need the long horizon, and so a longer Lease. Optional. */
    bool (*is_slow)(void *context);
    /* A write of the Lease was accepted only after the usual timeout. Optional. */
    void (*note_slow)(void *context);
    void (*lost)(void *context, const char *why);
    /* A log line about waiting for the Lease or failing to renew it. Optional. */
    void (*report)(void *context, bool is_trouble, const char *sentence);
    void *context;
};

struct lease *lease_start(const struct lease_options *options);
/* Call unjournaled_free() before the event loop runs again, or an in-flight write calls back into freed
 * memory. */
void lease_free(struct lease *lease);
/* Whether this process holds the Lease and its renew deadline has not passed. */
bool lease_is_ours(const struct lease *lease);
/* Whether another holder or an unfinished release ever made this process wait. */
bool lease_has_waited(const struct lease *lease);
/* How long the Lease had gone without a renewal when this process acquired it; 0 if it did not exist. */
int64_t lease_vacancy_us(const struct lease *lease);
/* The wall time of that last renewal, or 0. */
int64_t lease_last_renewal_us(const struct lease *lease);
/* How long no other controller can acquire the Lease; 0 if it is not held. */
int64_t lease_left_us(const struct lease *lease);
/* Call when is_slow has become true. Renews the Lease at once, unless it already has the long duration. */
void lease_extend(struct lease *lease);
/* Releases the Lease, as when the disk hangs, and does not acquire it again before lease_resume(). */
void lease_let_go(struct lease *lease, const char *why);
void lease_resume(struct lease *lease);
/* Releases the Lease at shutdown. Calls done after the response, or after 3 s. */
void lease_give_back(struct lease *lease, env_callback *done, void *context);

#define LEASE_HEAD_ANNOTATION "apps.neo.io/journal-head"
/* The holder's --namespace, or "*". */
#define LEASE_SCOPE_ANNOTATION "apps.neo.io/scope"
/* A recorder writes these instead of the two above, so no release takes it for a controller. */
#define LEASE_RECORDER_HEAD_ANNOTATION "apps.neo.io/recorder-head"
#define LEASE_RECORDER_SCOPE_ANNOTATION "apps.neo.io/recorder-scope"
/* {"uid", "epoch", "pending_us"}, written on release. uid and epoch tie it to that one release. */
#define LEASE_RELEASED_ANNOTATION "apps.neo.io/released"
/* Set by a holder whose journal is full, and then by a standby that has room. Both hold leaseTransitions. */
#define LEASE_FULL_ANNOTATION "apps.neo.io/journal-full"
#define LEASE_OFFER_ANNOTATION "apps.neo.io/standby-ready"
